"""Packet rules and modes in a sandbox: the real commands find a change, and its fix undoes it."""

import os
from pathlib import Path

import pytest

from deploys.firewall import documents as firewall
from deploys.firewall.drift import packet_rules
from deploys.host.drift import modes
from deploys.runtime.documents import cni_bridge
from facts.host.modes import Modes
from facts.packet_rules import PacketRules
from homelab_tools.drift.catalogue import fix_of
from tests.e2e.support.drifts.drift import printed_command
from tests.e2e.support.drifts.modes import MODES
from tests.e2e.support.drifts.packet_rules import PACKET_RULES
from tests.unit.drift.drift_views import view
from tests.unit.operations.sandbox import Sandbox, tool

SITE = view().site
# The owners of the files in /usr, and the tables of iptables-legacy, need the real root.
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@pytest.fixture
def machine(tmp_path):
    tool("nft"), tool("iptables-nft")
    with Sandbox(tmp_path / "sandbox") as sandbox:
        machine = sandbox.machine("node")
        machine.write("/etc/protocols", Path("/etc/protocols").read_text())
        machine.write("/etc/shadow", mode=0o640)
        for path in ("/etc/kubernetes/pki/ca.crt", cni_bridge.CONFLIST, "/opt/cni/bin/bridge"):
            machine.write(path)
        machine.does("mount -t tmpfs -o mode=755 none /usr/local; mkdir -m 700 /var/lib/etcd "
                     "/var/lib/etcd/member /etc/kubernetes/manifests")  # fmt: skip
        machine.does("nft -f -", firewall.ruleset(SITE, SITE.machines[0]) + cni_bridge.nat(SITE))
        yield machine


def look(machine, name="w1", site=SITE):
    facts = {
        field: fact.process(machine.does(fact.command()).splitlines())
        for field, fact in (("modes", Modes()), ("packet_rules", PacketRules()))
    }
    assert not any(fact.unread for fact in facts.values())
    seen = view({name: facts | {"layers": {}}}, site)
    return [f for area in (modes, packet_rules) for f in area.findings(seen, seen.machine(name))]


@pytest.mark.parametrize("change", [*PACKET_RULES, *MODES], ids=lambda change: change.name)
def test_the_printed_fix_undoes_the_change(machine, change):
    machine.does(change.inject)
    (found,) = look(machine, change.machine)
    assert found.id.startswith(change.finding)
    machine.does(printed_command(fix_of(found))[1])
    assert look(machine) == []


@pytest.mark.parametrize("program", ["iptables-nft", "iptables-legacy"])
def test_the_rules_of_components_are_no_finding(machine, program):
    for table, hook, chain in (
        ("nat", "OUTPUT", "KUBE-SERVICES"),
        ("nat", "POSTROUTING", "CILIUM_POST_nat"),
        ("mangle", "PREROUTING", "OLD_CILIUM_PRE_mangle"),
        ("nat", "PREROUTING", "CNI-HOSTPORT-DNAT"),
        ("nat", "POSTROUTING", "CRIO-HOSTPORTS-MASQ"),
    ):
        add = f"{program} -t {table}"
        machine.does(f"{add} -N {chain} && {add} -A {chain} -j ACCEPT && "
                     f"{add} -I {hook} -m comment --comment 'feeder: x' -j {chain}")  # fmt: skip
    machine.does("nft 'table inet filter { chain input { type filter hook input priority 0; }; }'")
    assert look(machine) == []
    machine.does(f"{program} -A INPUT -m comment --comment 'a -j KUBE-X jump KUBE-X' -j DROP")
    assert len(look(machine)) == 1


def test_a_rule_keeps_its_id_when_its_handle_changes(machine):
    machine.does(PACKET_RULES[0].inject)
    (before,) = look(machine)
    machine.does(f"iptables-nft -t nat -F; {PACKET_RULES[0].inject}")
    (after,) = look(machine)
    assert (before.id == after.id, fix_of(before) == fix_of(after)) == (True, False)


def test_a_table_gets_another_id_with_another_rule(machine):
    machine.does(PACKET_RULES[2].inject)
    (before,) = look(machine)
    machine.does("nft add rule inet mine in tcp dport 9998 redirect to 22")
    (after,) = look(machine)
    assert before.id != after.id


def test_an_emptied_nat_table_is_not_in_force(machine):
    live = cni_bridge.cni_bridge(SITE, SITE.machines[0]).live
    machine.does(live)
    assert machine.sh(f"nft flush table ip homelab-nat; {live}").code == 1


def test_harmless_modes_and_files_are_no_finding(machine):
    machine.does("chmod 775 /opt/cni/bin; rmdir /var/lib/etcd/member; chmod 755 /var/lib/etcd; "
                 "cd /etc/cni/net.d; touch 87-podman.conflist 00-old.conf.cilium_bak")  # fmt: skip
    assert look(machine) == []
    machine.write("/etc/cni/net.d/00-multus.conf")
    shared = SITE.kubernetes.replace(cilium_values={"cni": {"exclusive": False}})
    assert look(machine, site=SITE.replace(kubernetes=shared)) == []
