"""Node containers: each of the lab's machines is a container that runs systemd."""

import os
import re
import signal
import subprocess
import time
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from homelab_tools.lab.daemon import Daemon, thaw_below
from homelab_tools.lab.disks import Disk
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab, loss_rules, loss_tables, percent_error
from homelab_tools.lab.logs import collect
from homelab_tools.lab.shell import run


class Containers(Lab):
    """A lab whose machines are containers of a Docker daemon."""

    kind = "a node container"

    def __init__(self, name: str | None = None) -> None:
        """Open the lab `name`, or that of HOMELAB_LAB; it need not exist."""
        super().__init__(name)
        self.daemon = Daemon(self.paths, self.machines_own)
        self.docker = self.daemon.docker

    def environment(self) -> dict[str, str]:
        """Also for Docker."""
        return {**self.daemon.environment(), **super().environment()}

    def alive(self) -> bool:
        """Whether the daemon answers."""
        return self.docker.alive()

    def container(self, name: str) -> str:
        """The name of a machine's container."""
        return f"{self.name}-{self.machine(name).name}"

    def inspect(self, name: str) -> dict[str, Any]:
        """Docker's description of a machine's container."""
        found = self.docker.inspect(self.container(name))
        if not found:
            raise LabError(f"{name} does not exist yet", "", f"create it: {self.command('up')}")
        return found

    def pid(self, name: str) -> int:
        """The process ID of a machine's systemd, as seen from the host."""
        pid = int(self.inspect(name)["State"]["Pid"])
        if pid == 0:
            raise LabError(f"{name} is off", "", f"switch it on: {self.command(f'start {name}')}")
        return pid

    def created_at(self, name: str) -> float:
        """The container's time of creation."""
        created: str = self.inspect(name)["Created"]  # UTC, to the nanosecond
        return datetime.fromisoformat(created[:19]).replace(tzinfo=UTC).timestamp()

    def addresses(self, name: str) -> str:
        """Read from the host, so it also works for a frozen machine."""
        try:
            pid = self.pid(name)
        except LabError:
            return ""
        return _read_output(["nsenter", f"--net=/proc/{pid}/ns/net", "ip", "-4", "-o", "address"])

    def run_on(
        self, name: str, script: str, timeout: float = 60, through: str = "ssh"
    ) -> subprocess.CompletedProcess[str]:
        """`through="exec"` uses `docker exec`."""
        if through == "ssh":
            return super().run_on(name, script, timeout)
        docker = ["docker", "exec", "--interactive", self.container(name), "sh", "-s"]
        host = [f"{key}={value}" for key, value in self.daemon.environment().items()]
        return self._run(name, ["env", *host, *docker], timeout, script)

    def kill(self, name: str) -> float:
        """When its first process is killed, the kernel kills all others: pid_namespaces(7).

        The link goes down first. The host's kernel would close the machine's connections and
        refuse new ones, but a machine without power tells nobody.
        """
        pid, at = self.pid(name), time.monotonic()
        with suppress(LabError):  # it has no link
            at = self.cut(name)
        os.kill(pid, signal.SIGKILL)
        thaw_below(self.inspect(name)["Id"])
        # Docker's call returns when the container has stopped. It also unfreezes a frozen one,
        # whose processes could not end otherwise.
        self.docker.act(self.container(name), "kill", fine=(409,))
        return at

    def start(self, name: str) -> float:
        """Start the same container, with its old disk."""
        self.inspect(name)
        self.docker.act(self.container(name), "start")
        return time.monotonic()

    def freeze(self, name: str) -> float:
        """Also set the link down: the host's kernel would still answer ARP requests and TCP
        handshakes for a paused container, so the VIP would seem to work."""
        veth = self.veth(name)
        self._link(veth, "down")
        self._pause(name, True)
        return time.monotonic()

    def thaw(self, name: str) -> float:
        """Set the link up, then continue the processes."""
        veth = self.veth(name)
        self._link(veth, "up")
        self._pause(name, False)
        return time.monotonic()

    def cut(self, name: str) -> float:
        """Set its only link down."""
        self._link(self.veth(name), "down")
        return time.monotonic()

    def heal(self, name: str) -> float:
        """Set its only link up."""
        self._link(self.veth(name), "up")
        return time.monotonic()

    def loss(self, name: str, percent: float) -> float:
        """Set a packet filter on the host's end of its link."""
        if error := percent_error(percent):
            raise error
        veth = self.veth(name)
        rules = loss_rules(veth, percent)
        run(self.nsenter(["nft", "-f", "-"]), stdin=rules)
        return time.monotonic()

    def end_losses(self) -> None:
        """Delete the packet filters of `loss`. With the host's own Docker daemon they are in the
        host's network, so they would outlive the lab."""
        for table in loss_tables(run(self.nsenter(["nft", "list", "tables", "netdev"]))):
            run(self.nsenter(["nft", "delete", "table", "netdev", table]))

    def fill_disk(self, name: str) -> float:
        """Fill the small disk that only etcd uses."""
        self._disk(name).fill()
        return time.monotonic()

    def free_disk(self, name: str) -> float:
        """Free that disk again."""
        self._disk(name).free()
        return time.monotonic()

    def logs(self, folder: Path) -> None:
        """Read from the containers' disks, so it works in any state."""
        collect(self.docker, self, folder)

    def veth(self, name: str) -> str:
        """The name of the host's end of a machine's link."""
        file = Path(f"/proc/{self.pid(name)}/root/sys/class/net/eth0/iflink")
        try:
            index = file.read_text().strip()
        except OSError as error:
            raise LabError(f"{name} has no network interface eth0", str(error)) from error
        links = run(self.nsenter(["ip", "-o", "link"]))
        found = re.search(rf"^{index}: ([^@:]+)[@:]", links, re.MULTILINE)
        if found is None:
            raise LabError(f"the other end of {name}'s eth0 is not in the lab's network namespace")
        return found.group(1)

    def state(self, name: str) -> str:
        """From Docker's state and the state of the machine's link."""
        found = self.docker.inspect(self.container(name))
        if not found:
            return "missing"
        if not found["State"]["Running"]:
            return "off"
        if found["State"]["Paused"]:
            return "frozen"
        shown = _read_output(self.nsenter(["ip", "-o", "link", "show", "up"]))
        try:
            return "up" if f" {self.veth(name)}@" in shown else "cut"
        except LabError:
            # Path.exists raises the EACCES that /proc gives for a process that has just gone.
            if os.path.exists(f"/proc/{found['State']['Pid']}/root"):  # noqa: PTH110
                raise
            return "off"  # since Docker's answer

    def _pause(self, name: str, wanted: bool) -> None:
        if self.inspect(name)["State"]["Paused"] != wanted:
            self.docker.act(self.container(name), "pause" if wanted else "unpause")

    def _link(self, veth: str, to: str) -> None:
        run(self.nsenter(["ip", "link", "set", veth, to]))

    def _disk(self, name: str) -> Disk:
        return Disk(self.paths.state, self.machine(name).name)


def _read_output(argv: list[str]) -> str:
    """A command's output, even if it failed."""
    return subprocess.run(argv, capture_output=True, text=True, check=False).stdout
