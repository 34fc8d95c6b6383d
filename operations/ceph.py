"""The guard's part for Ceph: no machine is interrupted until Ceph can spare it."""

from __future__ import annotations

import json
import shlex
from collections.abc import Generator

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, operation

from facts.ceph import ceph_words
from homelab.paths import CEPH_COMMAND, CEPH_NAMESPACE
from homelab.program import python_command
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations.drain import REQUESTS_S, run_on
from operations.errors import WrongValue
from operations.kubeadm import OWN_KUBECTL


def spare_script(node: str, seconds: int, by_timer: bool = False) -> str:
    """Shell for a control plane. It changes nothing, and waits up to ``seconds``."""
    pods = (f"--namespace={CEPH_NAMESPACE}", "get", "pods", "--output=json")
    again = "`homelab patch` updates at once" if by_timer else (
        "Run the same command again when Ceph has recovered. If its volumes may stand still, "
        f"add: --data ignore_ceph={node}"
    )  # fmt: skip
    settings = {
        "list_pods": [*shlex.split(OWN_KUBECTL), *pods, f"--field-selector=spec.nodeName={node}"],
        "ceph": ceph_words(OWN_KUBECTL),
        "seconds": seconds,
        "refusal": f"{node} was not interrupted, because Ceph could not spare it within {seconds} s"
        f".\nREASON\nSee why: {CEPH_COMMAND} health detail\n{again}",
    }
    return python_command("operations.ceph_spare", json.dumps(settings))


@operation()
def wait_until_spare(node: str, speaker: str, seconds: int) -> Generator[FunctionCommand]:
    """``speaker`` is the control plane that asks, because workers may not."""
    script = spare_script(node, seconds)
    yield FunctionCommand(run_on, [speaker, script, seconds + REQUESTS_S], {})


def is_ignored(site: Site, machine: str = "") -> bool:
    """Whether ``--data ignore_ceph`` has the site or the machine. DeployError for another name."""
    names = {name.strip() for name in str(host.data.get("ignore_ceph") or "").split(",")} - {""}
    known = [site.name, *(one.name for one in site.machines)]
    if unknown := ", ".join(sorted(names.difference(known))):
        raise WrongValue("ignore_ceph", unknown, f"give any of {', '.join(known)}")
    return not names.isdisjoint((site.name, machine))


def guard(site: Site, machine: Machine, speaker: Machine, title: str, found: bool = False) -> None:
    """The step before ``machine`` is interrupted; none unless Ceph is declared or ``found``."""
    if not (found or derived.has_ceph(site)) or not derived.is_node(machine):
        return
    if is_ignored(site, machine.name):
        logger.warning(f"{machine.name}: Ceph is not asked whether it can spare this machine")
        return
    wait_until_spare(
        name=f"{title}: Ceph can spare {machine.name}",
        node=machine.name,
        speaker=speaker.name,
        seconds=site.timings.gate_s,
    )
