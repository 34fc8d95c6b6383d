"""The last steps of a run: the traffic test, the admin kubeconfig, the summary."""

from __future__ import annotations

import os
import re
from collections.abc import Generator
from pathlib import Path

from pyinfra import host, logger, state
from pyinfra.api import FactBase, FunctionCommand, StringCommand, operation

from deploys.certificates.documents.renewal import STAMP_KUBECONFIG
from deploys.health.operations.dns import DnsPlaces
from facts.kubernetes.nodes import Nodes
from facts.layer import APPLIED
from homelab.site import derived
from operations import controller, quiet
from operations.run import Run

PROVEN = f"{APPLIED}/traffic"
# The name that the traffic test did not test, because the machine itself can't resolve it.
UNRESOLVED = "/run/homelab-unresolved"


class TrafficProven(FactBase[str]):
    """The declaration for which the traffic test passed last; "" if it never did.

    .. code:: python

        host.get_fact(TrafficProven)
    """

    def command(self) -> str:
        return f"cat {PROVEN} 2>/dev/null || true"

    @staticmethod
    def default() -> str:
        return ""

    def process(self, output: list[str]) -> str:
        return "".join(output).strip()


class ProofAndPlaces(FactBase[tuple[str, frozenset[str]]]):
    """:class:`TrafficProven` and :class:`DnsPlaces` in one round trip.

    .. code:: python

        proof, places = host.get_fact(ProofAndPlaces)
    """

    def command(self) -> str:
        return f'echo "proof $({TrafficProven().command()})"; {DnsPlaces().command()}'

    @staticmethod
    def default() -> tuple[str, frozenset[str]]:
        return "", frozenset()

    def process(self, output: list[str]) -> tuple[str, frozenset[str]]:
        return "".join(output[:1]).removeprefix("proof").strip(), DnsPlaces().process(output[1:])


def _planned() -> tuple[str, frozenset[str]]:
    """A plan asks once, because each question is a round trip."""
    if host.data.get("planned_health") is None:
        host.data.planned_health = host.get_fact(ProofAndPlaces)
    found: tuple[str, frozenset[str]] = host.data.planned_health
    return found


def read_proof() -> str:
    return host.get_fact(TrafficProven) if state.is_executing else _planned()[0]


def read_dns_places() -> frozenset[str]:
    return host.get_fact(DnsPlaces) if state.is_executing else _planned()[1]


class UnresolvedName(FactBase[str]):
    """The name outside of the cluster that the last traffic test left out; "" if it tested all.

    .. code:: python

        host.get_fact(UnresolvedName)  # "deb.debian.org"
    """

    def command(self) -> str:
        return f"cat {UNRESOLVED} 2>/dev/null || true"

    @staticmethod
    def default() -> str:
        return ""

    def process(self, output: list[str]) -> str:
        return "".join(output).strip()


@operation()
def prove_traffic(
    script: tuple[str, str], declaration: str, repeat: bool
) -> Generator[StringCommand | FunctionCommand]:
    """Run the traffic test, a script and its standard input; on failure it prints pod and target.

    A ``declaration`` (a digest of all layers) that has passed once is not tested again, unless
    ``repeat``: when a machine has joined.
    """
    if not repeat and read_proof() == declaration:
        host.noop("the traffic test has passed for this declaration")
        return
    command, manifests = script
    yield StringCommand(f"rm -f {PROVEN}\n{command}", _stdin=manifests)
    yield FunctionCommand(_warn_of_unresolved_name, [], {})
    yield StringCommand(f"echo {declaration} > {PROVEN}.new && mv -f {PROVEN}.new {PROVEN}")


@operation()
def forget_proof() -> Generator[StringCommand]:
    """Let each run repeat the traffic test until it has passed."""
    yield StringCommand(f"rm -f {PROVEN}")


def _warn_of_unresolved_name() -> None:
    if name := host.get_fact(UnresolvedName):
        logger.warning(
            f"{host.name}: not tested: that pods resolve names outside of the cluster. This "
            f"machine can't resolve {name}. Look there: getent hosts {name}; cat /etc/resolv.conf"
        )


@operation()
def fetch_kubeconfig(source: str, target: str, server: str) -> Generator[FunctionCommand]:
    """Copy the admin kubeconfig to the controller, readable by its user alone.

    ``server`` is the API's URL in the copy, because the controller may not resolve the API's name.
    """
    path = Path(target)
    try:
        wanted = with_server(quiet.read_quietly(host, f"cat {source} 2>/dev/null || true"), server)
    except Exception:  # before the cluster exists there is none
        wanted = ""
    current = path.exists() and path.read_text() == wanted and path.stat().st_mode & 0o777 == 0o600
    if wanted and current:
        host.noop(f"{target} is up to date")
        return
    yield FunctionCommand(_write_kubeconfig, [path, source, server], {})


def with_server(kubeconfig: str, server: str) -> str:
    return re.sub(r"(?m)^( +server: ).*", rf"\g<1>{server}", kubeconfig)


def _write_kubeconfig(path: Path, source: str, server: str) -> None:
    text = with_server(quiet.read_quietly(host, f"cat {source}"), server)
    try:
        controller.write_file(path, text)
    except OSError as error:  # a full disk on the controller must not stop the deploy
        logger.warning(
            f"{path}: {error.strerror}: the admin kubeconfig is not kept. Free space there, and "
            "run the same command again"
        )
    else:
        quiet.read_quietly(host, f"{STAMP_KUBECONFIG} || true")


@operation()
def print_summary(run: Run) -> Generator[StringCommand]:
    """Print each machine's roles and state, the kubeconfig's path, and the time of each phase."""
    if state.is_executing:
        for line in summary_lines(run):
            logger.info(line)
    return
    yield  # pyinfra requires a generator


def summary_lines(run: Run) -> list[str]:
    """The text of the summary."""
    site = run.site
    kubectl = f"kubectl --kubeconfig={derived.out_folder(site) / 'admin.conf'}"
    kubectl = os.environ.get("HOMELAB_KUBECTL", kubectl)  # the controller can't reach a lab's API
    api = derived.api_url(site)
    lines = ["", f"{site.name}: Kubernetes {site.kubernetes.version}, API at {api}"]
    nodes = host.get_fact(Nodes)
    for machine in site.machines:
        node = nodes.node(machine.name)
        status = "Ready" if node and node.ready else "not Ready"
        if machine not in derived.nodes(site):
            status = "balancer"
        elif nodes.nodes is None:
            status = "not known: the API did not answer"
        lines.append(
            f"  {machine.name:<12} {machine.address:<15} {'+'.join(machine.roles):<24} {status}"
        )
    times = ", ".join(
        f"{name.lower()} {seconds:.0f} s"
        for name, seconds in run.clock.phases.items()
        if seconds >= 1
    )
    lines += [
        f"  use it:   {kubectl} get nodes",
        f"  it took:  {times or 'no time: nothing to do'}",
    ]
    return lines
