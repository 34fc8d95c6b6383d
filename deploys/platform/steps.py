"""Argo CD, and the root Application with which it installs all others from Git."""

from __future__ import annotations

import shlex

from pyinfra import host

from deploys.platform import documents as platform
from deploys.platform import operations as argo_cd
from deploys.runtime.steps import pin_artefacts
from facts.platform import PlatformState
from homelab.artefacts import images, location, starter
from homelab.documents import keep_data
from homelab.site import derived
from homelab.site.model import Site
from operations import conditions, gate, objects
from operations.condition import Condition
from operations.kubeadm import KUBECTL
from operations.run import Run


def install_platform(run: Run) -> None:
    """Install Argo CD if it is absent, and declare the root Application. Called on the anchor only.

    Everything else is declared in the Git repository, so a deploy never changes it.
    """
    site = run.site
    folder, seconds = derived.out_folder(site), max(gate.IMAGES_S, site.timings.gate_s)
    (manifests,) = pin_artefacts(site, (starter.manifests(location.manifest(site)),))
    objects.set_objects(
        name="Platform: no commit deletes data",
        manifests=keep_data.manifests(),
        names=[],
        are_current=lambda: bool(host.get_fact(PlatformState).keeps_data),
    )
    argo_cd.install(
        name="Platform: Argo CD",
        manifests=manifests,
        folder=str(folder),
        valkey=images.valkey_of_argo_cd(site),
    )
    argo_cd.share_age_key(name="Platform: key for Secrets in Git", file=folder / "age.txt")
    gate.pass_gate(
        name="Platform: gate",
        gate="platform",
        conditions=[conditions.add_ons_ready(platform.NAMESPACE)],
        seconds=seconds,
    )
    argo_cd.keep_password(
        name="Platform: Argo CD's password on this controller", file=folder / "argo-cd-password"
    )
    objects.set_objects(
        name="Platform: the root Application",
        manifests=platform.root_application(site),
        names=[f"--namespace={platform.NAMESPACE}", platform.RESOURCE],
        are_current=lambda: host.get_fact(PlatformState).source == platform.source(site),
    )
    if platform.source(site):
        gate.pass_gate(
            name="Platform: the first sync",
            gate="first sync",
            conditions=[_has_synced(site)],
            seconds=seconds,
        )


def _has_synced(site: Site) -> Condition:
    """Argo CD has installed this repository and revision once. Later commits are not the deploy's
    concern: a faulty one must not make it fail."""
    source = platform.source(site)
    get = f"{KUBECTL} -n {platform.NAMESPACE} get {platform.RESOURCE}"
    history = '{range .status.history[*]}{.source.repoURL} {.source.targetRevision}{"\\n"}{end}'
    messages = "{.status.conditions[*].message} {.status.operationState.message}"
    wanted = shlex.quote(f"{source['repoURL']} {source['targetRevision']}")
    return Condition(
        "Argo CD has synced the repository",
        f"history=$({get} -o jsonpath='{history}') || exit 1; "
        f'if echo "$history" | grep -Fxq -- {wanted}; then echo synced; exit 0; fi; '
        f"{get} -o jsonpath='{messages}' | tr '\\n' ' '; exit 1",
        f"{KUBECTL} -n {platform.NAMESPACE} get applications; {get} -o yaml",
    )
