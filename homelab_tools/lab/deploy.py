"""Run the project's deploy on the lab's machines, in the lab's network."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

from homelab import hints, installation
from homelab.site.model import Site
from homelab_tools import pyinfra_process, sudo
from homelab_tools.lab import twin
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.paths import REPO, default_name, ssh_key, working_folder
from homelab_tools.lab.progress import say
from homelab_tools.screens import log

INVENTORY = "inventories/lab.py"
CLUSTER = "deploys/cluster.py"
DRY = "--dry"
KUBECTL = "sudo kubectl --kubeconfig=/etc/kubernetes/admin.conf"
ON_FRESH_MACHINES = "on fresh machines about 2 minutes, with Cilium 7"


def environment(lab: Lab) -> dict[str, str]:
    """The environment variables that `inventories/lab.py` reads."""
    planes = sum("control-plane" in machine.roles for machine in lab.machines())
    is_inside = lab.name == default_name() and hints.program().endswith(" -- homelab")
    is_outside = hints.program() and not is_inside
    return {
        "HOMELAB_LAB": lab.name,
        "HOMELAB_LIKE": lab.settings.like if lab.settings else "",
        "HOMELAB_CONTROL_PLANES": str(planes),
        "HOMELAB_WORKERS": str(len(lab.machines()) - planes),
        "HOMELAB_SSH_KEY": str(ssh_key()),
        "HOMELAB_BUNDLE": lab.settings.bundle if lab.settings else "",
        "HOMELAB_PROVIDER": lab.settings.provider if lab.settings else "",
        "HOMELAB_SLOW": "1" if lab.settings and lab.settings.accel == "tcg" else "",
        "HOMELAB_KUBECTL": f"{lab.command('ssh')} {lab.machines()[0].name} {KUBECTL}",
        hints.INVENTORY_VARIABLE: str(installation.FILES / INVENTORY),
        # Only the lab's network leads to its machines. Inside it, the command has this beginning.
        **({hints.COMMAND_VARIABLE: f"{lab.command('run')} -- homelab"} if is_outside else {}),
        **({"PYTHONPATH": str(REPO)} if installation.IS_CLONE else {}),
    }


def declare(lab: Lab) -> Site:
    """Return the site that the lab's inventory declares."""
    before = dict(os.environ)
    os.environ.update(environment(lab))
    site = twin.of_environment()
    for name in ("HOMELAB_LAB", hints.COMMAND_VARIABLE):  # the user pastes hints outside of the lab
        os.environ.pop(name, None)
        os.environ.update({name: before[name]} if name in before else {})
    return site


def kubectl(lab: Lab, words: str, failure: str, stdin: str = "", timeout: float = 60) -> str:
    """Run kubectl on the first control plane node, and return its output, or raise ``failure``."""
    plane = next(machine.name for machine in lab.machines() if "control-plane" in machine.roles)
    done = lab.ssh(plane, f"{KUBECTL} {words}", timeout, stdin)
    if done.returncode:
        raise LabError(failure, done.stderr.strip(), f"see its state: {lab.command('status')}")
    return done.stdout


def pyinfra(lab: Lab, deploy: str, *options: str) -> list[str]:
    """pyinfra's command line for a deploy."""
    # with "-y" pyinfra plans nothing, so a preview would be empty
    words = (deploy, *([] if DRY in options else ["-y"]), *options)
    if installation.IS_CLONE:
        return lab.nsenter([sys.executable, "-m", "pyinfra", INVENTORY, *words])
    return lab.nsenter(pyinfra_process.command(installation.FILES / INVENTORY, *words))


def make_folder(lab: Lab | None = None) -> None:
    """Make .homelab/ for the user, whose own deploy writes there and who opens a lab's reports."""
    for folder in (log.FOLDER.parent, log.FOLDER):
        sudo.make_users_folder(working_folder() / folder)
    if lab:
        sudo.make_users_folder(timings(lab).parent, 0o700)


def timings(lab: Lab) -> Path:
    """The file in which the deploy records the duration of its phases."""
    return working_folder() / ".homelab" / lab.name / "timings.json"


def forecast(file: Path, created: float) -> str:
    """How long a deploy will take: as the last one on the same machines, created at ``created``."""
    try:
        if file.stat().st_mtime > created:
            return f"the last one took {json.loads(file.read_text())['total']:.0f} s"
    except OSError, ValueError, KeyError:  # never deployed, or the file is incomplete
        pass
    return ON_FRESH_MACHINES


def deploy(lab: Lab, *options: str, takes: str = "") -> None:
    """Deploy the cluster on the lab's machines. ``takes``: a better forecast than the last time."""
    takes = takes or forecast(timings(lab), lab.created_at(lab.machines()[0].name))
    say(f"deploy ({takes})")
    make_folder(lab)
    started = time.monotonic()
    argv, variables = pyinfra(lab, CLUSTER, *options), environment(lab)
    if {*options} <= {DRY}:  # no option is for pyinfra itself, so the short screen will do
        words = ("deploy", f"--inventory={installation.FILES / INVENTORY}", "-y", *options)
        argv = lab.nsenter([*installation.python("homelab_tools.cli"), *words])
        if not hints.program():
            variables[hints.COMMAND_VARIABLE] = f"{lab.command('run')} -- homelab"
    done = subprocess.run(
        argv, env=pyinfra_process.environment() | variables, cwd=working_folder(), check=False
    )
    took = f"{time.monotonic() - started:.0f} s"
    if done.returncode != 0:
        then = f"fix it and run the deploy again: {lab.command('deploy')}"
        raise LabError(f"the deploy failed after {took}", "its last lines say why", then)
    if DRY not in options:
        say(f"deployed in {took}; to see its state: {lab.command('status')}")
