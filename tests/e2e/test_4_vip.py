"""The VIP with two holders or a foreign one, when its holder gives it up, and when another balancer
boots."""

import socket
import ssl
import time

import pytest

from homelab.site import derived
from homelab_tools.lab import status
from homelab_tools.lab.shell import run as run_program
from tests.e2e.support import balancers, looking
from tests.e2e.support.drift import SETTLED_S, drift, until_clean
from tests.e2e.support.drifts.drift import printed_command
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.waiting import Condition, wait_for

DROP = """nft -f - <<'END'
table inet deaf {
  chain in { type filter hook input priority -10; ip protocol vrrp drop; }
  chain out { type filter hook output priority -10; ip protocol vrrp drop; }
}
END"""
# On the lab's bridge, and by address: a machine's link exists only once it runs.
BLOCK = """table bridge blocked {{
  chain port {{
    type filter hook prerouting priority 0
    ip saddr {0} drop; ip daddr {0} drop; arp saddr ip {0} drop; arp daddr ip {0} drop
  }}
  chain router {{ type filter hook output priority 0; ip daddr {0} drop; arp daddr ip {0} drop; }}
}}"""
# With rp_filter and no route, it answers only ARP probes, so the lab's connections survive.
FOREIGN = """set -e; ip netns add foreign
ip link add foreign link {link} address {mac} netns foreign type macvlan
ip netns exec foreign sh -ec 'echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter; ip link set foreign up
  for one in {addresses}; do ip address add $one/32 dev foreign; done'"""


@pytest.mark.long
@pytest.mark.parametrize("how", ["stop keepalived", "kill -s 9 keepalived", "kill -s STOP haproxy"])
def test_a_waiting_client_is_told_that_the_vip_has_left(rig, how):
    """It sends nothing, as in a watch, so the new holder can't tell it."""
    first, access = balancers.holder(rig), rig.access
    plain = socket.create_connection((rig.vip, access.port), timeout=10)
    with access.client().wrap_socket(plain, server_hostname=access.name) as line:
        line.suppress_ragged_eofs = False
        rig.root(first, f"systemctl {how}")
        try:
            with pytest.raises((ConnectionResetError, ssl.SSLEOFError)):
                line.recv(1)
        finally:
            rig.root(first, "systemctl kill -s CONT haproxy; systemctl start keepalived")
    one = Condition("one holder", lambda: "" if len(balancers.holders(rig)) == 1 else "not one")
    wait_for([one], SETTLED_S)
    assert rig.root(first, "ip -o -4 address show dev lo to " + rig.vip) == ""


@pytest.mark.long
def test_the_vip_stays_while_a_booting_balancer_is_blocked(rig):
    """Spanning tree holds the packets of a new link for 30 s. This one has the best priority."""
    first, second = (machine.name for machine in derived.balancers(rig.site)[:2])
    balancers.move_to(rig, second)
    log = "journalctl --sync; journalctl -q -o cat -u keepalived --since=@{}"
    since = int(time.time()) + 1
    rig.lab.kill(first)
    block = BLOCK.format(rig.address(first))
    run_program(rig.lab.nsenter(["nft", "-f", "-"]), stdin=block)
    try:
        rig.lab.start(first)
        time.sleep(30)
    finally:
        run_program(rig.lab.nsenter(["nft", "delete", "table", "bridge", "blocked"]))
    wait_until_healthy(rig)
    assert "exited with status 2" in rig.root(first, log.format(since))  # it ran while blocked
    listens = Condition(
        f"{first} is a backup",
        lambda: "" if "Entering BACKUP" in rig.root(first, log.format(since)) else "not yet",
    )
    wait_for([listens], SETTLED_S)
    time.sleep(2)
    assert "MASTER" not in rig.root(first, log.format(since))
    assert "Entering" not in rig.root(second, log.format(since))
    assert balancers.holder(rig) == second


@pytest.mark.long
def test_two_holders_are_not_healthy(rig):
    """The API answers, but no command calls the cluster healthy."""
    first = balancers.holder(rig)
    second = next(name for name in rig.control_planes if name != first)
    both = sorted((first, second))
    rig.root(second, DROP)
    try:
        held = Condition("two holders", lambda: "" if status.holds_vip(rig.lab, second) else "one")
        wait_for([held], SETTLED_S)
        assert f"not healthy: {' and '.join(both)} hold the VIP" in status.show(rig.lab)
        run = deploy(rig, "two-holders")
        assert run.returncode == 1
        assert f"s: {' and '.join(both)} hold {rig.vip}" in run.output
        found = {finding["id"]: finding for finding in drift(rig).findings}
        assert f"vip.two/cluster/{'-'.join(both)}" in found
        (table,) = (i for i in found if i.startswith(f"firewall.foreign-table/{second}/inet-deaf"))
        rig.root(*printed_command(found[table]["fix"]))
        assert until_clean(rig, SETTLED_S).ids == set()
    finally:
        rig.root(second, "nft delete table inet deaf 2>/dev/null || :")
    assert status.show(rig.lab).endswith(": ok")


@pytest.mark.long
def test_a_foreign_device_with_the_vip_is_reported(rig):
    """Like a removed machine that boots again. It also has the address of a node."""
    host, node, mac = rig.nodes[-1], rig.nodes[-2], "02:00:00:de:ad:01"
    addresses = (rig.vip, rig.address(node))
    link = rig.root(host, f"ip -o address show to {rig.address(host)}").split()[1]
    try:
        rig.root(host, FOREIGN.format(link=link, mac=mac, addresses=" ".join(addresses)))
        report = looking.status(rig, code=2)
        assert not report["healthy"]
        for check, address in zip(("vip", "machines"), addresses, strict=True):
            text = report["checks"][check]["text"]
            assert f"{mac} (not in the inventory) answers for {address}" in text
        assert "switch off or unplug" in " ".join(report["advice"]).lower()
        seen = drift(rig)
        assert {f"vip.two/cluster/{address}-at-{mac}" for address in addresses} <= seen.ids
        assert seen.code == 2
    finally:
        rig.root(host, "ip netns delete foreign")
    assert looking.status(rig, code=0)["healthy"]
