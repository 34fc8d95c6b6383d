"""CoreDNS on more than one machine, so that cluster DNS survives the loss of any one."""

from __future__ import annotations

from collections.abc import Callable, Generator

from pyinfra import host
from pyinfra.api import FactBase, StringCommand, operation

from homelab import shell
from operations.kubeadm import KUBECTL, OWN_KUBECTL
from operations.step import AGAIN, step_script

ROLLED_OUT = "deploys/health/programs/rolled_out.sh"
# Prints the node of each CoreDNS pod, one per line, without evicted and terminating ones.
PLACES = (
    f"{KUBECTL} -n kube-system get pods -l k8s-app=kube-dns --field-selector=status.phase=Running "
    "-o go-template='{{range .items}}{{if not .metadata.deletionTimestamp}}"
    "{{println .spec.nodeName}}{{end}}{{end}}'"
)


class DnsPlaces(FactBase[frozenset[str]]):
    """Names of the nodes that run CoreDNS; empty if there is no cluster yet, or no answer.

    .. code:: python

        host.get_fact(DnsPlaces)  # {"x99-1", "x99-3"}
    """

    def command(self) -> str:
        return f"{PLACES} 2>/dev/null || true"

    @staticmethod
    def default() -> frozenset[str]:
        return frozenset()

    def process(self, output: list[str]) -> frozenset[str]:
        return frozenset(line.strip() for line in output if line.strip())


@operation()
def separate_first_pods() -> Generator[StringCommand]:
    """Delete one of a new cluster's two pods if they share a node, and do not wait for the next.

    That spares :func:`spread_dns` its rollout. It checks the result, so a failure here is none.
    """
    kubectl = f"{OWN_KUBECTL} --request-timeout=10s -n kube-system"
    rows = """'{range .items[*]}{.metadata.name} {.spec.nodeName}{"\\n"}{end}'"""
    yield StringCommand(
        step_script(
            f"{kubectl} get pods -l k8s-app=kube-dns -o jsonpath={rows} |",
            "awk 'NF == 2 && seen[$2]++ {print $1}' |",
            f"xargs -r {kubectl} delete pod --wait=false >/dev/null || :",
        )
    )


@operation()
def spread_dns(
    seconds: int,
    restored: bool = False,
    places: Callable[[], frozenset[str]] = lambda: host.get_fact(DnsPlaces),
) -> Generator[StringCommand]:
    """Restart CoreDNS if one machine runs all of its pods; the new pods go to different machines.

    The rule that separates them is in deploys/kubeadm/documents/patches.py, and applies to pods of
    the same revision. The script checks the pods' nodes again before the restart, and fails if the
    API does not answer. ``restored``: the backup's pods may be about to be replaced.
    """
    if not restored and len(places()) > 1:
        host.noop("CoreDNS runs on more than one machine")
        return
    kubectl = f"{OWN_KUBECTL} -n kube-system"
    look = f"sudo {KUBECTL} -n kube-system describe pods -l k8s-app=kube-dns"
    yield StringCommand(
        step_script(
            AGAIN,
            shell.script(ROLLED_OUT, kubectl=kubectl, seconds=seconds, look=look),
            "rolled_out",  # pods that waited for the pod network may be apart without a restart
            f"nodes=$(again {PLACES})",  # not in a pipe, which would hide its failure
            '[ "$(echo "$nodes" | sort -u | wc -l)" -gt 1 ] || {',
            f"  again {kubectl} rollout restart deployment/coredns >/dev/null",
            "  rolled_out",
            "}",
        )
    )
