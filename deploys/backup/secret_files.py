"""What only the controller knows, as files of a machine. Drift does not compare these layers."""

from __future__ import annotations

from pathlib import Path

from deploys.backup import controller_files, credentials
from deploys.backup.documents import CLUSTER_FOLDER, VOLUMES_FOLDER, command
from deploys.backup.programs.environment import FILE, Credentials
from homelab import presence
from homelab.documents.document import Document, Layer
from homelab.site import derived
from homelab.site.lock import beside
from homelab.site.model import Site
from homelab.site.text_file import read_text


def cluster_files(site: Site, environment: str, file: Path) -> Layer:
    """Of a control plane. ``environment``: the text of restic.env; ``file``: the inventory."""
    assert site.backup
    texts = {
        "restic.env": credentials.for_control_planes(environment),
        f"inventory/{controller_files.FILE}": controller_files.pack(site, file, environment),
        **{f"inventory/{f.name}": read_text(f) for f in (file, beside(file)) if presence.exists(f)},
    }
    own = credentials.of_cluster(environment)
    return credentials_layer("backup-files", CLUSTER_FOLDER, own, site.backup.ssh_key, texts)


def volumes_files(site: Site, environment: str) -> Layer:
    """Of every node."""
    assert site.backup
    own, key = credentials.of_volumes(environment, site.backup), derived.volumes_key(site.backup)
    return credentials_layer("volumes-files", VOLUMES_FOLDER, own, key, {})


def credentials_layer(
    name: str, folder: str, own: Credentials, key: str | None, more: dict[str, str]
) -> Layer:
    texts = {FILE: own.to_json(), **more}
    if key:
        texts["ssh-key"] = ssh_key(Path(key).expanduser())
    kind = "volumes" if folder == VOLUMES_FOLDER else "cluster"
    return Layer(
        name,
        tuple(Document(str(Path(folder, f)), texts[f], mode=0o600, secret=True) for f in texts),
        check=f'{command("repository")} accept {kind} "$STAGE"{folder}',
        absent=tuple(f"{folder}/{file}" for file in ("restic.env", "ssh-key") if file not in texts),
    )


def ssh_key(file: Path) -> str:
    """ssh refuses a key without its last end of line, as a password manager may give it back."""
    return f"{read_text(file).strip()}\n"
