"""The lab under test, its site, and functions that run commands on its machines."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from unittest.mock import patch

from homelab.site import Site, derived, load_site
from homelab_tools.lab import Lab, clients
from homelab_tools.lab.deploy import environment
from homelab_tools.lab.netns import entered as in_network
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.vms.faults import Vms
from homelab_tools.probe.access import Access, from_kubeconfig
from homelab_tools.probe.api import Api
from tests.installation import Installation

INVENTORY = "inventories/lab.py"


class OnMachineError(Exception):
    """A command on a machine failed; has the machine, the command and its output."""


@dataclass
class Rig:
    """One lab and all data of this run of the suite."""

    lab: Lab
    folder: Path  # the output files of this run: command output, probe data, logs
    # changed settings (HOMELAB_…) of the inventory
    changes: dict[str, str] = field(default_factory=dict)
    installed: Installation | None = None  # with --wheel: the toolkit that has made the lab
    gateways: int = 0  # pods of the starter's gateway, if that has replaced the workload's ingress

    @property
    def on_vms(self) -> bool:
        return isinstance(self.lab, Vms)

    @property
    def emulated(self) -> bool:
        """Starting a process on such a machine takes thirty times as long."""
        return bool(self.lab.settings and self.lab.settings.accel == "tcg")

    @property
    def environment(self) -> dict[str, str]:
        """The environment variables that ``inventories/lab.py`` reads."""
        return environment(self.lab) | self.changes

    @contextmanager
    def setting(self, **changes: str) -> Iterator[None]:
        """Changes the site for a while, with the inventory's own settings (HOMELAB_…)."""
        before = dict(self.changes)
        self.changes.update(changes)
        try:
            yield
        finally:
            self.changes = before

    @property
    def site(self) -> Site:
        """The site with the current environment variables."""
        return self.declared(INVENTORY)

    def declared(self, inventory: str | Path) -> Site:
        """The site of an inventory that is based on the lab's."""
        with patch.dict(os.environ, self.environment):
            return load_site(REPO / inventory)

    @property
    def vip(self) -> str:
        return self.site.api.vip

    @property
    def control_planes(self) -> list[str]:
        return [machine.name for machine in derived.control_planes(self.site)]

    @property
    def workers(self) -> list[str]:
        return [machine.name for machine in derived.workers(self.site)]

    @property
    def nodes(self) -> list[str]:
        return [machine.name for machine in derived.nodes(self.site)]

    def unique(self, run: str) -> str:
        """A name for output files that no earlier session on this lab has used."""
        return f"{run}-{self.folder.name.rpartition('-')[2]}"

    def address(self, name: str) -> str:
        return derived.machine(self.site, name).address

    @property
    def kubeconfig(self) -> Path:
        """The admin kubeconfig that the deploy saves."""
        return REPO / derived.out_folder(self.site) / "admin.conf"

    @property
    def access(self) -> Access:
        return from_kubeconfig(self.kubeconfig)

    def api(self, timeout: float = 10.0) -> Api:
        """A small client that uses the VIP."""
        return Api(self.access, self.vip, connect_timeout=2.0, timeout=timeout)

    def root(self, name: str, script: str, timeout: float = 60.0) -> str:
        """The output of a shell script that runs as root on a machine; raises OnMachineError if
        it fails."""
        done = self.lab.run_on(name, script, timeout)
        if done.returncode:
            said = (done.stderr or done.stdout).strip()[-500:]
            raise OnMachineError(f"{name}: rc {done.returncode}: {script.strip()[:200]}: {said}")
        return done.stdout

    def on_network_of(self, name: str, argv: Sequence[str]) -> list[str]:
        """The command line that runs ``argv`` on the controller, but in a machine's network."""
        return clients.on_network_of(self.lab, name, argv)


# The network of the controller: tests import this module before they enter a lab's network.
OUTSIDE = Path(f"/proc/self/fd/{os.open('/proc/self/ns/net', os.O_RDONLY | os.O_CLOEXEC)}")


@contextmanager
def network_of(lab: Lab) -> Iterator[None]:
    """Moves this process into the lab's network namespace, and back."""
    if lab.machines_own:
        yield
        return
    with in_network(Path(f"/run/netns/{lab.paths.netns}")):
        yield
