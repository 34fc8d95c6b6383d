"""The backup's programs and their settings, as files of a machine."""

from __future__ import annotations

import hashlib
import shlex
from dataclasses import replace
from functools import cache
from pathlib import Path

from deploys.backup import names as backup
from deploys.backup.programs.settings import Repository, Settings
from deploys.backup.volumes import names as volumes
from facts.ceph import ceph_words
from homelab.artefacts import images
from homelab.documents.document import Document, Layer
from homelab.paths import ENCRYPTION
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.static_pods import FIND_STATIC_PODS
from operations.etcd import etcdctl
from operations.kubeadm import KUBECTL, OWN_KUBECTL, SHARED_PKI

COMMANDS = volumes.COMMANDS
PACKAGE = f"{COMMANDS}/homelab_backup"
SETTINGS = f"{PACKAGE}/settings.json"
# The credentials of the two repositories.
CLUSTER_FOLDER = backup.FOLDER
VOLUMES_FOLDER = volumes.FOLDER

LAUNCHER = """\
#!/usr/bin/python3 -IB
# Written by deploys/cluster.py; source: deploys/backup/programs/{module}.py
import sys

sys.path.append("{commands}")
from homelab_backup import launch, {module}

sys.exit(launch({module}.main, "{settings}"))
"""


def command(module: str) -> str:
    """The path of the command that runs this module of ``programs``."""
    return f"{COMMANDS}/{module.replace('_', '-')}"


def programs(site: Site, machine: Machine) -> Layer:
    """The layer of one node. If it backs up nothing, nothing of it is left."""
    own = settings(site, machine)
    if own.cluster_repository or own.volumes_repository:
        return Layer("backup-programs", program_files(own))
    return Layer("backup-programs", (), absent=(PACKAGE, *map(command, _commands())))


def program_files(own: Settings) -> tuple[Document, ...]:
    """The package, its settings, and last the commands that need both."""
    files = [Document(f"{PACKAGE}/{module}.py", text) for module, text in _sources().items()]
    files.append(Document(SETTINGS, own.to_json()))
    for module in _commands():
        text = LAUNCHER.format(module=module, commands=COMMANDS, settings=SETTINGS)
        files.append(Document(command(module), text, mode=0o755))
    return tuple(files)


def settings(site: Site, machine: Machine) -> Settings:
    found = Settings(site.name, machine.name)
    if site.backup and site.backup.volumes and machine in derived.nodes(site):
        address = derived.volumes_address(site.backup)
        # Two sites of one name that run at the same time differ in one of these.
        told_by = f"{site.api.name} {site.api.vip} {site.backup.repository.rstrip('/')}"
        found = replace(
            found,
            volumes_repository=repository(address, VOLUMES_FOLDER),
            fingerprint=hashlib.sha256(told_by.encode()).hexdigest()[:8],
        )
    if site.backup is None or machine not in derived.control_planes(site):
        return found
    if machine == saves_ceph(site):
        # Not through the VIP, whose move would cut the stream of an image.
        found = replace(found, ceph=tuple(ceph_words(OWN_KUBECTL)), idle_image=images.pause(site))
    return replace(
        found,
        cluster_repository=repository(site.backup.repository, CLUSTER_FOLDER),
        authorities=tuple(shlex.split(SHARED_PKI)),
        encryption=Path(ENCRYPTION) if site.kubernetes.encrypt_secrets else None,
        static_pods=FIND_STATIC_PODS,
        etcdctl=tuple(shlex.split(etcdctl(["127.0.0.1"]))),
        kubectl=tuple(shlex.split(KUBECTL)),
    )


def saves_ceph(site: Site) -> Machine | None:
    """The machine that backs up the volumes in Ceph."""
    wanted = site.backup and site.backup.volumes and derived.has_ceph(site)
    return derived.control_planes(site)[0] if wanted else None


def repository(address: str, folder: str | Path) -> Repository:
    """The repository at ``address``, whose credentials are in ``folder``."""
    server = derived.sftp_server(address)
    port = ("-p", server["port"]) if server and server["port"] else ()
    return Repository(address, Path(folder), (*port, server["login"]) if server else ())


@cache
def _sources() -> dict[str, str]:
    files = sorted(Path(__file__).with_name("programs").glob("*.py"))
    return {file.stem: file.read_text(encoding="utf-8") for file in files}


def _commands() -> list[str]:
    return [module for module, text in _sources().items() if "\ndef main(" in text]
