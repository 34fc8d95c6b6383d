"""The disks and NFS shares of the site's and each machine's ``Host``."""

from __future__ import annotations

import re
from collections.abc import Iterator
from fnmatch import fnmatchcase

from homelab.site.fault import Fault
from homelab.site.host import Host, HostFile, HostMount
from homelab.site.model import Site
from homelab.site.rules.host import MOST_IN_PATH, PATH, complete_files, declared_hosts
from homelab.site.rules.rule import items, rule

PLACES = ("/mnt/*", "/media/*", "/srv/*", "/data", "/data/*", "/var/lib/longhorn")
SOURCE = re.compile(
    r"UUID=[0-9A-Fa-f-]{8,36}|LABEL=[\w.+@-]([\w .+@-]*[\w.+@-])?"
    r"|\w[\w.-]*:/(?!/)[\w ./+@-]*(?<! )"
)
OPTION = re.compile(r"\w[\w.-]*(=[\w./:@+-]+)?", re.ASCII)
# They would stop or delay the boot, leave the folder empty, or mount something else.
OF_THE_DEPLOY = re.compile(r"x-.*|noauto|bg|r?bind|move|remount|loop(=.*)?", re.IGNORECASE)


@rule
def host_mount_path(site: Site) -> Iterator[Fault]:
    """A mount has a plain path, where it hides nothing of Debian or of the cluster."""
    for field, mount in _mounts(site):
        field, path = f"{field}.path", mount.path
        if not PATH.fullmatch(path) or len(path) > MOST_IN_PATH:
            fix = 'write a path like "/mnt/media", without a slash at its end'
            yield Fault(field, path, "is no absolute path of a folder", fix)
        elif not any(fnmatchcase(path, place) for place in PLACES):
            problem = "could hide files of Debian or of the cluster"
            yield Fault(field, path, problem, f"choose one like {', '.join(PLACES)}")


@rule
def host_mount_source(site: Site) -> Iterator[Fault]:
    """A mount names its disk in a way that survives a boot, or names an NFS export."""
    for field, mount in _mounts(site):
        source = mount.source
        if SOURCE.fullmatch(source):
            continue
        fix = 'write "UUID=…" or "LABEL=…" from `lsblk -f`, or "nas.home.arpa:/media"'
        if source.startswith(("//", "smb://", "\\\\")):
            fix = 'export it by NFS, and write it like "nas.home.arpa:/media"'
        elif meant := _meant(source):
            fix = f'write "{meant}"'
        yield Fault(f"{field}.source", source, "is no UUID, label or NFS export", fix)


def _meant(source: str) -> str:
    """Return the source for another spelling of it, such as blkid's; "" if there is none."""
    text = source.replace('"', "").strip()
    text = re.sub(r"(?i)^(?:/dev/disk/by-)?(uuid|label)[=/]", lambda m: f"{m[1].upper()}=", text)
    text = re.sub(r"^nfs4?://([^/:]+):?", r"\1:", text)
    return next((one for one in (text, f"UUID={text}") if SOURCE.fullmatch(one)), "")


@rule
def host_mount_option(site: Site) -> Iterator[Fault]:
    """Each option is one word, and leaves the time and the way of mounting to the deploy."""
    for path, mount in _mounts(site):
        for field, option in items(f"{path}.options", mount.options):
            if not OPTION.fullmatch(option):
                fix = 'write each option by itself: ("ro", "nfsvers=4.1")'
                yield Fault(field, option, "is no mount option", fix)
            elif OF_THE_DEPLOY.fullmatch(option):
                problem = "is refused: the deploy decides when and how it is mounted"
                yield Fault(field, option, problem, "leave it out")


@rule
def host_mount_overlap(site: Site) -> Iterator[Fault]:
    """No mount or file is in another mount, where a pod could put a link in its way."""
    common = _places("host", site.host)
    for path, host in declared_hosts(site):
        own = _places(path, host)
        for number, (field, name) in enumerate(own):
            inherited = [] if path == "host" else common
            for other, place in (*inherited, *own[:number]):
                mounts = [".mounts[" in one for one in (field, other)]
                replaces = all(mounts) and name == place and (other, place) in inherited
                overlaps = f"{name}/".startswith(f"{place}/") or place.startswith(f"{name}/")
                if any(mounts) and overlaps and not replaces:
                    yield Fault(field, name, f"overlaps with {other}", "move one of them")
                    break


def _mounts(site: Site) -> Iterator[tuple[str, HostMount]]:
    for path, host in declared_hosts(site):
        yield from _complete(path, host)


def _complete(path: str, host: Host) -> list[tuple[str, HostMount]]:
    found = items(f"{path}.mounts", host.mounts)
    return [(f, one) for f, one in found if hasattr(one, "path") and hasattr(one, "source")]


def _places(path: str, host: Host) -> list[tuple[str, str]]:
    both: list[tuple[str, HostFile | HostMount]]
    both = [*complete_files(path, host), *_complete(path, host)]
    return [(f"{field}.path", one.path) for field, one in both]
