"""Ask the programs of a new Kubernetes whether they accept the cluster's flags.

With ``--version`` they parse their flags and feature gates, print their version, and end:
https://github.com/kubernetes/kubernetes/blob/v1.36.4/cmd/kube-apiserver/app/server.go

A program names only the first flag that it refuses, so each flag has a container of its own. They
run in a pod, because that is the same with every container runtime.
"""

from __future__ import annotations

import re
from collections.abc import Generator, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra import logger
from pyinfra.api import FunctionCommand, operation

from facts.kubernetes.kubeadm_state import Kubeadm
from homelab import shell
from homelab.artefacts import images
from homelab.documents.text import dump_yaml
from homelab.site.model import Site
from operations.drain import REQUESTS_S
from operations.kubeadm import OWN_KUBECTL
from operations.remote import run_script
from operations.step import step_script

POD = "homelab-flags"
PARTS = {  # of kubeadm's ClusterConfiguration
    "apiServer": ("kube-apiserver", "api_server_args"),
    "controllerManager": ("kube-controller-manager", "controller_manager_args"),
    "scheduler": ("kube-scheduler", "scheduler_args"),
}


@dataclass(frozen=True)
class Flag:
    """A flag that the site declares, or with which the cluster ``runs`` now, or both."""

    program: str
    name: str
    value: str
    field: str  # of the site; "" if the site does not declare the flag
    runs: bool


def find_flags(site: Site, cluster: Mapping[str, Any]) -> Iterator[Flag]:
    """All flags that kubeadm does not set itself. ``cluster`` is the present ClusterConfiguration,
    with which kubeadm upgrades the control planes. The site's flags follow by a rolling change."""
    for part, (program, field) in PARTS.items():
        arguments = (cluster.get(part) or {}).get("extraArgs") or ()
        running = {(argument["name"], argument["value"]) for argument in arguments}
        declared = getattr(site.kubernetes, field)
        for name, value in sorted(running | set(declared.items())):
            place = f"kubernetes.{field}[{name!r}]" if name in declared else ""
            yield Flag(program, name, value, place, (name, value) in running)


def pod(site: Site, node: str, flags: list[Flag]) -> str:
    """The manifest of the pod on ``node``, whose containers are numbered like the flags."""
    where, version = images.repository(site), site.kubernetes.version
    containers = [
        {
            "name": f"flag-{number}",
            "image": f"{where}/{flag.program}:v{version}",
            "imagePullPolicy": "IfNotPresent",
            "command": [flag.program, f"--{flag.name}={flag.value}", "--version"],
        }
        for number, flag in enumerate(flags)
    ]
    spec = {
        "nodeName": node,
        "hostNetwork": True,  # so it needs no pod network
        "tolerations": [{"operator": "Exists"}],
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "containers": containers,
    }
    return dump_yaml({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": POD}, "spec": spec})


def refusals(flags: list[Flag], old: str, new: str, output: str) -> Iterator[str]:
    """One message for each flag that its program refuses, from the output of ``flags.sh``."""
    said = dict(re.findall(r"^flag-(\d+) ?(.*)$", output, re.MULTILINE))
    for number, flag in enumerate(flags):
        if line := said.get(str(number), "no answer"):
            reason = re.sub(r'^Error: |^E\d{4} .* err="|"$', "", line)
            place = flag.field or f"--{flag.name}, which the cluster still has"
            first = f"Declare {old} again, remove it, and deploy that first"
            fix = first if flag.runs else "Remove it"
            yield f"{flag.program} {new} refuses {place}: {reason}. {fix}."


@operation()
def try_flags(site: Site, node: str, old: str) -> Generator[FunctionCommand]:
    """Fail with all flags that the declared version of Kubernetes does not know. ``old`` is the
    present one. The host is the control plane ``node``, and has the new images already."""
    yield FunctionCommand(_try_flags, [site, node, old], {})


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _try_flags(state: Any, host: Any, site: Site, node: str, old: str) -> bool:
    kubeadm = host.get_fact(Kubeadm)
    if kubeadm.cluster is None:
        logger.error(f"{host.print_prefix}kubeadm's configuration can't be read: {kubeadm.unread}")
        return False
    flags = list(find_flags(site, kubeadm.cluster))
    seconds = site.timings.gate_s
    script = shell.script(
        "deploys/upgrade/programs/flags.sh", kubectl=OWN_KUBECTL, pod=POD, seconds=seconds
    )
    status, output = run_script(
        host, step_script(script), seconds + REQUESTS_S, stdin=pod(site, node, flags)
    )
    faults = [*refusals(flags, old, site.kubernetes.version, output.stdout)]
    for fault in faults if status else [output.stderr]:
        logger.error(f"{host.print_prefix}{fault}")
    return bool(status and not faults)
