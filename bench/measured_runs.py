"""Build the cluster on a lab, by the bare script and by the deploy, and measure each run."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from unittest import SkipTest

from bench.errors import BenchError
from bench.figures import Figures, load
from bench.results import DRIFTS
from homelab_tools.lab import Lab, image, lifecycle, plan
from homelab_tools.lab.containers import Containers
from homelab_tools.lab.create_containers import bring_up
from homelab_tools.lab.deploy import CLUSTER, INVENTORY, environment, pyinfra, timings
from homelab_tools.lab.paths import REPO
from tests import releases

NAME = "bench"
BEFORE_RECORD = "30a72dd1"  # 0.4.0
BARE = Path(__file__).with_name("bare.sh")
# With LogLevel VERBOSE sshd logs "Starting session" for every command (sshd_config(5)).
# Not "reload": it returns too early, and sshd refuses connections for a moment.
COUNT = (
    "echo 'LogLevel VERBOSE' > /etc/ssh/sshd_config.d/00-bench.conf && "
    "systemctl restart ssh.service"
)
COUNTED = (
    "journalctl --quiet --unit=ssh.service --since=@{since} --output=cat | "
    "grep -c '^Starting session: ' || true"
)


def machines_of(count: int) -> tuple[plan.Machine, ...]:
    """The machines of a lab of that size."""
    if not 1 <= count <= (most := plan.CONTROL_PLANES + plan.MOST):
        raise BenchError(f"{count} hosts: a lab has 1 to {most}")
    planes = plan.CONTROL_PLANES if count >= plan.CONTROL_PLANES else 1
    return plan.machines(planes, count - planes)


def fresh_lab(machines: tuple[plan.Machine, ...] = ()) -> Lab:
    """Create a lab with new machines."""
    lifecycle.down(NAME)
    lab = lifecycle.up(NAME, machines or plan.machines(), asked="docker", cni="cilium")
    count_commands(lab)
    return lab


def replace_machines(lab: Lab) -> None:
    """Give the lab new machines. That is faster than a new lab, which imports their image."""
    assert isinstance(lab, Containers)
    for machine in lab.machines():
        lab.docker.remove(lab.container(machine.name))
    bring_up(lab)
    count_commands(lab)


def count_commands(lab: Lab) -> None:
    """Let every machine's sshd log its commands."""
    for machine in lab.machines():
        lab.run_on(machine.name, COUNT, through="exec")


def measure_first_lab() -> Figures:
    """Measure ``nox -s lab``: create the machines, then deploy the cluster."""
    bundle, bare_root = lifecycle.artefacts()
    image.node(bare_root, bundle)  # not measured, because only the first lab must build it
    lifecycle.down(NAME)
    busy, start = load(), time.monotonic()
    lab = lifecycle.up(NAME, plan.machines(), asked="docker")
    up = time.monotonic() - start
    deployed = measure_command(lab, "deploy", pyinfra(lab, CLUSTER), log_file(lab, "up")).seconds
    count_commands(lab)  # for the next measurement on this lab
    return Figures(round(up + deployed, 2), {"lab up": round(up, 2), "deploy": deployed}, {}, busy)


def commands(lab: Lab, since: datetime) -> dict[str, int]:
    """The number of SSH commands on each machine. Not read by SSH, which would be counted, too."""
    script = COUNTED.format(since=f"{since.timestamp():.3f}")
    counts = {m.name: lab.run_on(m.name, script, through="exec").stdout for m in lab.machines()}
    return {name: int(number.strip() or 0) for name, number in counts.items()}


def measure_command(
    lab: Lab, what: str, argv: Sequence[str], log: Path, extra: dict[str, str] | None = None
) -> Figures:
    """Run one command and measure it. Its output goes to ``log``. Raises BenchError if it fails."""
    busy, since, start = load(), datetime.now(UTC), time.monotonic()
    env = {**os.environ, **environment(lab), **(extra or {})}
    with log.open("wb") as output:
        done = subprocess.run(
            argv, env=env, cwd=REPO, stdout=output, stderr=subprocess.STDOUT, check=False
        )
    seconds = time.monotonic() - start
    if done.returncode != 0:
        last = log.read_text(errors="replace").strip().splitlines()[-1:]
        raise BenchError(f"{what} failed after {seconds:.0f} s: {' '.join(last)}; see {log}")
    return Figures(round(seconds, 2), {}, commands(lab, since), busy)


def log_file(lab: Lab, what: str) -> Path:
    """The file for a run's output. It is not in the lab's folder, which ``down`` deletes."""
    folder = REPO / ".homelab" / lab.name
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    return folder / f"bench-{what}.log"


def measure_bare(lab: Lab) -> Figures:
    """Measure ``bare.sh``, without the time to write its input files."""
    log = log_file(lab, "bare")
    with tempfile.TemporaryDirectory() as folder:
        run_module(lab, "render", folder)
        figures = measure_command(lab, "bare.sh", lab.nsenter(["bash", str(BARE), folder]), log)
    return Figures(figures.seconds, bare_phases(log.read_text()), figures.commands, figures.load)


def bare_phases(output: str) -> dict[str, float]:
    """Parse the lines ``SECONDS PHASE`` in the output, except the total."""
    phases = {}
    for line in output.splitlines():
        seconds, _, name = line.strip().partition(" ")
        if line.startswith(" ") and seconds.replace(".", "", 1).isdigit() and name != "total":
            phases[name] = float(seconds)
    return phases


def measure_deploy(lab: Lab, what: str) -> Figures:
    """Measure ``deploys/cluster.py``. It writes its phases to timings.json."""
    figures = measure_command(lab, what, pyinfra(lab, CLUSTER), log_file(lab, what))
    file = timings(lab)
    phases = deploy_phases(file.read_text()) if file.exists() else {}
    rest = figures.seconds - sum(phases.values())
    phases["pyinfra itself"] = round(max(rest, 0.0), 2)
    return Figures(figures.seconds, phases, figures.commands, figures.load)


def measure_drift(lab: Lab) -> Figures:
    """Measure one drift report. Raises BenchError if it finds anything."""
    argv = lab.nsenter([sys.executable, "-m", "homelab_tools.drift", INVENTORY])
    return measure_command(lab, "drift", argv, log_file(lab, "drift"))


def measure_drift_pairs(lab: Lab, repeats: int) -> dict[str, list[Figures]]:
    """Measure drift and that of a release without the configuration record, in turns."""
    runs: dict[str, list[Figures]] = {name: [] for name in DRIFTS}
    with tempfile.TemporaryDirectory() as folder:
        try:
            old = str(releases.unpack(BEFORE_RECORD, Path(folder, "code")))
        except SkipTest as error:
            raise BenchError(str(error)) from None
        # It finds the newer files, and ends with 2.
        script = 'cd "$0"; "$@"; [ $? = 2 ]'
        drift = [sys.executable, "-m", "homelab_tools.drift", INVENTORY]
        argv, log = lab.nsenter(["sh", "-c", script, old, *drift]), log_file(lab, "old-drift")
        for _ in range(repeats + 1):
            runs[DRIFTS[0]].append(measure_drift(lab))
            runs[DRIFTS[1]].append(measure_command(lab, "the release's drift", argv, log))
    return {name: found[1:] for name, found in runs.items()}  # the first pair compiles Python


def measure_homelab(lab: Lab, *words: str) -> Figures:
    """Measure a command of ``homelab``, with the start of its Python."""
    argv = lab.nsenter([sys.executable, "-m", "homelab_tools.cli", *words])
    return measure_command(lab, words[0], argv, log_file(lab, words[0]))


def measure_ansible(lab: Lab, repeats: int) -> list[Figures]:
    """Measure how long ansible-core needs to compare the machines' files and units."""
    with tempfile.TemporaryDirectory() as folder:
        run_module(lab, "playbook", folder)
        words = ("--check", "-i", f"{folder}/inventory.json", f"{folder}/playbook.json")
        argv = lab.nsenter([sys.executable, "-m", "ansible", "playbook", *words])
        log, extra = log_file(lab, "ansible"), {"ANSIBLE_HOME": folder, "LC_ALL": "C.UTF-8"}
        return [measure_command(lab, "ansible", argv, log, extra) for _ in range(repeats)]


def record_answers(lab: Lab) -> Path:
    """Save what the machines answer to drift. Returns the file."""
    file = log_file(lab, "record").with_name("recorded.json")
    run_module(lab, "record", str(file))
    return file


def run_module(lab: Lab, name: str, target: str) -> None:
    """Run a module of bench in the lab's network."""
    argv = lab.nsenter([sys.executable, "-m", f"bench.{name}", INVENTORY, target])
    measure_command(lab, f"bench.{name}", argv, log_file(lab, name))


def deploy_phases(text: str) -> dict[str, float]:
    """Parse ``{"phases": [{"name": …, "seconds": …}], …}``; seconds by name."""
    return {phase["name"]: float(phase["seconds"]) for phase in json.loads(text)["phases"]}
