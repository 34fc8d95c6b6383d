"""Collect versions, status, drift and logs, and pack them. A part that fails is named."""

from __future__ import annotations

import io
import json
import platform
import subprocess
import tarfile
import tempfile
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from datetime import UTC, datetime
from functools import partial
from importlib.metadata import version
from pathlib import Path

from click import unstyle

from homelab import installation
from homelab.site import Machine, Site, derived
from homelab_tools import pyinfra_process, ssh
from homelab_tools.logs import known, machines
from homelab_tools.logs.redact import Redactor
from homelab_tools.status import screen
from homelab_tools.status.judge import judge
from homelab_tools.status.read import read
from homelab_tools.wording import few

Part = tuple[dict[str, str], list[str]]  # texts by their file's name, and what is missing
STATUS_S = 20
DRIFT_WAITS = 3  # drift needs three round trips
REVEALS = """\
Log entries about your applications keep only names and known causes. Other secrets are hidden by
their known values and by their shapes, which can miss one. The archive still has the names of
machines, users, files, pods and images, domains, IP and MAC addresses, serial numbers, and the
changed lines of configuration files. Read it before you share it."""


def collect(
    site: Site, inventory: Path, lines: int, seconds: int, say: Callable[[str], None]
) -> Part:
    """The archive's files and what is missing, both without secrets. ``say`` gets the progress."""
    values, unread = known.secrets(site)
    redactor = Redactor(values, site.api.name)
    work: list[tuple[str, Callable[[], Part]]] = [
        ("versions", partial(_versions, site)),
        ("status", partial(_status, site, min(seconds, STATUS_S))),
        ("drift", partial(_drift, inventory, DRIFT_WAITS * seconds)),
        *((m.name, partial(_machine, site, m, lines, seconds)) for m in site.machines),
    ]
    files: dict[str, str] = {}
    missing = [f"the secrets of {why}; they are hidden only by their shapes" for why in unread]
    say(f"reading status, drift and the logs of {few(m.name for m in site.machines)}")
    with ThreadPoolExecutor(ssh.AT_ONCE) as pool:
        running = {pool.submit(_guarded, name, one): name for name, one in work}
        for number, done in enumerate(as_completed(running), 1):
            texts, lacking = done.result()
            for file, text in texts.items():
                files[file] = redactor.json(text) if file.endswith(".json") else redactor.text(text)
            missing += [f"{running[done]}: {what}" for what in lacking]
            say(f"{number} of {len(work)}: {running[done]}" + " (not complete)" * bool(lacking))
    missing = sorted(map(redactor.text, missing))
    listed = "".join(f"Missing: {what}\n" for what in missing) or "Nothing is missing.\n"
    about = f"Each log has its last {lines} lines. An empty log has no file."
    files["README.txt"] = f"{REVEALS}\n\n{about}\n\n{listed}"
    return files, missing


def pack(folder: str, files: dict[str, str]) -> bytes:
    """A tar.gz, which does not name the user."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name in sorted(files):
            data, member = files[name].encode(), tarfile.TarInfo(f"{folder}/{name}")
            member.size, member.mode, member.mtime = len(data), 0o600, int(time.time())
            archive.addfile(member, io.BytesIO(data))
    return packed.getvalue()


def _guarded(name: str, work: Callable[[], Part]) -> Part:
    try:
        return work()
    except Exception:  # it may be the very bug that the user wants to report
        file = f"errors/{name}.txt"
        return {file: traceback.format_exc()}, [f"it failed, see {file}"]


def _versions(site: Site) -> Part:
    found = {
        "time": datetime.now(UTC).isoformat(timespec="seconds"),
        "homelab": installation.VERSION + " (a clone)" * installation.IS_CLONE,
        "workstation": f"{platform.system()} {platform.release()} {platform.machine()}",
        "python": platform.python_version(),
        **{package: version(package) for package in ("pyinfra", "paramiko")},
        "kubernetes": site.kubernetes.version,
        "runtime": site.kubernetes.runtime,
        "cni": site.kubernetes.cni,
        "artefacts": site.artefacts.source,
        **{f"pinned {name}": pinned for name, pinned in site.lock.versions.items()},
    }
    return {"versions.txt": "".join(f"{name}: {text}\n" for name, text in found.items())}, []


def _status(site: Site, seconds: int) -> Part:
    seen = read(site, seconds)
    status = judge(site, seen, datetime.now(UTC))
    text = unstyle("\n".join(screen.lines(status, 0, everything=True))) + "\n"
    unknown = [name for name, check in status.checks.items() if check.state == "unknown"]
    missing = [f"answers about {', '.join(unknown)}"] if unknown else []
    lists = (seen[machine.name].nodes for machine in derived.control_planes(site))
    if not any(one and one.nodes is not None for one in lists):
        missing.append("nodes and workloads: no API server answers")
    return {"status.txt": text}, missing


def _drift(inventory: Path, seconds: int) -> Part:
    """In a process of its own, because drift patches Python for gevent. As JSON, because the
    other forms wrap lines, also in the middle of a secret."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "drift.json")
        words = ("drift", f"--inventory={inventory}", f"--json={file}")
        try:
            done = subprocess.run(
                [*installation.python("homelab_tools.cli"), *words],
                env=pyinfra_process.environment(), stdin=subprocess.DEVNULL,
                capture_output=True, text=True, errors="replace", timeout=seconds,
            )  # fmt: skip
        except subprocess.TimeoutExpired:
            return {}, [f"the report: not complete after {seconds} s"]
        text = file.read_text() if file.exists() else ""
    findings = json.loads(text)["findings"] if text else []
    if not text or any(one["rule"] == "read.nothing" for one in findings):
        return {"errors/drift.txt": done.stderr}, ["it failed, see errors/drift.txt"]
    unread = dict.fromkeys(one["machine"] for one in findings if one["kind"] == "unknown")
    return {"drift.json": text}, [f"answers of {few(unread)}"] if unread else []


def _machine(site: Site, machine: Machine, lines: int, seconds: int) -> Part:
    texts, missing = machines.collect(site, machine, lines, seconds)
    return {f"machines/{machine.name}/{name}": text for name, text in texts.items()}, missing
