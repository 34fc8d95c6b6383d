"""Argo CD, and the root Application with which it installs all others from Git."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Any

from pyinfra import host, inventory, logger
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from deploys.platform import credentials, example, repository, source_change
from deploys.platform import documents as platform
from deploys.platform import operations as argo_cd
from deploys.platform.tool import conflict
from deploys.runtime.steps import pin_artefacts
from facts.flux import FluxState
from facts.kubernetes.flux_get import without_login
from facts.platform import PlatformState
from homelab.artefacts import images, location, starter
from homelab.documents import keep_data
from homelab.site import derived
from homelab.site.git_remote import ssh_server
from homelab.site.gitops import ARGO_CD
from homelab.site.model import Platform, Site
from operations import conditions, gate, objects, quiet
from operations.condition import Condition
from operations.kubeadm import KUBECTL
from operations.run import Run, ask_all, once, refuse

ROOT = f"{KUBECTL} -n {platform.NAMESPACE} get {platform.RESOURCE}"
# Of Argo CD's install.yaml. The owner may add others to its namespace, such as the Image Updater.
DEPLOYMENTS = tuple(
    f"argocd-{name}"
    for name in ("server", "repo-server", "redis", "dex-server",
                 "applicationset-controller", "notifications-controller")
)  # fmt: skip
MESSAGES = "{.status.conditions[*].message} {.status.operationState.message}"


@once
def check_repository(run: Run) -> None:
    """Refuse a repository or a key that is new to the cluster, and does not work. No other deploy
    depends on the Git host: it may be down, or run in the cluster that the deploy shall repair."""
    site, is_installed = run.site, False
    if site.platform is None:
        return
    if not run.founding:
        anchor = inventory.get_host(run.anchor.name)
        found = ask_all([anchor], lambda there: there.get_fact(PlatformState))[anchor.name]
        if found.installed is None or found.source is None:
            return
        if found.source:
            source_change.warn(ARGO_CD, _settings(found.source), _settings(platform.source(site)))
        if found.source == platform.source(site) and not _has_new_keys(anchor, site.platform):
            return
        if not (is_installed := bool(found.installed)):
            flux = ask_all([anchor], lambda there: there.get_fact(FluxState))[anchor.name]
            refuse([why] if (why := conflict(ARGO_CD, flux)) else [])
        key = site.platform.deploy_key
        if is_installed and key and not credentials.read_key(key):  # the cluster may have it
            return
    if problem := repository.examine(site.platform, is_installed):
        refuse([problem.text] if problem.fatal else [])
        logger.warning(f"preflight: {problem.text}")


def _settings(source: Mapping[str, Any]) -> dict[str, str]:
    """An Application's source, by the fields of ``Platform``."""
    url, revision = (str(source.get(key, "")) for key in ("repoURL", "targetRevision"))
    return {"repository": without_login(url), "revision": revision}


def _has_new_keys(anchor: Host, declared: Platform) -> bool:
    key = credentials.read_key(declared.deploy_key) if declared.deploy_key else ""
    try:
        if key and key != credentials.stored_key(anchor)[1]:
            return True
        if declared.host_keys and (server := ssh_server(str(declared.repository))):
            known = quiet.read_quietly(anchor, credentials.READ_HOSTS)
            return credentials.with_host_keys(known, server, declared.host_keys) is not None
    except DeployError:  # the step that would change them fails then
        pass
    return False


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
        name="Platform: health check",
        gate="platform",
        conditions=[conditions.add_ons_ready(platform.NAMESPACE, DEPLOYMENTS)],
        seconds=seconds,
    )
    argo_cd.keep_password(
        name="Platform: Argo CD's password on this workstation", file=folder / "argo-cd-password"
    )
    declared = site.platform or Platform()
    server = ssh_server(declared.repository or "")
    if server and declared.deploy_key:
        credentials.share_deploy_key(
            name="Platform: deploy key", url=str(declared.repository), file=declared.deploy_key
        )
    objects.set_objects(
        name="Platform: the root Application",
        manifests=platform.root_application(site),
        names=[f"--namespace={platform.NAMESPACE}", platform.RESOURCE],
        are_current=lambda: host.get_fact(PlatformState).source == platform.source(site),
    )
    if server and declared.host_keys:
        credentials.set_host_keys(
            name="Platform: keys of the Git host", server=server, keys=declared.host_keys
        )
    if platform.source(site):
        gate.pass_gate(
            name="Platform: Argo CD reads the repository",
            gate="repository",
            conditions=[_can_read(site)],
            # Without a declared key, the owner may be about to add credentials by hand.
            seconds=site.timings.gate_s if declared.deploy_key else seconds,
        )
        gate.pass_gate(
            name="Platform: the first sync",
            gate="first sync",
            conditions=[_has_synced(site)],
            seconds=seconds,
        )
    if platform.source(site) and site.network.load_balancer_range:
        gate.pass_gate(
            name="Platform: the example application",
            gate="example",
            conditions=[example.answers()],
            seconds=seconds,
        )
        example.save(name="Platform: CA certificate on this workstation", folder=folder)


def _has_synced(site: Site) -> Condition:
    """Argo CD has installed this repository and revision once. Later commits are not the deploy's
    concern: a faulty one must not make it fail."""
    return _of_root("Argo CD has synced the repository", site)


def _can_read(site: Site) -> Condition:
    """The sync status is Unknown while Argo CD can't fetch or build the repository. It would try
    again only after minutes, and a new host key takes up to a minute to reach its pod."""
    source = (
        "{.status.sync.comparedTo.source.repoURL} {.status.sync.comparedTo.source.targetRevision}"
    )
    compared = f'{{.status.sync.status}} {source}{{"\\n"}}'
    refresh = (
        f"{KUBECTL} -n {platform.NAMESPACE} annotate --overwrite {platform.RESOURCE} "
        "argocd.argoproj.io/refresh=normal"
    )
    status = f"{ROOT} -o jsonpath='{{.status.sync.status}}'"
    nudge = f'if [ "$({status})" = Unknown ]; then {refresh}; sleep 5; fi'
    return _of_root("Argo CD can read the repository", site, compared, nudge)


def _of_root(name: str, site: Site, compared: str = "", nudge: str = ":") -> Condition:
    """Met if the root Application's history has the declared source, or ``compared`` prints it
    after a known sync status."""
    source = platform.source(site)
    history = '{range .status.history[*]}{.source.repoURL} {.source.targetRevision}{"\\n"}{end}'
    wanted = f"{source['repoURL']} {source['targetRevision']}"
    lines = " ".join(f"-e {shlex.quote(one + wanted)}" for one in ("", "Synced ", "OutOfSync "))
    return Condition(
        name,
        f"history=$({ROOT} -o jsonpath='{compared}{history}') || exit 1; "
        f'if echo "$history" | grep -Fxq {lines}; then echo yes; exit 0; fi; '
        f"{ROOT} -o jsonpath='{MESSAGES}' | tr '\\n' ' '; exit 1",
        f"{KUBECTL} -n {platform.NAMESPACE} get applications; {ROOT} -o yaml",
        nudge,
    )
