"""The layer of a machine's ``Host``, and the scripts that prepare and remove it.

A secret file is no document of the layer: a document's hash is in commands and reports, and would
give a short password away. The machine compares the file with a copy that only root can read.
"""

from __future__ import annotations

from facts.layer import APPLIED
from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.text import header
from homelab.documents.traits import Traits
from homelab.site import host_owners, host_settings
from homelab.site.host import Host
from homelab.site.model import Machine, Site
from operations.step import step_script

LAYER = "host-settings"
STATE = "/var/lib/homelab/host-settings"
ORIGINALS = "/var/lib/homelab/originals"  # of files that the owner has taken over
SYSCTL_CONF = "/etc/sysctl.d/zz-homelab-host.conf"  # the last name wins: sysctl.d(5)
MODULES_CONF = "/etc/modules-load.d/homelab-host.conf"
REMAINS = Layer(LAYER, (), absent=(STATE,))  # only read: remove_script() does the work
PROGRAMS = "deploys/host_settings/programs"


def applicable(site: Site, machine: Machine, traits: Traits) -> Host:
    """Return what this layer sets. The limits that the cluster needs are in the cluster's own file.

    A container gets no sysctls, modules and mounts, because its kernel is another machine's.
    """
    host = host_settings.of_machine(site, machine)
    if traits.container:
        return host.replace(sysctls={}, modules=(), mounts=())
    others = {name: value for name, value in host.sysctls.items() if name not in host_owners.LIMITS}
    return host.replace(sysctls=others)


def layer(site: Site, host: Host) -> Layer | None:
    """None if there are only packages."""
    if not (host.sysctls or host.modules or host.files):
        return None
    head = header(site, __name__)
    sysctls = "".join(f"{name} = {value}\n" for name, value in host.sysctls.items())
    documents = (
        Document(SYSCTL_CONF, head + sysctls),
        Document(MODULES_CONF, head + "".join(f"{name}\n" for name in host.modules)),
        *(
            Document(file.path, file.content, host_settings.mode_of(file))
            for file in host.files
            if file.content is not None
        ),
    )
    secrets = [f"{f.path}={host_settings.mode_of(f):o}" for f in host.files if f.secret_file]
    live = shell.script(
        f"{PROGRAMS}/live.sh", state=STATE, sysctls=sysctls, modules=host.modules, secrets=secrets
    )
    activate = shell.script(
        f"{PROGRAMS}/activate.sh",
        state=STATE, conf=SYSCTL_CONF, names=host.sysctls, modules=host.modules,
    )  # fmt: skip
    return Layer(LAYER, documents, activate=activate + _restart(host) + live, live=live)


def secret_documents(host: Host) -> tuple[Document, ...]:
    """Reads the workstation's files, which drift may not have."""
    return tuple(
        Document(
            file.path,
            host_settings.read_secret(file.secret_file),
            host_settings.mode_of(file),
            secret=True,
        )
        for file in host.files
        if file.secret_file
    )


def prepare_script(host: Host) -> str:
    """It comes before the layer, and reads all documents, also secret ones, from standard input."""
    paths = [SYSCTL_CONF, MODULES_CONF, *(file.path for file in host.files)]
    return step_script(
        _undo(paths, [*host.sysctls]),
        shell.script("operations/layer_install.sh"),
        shell.script(
            f"{PROGRAMS}/save.sh",
            secrets=[file.path for file in host.files if file.secret_file],
            restarts=_restarts(host),
        ),
    )


def remove_script() -> str:
    """The folder goes last, because it makes the next run repeat this script."""
    return step_script(_undo([], []), _restart(Host()), f"rm -rf {APPLIED}/{LAYER} {STATE}")


def preview_script(host: Host | None) -> str:
    """Return the script that prints what :func:`prepare_script` would undo, or without a ``host``
    :func:`remove_script`. It changes nothing."""
    host = host or Host()
    paths = [file.path for file in host.files]
    return _records() + shell.script(f"{PROGRAMS}/preview.sh", paths=paths, names=host.sysctls)


def secret_copy(path: str) -> str:
    return f"{STATE}/files/{path.replace('/', '%')}/secret"


def _undo(paths: list[str], names: list[str]) -> str:
    undo = shell.script(f"{PROGRAMS}/undo.sh", paths=paths, names=names, originals=ORIGINALS)
    return _records() + undo


def _records() -> str:
    own, applied = (SYSCTL_CONF, MODULES_CONF), f"{APPLIED}/{LAYER}"
    return shell.script(
        f"{PROGRAMS}/records.sh", state=STATE, applied=applied, conf=SYSCTL_CONF, own=own
    )


def _restarts(host: Host) -> list[str]:
    return [f"{file.path}={file.restart}" for file in host.files if file.restart]


def _restart(host: Host) -> str:
    return shell.script(f"{PROGRAMS}/restart.sh", state=STATE, restarts=_restarts(host))
