"""Create the node containers: write their settings for the Vagrantfile, and run Vagrant."""

import json
import re
import shutil
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from homelab_tools.lab import processes, vagrant_up
from homelab_tools.lab.access import Settings
from homelab_tools.lab.capabilities import container_capabilities
from homelab_tools.lab.containers import Containers
from homelab_tools.lab.daemon import Daemon, thaw_below
from homelab_tools.lab.disks import Disk
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.paths import CILIUM_PROGRAMS, Paths, cilium_programs, ssh_key
from homelab_tools.lab.plan import GATEWAY, SUBNET, Machine
from homelab_tools.lab.progress import step
from homelab_tools.lab.shell import run

UNCONFINED = ("seccomp=unconfined", "apparmor=unconfined", "systempaths=unconfined")
LABEL = "homelab.lab"
SSH_PATIENCE = 60.0  # seconds
COPY_PATIENCE = 60.0  # seconds until Docker must have ended filling a volume


def network(paths: Paths) -> str:
    """The name of the lab's Docker network."""
    return f"homelab-{paths.name}"


def label(paths: Paths) -> str:
    """The label of the lab's containers."""
    return f"{LABEL}={paths.name}"


def create_args(paths: Paths, capabilities: list[str]) -> list[str]:
    """Docker's arguments for a container that can run systemd, containerd and kubelet."""
    return [
        *(f"--cap-add={name}" for name in capabilities),
        *(f"--security-opt={option}" for option in UNCONFINED),
        "--device-cgroup-rule=a *:* rwm",
        "--cgroupns=private",
        *("--tmpfs=/run", "--tmpfs=/tmp:exec"),
        "--stop-signal=RTMIN+3",  # systemd halts on this signal
        "--env=container=docker",
        f"--network={network(paths)}",
        f"--label={label(paths)}",
    ]


def volume(lab: str, machine: str) -> str:
    """The name of the volume that is a machine's /var."""
    return f"{lab}-{machine}-var"


def volumes(paths: Paths, machine: Machine) -> list[str]:
    """/var is a volume, because containerd's overlays can't be stored on Docker's overlay. etcd has
    a disk of its own. Compiled programs are shared: recipes/source/clang.sh."""
    return [
        f"{volume(paths.name, machine.name)}:/var",
        f"{Disk(paths.state, machine.name).mounted}:/var/lib/etcd",
        f"{cilium_programs()}:{CILIUM_PROGRAMS}",
    ]


def describe(paths: Paths, settings: Settings) -> None:
    """Write machines.json."""
    more: dict[str, object] = {
        "private_key": str(ssh_key()),
        "create_args": create_args(paths, container_capabilities()),
        "volumes": {machine.name: volumes(paths, machine) for machine in settings.machines},
    }
    settings.write(paths.machines_file, more)


def import_image(daemon: Daemon, tar: Path) -> str:
    """Import the node image into the lab's Docker daemon, if it is missing; return its name."""
    tag = f"homelab-node:{tar.parent.name.rpartition('-')[2]}"
    if "Id" not in daemon.docker.ask("GET", f"/images/{tag}/json", fine=(404,)):
        with step("import the node image", usual=15):
            run(["docker", "import", tar, tag], env=daemon.environment())
    return tag


def make_network(daemon: Daemon) -> None:
    """Create the lab's Docker network if it is missing."""
    name = network(daemon.paths)
    if "Id" in daemon.docker.ask("GET", f"/networks/{name}", fine=(404,)):
        return
    filters = json.dumps({"label": [LABEL]})
    for other in daemon.docker.ask("GET", "/networks", {"filters": filters}):
        what = f"the lab {other['Labels'][LABEL]!r} uses the same addresses in this Docker daemon"
        raise LabError(what, "", "only one lab can use it: leave out --daemon machine")
    body = {
        "Name": name,
        "Driver": "bridge",
        "Labels": {LABEL: daemon.paths.name},
        "IPAM": {"Config": [{"Subnet": str(SUBNET), "Gateway": str(GATEWAY)}]},
    }
    daemon.docker.ask("POST", "/networks/create", body=body)


def find_missing(daemon: Daemon, wanted: Iterable[Machine]) -> list[str]:
    """The names of the machines that do not exist yet."""
    lab = daemon.paths.name
    return [one.name for one in wanted if not daemon.docker.inspect(f"{lab}-{one.name}")]


def bring_up(lab: Containers) -> None:
    """Create missing machines with Vagrant, start those that are off, and wait for SSH."""
    forget_killed(lab)
    for machine in lab.machines():
        Disk(lab.paths.state, machine.name).attach()
    states = {machine.name: lab.state(machine.name) for machine in lab.machines()}
    new = [name for name, state in states.items() if state == "missing"]
    if new:
        with step(f"create {', '.join(new)} with Vagrant", usual=5 * len(new)):
            vagrant_up.up(lab, "docker", new, parallel=False)
    for name, state in states.items():
        if state == "off":
            lab.start(name)
    with step("wait for SSH on every machine"), ThreadPoolExecutor() as pool:
        waits = [
            pool.submit(wait_for_ssh, lab, machine.name)
            for machine in lab.machines()
            if states[machine.name] not in ("frozen", "cut")
        ]
        for wait in waits:
            wait.result()


def forget_killed(lab: Containers) -> None:
    """Remove what a killed `up` has left incomplete, and machines that are no longer declared."""
    home = Path(lab.environment()["VAGRANT_HOME"])
    processes.end_processes(lambda pid: processes.started_for(pid, home))
    wanted = {machine.name for machine in lab.machines()}
    for container in lab.docker.containers(label(lab.paths)):
        name = container["Labels"]["homelab.machine"]
        if name not in wanted or container["State"] == "created":
            thaw_below(container["Id"])
            lab.docker.remove(container["Id"])
            wanted.add(name)
    for name in wanted:
        if not lab.docker.inspect(f"{lab.name}-{name}"):
            remove_disks(lab, name)


def remove_disks(lab: Containers, name: str) -> None:
    """Delete the disks of a removed machine, because a new one must have empty disks."""
    Disk(lab.paths.state, name).remove()
    path, deadline = f"/volumes/{volume(lab.name, name)}", time.monotonic() + COPY_PATIENCE
    while "Name" in lab.docker.ask("GET", path, fine=(404,)):
        # After a killed `docker create` the daemon still fills the volume, and refuses to delete
        # it (409).
        lab.docker.ask("DELETE", path, fine=(404, 409))
        if found := lab.docker.inspect(f"{lab.name}-{name}"):
            lab.docker.remove(found["Id"])
        if time.monotonic() > deadline:
            then = f"remove the lab: {lab.command('down')}"
            raise LabError(f"the volume of {name} is still in use", "", then)
        time.sleep(0.1)


def wait_for_ssh(lab: Lab, name: str, patience: float = SSH_PATIENCE) -> None:
    """Wait until a machine's systemd reports over SSH that it has started.

    Raises LabError after `patience` seconds.
    """
    deadline = time.monotonic() + patience
    output = ""
    while time.monotonic() < deadline:
        done = lab.ssh(name, "systemctl is-system-running", timeout=patience)
        output = done.stdout.strip() or done.stderr.strip()
        if done.stdout.strip() in ("running", "degraded"):
            return
        time.sleep(0.2)
    then = f"copy its logs: {lab.command('logs')}"
    raise LabError(f"{name} is not up after {patience:g} s", output, then)


vagrant = vagrant_up.run  # a released name


def remove(lab: Containers) -> None:
    """Remove all containers, volumes, the network and the image of a lab from its daemon."""
    for container in lab.docker.containers(label(lab.paths)):
        thaw_below(container["Id"])
        lab.docker.remove(container["Id"])
    filters = json.dumps({"name": [f"{lab.name}-"]})
    found = lab.docker.ask("GET", "/volumes", {"filters": filters})["Volumes"] or []
    pattern = re.compile(volume(re.escape(lab.name), "[a-z]+[0-9]+"))
    for name in (entry["Name"] for entry in found):
        if pattern.fullmatch(name):
            lab.docker.ask("DELETE", f"/volumes/{name}", fine=(404,))
    lab.docker.ask("DELETE", f"/networks/{network(lab.paths)}", fine=(404,))
    if lab.settings:  # 409: another lab in the same daemon uses it
        lab.docker.ask("DELETE", f"/images/{lab.settings.image}", fine=(404, 409))
    shutil.rmtree(lab.paths.seen_by_vagrant, ignore_errors=True)
