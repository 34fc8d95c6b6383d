"""Errors in the backup."""

from __future__ import annotations

from pathlib import Path
from tempfile import NamedTemporaryFile

from homelab.site import Backup
from tests.unit.site.cases.case import Case
from tests.unit.site.cases.machines import OWN

KEY = NamedTemporaryFile()  # noqa: SIM115 - deleted when this process ends
Path(KEY.name).chmod(0o600)
FIELD = "backup.repository"


def on(repository: str) -> dict[str, object]:
    """A site whose backup is in this repository."""
    return {"backup": Backup(repository=repository, ssh_key=KEY.name)}


def apart(repository: str | None, key: str | None = KEY.name, volumes=True) -> dict[str, object]:
    """A site whose volumes have this repository."""
    own = {"volumes": volumes, "volumes_repository": repository, "volumes_ssh_key": key}
    return {"backup": Backup(repository="sftp:backup@nas:/srv", ssh_key=KEY.name, **own)}


CASES: list[Case] = [
    ("backup-repository", "backup.volumes_repository", apart("/mnt/nas")),
    ("backup-in-cluster", "backup.volumes_repository", apart("sftp:volumes@n1:/srv")),
    ("backup-volumes", "backup.volumes_repository", apart("sftp:backup@nas:/srv/")),
    ("backup-volumes", "backup.volumes_repository", apart("sftp:v@nas:/srv", volumes=False)),
    ("backup-volumes", "backup.volumes_ssh_key", apart(None)),
    ("backup-key", "backup.volumes_ssh_key", apart("sftp:volumes@nas:/srv", None)),
    ("ssh-key-missing", "backup.volumes_ssh_key", apart("sftp:volumes@nas:/srv", "/nowhere/id")),
    *(
        ("backup-repository", FIELD, {"backup": Backup(repository=repository)})
        for repository in (
            "",
            "/mnt/nas",
            "nas:/srv/homelab",
            "sftp:nas",
            "sftp:backup:hunter2@nas:/srv",
            "sftp:-oProxyCommand=x@nas:/srv",
            "sftp://backup@nas:x//srv",
            "sftp:nas:/srv/my backup",
            "rest:https://backup:hunter2@nas:8000/",
        )
    ),
    *(
        ("backup-in-cluster", FIELD, on(f"sftp:backup@{host}:/srv"))
        for host in ("n1", "192.168.10.12")
    ),
    ("address-taken", FIELD, on("sftp:backup@192.168.10.10:/srv")),
    ("api-name-taken", "api.name", on("sftp:backup@api.home.arpa:/srv")),
    ("address-special", FIELD, on("sftp://backup@127.0.0.1:22//srv")),
    ("address-in-cluster", FIELD, on("sftp:backup@10.96.0.20:/srv")),
    ("reserved-name", FIELD, on("sftp:backup@localhost:/srv")),
    ("backup-key", "backup.ssh_key", {"backup": Backup(repository="sftp:nas:/srv")}),
    ("backup-key", "backup.ssh_key", on("s3:https://s3.example.org/homelab")),
    *(
        (rule, "backup.ssh_key", {"backup": Backup(repository="sftp:nas:/srv", ssh_key=key)})
        for rule, key in (
            ("ssh-key-missing", "/nowhere/id"),
            ("ssh-key-open", OWN.name),
            ("ssh-key-public", "/nowhere/id.pub"),
        )
    ),
]
