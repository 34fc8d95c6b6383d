"""The toolkit as a user has it: installed by `uv tool`, outside of the clone."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.suites import collection

REPO = Path(__file__).resolve().parents[1]
OF_THE_TESTS = ("PYTHONPATH", "VIRTUAL_ENV")
HANGS_S = 3600  # the first lab of a machine builds Kubernetes


def uv(*words, **variables):
    program = shutil.which("uv") or REPO / ".venv/bin/uv"
    subprocess.run([program, "--quiet", *words], cwd=REPO, env=os.environ | variables, check=True)


def wheel(folder: Path) -> str:
    uv("build", "--wheel", "--out-dir", folder)
    (file,) = folder.glob("*.whl")
    return file.as_uri()


def git_url(folder: Path) -> str:
    """A new repository, so that it has the uncommitted changes too."""
    git = ["git", f"--git-dir={folder}", f"--work-tree={REPO}", "-c", "commit.gpgSign=false"]
    author = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
    subprocess.run(["git", "init", "-q", "--bare", folder], check=True)
    subprocess.run([*git, "add", "-A"], cwd=REPO, check=True)
    subprocess.run([*git, *author, "commit", "-qm", "all"], cwd=REPO, check=True)
    return f"git+{folder.as_uri()}"


class Installation:
    """``folder`` is the user's. Only `homelab` is on PATH, not pyinfra."""

    def __init__(self, top: Path, url: str, extra: str = "") -> None:
        self.tools, self.bin, self.folder = top / "my tools", top / "bin", top / "my rack"
        self.folder.mkdir()
        locked = top / "locked.txt"
        uv("export", "--frozen", "--all-extras", "--no-emit-project", "--no-hashes", "-o", locked)
        uv(
            *("tool", "install", f"x99-homelab{extra} @ {url}", "--constraints", locked),
            *("--python", Path(sys.executable).resolve()),
            UV_TOOL_DIR=str(self.tools), UV_TOOL_BIN_DIR=str(self.bin),
        )  # fmt: skip
        collection.extend_to(self.tools / "x99-homelab/bin/python")
        self._installed = self._files()

    def run(self, line: str, capture=True, **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs a line as if it were pasted into a shell."""
        path = [folder for folder in os.get_exec_path() if not folder.startswith(sys.prefix)]
        env = {name: value for name, value in os.environ.items() if name not in OF_THE_TESTS}
        env |= {"PATH": os.pathsep.join([str(self.bin), *path]), **variables}
        return subprocess.run(
            line, shell=True, cwd=self.folder, env=env,
            stdin=subprocess.DEVNULL, capture_output=capture, text=True, timeout=HANGS_S,
        )  # fmt: skip

    def output(self, line: str, **variables: str) -> str:
        done = self.run(line, **variables)
        assert done.returncode == 0, f"{line}\n{done.stdout[-5000:]}\n{done.stderr[-5000:]}"
        return done.stdout

    def changed_files(self) -> set[Path]:
        return {file for file, _ in self._files() ^ self._installed}

    def _files(self) -> set[tuple[Path, int]]:
        files = (file for file in self.tools.rglob("*") if "__pycache__" not in file.parts)
        return {(file, 0 if file.is_dir() else file.lstat().st_mtime_ns) for file in files}
