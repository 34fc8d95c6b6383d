"""Prepare a machine to run pods: artefacts, container runtime, kubelet's unit, pod network."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import host
from pyinfra.api import StringCommand, operation

from deploys.runtime import room, version
from deploys.runtime.documents.cni_bridge import cni_bridge
from deploys.runtime.documents.kubelet import kubelet
from deploys.runtime.documents.pod_routes import pod_routes
from deploys.runtime.documents.runtime import runtime
from homelab.artefacts import images, location, table
from homelab.artefacts.artefact import Artefact
from homelab.artefacts.fetch import LIMIT
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import artefacts, conditions, gate, layer
from operations.run import Run
from operations.step import step_script

TRANSFER_S = int(LIMIT) + 600  # it may first wait for the script of an earlier run


def pin_artefacts(site: Site, wanted: tuple[Artefact, ...]) -> list[artefacts.Pinned]:
    """Each artefact with its hash and its source: a URL, or a file of the bundle."""
    folder = location.folder(site)
    return [
        artefacts.Pinned(
            item,
            location.checksum(site, item),
            str(folder / item.path) if folder else location.url(site, item),
        )
        for item in wanted
    ]


def install_artefacts(run: Run, machine: Machine) -> None:
    """Install the pinned binaries. Before an upgrade, only fetch them: a kubelet that restarts must
    not have the new version before the machine's turn (kubernetes/upgrade.py).

    In a cluster, one machine follows the other, also for the images: etcd waits for a disk that is
    busy, and the cluster waits for etcd if that happens on most control planes.
    """
    artefacts.install(
        name="Artefacts: binaries",
        wanted=pin_artefacts(run.site, table.needed(run.site, machine)),
        later=machine in run.outdated,
        _serial=bool(run.members),
        _timeout=TRANSFER_S,
    )


def run_runtime(run: Run, machine: Machine) -> None:
    """Apply container runtime and kubelet's unit; on members ``kubernetes/rolling.py`` does it."""
    if run.phase(machine) == "ours":
        room.check(run)
        return
    traits = run.traits(machine)
    runtime_layer, unit = runtime(run.site, machine, traits), kubelet(run.site, machine, traits)
    differs = run.differs(machine, runtime_layer)
    # A reset leaves it running. In a restore, the wipe restarts it: the old pods are still needed.
    is_old = not run.snapshot and version.other_version(run.site, run.surveys[machine.name])
    if differs:
        layer.apply("Runtime: container runtime", run, machine, runtime_layer)
    elif is_old:
        service = derived.runtime_service(run.site)
        restart_runtime(name="Runtime: restarts with the locked version", service=service)
    if differs or is_old:
        gate.pass_gate(
            name="Runtime: health check",
            gate="runtime",
            conditions=[conditions.runtime_answers(run.site)],
            seconds=30,
        )
    layer.apply("Runtime: kubelet's unit", run, machine, unit)


@operation()
def restart_runtime(service: str) -> Generator[StringCommand]:
    """Start the installed program in place of the one that runs."""
    yield StringCommand(step_script(f"systemctl restart {service}"))


def own_images(run: Run) -> tuple[Artefact, ...]:
    """Those of the machine whose steps are being planned."""
    return images.images_of(run.site, derived.machine(run.site, host.name))


def load_images(run: Run, keep: bool = False) -> None:
    """Import the bundle's images. Without a bundle the runtime pulls images from a registry.

    ``keep``: keep those of the last bundle too, because the machine still runs them.
    """
    if run.site.artefacts.source == "bundle":
        wanted = pin_artefacts(run.site, own_images(run))
        artefacts.load_images(
            name="Artefacts: images",
            wanted=wanted,
            runtime=run.site.kubernetes.runtime,
            keep=keep,
            _serial=bool(run.members),
            _timeout=TRANSFER_S,
        )


def configure_pod_network(run: Run, machine: Machine) -> None:
    """Apply the CNI ``bridge``: the plugins' configuration, and routes to other machines' pods. A
    site without it has none of its files."""
    plugins, routes = cni_bridge(run.site, machine), pod_routes(run.site, machine)
    layer.apply("Pod network: bridge", run, machine, plugins)
    layer.apply("Pod network: routes to the other machines' pods", run, machine, routes)


def pull_images(run: Run) -> None:
    """Let every node have the new images before the first one changes. A bundle's are there."""
    if run.outdated and run.site.artefacts.source != "bundle":
        artefacts.pull_images(
            name="Upgrade: images of the new version",
            images=[image.reference for image in own_images(run)],
            _timeout=TRANSFER_S,
        )
