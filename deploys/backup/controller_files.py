"""The controller's files in each backup: all that the inventory names, imports or reads."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import subprocess
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESSIV

from deploys.backup import credentials
from deploys.backup.programs import Failure
from homelab import installation, own_files, presence, shell
from homelab.site import derived, peers
from homelab.site.host_settings import secret_files
from homelab.site.model import Site

FILE = "controller.json"
BESIDE = (".lock", ".accepted.toml")  # files that have the inventory's name
MOST_BYTES = 8 * 2**20  # each file passes through /run of the control planes


@dataclass(frozen=True, repr=False)
class File:
    path: str  # relative to the working folder, or to ~, unless the inventory says otherwise
    data: bytes | None  # None: too large, or encrypted with another password
    executable: bool = False


def personal_keys(site: Site) -> set[str]:
    """The SSH keys that only the controller has. They may open much more than this site."""
    named = {item.ssh_key for item in (*site.machines, site.switch) if item and item.ssh_key}
    return named - _backup_keys(site)


def pack(site: Site, inventory: Path, environment: str) -> str:
    """The text of FILE. The same files give the same text, so a second deploy changes nothing."""
    password = credentials.values(environment).get(credentials.CONTROLLER)
    personal = {_real(key) for key in personal_keys(site)}
    files = {}
    for path in _paths(site, inventory):
        file = _real(path)
        try:
            data = file.read_bytes() if file.stat().st_size <= MOST_BYTES else None
        except OSError as error:
            raise _unreadable(path, error) from None
        if file in personal:
            data = _cipher(password).encrypt(data, None) if data and password else None
        files[path] = {
            "data": None if data is None else base64.b64encode(data).decode(),
            "encrypted": file in personal,
            "executable": bool(file.stat().st_mode & 0o100),
        }
    copy = credentials.for_control_planes(environment)
    return json.dumps({"inventory": _portable(inventory), "environment": copy, "files": files})


def unpack(text: str, password: str) -> tuple[str, str, list[File]]:
    """The inventory's path, the text of restic.env, and all files."""
    packed, files = json.loads(text), []
    for path, item in packed["files"].items():
        data = None if item["data"] is None else base64.b64decode(item["data"])
        if data and item["encrypted"]:
            try:
                data = _cipher(password).decrypt(data, None)
            except InvalidTag:
                data = None
        files.append(File(path, data, item["executable"]))
    return packed["inventory"], packed["environment"], files


def too_large(site: Site, inventory: Path) -> list[str]:
    return [path for path in _paths(site, inventory) if _real(path).stat().st_size > MOST_BYTES]


def _paths(site: Site, inventory: Path) -> list[str]:
    found = [inventory, *map(inventory.with_suffix, BESIDE), *_opened_by(inventory.absolute())]
    found += own_files.needed(site, inventory)
    for peer in peers.files(site, inventory):
        found += [peer, *_opened_by(peer.absolute())]
    found += [derived.out_folder(site) / name for name in ("age.txt", "argo-cd-password")]
    named = {site.notify, site.health_check, *_backup_keys(site), *personal_keys(site)}
    named |= secret_files(site)
    named |= {mirror.login_file for mirror in site.kubernetes.mirrors}
    named |= {machine.power.password_file for machine in site.machines if machine.power}
    named |= {site.platform.deploy_key} if site.platform else set()
    named |= {f"{key}{end}" for key in personal_keys(site) for end in (".pub", "-cert.pub")}
    paths = {*map(_portable, found), *(str(Path(path)) for path in named if path)}
    own = credentials.password_file(site).resolve()
    return sorted(path for path in paths if _is_file(path) and _real(path) != own)


def _is_file(path: str) -> bool:
    try:
        return presence.is_file(_real(path))
    except OSError as error:
        raise _unreadable(path, error) from None


def _unreadable(path: str, error: OSError) -> Failure:
    return Failure(f"{path} can't be read for the backup: {error.strerror}")


def _backup_keys(site: Site) -> set[str]:
    keys = (site.backup.ssh_key, site.backup.volumes_ssh_key) if site.backup else ()
    return {key for key in keys if key}


@cache
def _opened_by(inventory: Path) -> list[Path]:
    """In a new process, because this one has imported the inventory's modules already."""
    path = os.pathsep.join([str(shell.ROOT), *sys.path])
    done = subprocess.run(
        [*installation.python("homelab.site.opened"), inventory],
        env={**os.environ, "PYTHONPATH": path}, capture_output=True, text=True,
    )  # fmt: skip
    if done.returncode:
        raise Failure(f"the files of {inventory} can't be listed for the backup: {done.stderr}")
    return [Path(name) for name in json.loads(done.stdout.splitlines()[-1])]


def _real(path: str) -> Path:
    return Path(path).expanduser().resolve()


def _portable(file: Path) -> str:
    file = Path(os.path.normpath(file.absolute()))
    for name, folder in ((".", Path.cwd()), ("~", Path.home())):
        if file.is_relative_to(folder):
            return str(name / file.relative_to(folder))
    return str(file)


@cache
def _cipher(password: str) -> AESSIV:
    """RFC 5297: it needs no random nonce."""
    return AESSIV(hashlib.scrypt(password.encode(), salt=b"controller", n=2**14, r=8, p=1))
