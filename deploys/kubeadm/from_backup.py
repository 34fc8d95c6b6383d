"""The commands that give the first control plane a backup's data: ``deploys/backup/programs``."""

from __future__ import annotations

import shlex
from collections.abc import Generator

from pyinfra.api import StringCommand, operation

from homelab.paths import COMMANDS
from operations.kubeadm import OWN_KUBECTL
from operations.step import AGAIN, step_script

RESTORE = f"{COMMANDS}/restore"


def place_script(machine: str, address: str, authorities: str = "") -> str:
    return shlex.join([RESTORE, "place", machine, address, authorities])


def distrust_script() -> str:
    """Kubernetes' own rotation needs no downtime, but trusts the stolen keys until its last step:
    https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/"""
    return f"{RESTORE} distrust"


def renew_secrets_script() -> str:
    return f"{RESTORE} renew-secrets {OWN_KUBECTL}"


@operation()
def renew_secrets(script: str) -> Generator[StringCommand]:
    """Run the script that writes all Secrets again."""
    yield StringCommand(step_script(AGAIN, script))
