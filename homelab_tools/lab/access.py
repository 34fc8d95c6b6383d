"""A lab's settings and machines, and how to run commands on them."""

import shlex
import subprocess
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from homelab import hints, installation
from homelab_tools.lab import netns, stored
from homelab_tools.lab.debian import SUITE
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.paths import Paths, default_name, ssh_key
from homelab_tools.lab.plan import Machine

USER = "vagrant"
SSH_OPTIONS = (
    *("-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null"),
    *("-o", "LogLevel=ERROR", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5"),
    *("-o", "IdentitiesOnly=yes"),
    # The default, sntrup761, takes most of a login's time. These connections leave no computer.
    *("-o", "KexAlgorithms=curve25519-sha256"),
)


@dataclass(frozen=True)
class Settings:
    """A lab's settings, written by `up` to machines.json."""

    image: str  # the node containers' image, or the VMs' box
    machines: tuple[Machine, ...]
    bundle: str
    machines_own: bool = False  # the containers run in this machine's own Docker daemon
    provider: str = "docker"  # Vagrant's name: "docker" (node containers) or "libvirt" (VMs)
    accel: str = ""  # QEMU's accelerator for the VMs: "kvm" or "tcg"
    suite: str = SUITE  # the machines' Debian release
    like: str = ""  # the inventory whose twin the lab is; "" if it is no twin
    pulls: bool = False  # the nodes pull images through the workstation

    def write(self, path: Path, more: dict[str, object]) -> None:
        """Write the settings, and `more` for the Vagrantfile."""
        path.parent.mkdir(parents=True, exist_ok=True)
        (path.parent.parent / ".gitignore").write_text("*\n")
        listed = [machine.as_json() for machine in self.machines]
        stored.write(path, {**asdict(self), "machines": listed, **more})

    @classmethod
    def read(cls, path: Path) -> Settings | None:
        """Read a lab's settings; None if there is no such lab."""
        if not path.exists():
            return None
        data = stored.read(path)
        machines = tuple(
            Machine(entry["name"], entry["address"], tuple(entry["roles"]))
            for entry in data["machines"]
        )
        return cls(
            data["image"],
            machines,
            data.get("bundle", ""),
            data["machines_own"],
            data.get("provider", cls.provider),  # earlier versions did not write these
            data.get("accel", cls.accel),
            data.get("suite", cls.suite),
            data.get("like", cls.like),
            data.get("pulls", cls.pulls),
        )


class Access:
    """Find machines, and run commands on them or in the lab's network."""

    def __init__(self, name: str | None = None) -> None:
        """Open the lab `name`, or that of HOMELAB_LAB; it need not exist."""
        self.paths = Paths(name or default_name())
        self.settings = Settings.read(self.paths.machines_file)

    @property
    def name(self) -> str:
        """The lab's name."""
        return self.paths.name

    @property
    def machines_own(self) -> bool:
        """Whether the containers run in this machine's own Docker daemon."""
        return bool(self.settings and self.settings.machines_own)

    def environment(self) -> dict[str, str]:
        """Environment variables for Vagrant and for this package's commands."""
        state = self.paths.state / "vagrant"
        return {
            "HOMELAB_LAB": self.name,
            "HOMELAB_MACHINES": str(self.paths.machines_file),
            "VAGRANT_CWD": str(installation.FILES),
            "VAGRANT_HOME": str(state),
            "VAGRANT_DOTFILE_PATH": str(state / self.name),
            "VAGRANT_CHECKPOINT_DISABLE": "1",
            "VAGRANT_DEFAULT_PROVIDER": self.settings.provider if self.settings else "docker",
        }

    def command(self, words: str) -> str:
        """A command for this lab, as the user types it: ``./nox -s lab -- start cp1``."""
        name = "" if self.name == default_name() else f" --name {self.name}"
        return f"{hints.name_of('lab')} {words}{name}"

    def machines(self) -> tuple[Machine, ...]:
        """The lab's machines, running or not."""
        if self.settings is None:
            raise LabError(f"there is no lab {self.name!r}", "", f"create it: {self.command('up')}")
        return self.settings.machines

    def machine(self, name: str) -> Machine:
        """One machine by its name."""
        for machine in self.machines():
            if machine.name == name:
                return machine
        names = ", ".join(machine.name for machine in self.machines())
        raise LabError(f"the lab {self.name!r} has no machine {name!r}", "", f"it has {names}")

    def ssh_address(self, name: str) -> str:
        """The address that the lab uses for SSH to a machine."""
        return self.machine(name).address

    def nsenter(self, argv: Sequence[str]) -> list[str]:
        """Wrap the command `argv` so that it runs in the lab's network."""
        return list(argv) if self.machines_own else netns.inside(self.paths.netns, argv)

    def ssh_argv(self, name: str, *command: str) -> list[str]:
        """The command line for SSH to a machine."""
        target = f"{USER}@{self.ssh_address(name)}"
        return self.nsenter(["ssh", *SSH_OPTIONS, "-i", str(ssh_key()), target, *command])

    def ssh(
        self, name: str, command: str, timeout: float = 60, stdin: str | None = None
    ) -> subprocess.CompletedProcess[str]:
        """Run a command on a machine by SSH, as the same user as the deploy."""
        return self._run(name, self.ssh_argv(name, command), timeout, stdin)

    def run_on(
        self, name: str, script: str, timeout: float = 60, through: str = "ssh"
    ) -> subprocess.CompletedProcess[str]:
        """Run a shell script as root on a machine, by SSH.

        `through="exec"` works also while a fault cuts the machine's network. (It makes no
        difference for VMs: their SSH has a network of its own, which no fault cuts.)
        """
        return self.ssh(name, "sudo sh -s", timeout, stdin=script)

    def _run(
        self, name: str, argv: list[str], timeout: float, stdin: str | None
    ) -> subprocess.CompletedProcess[str]:
        try:
            return subprocess.run(
                argv,
                input=stdin if stdin is not None else "",
                capture_output=True,
                text=True,
                errors="replace",
                timeout=timeout,
                check=False,
            )
        except subprocess.TimeoutExpired as error:
            raise LabError(
                f"{name}: no answer within {timeout:g} s", shlex.join(argv[-1:])
            ) from error
