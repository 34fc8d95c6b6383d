"""``python -m homelab_tools.wake INVENTORY``: switch on all machines, and wait until the cluster
works.

Machines whose ``Nic`` declares ``wake_on_lan=True`` get a magic packet. The others are named,
because somebody has to press their buttons, and so are those that the switch keeps the packet from.
A machine with a verified power switch is started by that, after a question.
Exit codes: 0 if every node is ready; 2 if not.
"""

from __future__ import annotations

import socket
import sys
import time
from argparse import Namespace
from collections.abc import Callable, Sequence
from functools import partial
from ipaddress import ip_network
from typing import Any

from deploys.storage.programs.power import DISKS_S, RECORD
from homelab import presence
from homelab.hints import hint
from homelab.site import Machine, Site, SiteError, derived, load_site, wake_on_lan
from homelab.site.early import print_faults
from homelab.site.groups import answers_behind_proxy
from homelab.site.rules.text import mac
from homelab_tools import exits, options
from homelab_tools.exits import Exit
from homelab_tools.fence import power_on
from homelab_tools.probe import access, api
from homelab_tools.screens.terminal import Terminal

PORT = 9  # any port works: the card only looks for the pattern
LIMIT_S = 900.0  # a server tests its memory first
BOOT_S = 180.0  # for a machine that its packet may not reach, until its kernel must answer
PACE_S = 5.0
NODES = "/api/v1/nodes"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
RESTING = f"/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name={RECORD}"

Get = Callable[[str], Any]


def magic_packet(address: str) -> bytes:
    """Six bytes of ones, then the MAC address sixteen times."""
    return b"\xff" * 6 + bytes.fromhex(mac(address) or "") * 16


def send_packets(site: Site, to: str, port: int = PORT) -> list[str]:
    """Send a packet to each declared port. Returns the names of the machines without one."""
    silent = []
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        for machine in site.machines:
            addresses = [nic.mac for nic in machine.nics if nic.wake_on_lan]
            for address in addresses:
                sender.sendto(magic_packet(address), (to, port))
            if not addresses:
                silent.append(machine.name)
    return silent


def is_on(machine: Machine) -> bool:
    """Whether its kernel answers at the SSH port."""
    try:
        socket.create_connection((machine.address, machine.ssh_port), 3).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError) or answers_behind_proxy(machine)
    return True


def left_off(site: Site, passed: float, started: Sequence[str] = ()) -> list[str]:
    """The machines whose packets have not come through, ``passed`` seconds after the first."""
    if passed < BOOT_S:
        return []
    declared = (m for m in site.machines if wake_on_lan.is_declared(m) and m.name not in started)
    return [m.name for m in declared if wake_on_lan.obstacle(site, m) and not is_on(m)]


class Nodes:
    """Which nodes work. After all machines were off, the API reports the state from before for up
    to a minute, so a node counts only after its kubelet has renewed its lease."""

    def __init__(self, site: Site, get: Get) -> None:
        self._names = [machine.name for machine in derived.nodes(site)]
        self._get = get
        self._has_ceph = derived.has_ceph(site)
        self._first: dict[str, str] = {}

    def missing(self) -> list[str]:
        """The nodes that do not work yet. Raises the errors of
        :class:`homelab_tools.probe.api.Api`."""
        conditions = {
            node["metadata"]["name"]: node["status"].get("conditions", ())
            for node in self._get(NODES)["items"]
        }
        ready = {
            name
            for name, found in conditions.items()
            if any(c["type"] == "Ready" and c["status"] == "True" for c in found)
        }
        renewed = {
            lease["metadata"]["name"]: lease["spec"].get("renewTime", "")
            for lease in self._get(LEASES)["items"]
        }
        self._first = renewed | self._first
        alive = {name for name, moment in renewed.items() if moment != self._first[name]}
        missing = [name for name in self._names if name not in ready & alive]
        # A control plane deletes that record when the OSDs are back.
        rests = not missing and self._has_ceph and self._get(RESTING)["items"]
        return ["Ceph's disks"] if rests else missing


def wait(
    nodes: Nodes,
    say: Callable[[str], object],
    limit: float,
    pace: float = PACE_S,
    wake: Callable[[], object] = lambda: None,
    off: Callable[[float], list[str]] = lambda _: [],
) -> bool:
    """Wait until every node works, and say what is missing whenever that changes.

    ``wake`` is repeated, because a machine that still shuts down ignores its packet. ``off`` is
    like :func:`left_off`, and ends the wait.
    """
    start, last = time.monotonic(), ""
    while True:
        try:
            missing = nodes.missing()
            state = f"waiting for {', '.join(missing)}" if missing else "all nodes are ready"
        except (api.NeverSentError, api.RefusedError, api.UnknownError) as error:
            missing, state = ["?"], f"waiting for the API: {error}"
        passed = time.monotonic() - start
        if state != last:
            say(f"{passed:4.0f} s  {state}")
            last = state
        if not missing or passed > limit:
            return not missing
        if names := off(passed):
            say(f"{passed:4.0f} s  still off: {', '.join(names)}. Press the power buttons")
            return False
        time.sleep(pace)
        wake()


def main(arguments: Sequence[str]) -> int:
    return start(options.wake().parse_args(arguments))


def start(given: Namespace) -> int:
    """Returns the exit code."""
    inventory = given.inventory
    try:
        site = load_site(inventory)
    except SiteError as error:
        print_faults(error)
        return exits.refused()
    wake = partial(send_packets, site, str(ip_network(site.network.subnet).broadcast_address))
    started = power_on.offer(site, is_on, Terminal(sys.stdout, sys.stderr))
    if silent := [name for name in wake() if name not in started]:
        print(f"press the power buttons of {', '.join(silent)}: no port has wake_on_lan=True")
    for warning in wake_on_lan.warnings(site, only_declared=False):
        print(f"{warning}.")
    file = derived.out_folder(site) / "admin.conf"
    if not presence.exists(file):
        fetch = hint("kubeconfig", inventory=inventory)
        print(f"{file} is missing, so the cluster can't be watched. When it is up: {fetch}")
        return exits.refused()
    client = api.Api(access.from_kubeconfig(file), site.api.vip, connect_timeout=3, timeout=5)
    limit = LIMIT_S + DISKS_S * derived.has_ceph(site)
    nodes = Nodes(site, lambda path: client.request("GET", path))
    if wait(nodes, print, limit, wake=wake, off=partial(left_off, site, started=started)):
        return 0
    print("look at the console of what is missing; then run this command again")
    return exits.code(Exit.FAILED, of_nox=2)


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
