"""What follows from a declared power switch, and what drift and status say about fencing."""

import json
import re
import subprocess
from base64 import b64encode

import pytest
from rich.console import Console

from deploys.fencing import by_hand, documents, drift, subject
from deploys.fencing.programs.etcd import PREFIX
from deploys.notify.documents import RECEIVER
from facts.kubernetes.nodes import Taint
from homelab.drift.finding import Finding
from homelab.site import PowerSwitch, check, power_switches
from homelab.site.declared import fields
from homelab_tools.check import conclusion, overview
from homelab_tools.drift.causes import add_causes
from homelab_tools.status import read
from homelab_tools.status.judge import judge
from tests.unit.kubeadm.test_drift_area_cluster import listed, node
from tests.unit.message_receiver import receiving
from tests.unit.site.example_site import changed
from tests.unit.status.test_status_judge import NOW, SITE, rack, said

POWER = PowerSwitch(agent="tasmota", address="192.168.10.51")


def test_two_relays_of_one_device_are_two_switches():
    site = changed({"machines[0].power": POWER, "machines[1].power": POWER.replace(plug=2)})
    assert check(site, "site.py") == []


@pytest.mark.parametrize("name", fields(PowerSwitch))
def test_a_wrong_type_is_one_error(name):
    for value in (1.5, {"a": 1}):
        site = changed({"machines[0].power": POWER.replace(**{name: value})})
        assert {fault.field.split("[")[1] for fault in check(site, "s.py")} == {f"0].power.{name}"}


def test_only_the_way_to_the_machine_needs_a_new_drill():
    def digest(**changes):
        return power_switches.digest(SITE.machines[0].replace(power=POWER.replace(**changes)))

    assert digest() == digest(username="a", password_file="b", power_on=True)
    others = ({"plug": 2}, {"address": "1.2.3.4"}, {"ipport": 81}, {"options": {"vmtype": "lxc"}})
    assert digest() not in {digest(**changes) for changes in others}


def test_the_layer_has_every_module_that_it_imports():
    site = changed({"machines[0].power": POWER})
    texts = "".join(one.text for one in documents.fencing(site, site.machines[0]).documents)
    assert {*re.findall(r"^from \.(\w+)", texts, re.MULTILINE)} <= {*documents.MODULES}


def test_debian_13_gets_only_the_declared_agent_and_drift_misses_it(tmp_path):
    plugs = changed({"machines[0].power": POWER})
    site = changed({"machines[0].power": POWER.replace(agent="fence_pve")})
    assert [documents.agent_packages(one, "12") for one in (plugs, site)] == [[], ["fence-agents"]]
    assert documents.agent_packages(site, "13") == ["fence-agents-pve"]
    assert "fence-agents" not in subject.packages(site, site.machines[0])
    live = documents.fencing(site, site.machines[0]).live.replace(documents.PASSWORDS, __file__)
    script = live.replace("/usr/sbin", str(tmp_path))
    done = subprocess.run(["sh", "-c", script], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (1, "fence_pve is missing\n")


def test_a_notification_arrives(tmp_path):
    site = changed({"machines[0].power": POWER})
    files = {one.path: one.text for one in documents.fencing(site, site.machines[0]).documents}
    with receiving() as receiver:
        script = files[documents.NOTIFY].replace(RECEIVER, str(receiver.options(tmp_path)))
        subprocess.run(["sh", "-c", script, "sh", "w1 is fenced", "a\nb"], check=True, timeout=50)
    assert receiver.got == [(f"{site.name}: w1 is fenced", "a\nb\n")]


def test_status_names_the_drill_for_a_switch_that_is_not_verified():
    first, second, third = (one.replace(power=POWER) for one in SITE.machines)
    site = SITE.replace(machines=(first, second, third))
    proofs = {"cp1": {"digest": power_switches.digest(first)}, "cp2": {"digest": "older"}}
    texts = {"key": f"{PREFIX}state", "value": json.dumps({"verified": proofs})}
    key = {part: b64encode(text.encode()).decode() for part, text in texts.items()}
    parse = read.questions_for(site, first, 2)["verified"][1]
    verified = parse(said(etcd=json.dumps({"kvs": [key | {"mod_revision": 7}]})))
    (advice,) = judge(site, rack(verified=verified), NOW).advice
    assert re.fullmatch("No automatic fencing for cp2, cp3 .* plug --switch --machine cp2", advice)


def test_drift_explains_the_service_of_the_command_by_the_fenced_node():
    assert [*drift.cluster_findings(listed())] == []
    taint = Taint("node.kubernetes.io/out-of-service", "homelab", "NoExecute")
    (fenced,) = drift.cluster_findings(listed(node("w1", taints=(taint,))))
    units = [Finding("access.starting", "cp1", path, "", "") for path in (by_hand.UNIT, "/etc/x")]
    causes = {one.subject: one.cause for one in add_causes([fenced, *units])}
    assert causes == {"w1": "", by_hand.UNIT: fenced.id, "/etc/x": ""}


def test_check_shows_a_switch_and_warns_if_the_router_may_give_its_address_away(capsys):
    plug = POWER.replace(address="192.168.10.151")
    site = changed(
        {"machines[0].power": plug, "network.dhcp_range": "192.168.10.100-192.168.10.199"}
    )
    Console(width=200).print(overview(site))
    assert re.search(r"power switches +n1: 192.168.10.151", capsys.readouterr().out)
    assert "dhcp_range has the address of n1's power switch" in conclusion(site, "site.py")[0]


@pytest.mark.parametrize("power_on", [False, True])
def test_check_says_what_it_costs_to_leave_a_machine_off(power_on):
    site = changed({"machines[0].power": POWER.replace(power_on=power_on)})
    assert ("fencing leaves n1 off" in conclusion(site, "site.py")[0]) != power_on
