"""The lab's own Docker daemon and containerd, in the lab's network namespace.

It does not affect the host's Docker daemon. With `--daemon machine` the lab uses the host's daemon
instead, and creates only containers, volumes and a network there, all named after the lab.
"""

import os
import shutil
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from homelab_tools.lab import netns, processes
from homelab_tools.lab.docker import Docker
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.progress import say, step
from homelab_tools.lab.shell import run

MACHINES_SOCKET = Path(
    os.environ.get("DOCKER_HOST", "/var/run/docker.sock").removeprefix("unix://")
)
OVERLAYS = {"overlay", "overlayfs", "tmpfs", "ramfs"}
PATIENCE = 60.0  # seconds until the daemon must answer
CGROUPS = Path("/sys/fs/cgroup")
WEIGHT = 20  # of all machines, compared with one program of the host
# Docker needs neither plugin. They would use the host's /etc/cni and create /opt/containerd.
CONTAINERD = """\
version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
"""


class Daemon:
    """Start and stop the Docker daemon of one lab, and remove what a killed one has left."""

    def __init__(self, paths: Paths, machines_own: bool = False) -> None:
        """Use the daemon of the lab at `paths`, or the host's own."""
        self.paths = paths
        self.machines_own = machines_own
        self.docker = Docker(MACHINES_SOCKET if machines_own else paths.socket)
        self._containerd = paths.state / "exec/containerd.sock"

    def enter(self, *argv: str) -> list[str]:
        """Wrap the command `argv` so that it runs in the lab's network."""
        return list(argv) if self.machines_own else netns.inside(self.paths.netns, argv)

    def environment(self) -> dict[str, str]:
        """Environment variables for the daemon's clients."""
        return {"DOCKER_HOST": f"unix://{self.docker.path}"}

    def start(self) -> None:
        """Start it unless it runs. What a crashed one has left is removed first."""
        if self.machines_own:
            if not self.docker.alive():
                raise LabError(
                    f"no Docker daemon at {MACHINES_SOCKET}",
                    "",
                    "start it, or leave out --daemon machine",
                )
            return
        if self._running() and self.docker.alive():
            return
        self.paths.state.mkdir(parents=True, exist_ok=True)
        refuse_overlay(self.paths.state)
        if self.clean():
            say("removed what an earlier lab of this name has left")
        netns.create(self.paths.netns)
        with step("start the lab's Docker daemon"):
            self._start()

    def argv(self) -> list[str]:
        """The daemon's command line."""
        state = self.paths.state
        return self.enter(
            "dockerd",
            f"--data-root={state / 'docker'}",
            f"--exec-root={state / 'exec'}",
            f"--pidfile={state / 'docker.pid'}",
            f"--host=unix://{self.paths.socket}",
            f"--config-file={state / 'daemon.json'}",  # the default is the host's
            f"--containerd={self._containerd}",  # the default is the host's, if that runs
            "--storage-driver=overlay2",
            "--exec-opt=native.cgroupdriver=cgroupfs",
            f"--cgroup-parent={self.paths.cgroup}",
            # The machines need one bridge only, without packet filters and port forwarding.
            *("--bridge=none", "--iptables=false", "--ip6tables=false", "--ip-masq=false"),
            *("--userland-proxy=false", "--log-level=warn"),
        )

    def _start_containerd(self) -> None:
        state = self.paths.state
        (state / "containerd.toml").write_text(CONTAINERD)
        argv = self.enter(
            "containerd",
            f"--config={state / 'containerd.toml'}",
            f"--root={state / 'docker/containerd/daemon'}",
            f"--state={state / 'exec/containerd/daemon'}",
            f"--address={self._containerd}",
            "--log-level=warn",
        )
        log = self.paths.logs / "containerd.log"
        failure = "the lab's containerd does not start"
        processes.start_daemon(failure, argv, log, self._containerd.is_socket, PATIENCE)

    def _start(self) -> None:
        self._start_containerd()
        (self.paths.state / "daemon.json").write_text("{}\n")
        weigh_cgroup(self.paths.cgroup)
        log = self.paths.logs / "dockerd.log"
        failure = "the lab's Docker daemon does not start"
        processes.start_daemon(failure, self.argv(), log, self.docker.alive, PATIENCE)

    def stop(self) -> None:
        """End the daemon and remove what it has left. Its containers must be removed before."""
        if not self.machines_own:
            self.clean()
            netns.remove(self.paths.netns)

    def clean(self) -> bool:
        """End processes and remove mounts and control groups of this lab; return whether there
        were any.

        They are found by the lab's folder and control group, so this works after any crash and
        affects no other lab.
        """
        # dockerd first: it needs containerd to stop its containers
        ended = processes.end_processes(self._is("dockerd"))
        ended += processes.end_processes(self._is("containerd"))
        ended += processes.end_processes(lambda pid: processes.in_cgroup(pid, self.paths.cgroup), 9)
        ended += processes.end_processes(
            self._is("containerd-shim-runc-v2", "containerd-shim", "runc")
        )
        unmounted = unmount_below(self.paths.state)
        removed = remove_cgroups(self.paths.cgroup)
        (self.paths.state / "docker.pid").unlink(missing_ok=True)
        self.paths.socket.unlink(missing_ok=True)
        shutil.rmtree(self.paths.state / "exec", ignore_errors=True)
        return bool(ended or unmounted or removed)

    def _running(self) -> bool:
        needed = (
            ("dockerd", "containerd")
            if (self.paths.state / "containerd.toml").exists()
            else ("dockerd",)
        )
        return all(any(map(self._is(one), processes.other_processes())) for one in needed)

    def _is(self, *programs: str) -> Callable[[int], bool]:
        """A test of whether a process is one of these programs, and works in the lab's folder."""
        return lambda pid: any(processes.is_program_of(pid, p, self.paths.state) for p in programs)


def refuse_overlay(folder: Path) -> None:
    """Raise LabError if Docker's overlay driver can't use the folder's file system."""
    kind = run(["stat", "--file-system", "--format=%T", folder]).strip()
    if kind in OVERLAYS:
        then = "set HOMELAB_STATE_DIR to a folder on ext4 or xfs"
        raise LabError(f"{folder} is on {kind}", "Docker can't store the machines there", then)


def mounts_below(folder: Path, mountinfo: str) -> list[str]:
    """The mount points in or below a folder, innermost first."""
    points = [line.split()[4] for line in mountinfo.splitlines()]
    return [p for p in reversed(points) if p == str(folder) or p.startswith(f"{folder}/")]


def unmount_below(folder: Path) -> int:
    """Unmount everything in or below a folder; return the number of mounts."""
    points = mounts_below(folder, Path("/proc/self/mountinfo").read_text())
    for point in points:
        run(["umount", "--lazy", point])
    return len(points)


def weigh_cgroup(cgroup: str, weight: int = WEIGHT) -> Path:
    """Create the control group of all machines, and give it processor time for more than one.

    By default the kernel gives the whole group as much as one program beside it. While a compiler
    runs on the host, or the probes of a test, etcd and HAProxy then miss their time limits, and the
    lab's API is away for minutes. Returns the group's folder.
    """
    is_v2 = (CGROUPS / "cgroup.controllers").exists()
    group = CGROUPS / ("" if is_v2 else "cpu") / cgroup.lstrip("/")
    file, default = ("cpu.weight", 100) if is_v2 else ("cpu.shares", 1024)
    if group.parent.is_dir():
        group.mkdir(exist_ok=True)
    if (group / file).exists():  # not if the host's groups do not share processor time
        (group / file).write_text(str(weight * default))
    return group


def thaw_below(container_id: str) -> None:
    """Thaw the groups inside a machine's control group. Docker thaws only that group itself.

    In cgroup v1, a frozen process does not end by SIGKILL. runc freezes a container while it sets
    its limits, and leaves it so if kubelet restarts at that moment.
    """
    # The host's own daemon names it docker/ID or system.slice/docker-ID.scope.
    for machine in CGROUPS.glob(f"freezer/*/*{container_id}*"):
        for path, groups, _ in os.walk(machine):
            for group in groups:
                with suppress(OSError):  # the group has ended
                    Path(path, group, "freezer.state").write_text("THAWED")


def remove_cgroups(cgroup: str) -> int:
    """Remove a control group and all below it, in all hierarchies of cgroup v1, or in v2's."""
    roots = [CGROUPS, *(path for path in CGROUPS.iterdir() if path.is_dir())]
    removed = 0
    for root in roots:
        top = root / cgroup.lstrip("/")
        for path, _, _ in os.walk(top, topdown=False):
            for _ in range(100):  # a group is busy until the kernel has removed its processes
                try:
                    Path(path).rmdir()
                    removed += 1
                    break
                except FileNotFoundError:
                    break
                except OSError:
                    time.sleep(0.02)
    return removed
