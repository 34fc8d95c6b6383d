"""Flux, and the two objects with which it installs everything else from Git."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from pyinfra import host, inventory, logger
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from deploys.platform import credentials, repository, source_change
from deploys.platform.flux import documents
from deploys.platform.flux import operations as flux
from deploys.platform.tool import conflict
from deploys.runtime.steps import pin_artefacts
from facts.flux import NAME, Flux, FluxState
from facts.kubernetes.flux_get import STATE
from facts.platform import BEGUN
from homelab.artefacts import table
from homelab.documents import keep_data
from homelab.site import derived
from homelab.site.gitops import FLUX
from homelab.site.model import Platform
from operations import conditions, gate, objects
from operations.condition import Condition
from operations.run import Run, ask_all, once, refuse

# Of Flux's install.yaml. The owner may add others to its namespace, such as a web interface.
CONTROLLERS = (
    *("source-controller", "kustomize-controller", "helm-controller", "notification-controller"),
    *("image-reflector-controller", "image-automation-controller", "source-watcher"),
)


@once
def check(run: Run) -> None:
    """Refuse a cluster with another tool, and a new repository or key that does not work. No other
    deploy depends on the Git host."""
    declared, found = run.site.platform or Platform(), Flux()
    if not run.founding:
        anchor = inventory.get_host(run.anchor.name)
        found = ask_all([anchor], lambda there: there.get_fact(FluxState))[anchor.name]
        refuse([why] if (why := conflict(FLUX, found)) else [])
        _warn_of_git(declared, found)
        _warn_of_new_source(declared, found)
        if found.mark is None or not _is_new(anchor, declared, found):
            return
    if declared.repository and (problem := repository.examine(declared, bool(found.mark))):
        refuse([problem.text] if problem.fatal else [])
        logger.warning(f"preflight: {problem.text}")


def _is_new(anchor: Host, declared: Platform, found: Flux) -> bool:
    """Whether there is something new that this workstation can check."""
    key = credentials.read_key(declared.deploy_key) if declared.deploy_key else ""
    if found.has_key and declared.deploy_key and not key:  # it gets the cluster's key later
        return False
    if any(documents.differences(declared, found)):
        return True
    try:
        return bool(key) and flux.stored_key(anchor) != (key, flux.known_hosts(declared))
    except DeployError:  # the step that would change them fails then
        return False


def _warn_of_git(declared: Platform, found: Flux) -> None:
    for kind, spec in documents.specs(declared).items():
        actual = (found.specs or {})[kind] if kind in (found.from_git or ()) else spec
        if other := [key for key in ("url", "ref", "path") if actual.get(key) != spec.get(key)]:
            logger.warning(
                f"preflight: the repository has the {kind} {NAME} itself, with another "
                f"{' and '.join(other)} than platform. The deploy leaves it; change it in Git"
            )


def _warn_of_new_source(declared: Platform, found: Flux) -> None:
    if wanted := documents.specs(declared):
        from_git = found.from_git or ()
        own = {kind: spec for kind, spec in (found.specs or {}).items() if kind not in from_git}
        source_change.warn(FLUX, _settings(own), _settings(wanted))


def _settings(specs: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """The source in these specs, by the fields of ``Platform``."""
    found = {}
    if source := specs.get("GitRepository"):
        found["repository"] = source.get("url", "")
        found["revision"] = " ".join((source.get("ref") or {}).values())
    if applier := specs.get("Kustomization"):
        found["path"] = applier.get("path", "./")
    return found


def install(run: Run) -> None:
    """Called on the anchor only."""
    site, declared = run.site, run.site.platform or Platform()
    seconds = max(gate.IMAGES_S, site.timings.gate_s)
    (manifests,) = pin_artefacts(site, (table.flux(site.lock),))
    objects.set_objects(
        name="Platform: no commit deletes data",
        manifests=keep_data.manifests(FLUX),
        names=[],
        are_current=lambda: bool(host.get_fact(FluxState).keeps_data),
    )
    flux.install(
        name="Platform: Flux",
        manifests=manifests,
        folder=str(derived.out_folder(site)),
        dns_domain=site.kubernetes.dns_domain,
    )
    gate.pass_gate(
        name="Platform: health check",
        gate="platform",
        conditions=[conditions.add_ons_ready(NAME, CONTROLLERS)],
        seconds=seconds,
    )
    if declared.repository and declared.deploy_key:
        flux.share_deploy_key(name="Platform: deploy key", platform=declared)
    flux.set_repository(name="Platform: Flux's repository", platform=declared)
    if declared.repository:
        gate.pass_gate(
            name="Platform: the first sync",
            gate="first sync",
            conditions=[was_ready(kind) for kind in documents.RESOURCES],
            seconds=seconds,
        )
        flux.record_sync(name="Platform: record the first sync")


def was_ready(kind: str) -> Condition:
    """The object is ready with its present settings, or an earlier deploy has seen that."""
    get, ready = f"{flux.OF_FLUX} get {documents.RESOURCES[kind]}", '[?(@.type=="Ready")]'
    fields = [f"metadata.annotations.{STATE}", "metadata.generation"]
    fields += [f"status.conditions{ready}.{key}" for key in ("observedGeneration", "status")]
    template = ",".join(f"{{.{field}}}" for field in fields)
    return Condition(
        f"Flux's {kind} is ready",
        f"found=$({get} -o jsonpath='{template}') || exit 1; "
        f"""echo "$found" | awk -F, '{{exit $1 == "{BEGUN}" && ($2 != $3 || $4 != "True")}}' """
        "&& echo yes && exit; "
        f"{get} -o jsonpath='{{.status.conditions{ready}.message}}' | tr '\\n' ' '; exit 1",
        f"{get} -o yaml",
    )
