"""A worker with one volume, in a temporary folder."""

from __future__ import annotations

import io
import json
import sys
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

from deploys.backup.programs import Failure, volume_files, volumes
from deploys.backup.programs.restic import Restic
from deploys.backup.programs.settings import Settings

CLAIM, NAME = "photos/data", "pvc-1_photos_data"
RESTORE = ("restore", NAME, CLAIM, "w1", "9999-12-31")
TAG = volume_files.SIGNATURE.decode()


def content(folder: Path) -> dict[str, str]:
    found = (path for path in folder.rglob("*") if path.is_file() and not path.is_symlink())
    return {str(path.relative_to(folder)): path.read_text() for path in found}


class Worker:
    def __init__(self, settings: Settings) -> None:
        self.settings, self.folder, self.said = settings, settings.volumes / NAME, ""

    def write(self, texts: dict[str, str]) -> None:
        for name, text in texts.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def run(self, *argv: str) -> int:
        with redirect_stdout(io.StringIO()) as out, redirect_stderr(out):
            try:
                code = volumes.main(self.settings, list(argv))
            except Failure as failure:
                print(failure, file=sys.stderr)
                code = failure.code
        self.said = out.getvalue()
        return code

    def does(self, *argv: str) -> str:
        assert self.run(*argv) == 0, self.said
        return self.said

    def asks(self, *argv: str) -> list[dict]:
        return json.loads(self.does(*argv))

    def kinds(self) -> list[str]:
        return [copy["kind"] for copy in self.asks("list")]

    def restic(self, *words: str) -> str:
        return Restic(self.settings.volumes_repository).run(*words, cwd=self.settings.volumes)

    def pod(self, pid: int, source: str = NAME, target: str = "/data") -> Path:
        """Show a real process as a pod's, with this mount."""
        (shown := self.settings.proc / str(pid)).mkdir()
        (shown / "cgroup").write_text("0::/kubepods.slice/one\n")
        mount = f"9 8 8:1 /var/lib/local-path/{source} {target} rw - ext4 sda rw\n"
        (shown / "mountinfo").write_text(mount)
        for name in ("task", "maps"):
            (shown / name).symlink_to(f"/proc/{pid}/{name}")
        return shown
