"""Install Calico in the cluster, and remove it from the cluster and its nodes."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import host
from pyinfra.api import StringCommand, operation

from deploys.calico import documents
from facts.kubernetes.nodes import DEPLOY
from homelab import shell
from homelab.artefacts import calico
from homelab.site import derived
from homelab.site.model import Site
from operations.kubeadm import KUBECTL
from operations.remote import run_script
from operations.step import AGAIN, step_script
from operations.wipe import WIPE_CALICO

APPLY = f"--server-side --force-conflicts --field-manager={DEPLOY} -f -"


@operation()
def install(site: Site) -> Generator[StringCommand]:
    """Apply the manifests, unless the API says that this would change nothing."""
    file = derived.out_folder(site) / calico.MANIFESTS.install[0].target
    # a plan has not fetched them
    text = documents.manifests(site, file.read_text(encoding="utf-8")) if file.exists() else ""
    text = text and documents.with_record(text)
    if text and _is_applied(text):
        host.noop("Calico's objects are as wanted")
        return
    request = f'request() {{ printf %s "$objects" | {KUBECTL} apply {APPLY} >/dev/null; }}'
    yield StringCommand(step_script(AGAIN, "objects=$(cat)", request, "again request"), _stdin=text)


def _is_applied(text: str) -> bool:
    """False without an answer: to apply them again does no harm."""
    # without kubectl, nothing else would read the input
    diff = f'objects=$(cat); printf %s "$objects" | timeout 120 {KUBECTL} diff {APPLY} >/dev/null'
    return run_script(host, diff, stdin=text)[0]


@operation()
def delete_objects() -> Generator[StringCommand]:
    """The host is a control plane."""
    script = shell.script(
        "deploys/calico/programs/delete.sh", kubectl=KUBECTL, label=documents.LABEL
    )
    yield StringCommand(step_script(AGAIN, script))


@operation()
def clean_node() -> Generator[StringCommand]:
    """After :func:`delete_objects`, when kubelet may not have stopped Calico's pod yet."""
    yield StringCommand(step_script(shell.script("deploys/calico/programs/stop.sh"), WIPE_CALICO))
