"""Give a machine its token, and take the rights and the timers away again."""

from __future__ import annotations

import json
import shlex
from collections.abc import Generator

from pyinfra import inventory, logger
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.host import Host
from pyinfra.api.state import State

from deploys.unattended.documents import AUTHORITY, LAYER, NAMESPACE, PACKAGE, RESUME, objects
from deploys.unattended.jobs import FOLDER, HEADER, TURNS, UPDATES, command
from deploys.unattended.programs import LABEL
from deploys.unattended.programs.turns import object_name
from facts.kubernetes.nodes import DEPLOY
from facts.layer import APPLIED
from homelab import shell
from homelab.documents.job import STAMPS, UNITS
from homelab.site.model import Machine
from operations.drain import REQUESTS_S, run_on
from operations.kubeadm import OWN_KUBECTL
from operations.remote import run_script
from operations.step import AGAIN, step_script

KUBECTL = f"{OWN_KUBECTL} --namespace={NAMESPACE}"


def grant_script(machine: Machine) -> str:
    """Shell for a control plane: it creates the objects, and prints the CA and the token."""
    text = shlex.quote(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects(machine)}))
    apply = f"{KUBECTL} apply --server-side --force-conflicts --field-manager={DEPLOY} -f -"
    secret = f"secret/{object_name(machine.name)}"
    return step_script(
        AGAIN,
        f"request() {{ printf %s {text} | {apply}; }}",
        "again request >/dev/null",
        f"{KUBECTL} wait {secret} --for=jsonpath={{.data.token}} --timeout=60s >/dev/null",
        f"{KUBECTL} get {secret} -o jsonpath='{{.data.ca\\.crt}} {{.data.token}}'",
    )


@operation()
def grant(machine: Machine, speaker: str) -> Generator[FunctionCommand]:
    """Copy the machine's token from the control plane ``speaker``, through memory only."""
    yield FunctionCommand(_grant, [machine, speaker], {})


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _grant(state: State, host: Host, machine: Machine, speaker: str) -> bool:
    store = shell.script(
        "deploys/unattended/programs/token.sh", folder=FOLDER, authority=AUTHORITY, header=HEADER
    )
    lines: list[str] = []
    there = inventory.get_host(speaker)
    for target, script in ((there, grant_script(machine)), (host, step_script(store))):
        done, output = run_script(target, script, stdin=lines)
        if not done:
            logger.error(f"{host.print_prefix}its token, on {target.name}: {output.stderr}")
            return False
        lines = output.stdout.split() or [""]
    return True


def revoke_script(machine: str) -> str:
    kinds, name = "secrets,serviceaccounts,rolebindings,roles,configmaps", object_name(machine)
    # The token may have put a finalizer on the request, for which kubectl would wait for ever.
    free = shlex.quote('{"metadata":{"finalizers":null}}')
    return step_script(
        AGAIN,
        f"again {KUBECTL} delete {kinds} {name} --ignore-not-found --wait=false",
        f"{KUBECTL} patch configmap {name} --type=merge -p {free} 2>/dev/null || :",
        f"again {KUBECTL} delete leases -l {LABEL}={machine}",
    )


@operation()
def revoke(machine: str) -> Generator[StringCommand]:
    """On a control plane: delete a machine's request and token, and the Lease if it holds that."""
    yield StringCommand(revoke_script(machine))


def remove_script() -> str:
    """Shell that removes all of the updates from a machine; last what a deploy looks for."""
    units = " ".join(f"{name}.{kind}" for kind in ("timer", "service") for name in (UPDATES, TURNS))
    return step_script(
        *(f"systemctl {verb} {units} 2>/dev/null || :" for verb in ("stop", "reset-failed")),
        f"rm -rf {UNITS}/{UPDATES}* {UNITS}/timers.target.wants/{UPDATES}*",
        f"rm -rf {UNITS}/multi-user.target.wants/{RESUME} {STAMPS}/{UPDATES}* {FOLDER}",
        "systemctl daemon-reload",
        f"rm -rf {command(UPDATES)} {command(TURNS)} {APPLIED}/{LAYER} {PACKAGE}",
    )


@operation()
def remove(speaker: str) -> Generator[FunctionCommand | StringCommand]:
    """Delete all rights by the control plane ``speaker``, then this machine's timers."""
    delete = f"again {OWN_KUBECTL} delete namespace {NAMESPACE} --ignore-not-found --wait=false"
    yield FunctionCommand(run_on, [speaker, step_script(AGAIN, delete), REQUESTS_S], {})
    yield StringCommand(remove_script())
