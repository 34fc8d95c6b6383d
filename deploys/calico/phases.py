"""The phases that install Calico, and that remove it when Cilium connects all pods."""

from __future__ import annotations

import shlex

from pyinfra import inventory, logger
from pyinfra.api.exceptions import DeployError

from deploys.calico import operations
from deploys.runtime.steps import pin_artefacts
from homelab import shell
from homelab.artefacts import calico
from homelab.artefacts.fetch import LIMIT
from homelab.site import derived
from homelab.site.model import Machine
from operations import controller, gate, objects, quiet, targets
from operations.condition import Condition
from operations.kubeadm import KUBECTL
from operations.phase import Part, phase, phase_of
from operations.run import Run, once, refuse

GUIDE = "docs/network/cni.md#change-to-cilium"
RUNS = Condition(
    "Calico runs on every node",
    f"{KUBECTL} -n kube-system rollout status daemonset/calico-node --timeout=5s 2>&1",
    f"sudo {KUBECTL} -n kube-system describe pods -l k8s-app=calico-node",
)


def with_remains(run: Run) -> list[Machine]:
    """The members that have Calico's files, although Cilium replaces it."""
    if run.site.kubernetes.cni != "cilium" or not derived.has_calico(run.site):
        return []
    return [one for one in run.members if run.surveys[one.name].calico]


@once
def _refuse_own_policies(run: Run) -> None:
    script = shell.script("deploys/calico/programs/own_policies.sh", kubectl=KUBECTL)
    try:
        found = quiet.read_quietly(inventory.get_host(run.anchor.name), script)
    except DeployError as error:
        refuse([f"Calico's policies are unknown: {error}. Run the deploy when the API answers"])
        return
    refuse([_lost(*line.split()) for line in found.splitlines() if line.strip()])
    logger.warning(
        f"preflight: until this run ends, no NetworkPolicy protects Cilium's pods: {GUIDE}"
    )


check = phase_of("Checks", Part(_refuse_own_policies, when=with_remains))


def _lost(*place: str) -> str:
    words = ("-n", *place) if len(place) > 1 else place
    return (
        f"{place[-1]} would be deleted with Calico, and Cilium can't enforce it ({GUIDE}). "
        f"Replace it, then: kubectl delete {shlex.join(words)}"
    )


@phase("Pod network", on=targets.anchor, when=lambda run: run.site.kubernetes.cni == "calico")
def install(run: Run, machine: Machine) -> None:
    controller.fetch(
        name="Pod network: Calico's manifests",
        wanted=pin_artefacts(run.site, (calico.MANIFESTS,)),
        folder=str(derived.out_folder(run.site)),
        _timeout=int(LIMIT),
    )
    operations.install(name="Pod network: Calico", site=run.site)
    if not run.founding:  # to apply them keeps the fields that somebody has added
        objects.repair_objects(
            name="Pod network: Calico's objects as applied",
            sources=run.subjects.sources(run.site),
            names=["calico"],
            seconds=run.site.timings.gate_s,
        )
    gate.pass_gate(
        name="Pod network: health check",
        gate="Calico",
        conditions=[RUNS],
        seconds=max(gate.IMAGES_S, run.site.timings.gate_s),
    )


def _delete_objects() -> None:
    operations.delete_objects(name="Calico: its objects are deleted")


def _clean_node() -> None:
    operations.clean_node(name="Calico: its rules, routes and files are deleted")


# Until the last node has changed, every node needs Calico's routes.
remove = phase_of(
    "Change to Cilium",
    Part(_delete_objects, targets.anchor, when=with_remains, after="Calico leaves the cluster"),
    Part(_clean_node, targets.nodes, with_remains, with_remains, after="Calico leaves the nodes"),
)
