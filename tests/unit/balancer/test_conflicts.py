"""Devices that answer for the VIP or a machine: on a real kernel's network, and as pure logic."""

import json
from dataclasses import replace

import pytest

from deploys.balancer import drift
from deploys.balancer.conflicts import Heard, probe_arguments
from facts import batch
from facts.networking.arp_replies import ArpReplies, Replies, Reply
from facts.networking.bonds import BondList
from facts.networking.links import Links
from homelab.site import Bond, Nic
from homelab_tools.drift.catalogue import fix_of
from homelab_tools.drift.compare import compare
from homelab_tools.drift.transport import READER
from homelab_tools.read_facts import parse_answers
from homelab_tools.status import screen
from homelab_tools.status.judge import judge
from homelab_tools.status.read import Seen
from tests.unit.documents.document_sites import lab
from tests.unit.drift.drift_views import view
from tests.unit.operations.sandbox import Sandbox
from tests.unit.status import test_status_judge as status

SITE = lab()
VIP, FOREIGN = SITE.api.vip, "02:00:00:de:ad:01"
ADDRESS = {machine.name: machine.address for machine in SITE.machines}
PLUG = """plug() { # MACHINE INTERFACE
    ip link add "$1$2" up master switch type veth peer name "$2" netns "$1"
    ip -n "$1" link set "$2" up
}
"""


@pytest.fixture
def shell(tmp_path):
    """Four machines on a switch, of which cp1 has the VIP, and a device without an address."""
    with Sandbox(tmp_path) as sandbox:

        def run(script, on=""):
            place = ("ip", "netns", "exec", on) if on else ()
            said = sandbox.run(*place, "sh", "-c" if "@@ask" in script else "-ec", script)
            assert said.code == 0, said.err
            return said.out.splitlines()

        names = " ".join((*ADDRESS, "other"))
        run("mount -t tmpfs none /run; ip link add switch up type bridge")
        run(f"{PLUG}for one in {names}; do ip netns add $one; plug $one eth0; done")
        for name, address in ADDRESS.items():
            run(f"ip addr add {address}/24 dev eth0", name)
        run(f"ip addr add {VIP}/32 dev eth0 scope link", "cp1")
        run(f"ip link set eth0 address {FOREIGN}", "other")
        yield run


def look(shell, site=SITE, silent=()):
    facts = {}
    for machine in (one for one in site.machines if one.name not in silent):
        command = ArpReplies().command(**probe_arguments(site, machine))
        probe = ArpReplies().process(shell(command, machine.name))
        assert not probe.unread
        links = Links().process(shell(Links().command(), machine.name)).links
        facts[machine.name] = {"arp_replies": probe, "bonds": BondList(links=links)}
    assert len(facts) == 1 or any(one["arp_replies"].replies for one in facts.values())
    return list(drift.conflict_findings(view(facts, site)))


def talk(shell, name, address):
    shell(f"ping -c1 -W5 {address}", name)


@pytest.mark.parametrize("address", [VIP, ADDRESS["cp1"], ADDRESS["w1"]])
def test_a_foreign_device_is_named_with_address_mac_and_fix(shell, address):
    shell(f"ip addr add {address}/24 dev eth0", "other")
    (found,) = look(shell)
    assert found.id == f"vip.two/cluster/{address}-at-{FOREIGN}"
    assert f"{FOREIGN} (not in the inventory) answers for {address}" in found.actual
    assert fix_of(found).startswith("switch off or unplug")


def test_the_probe_changes_no_neighbour_table(shell):
    """With a locktime of 0, the kernel believes every reply that it accepts."""
    for name in ("cp2", "w1"):
        shell("ip ntable change name arp_cache dev eth0 locktime 0", name)
        talk(shell, name, VIP)
    shell(f"ip addr add {VIP}/24 dev eth0", "other")
    shell(f"ip addr del {VIP}/32 dev eth0", "cp1")  # so that the foreign reply is the last one

    def tables():
        return [sorted(shell("cat /proc/net/arp", name)) for name in (*ADDRESS, "other")]

    before = tables()
    assert VIP in str(before)
    assert len(look(shell)) == 1
    assert tables() == before


def test_a_bridge_hears_the_replies_and_is_not_foreign(shell):
    shell(f"""ip addr flush dev eth0; ip link add br0 up address 02:00:00:00:00:77 type bridge
        ip link set eth0 master br0; ip addr add {ADDRESS["w1"]}/24 dev br0""", "w1")  # fmt: skip
    talk(shell, "cp1", ADDRESS["w1"])
    assert look(shell) == []
    shell(f"ip addr add {ADDRESS['w1']}/24 dev eth0", "other")
    assert len(look(shell, SITE, silent=("cp1", "cp2", "cp3"))) == 1


def test_several_macs_of_one_machine_are_not_foreign(shell):
    """Its second port answers too, as the members of a balance-alb bond do."""
    shell(f"{PLUG}plug cp1 eth1")
    talk(shell, "cp2", ADDRESS["cp1"])
    command = ArpReplies().command(ADDRESS["cp2"], VIP)
    assert len(ArpReplies().process(shell(command, "cp2")).replies) == 2
    assert look(shell) == []


def test_one_machine_alone(shell):
    alone = SITE.replace(machines=SITE.machines[:1])
    assert look(shell, alone) == []
    shell(f"ip addr add {VIP}/24 dev eth0", "other")
    assert len(look(shell, alone)) == 1


def test_a_holder_that_ssh_does_not_reach_is_not_foreign(shell):
    assert look(shell, silent=("cp1",)) == []


def test_an_unreachable_worker_does_not_hide_a_foreign_holder(shell):
    shell(f"ip addr add {VIP}/24 dev eth0", "other")
    assert [one.rule for one in look(shell, silent=("w1",))] == ["vip.two"]


def test_two_macs_for_an_unreachable_machine_are_named_as_unknown(shell):
    talk(shell, "cp1", ADDRESS["w1"])
    assert look(shell, silent=("w1",)) == []
    shell(f"ip addr add {ADDRESS['w1']}/24 dev eth0", "other")
    (found,) = look(shell, silent=("w1",))
    assert (found.machine, found.kind, FOREIGN in found.actual) == ("w1", "unknown", True)


def test_the_address_of_a_machine_that_may_be_booting_is_not_probed(shell):
    command = ArpReplies().command(**probe_arguments(SITE, SITE.machines[0]))
    talk(shell, "cp1", ADDRESS["cp2"])
    heard = ArpReplies().process(shell(command, "cp1")).replies
    assert [one.address for one in heard] == [ADDRESS["cp2"]]


def test_a_machine_without_its_address_is_unread(shell):
    read = ArpReplies().process(shell(ArpReplies().command("192.168.0.77", VIP), "w1"))
    assert "no interface has 192.168.0.77" in read.unread["probe"]


def with_macs(*macs):
    return BondList(links=tuple(replace(status.LOOPBACK, mac=m, permanent_mac=m) for m in macs))


def heard(replies, site=SITE, silent=()):
    links = {name: with_macs(f"{name}-a", f"{name}-b") for name in ADDRESS if name not in silent}
    return Heard(site, {"cp2": Replies(tuple(Reply(*one) for one in replies))}, links)


def test_a_vip_that_moves_during_the_probe_is_no_conflict():
    assert [*heard([(VIP, "cp1-a"), (VIP, "cp1-b"), (VIP, "cp3-a")]).conflicts()] == []


def test_a_machine_that_answers_for_another_one_is_named():
    (found,) = heard([(ADDRESS["w1"], "w1-a"), (ADDRESS["w1"], "cp3-b")]).conflicts()
    assert str(found) == "cp3-b (of cp3) answers for 192.168.0.21, the address of w1"


def test_an_unreachable_machine_with_balance_alb_may_have_several_macs():
    site = SITE.replace(
        machines=tuple(one.replace(nics=(Nic(mac=FOREIGN),)) for one in SITE.machines),
        network=SITE.network.replace(bonds=(Bond(mode="balance-alb"),)),
    )
    found = heard([(ADDRESS["w1"], "w1-a"), (ADDRESS["w1"], "w1-b")], site, silent=("w1",))
    assert [*found.conflicts(), *found.doubts()] == []


def test_a_reader_without_the_probe_is_unknown_until_the_next_deploy():
    """Exit code 65 is the answer of each release's reader to a query that it does not have."""
    asked = {"arp_replies": (ArpReplies(), {})}
    _, unread = parse_answers(asked, {"arp_replies": batch.Part((), "exit code 65")}, READER.words)
    seen = view()
    seen = replace(seen, machines=tuple(replace(one, unread=unread) for one in seen.machines))
    found = [one for one in compare(seen) if "arp_replies" in one.id or one.rule == "vip.two"]
    assert {(one.kind, "run deploys/cluster.py" in one.actual) for one in found} == {
        ("unknown", True)
    }


@pytest.mark.parametrize(("check", "address"), [("vip", "10.77.0.9"), ("machines", "10.77.0.12")])
def test_status_is_not_healthy_and_says_what_to_do(check, address):
    seen = status.rack(probe=Replies((*status.HEARD.replies, Reply(address, FOREIGN))))
    found = judge(status.SITE, seen, status.NOW)
    report = json.loads(screen.as_json(found))
    assert (report["healthy"], report["checks"][check]["state"]) == (False, "bad")
    text = "\n".join(screen.lines(found, 40))
    assert f"{FOREIGN} (not in the inventory) answers for {address}" in text
    assert "Switch off or unplug" in text


def test_status_does_not_call_a_silent_balancer_foreign():
    seen = status.rack(probe=Replies((Reply("10.77.0.9", FOREIGN),))) | {"cp3": Seen("no answer")}
    found = judge(status.SITE, seen, status.NOW)
    assert found.checks["VIP"].state == "unknown"
    assert FOREIGN not in screen.as_json(found)


def test_status_says_if_the_probes_get_no_reply():
    check = judge(status.SITE, status.rack(probe=Replies(())), status.NOW).checks["VIP"]
    assert (check.state, "no reply" in check.text) == ("ok", True)
