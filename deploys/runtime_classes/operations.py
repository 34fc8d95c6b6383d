"""Delete the RuntimeClasses that are no longer declared, and the layer."""

from __future__ import annotations

from collections.abc import Generator, Sequence

from pyinfra.api import StringCommand, operation

from deploys.runtime_classes.documents import LAYER, LIST
from facts.layer import APPLIED
from homelab import shell
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, step_script


def prune_script(keep: Sequence[str]) -> str:
    """Shell for a control plane. It deletes only classes that an earlier deploy has listed."""
    parts = {"list": LIST, "kubectl": KUBECTL, "keep": " ".join(keep)}
    script = shell.fragment("deploys/runtime_classes/operations.sh", "prune", **parts)
    return step_script(AGAIN, script)


@operation()
def prune(keep: Sequence[str]) -> Generator[StringCommand]:
    """See :func:`prune_script`."""
    yield StringCommand(prune_script(keep))


@operation()
def remove() -> Generator[StringCommand]:
    """Delete the layer's file and record. The programs stay."""
    yield StringCommand(step_script(f"rm -f {APPLIED}/{LAYER} {LIST}"))
