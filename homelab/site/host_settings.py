"""What follows from ``Site.host`` and ``Machine.host`` together."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from homelab.site.host import Host, HostFile, HostMount
from homelab.site.model import Machine, Site
from homelab.site.text_file import SAVE_AS_UTF8, TextFileError

MOST_BYTES = 2**20  # of a secret file


def of_machine(site: Site, machine: Machine) -> Host:
    """The site's and the machine's settings. Of one sysctl or path, the machine's counts."""
    common, own = site.host, machine.host
    files = {file.path: file for file in (*common.files, *own.files)}
    sysctls = {**common.sysctls, **own.sysctls}
    mounts = {mount.path: mount for mount in (*common.mounts, *own.mounts)}
    needed = ["e2fsprogs"] * bool(mounts) + ["nfs-common"] * any(map(is_nfs, mounts.values()))
    return Host(
        packages=tuple(sorted({*common.packages, *own.packages, *needed})),
        sysctls={name: " ".join(sysctls[name].split()) for name in sorted(sysctls)},
        modules=tuple(dict.fromkeys((*common.modules, *own.modules))),
        files=tuple(files[path] for path in sorted(files)),
        mounts=tuple(mounts[path] for path in sorted(mounts)),
    )


def is_nfs(mount: HostMount) -> bool:
    return ":" in mount.source


def mode_of(file: HostFile) -> int:
    return int(file.mode or ("600" if file.secret_file else "644"), 8)


def secret_files(site: Site) -> set[str]:
    """Their names on the workstation."""
    hosts = (site.host, *(machine.host for machine in site.machines))
    return {file.secret_file for host in hosts for file in host.files if file.secret_file}


def read_secret(name: str) -> str:
    """The text, byte for byte. Raises OSError, or TextFileError, which quotes nothing of it."""
    with Path(name).expanduser().open("rb") as file:
        data = file.read(MOST_BYTES + 1)
    if len(data) > MOST_BYTES:
        problem = "is larger than the limit of 1 MiB"
        raise TextFileError(name, problem, "check that it is the right file")
    try:
        return data.decode()
    except UnicodeDecodeError:
        raise TextFileError(name, "is not UTF-8 text", SAVE_AS_UTF8) from None


def with_secret_file(site: Site, name: str) -> Site:
    """The site, which may contain any values, with ``name`` in place of each secret file."""
    changed: Site = _replace_secret(site, name)
    return changed


def _replace_secret(value: Any, name: str) -> Any:
    """The same object if nothing changes: the rules know a default by its identity."""
    if isinstance(value, HostFile):
        return value.replace(secret_file=name) if value.secret_file else value
    new = value
    if isinstance(value, tuple):
        new = tuple(_replace_secret(item, name) for item in value)
    elif isinstance(value, Site | Machine | Host):
        keys = vars(value).keys() & {"machines", "host", "files"}
        new = value.replace(**{key: _replace_secret(getattr(value, key), name) for key in keys})
    return value if new == value else new
