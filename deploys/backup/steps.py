"""What the deploy does for the backup, in order."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from pyinfra import host
from pyinfra.api.exceptions import DeployError

from deploys.backup import (
    controller_files,
    credentials,
    documents,
    repositories,
    secret_files,
    timers,
)
from deploys.backup.last_passwords import read_copy
from deploys.backup.names import ENVIRONMENT
from deploys.backup.programs import Failure
from homelab.documents.document import Layer
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.site.rules.backup import weaknesses
from homelab.site.text_file import TextFileError
from operations import controller, layer
from operations.run import Run

FIRST_BACKUP_S = 12 * 3600


def read_environment(site: Site) -> str:
    """The text of restic.env: from this controller, else from a control plane, else new passwords.

    A control plane that does not answer ends the run: a second password would open no backup.
    """
    file, copy = credentials.password_file(site), ENVIRONMENT
    needed = credentials.needed(site.backup)
    with _refusing():
        text = credentials.read_file(file)
        for plane in derived.control_planes(site):
            if needed - credentials.values(text).keys():
                text = credentials.merge(text, read_copy(plane.name), f"{plane.name}: {copy}")
        if controller_files.personal_keys(site):
            needed.append(credentials.CONTROLLER)
        return credentials.complete(text, needed, file)


def install(run: Run, machine: Machine) -> None:
    """On every node: programs, credentials, repositories, timers."""
    site, is_plane = run.site, machine in derived.control_planes(run.site)
    if site.backup and machine == run.anchor:
        _keep_passwords(run)
    if run.differs(machine, programs := documents.programs(site, machine)):
        layer.apply_layer(name="Backup: programs", layer=programs)
    if site.backup and is_plane:
        layer.apply_layer(name="Backup: password, SSH key and inventory", layer=_cluster_files(run))
    if site.backup and site.backup.volumes:
        with _refusing():
            files = secret_files.volumes_files(site, run.backup_environment)
        layer.apply_layer(name="Volumes: password and SSH key", layer=files)
    if site.backup and machine == run.anchor:
        repositories.make(name="Backup: repository", kind="cluster", is_new=_is_new(run, "backup"))
        if site.backup.volumes:
            is_new = _is_new(run, "volumes")
            repositories.make(name="Volumes: repository", kind="volumes", is_new=is_new)
    if is_plane and run.differs(machine, units := timers.cluster(site, machine)):
        layer.apply_layer(name="Backup: timers", layer=units)
    if run.differs(machine, units := timers.volumes(site, machine)):
        layer.apply_layer(name="Volumes: nightly backup", layer=units)


def first_backups(run: Run, machine: Machine) -> None:
    """At the end of the deploy, which fails if one of them fails."""
    site = run.site
    if site.backup is None or machine not in derived.nodes(site):
        return
    changed = run.differs(machine, documents.programs(site, machine))
    if site.platform and machine in derived.control_planes(site):  # its steps have written them
        layer.apply_when_known(
            name="Backup: keys of the platform", layer=lambda: _cluster_files(run)
        )
    if machine == run.anchor:
        repositories.save(
            name="Backup: the first one",
            kind="cluster",
            backup=documents.command("backup"),
            changed=changed or run.founding,
            files=lambda: _cluster_files(run),
            _timeout=FIRST_BACKUP_S,
        )
    if site.backup.volumes:
        repositories.save(
            name="Volumes: the first backup",
            kind="volumes",
            backup=f"{documents.command('volumes')} backup --allow-anew",
            changed=changed,
            files=lambda: secret_files.volumes_files(site, run.backup_environment),
            _timeout=FIRST_BACKUP_S,
        )


def _keep_passwords(run: Run) -> None:
    site, text = run.site, run.backup_environment
    file = credentials.password_file(site)
    assert site.backup
    with _refusing():
        credentials.require_logins(text, site.backup, file)
        large = controller_files.too_large(site, Path(host.data.site_file))
    for warning in (
        *weaknesses(site),
        *(f"{file}: {problem}" for problem in credentials.warnings(text, site.backup)),
        *(f"{path} is too large for the backup; keep a copy of it" for path in large),
    ):
        repositories.warn(warning)
    if credentials.read_file(file) != text:
        repositories.warn(f"{file} gets new lines; copy it into your password manager afterwards")
        controller.write_private(
            name="Backup: password on this workstation", path=str(file), text=lambda: text
        )
    elif file.stat().st_mode & 0o077:
        repositories.warn(f"other users may read the passwords: chmod 600 {file}")


def _cluster_files(run: Run) -> Layer:
    file = Path(host.data.site_file)
    with _refusing():
        return secret_files.cluster_files(run.site, run.backup_environment, file)


def _is_new(run: Run, name: str) -> bool:
    state = run.layers.get((run.anchor.name, name))
    return state is None or not state.files


@contextmanager
def _refusing() -> Iterator[None]:
    try:
        yield
    except (Failure, TextFileError) as failure:
        raise DeployError(str(failure)) from None
