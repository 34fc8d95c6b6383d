"""Write a machine's record, and let a kubelet register its node again."""

from __future__ import annotations

import shlex
from collections.abc import Generator

from pyinfra.api import StringCommand, operation

from facts.preflight.identity import Identity
from facts.preflight.survey import IDENTITY
from operations.kubeadm import CONFIG
from operations.step import AGAIN, step_script


def record_script(identity: Identity) -> str:
    return step_script(
        f"mkdir -p {IDENTITY.rpartition('/')[0]}",
        f"printf '%s\\n' {shlex.quote(identity.text)} > {IDENTITY}.new",
        f"mv -f {IDENTITY}.new {IDENTITY}",
    )


@operation()
def record(identity: Identity) -> Generator[StringCommand]:
    """Replace the machine's record."""
    yield StringCommand(record_script(identity))


@operation()
def restart_kubelet() -> Generator[StringCommand]:
    """kubelet registers its node only when it starts. Static pods keep running."""
    yield StringCommand(step_script("systemctl restart kubelet"))


@operation()
def mark_control_plane() -> Generator[StringCommand]:
    """The labels and the taint of a control plane come from kubeadm, not from kubelet."""
    mark = f"again kubeadm init phase mark-control-plane --config {CONFIG}"
    yield StringCommand(step_script(AGAIN, mark))
