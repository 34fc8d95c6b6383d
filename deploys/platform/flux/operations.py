"""Install Flux, once, and give it the repository and its key."""

from __future__ import annotations

import base64
import json
import shlex
from collections.abc import Generator
from pathlib import Path

from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from deploys.platform import credentials
from deploys.platform.flux import documents
from deploys.platform.flux.documents import RESOURCES
from deploys.platform.tool import conflict, stop
from facts.flux import KEY_LABEL, NAME, Flux, FluxState
from facts.kubernetes.flux_get import STATE
from facts.kubernetes.nodes import DEPLOY
from facts.platform import BEGUN, INSTALLED
from homelab import shell
from homelab.site.git_remote import ssh_server
from homelab.site.gitops import FLUX
from homelab.site.model import Platform
from operations import controller, objects, quiet
from operations.artefacts import Pinned
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, fail_unanswered, step_script

Steps = Generator[StringCommand | FunctionCommand]
OF_FLUX = f"{KUBECTL} -n {NAME}"
# Flux removes the fields of kubectl's own managers from an object that it takes over.
MANAGER = f"--field-manager={DEPLOY}"
NO_KEY = {"spec": {"secretRef": None}}
READ_KEY = (
    f"{OF_FLUX} get secret {NAME} --ignore-not-found "
    "-o jsonpath='{.data.identity},{.data.known_hosts}'"
)


def _unanswered(found: Flux) -> StringCommand:
    why = next(iter(found.unread.values()), "")
    return fail_unanswered(f"the API did not say what exists of Flux ({why}). Run the deploy again")


@operation()
def install(manifests: Pinned, folder: str, dns_domain: str) -> Steps:
    """Install Flux unless a deploy has done it before. ``folder``: the workstation's, for the
    manifests, which a control plane receives by standard input.

    .. code:: python

        flux.install(name="…", manifests=Pinned(...), folder=".homelab/rack", dns_domain="k.lan")
    """
    found = host.get_fact(FluxState)
    if why := conflict(FLUX, found):
        yield stop(why)
        return
    if found.mark is None:
        yield _unanswered(found)
        return
    if found.mark not in ("", BEGUN):
        host.noop(f"Flux was installed in version {found.mark}")
        return
    yield from controller.fetch._inner(wanted=[manifests], folder=folder)
    script = shell.script(
        "deploys/platform/programs/flux.sh", kubectl=KUBECTL, manager=DEPLOY, mark=INSTALLED,
        begun=BEGUN, version=manifests.artefact.version, namespace=NAME,
    )  # fmt: skip
    file = Path(folder, manifests.artefact.install[0].target)
    text = file.read_text(encoding="utf-8") if file.exists() else ""  # with --dry there is none
    # the controllers' addresses, as `flux install --cluster-domain` writes them
    text = text.replace(".svc.cluster.local.", f".svc.{dns_domain}.")
    yield StringCommand(step_script(AGAIN, script), _stdin=text)


def stored_key(target: Host) -> tuple[str, str]:
    """The key and the known_hosts in the cluster; "" if it has none. DeployError if unanswered."""
    key, _, known = quiet.read_quietly(target, READ_KEY).partition(",")
    return base64.b64decode(key).decode(), base64.b64decode(known).decode()


def known_hosts(platform: Platform) -> str:
    server = ssh_server(platform.repository or "")
    return "\n".join([*server.known_hosts(platform.host_keys), ""]) if server else ""


@operation()
def share_deploy_key(platform: Platform) -> Steps:
    """Give Flux the deploy key and the keys of the Git host. A workstation without the key's file
    gets the cluster's key.

    https://fluxcd.io/flux/components/source/gitrepositories/#ssh-authentication
    """
    file, known = str(platform.deploy_key), known_hosts(platform)
    try:
        stored = stored_key(host)
    except DeployError as error:
        yield fail_unanswered(f"{error}. Run the deploy again")
        return
    if not (key := credentials.read_key(file)):
        if not (key := stored[0]):
            yield fail_unanswered(credentials.missing_key(file))
            return
        path = str(Path(file).expanduser())
        yield from controller.write_private._inner(path=path, text=lambda: key)
    if stored == (key, known) and host.get_fact(FluxState).has_key:
        host.noop(f"Flux has the key in {file}")
        return
    metadata = {"name": NAME, "labels": {KEY_LABEL: "true"}}
    yield credentials.apply_secret(OF_FLUX, metadata, {"identity": key, "known_hosts": known})


@operation()
def set_repository(platform: Platform) -> Steps:
    """Make the GitRepository and the Kustomization what ``platform`` declares, or delete them."""
    found = host.get_fact(FluxState)
    if found.specs is None:
        yield _unanswered(found)
        return
    specs, unused = documents.specs(platform), documents.leftovers(platform, found)
    kinds = list(dict.fromkeys(kind for kind, _ in documents.differences(platform, found)))
    if not kinds and not unused:
        host.noop("Flux's repository is as declared")
        return
    # An apply would keep what somebody has added to a field, such as a tag beside the branch.
    lines = [_set_fields(kind, specs[kind]) for kind in kinds if kind in found.specs]
    source = found.specs.get("GitRepository", {})
    if "Secret" in unused and source.get("secretRef") == {"name": NAME}:
        # An apply would keep it if a patch has written it, and Flux fails without the Secret.
        patch = f"{MANAGER} --type=merge -p {shlex.quote(json.dumps(NO_KEY))}"
        lines.append(f"again {OF_FLUX} patch {RESOURCES['GitRepository']} {patch} >/dev/null")
    if "Kustomization" in unused:
        lines.append(_set_fields("Kustomization", {"deletionPolicy": "Orphan"}))
    for kind in unused:
        name = RESOURCES.get(kind, f"secret/{NAME}")
        lines.append(f"again {OF_FLUX} delete {name} --ignore-not-found --timeout=60s >/dev/null")
    if lines:
        yield StringCommand(step_script(AGAIN, *lines))
    if manifests := [documents.manifest(kind, specs[kind]) for kind in kinds]:
        yield from objects.set_objects._inner(manifests, names=[], are_current=lambda: False)


def _set_fields(kind: str, spec: dict[str, object]) -> str:
    changes = [{"op": "add", "path": f"/spec/{key}", "value": one} for key, one in spec.items()]
    patch = shlex.quote(json.dumps(changes))
    return f"again {OF_FLUX} patch {RESOURCES[kind]} {MANAGER} --type=json -p {patch} >/dev/null"


@operation()
def record_sync() -> Steps:
    """After the first sync. A later commit that is faulty must not make a deploy fail."""
    found = host.get_fact(FluxState)
    if (states := found.states) is None:
        yield _unanswered(found)
    elif begun := " ".join(RESOURCES[kind] for kind, state in states.items() if state == BEGUN):
        annotate = f"{OF_FLUX} annotate --overwrite {MANAGER} {begun} {STATE}=synced"
        yield StringCommand(step_script(AGAIN, f"again {annotate} >/dev/null"))
    else:
        host.noop("Flux has synced the repository before")
