"""Get the controller's files back from the backup, into this folder. No file is overwritten.

Exit codes: 0 done; 1 the backup can't be read, or a file is not in its place; 2 wrong arguments.
"""

from __future__ import annotations

import os
import shutil
import sys
from argparse import Namespace
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime
from itertools import count
from pathlib import Path
from tempfile import NamedTemporaryFile, TemporaryDirectory

from deploys.backup import controller_files, credentials, documents, secret_files
from deploys.backup.controller_files import File
from deploys.backup.programs import Failure, catalogue, environment, retention
from deploys.backup.programs.restic import PartlyListed, Restic, Snapshot
from homelab import presence
from homelab.hints import hint, reword
from homelab.private_folder import make_folder_of
from homelab.site import Backup, derived
from homelab.site.text_file import TextFileError
from homelab_tools import options
from operations import key_files


def main(arguments: Sequence[str]) -> int:
    return start(options.controller().parse_args(arguments))


def start(asked: Namespace) -> int:
    parser = options.controller()
    if derived.sftp_server(asked.repository) and not asked.ssh_key:
        parser.error("an sftp: repository needs --ssh-key FILE")
    if (key := asked.ssh_key) and (key.suffix == ".pub" or not key.expanduser().exists()):
        parser.error(f"--ssh-key {key}: name the file with the private key of backup.ssh_key")
    wanted = None if asked.snapshot == "latest" else asked.snapshot
    try:
        text = credentials.read_file(asked.credentials.expanduser())
        if credentials.CLUSTER not in credentials.values(text):
            raise Failure(f"{asked.credentials} is missing, or has no line {credentials.CLUSTER}=…")
        for problem in credentials.login_warnings(text, Backup(repository=asked.repository)):
            print(f"Warning: {asked.credentials}: {reword(problem)}", file=sys.stderr)
        with TemporaryDirectory() as folder:
            restic = _open(asked.repository, text, asked.ssh_key, Path(folder))
            snapshot = _choose(_listed(restic, wanted), wanted)
            inventory, files = _read(restic, snapshot, text, Path(folder) / "files")
        inventory, files = _with_free_name(inventory, files)
        placed = [_place(file) for file in files]
    except (Failure, OSError, TextFileError) as error:
        print(reword(str(error)), file=sys.stderr)
        return 1
    print(f"Next: {hint('check', inventory=inventory)}")
    return 0 if all(placed) else 1


def _open(address: str, text: str, key: Path | None, folder: Path) -> Restic:
    if not shutil.which("restic"):
        how = "on Debian: sudo apt-get install restic; on macOS: brew install restic"
        raise Failure(f"this needs restic; {how}")
    _create(folder / environment.FILE, credentials.of_cluster(text).to_json().encode())
    if key:
        _create(folder / "ssh-key", secret_files.ssh_key(key.expanduser()).encode())
    if (known := Path.home() / ".ssh/known_hosts").exists():
        shutil.copy(known, folder)
    restic = Restic(documents.repository(address, folder))
    try:
        exists = restic.exists()
    except Failure as failure:
        # On a busy computer, restic ends before it has passed on ssh's reason.
        if key and "unable to start the sftp session" in str(failure):
            raise Failure(f"{failure}\n{_about_key(key)}") from None
        raise
    if not exists:
        raise Failure(f"there is no repository at {address}; compare it with your notes")
    return restic


def _about_key(key: Path) -> str:
    """Only this key is offered, so that the command also proves the copy of it."""
    if key_files.needs_agent(str(key.expanduser())):
        return f"{key} has a passphrase, unlike backup.ssh_key. Name your copy of that by --ssh-key"
    return f"If the server refuses {key}: is it your copy of backup.ssh_key, and is the user right?"


def _listed(restic: Restic, wanted: str | None) -> list[Snapshot]:
    try:
        return restic.snapshots(seconds=catalogue.LIST_S)
    except PartlyListed as partly:
        if wanted:
            return partly.besides(wanted)
        if not partly.readable:
            raise
        other = catalogue.describe(partly.readable[-1], datetime.now(UTC))
        raise Failure(f"{partly.doubt}. Name another one:\n  --snapshot {other}") from None


def _choose(snapshots: list[Snapshot], wanted: str | None) -> Snapshot:
    """Of two clusters, the newer one may be an empty one, with another key for Secrets in Git."""
    now = datetime.now(UTC)
    last: dict[tuple[str, str], Snapshot] = {}
    for one in snapshots:
        last.pop((one.host, ""), None)  # the release 33e5448 wrote no tags
        last[one.host, catalogue.tag(one, "cluster")] = one
    chosen = catalogue.by_id(snapshots, wanted, now) if wanted else retention.newest(snapshots, now)
    if chosen is None or (len(last) > 1 and not wanted):
        lines = (f"\n  {s.host}: --snapshot {catalogue.describe(s, now)}" for s in last.values())
        raise Failure(f"name a backup:{''.join(lines)}" if last else "the repository is empty")
    print(f"The cluster {chosen.host}, from the backup {catalogue.describe(chosen, now)}")
    return chosen


def _read(restic: Restic, snapshot: Snapshot, text: str, folder: Path) -> tuple[str, list[File]]:
    """The inventory's path, and all files. The cluster's own keys stay in the repository."""
    wanted = (controller_files.FILE, "format", "*.py", "*.lock")
    restic.restore(snapshot.id, folder, *(f"--include=/{name}" for name in wanted))
    if (folder / "format").exists() and (folder / "format").read_text().strip() != "1":
        raise Failure("a newer toolkit wrote this backup, so update this one: git pull")
    if (packed := folder / controller_files.FILE).exists():
        password = credentials.values(text).get(credentials.CONTROLLER, "")
        inventory, theirs, files = controller_files.unpack(packed.read_text(), password)
        text = credentials.merge(text, theirs, "the backup's restic.env")
    elif scripts := sorted(folder.glob("*.py"), key=lambda file: file.stem != snapshot.host):
        print("This backup has only the inventory and its lock file; `check` names what is missing")
        inventory = f"inventories/{scripts[0].name}"
        files = [File(f"inventories/{f.name}", f.read_bytes()) for f in sorted(folder.glob("*.*"))]
    else:
        raise Failure(f"{snapshot.short_id} has no inventory; name the cluster's repository")
    own = Path(f".homelab/{snapshot.host}/restic.env")
    return inventory, files if credentials.read_file(own) == text else [
        *files,
        File(str(own), text.encode()),
    ]


def _with_free_name(inventory: str, files: list[File]) -> tuple[str, list[File]]:
    """A new clone has a sample of the inventory's name. The files beside it share its new name."""
    path, data = Path(inventory), {file.path: file.data for file in files}
    stem, ends = str(path.with_suffix("")), (path.suffix, *controller_files.BESIDE)
    free = _free_stem(stem, {end: data.get(stem + end) for end in ends})
    names = {stem + end: free + end for end in ends}
    return names[inventory], [replace(file, path=names.get(file.path, file.path)) for file in files]


def _free_stem(stem: str, wanted: dict[str, bytes | None]) -> str:
    """The first name for which each of these endings is free, or has the wanted data already."""

    def fits(path: Path, data: bytes | None) -> bool:
        return not os.path.lexists(path) or (path.is_file() and path.read_bytes() == data)

    names = (stem + "-restored" * times for times in count())
    return next(n for n in names if all(fits(Path(n + e).expanduser(), wanted[e]) for e in wanted))


def _place(file: File) -> bool:
    """Whether the file is in its place afterwards."""
    path = Path(file.path).expanduser()
    if file.data is None:
        why = f"it needs the line {credentials.CONTROLLER} of restic.env, or was too large"
        print(f"  {file.path}: not restored: {why}")
        return os.path.lexists(path)
    try:
        target = _write(path, file)
    except OSError as error:  # in the home of another user, for example
        target = _write(Path(".homelab/restored", path.name), file)
        print(f"  {file.path}: {error.strerror}; the backup's file is {target}")
        return False
    kept = f": exists and differs; the backup's file is {target}" if target != path else ""
    print(f"  {file.path}{kept}")
    return not kept


def _write(path: Path, file: File) -> Path:
    target = Path(_free_stem(str(path), {"": file.data}))
    if not presence.exists(target):
        _create(target, file.data or b"", file.executable)
    return target


def _create(path: Path, data: bytes, executable: bool = False) -> None:
    """The whole file or none, for its owner alone. A link, unlike a rename, replaces nothing."""
    make_folder_of(path)
    with NamedTemporaryFile(dir=path.parent) as new:
        new.write(data)
        new.flush()
        os.fchmod(new.fileno(), 0o700 if executable else 0o600)
        path.hardlink_to(new.name)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
