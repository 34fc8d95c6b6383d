"""The backup: where it is, and who may log in there."""

from __future__ import annotations

import re
from collections.abc import Iterator

from homelab.hints import page
from homelab.site import derived
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules.rule import machines, rule
from homelab.site.rules.text import address, address_range

# restic.readthedocs.io/en/stable/030_preparing_a_new_repo.html, without folders of the machine
OTHERS = re.compile(r"(s3|rest|b2|azure|gs|swift):[\w.:/+-]+")
ODD = r"[^\w.:/+-]"


@rule
def backup_repository(site: Site) -> Iterator[Fault]:
    """The backup's repository is one of restic's on another machine, and contains no password."""
    for field, repository in _repositories(site):
        if _is_repository(repository):
            continue
        folders = repository[repository.rfind("@") + 1 :]  # never name a character of a password
        odd = re.search(ODD, folders)
        if odd and _is_repository(repository.removesuffix(folders) + re.sub(ODD, "-", folders)):
            what = "a space" if odd[0] == " " else f"the character {odd[0]!r}"
            fix = "use only letters, digits and . _ + - in the names of its server and its folders"
            yield Fault(field, repository, f"has {what}", fix)
        else:
            fix = 'write it like "sftp:backup@nas.home.arpa:/srv/homelab", without a password'
            yield Fault(field, repository, "is no repository on another machine", fix)


@rule
def backup_in_cluster(site: Site) -> Iterator[Fault]:
    """A backup is on no machine whose data it has, because both would be lost together."""
    for field, repository in _repositories(site):
        server = derived.sftp_server(repository)
        roles = {"control_plane"} if field == "backup.repository" else {"control_plane", "worker"}
        names: dict[str, str] = {}  # the VIP is reported by another rule
        for path, machine in machines(site, "name", "address", "roles"):
            if roles & {*machine.roles}:
                names |= {machine.name: f"{path}.name", machine.address: f"{path}.address"}
        if server and server["host"] in names:
            problem = f"is on {names[server['host']]}, and would be lost together with the cluster"
            yield Fault(field, repository, problem, "name a machine outside of the cluster")


@rule
def backup_key(site: Site) -> Iterator[Fault]:
    """A repository has an SSH key if, and only if, the machines use SFTP."""
    for of, repository in _repositories(site):
        field = of.replace("repository", "ssh_key")
        key = getattr(site.backup, field.removeprefix("backup."))
        name, who = ("volumes", "nodes") if "volumes" in of else ("backup", "control planes")
        if derived.sftp_server(repository) and key is None:
            fix = f"make a key for the {name} alone: ssh-keygen -t ed25519 -N '' -f ~/.ssh/{name}"
            yield Fault(field, key, f"is missing, so the {who} can't log in", fix)
        elif OTHERS.fullmatch(repository) and key is not None:
            yield Fault(field, key, "is used for sftp: only", "remove it")


@rule
def backup_volumes(site: Site) -> Iterator[Fault]:
    """The volumes' own repository is in use, and is not the cluster's."""
    if site.backup is None:
        return
    field, own = "backup.volumes_repository", site.backup.volumes_repository
    if own is None and (key := site.backup.volumes_ssh_key) is not None:
        fix = "declare volumes_repository too, with the account of this key"
        yield Fault("backup.volumes_ssh_key", key, "has no repository", fix)
    elif own is not None and not site.backup.volumes:
        yield Fault(field, own, "is not used", "add volumes=True, or remove it")
    elif own is not None and own.rstrip("/") == site.backup.repository.rstrip("/"):
        yield Fault(field, own, "is the cluster's repository", "name another account or bucket")


def weaknesses(site: Site) -> Iterator[str]:
    """Warnings for a valid site."""
    backup = site.backup
    if backup is None:
        return
    yield from _inside(site)
    for field, repository in _repositories(site):
        if repository.startswith("azure:"):  # Debian's patch 0002-disable-azure.patch
            yield (
                f"{field} is at Azure, which the restic of Debian 13 can't open; choose another "
                "kind of repository, unless the machines stay on Debian 12"
            )
    if not backup.volumes:
        return
    first, second = map(derived.sftp_server, (backup.repository, derived.volumes_address(backup)))
    same_key = backup.ssh_key == backup.volumes_ssh_key
    shared = first and second and (same_key or first["login"] == second["login"])
    if derived.workers(site) and (shared or backup.volumes_repository is None):
        yield (
            "every worker can delete the cluster's backup; declare backup.volumes_repository with "
            "an account and a key of its own: "
            f"{page('docs/recover/backup.md#separate-the-accounts')}"
        )
    for machine in derived.nodes(site):
        if derived.is_server(site, machine, derived.volumes_address(backup)):
            yield (
                f"the volumes of {machine.name} would be lost together with their backup; declare "
                "a backup.volumes_repository outside of the cluster"
            )


def _inside(site: Site) -> Iterator[str]:
    """Only warnings: a name may mean another machine, and such inventories have worked."""
    services = address_range(site.network.load_balancer_range or "")
    for field, repository in _repositories(site):
        planes = derived.control_planes(site) if field == "backup.repository" else ()
        places = [one.name for one in planes if derived.is_server(site, one, repository)]
        server = address(derived.repository_server(repository))
        if server and services and services[0] <= server <= services[1]:
            places.append("a Service of the cluster")
        if places:
            yield (
                f"{field} is on {' or '.join(places)}, and would be lost together with the "
                "cluster; name a machine outside of the cluster"
            )


def _repositories(site: Site) -> Iterator[tuple[str, str]]:
    if site.backup is not None:
        yield "backup.repository", site.backup.repository
        if site.backup.volumes_repository is not None:
            yield "backup.volumes_repository", site.backup.volumes_repository


def _is_repository(text: str) -> bool:
    return bool(derived.sftp_server(text) or OTHERS.fullmatch(text))
