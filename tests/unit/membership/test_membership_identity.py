"""Who a machine is: the survey's script on real files, the record, and what counts without one."""

import json
from dataclasses import asdict, replace
from pathlib import Path

import pytest

from deploys.membership.operations import record_script
from deploys.membership.phases import identity_of
from deploys.membership.reading import connect_script
from facts.preflight.identity import Hardware, Member, hardware_of, identify, recorded
from facts.preflight.survey import parse, script
from operations.wipe import REMAINS
from tests.plan.answers import member_lines
from tests.unit.membership.worlds import LAB, RACK, World, changed
from tests.unit.preflight.surveys import bare, capture, listens

CP1, W2 = LAB.machines[0], LAB.machines[-1]
RELEASE = Path(__file__).parents[1] / "released/30a72dd1/machine.json"


def survey(machine, **fields):
    return replace(parse(member_lines(LAB, machine)), **fields)


def test_the_record_is_read_as_it_was_written():
    assert recorded(survey(W2)) == identity_of(LAB, W2, survey(W2))


def test_the_record_that_0_4_0_wrote_is_found_and_read_whole(machine):
    machine.write("/var/lib/homelab/machine.json", RELEASE.read_text())
    found = recorded(parse(machine.sh(script("")).out.splitlines()))
    assert json.loads(json.dumps(asdict(found))) == json.loads(RELEASE.read_text())


def test_the_record_that_0_4_0_wrote_is_compared_with_the_inventory():
    """Only x4 has a record, and nothing else tells of a health check or of its hardware."""
    site = RACK.replace(health_check="true")
    world = World(site, released=True, lines={"x4": [f"@identity {RELEASE.read_text().strip()}"]})
    assert world.problems(site) == []
    (dropped,) = world.problems(RACK)
    assert "health_check" in str(dropped)
    assert [one.condition for one in world.problems(changed(site, "x4", name="x9"))] == [
        "another name"
    ]
    running = world.running(site)
    assert running.identities["x4"].hardware == hardware_of(running.surveys["x4"]) != Hardware()


@pytest.mark.parametrize("text", ["", "{", "[]", '{"member": 1, "machines": []}', "null"])
def test_without_a_sound_record_kubelets_certificate_and_etcd_tell(text):
    for machine, role in ((CP1, "control_plane"), (W2, "worker")):
        found = identify(survey(machine, identity=text, hostname="renamed"), "lab")
        assert found.member == Member(machine.name, "", (role,))


def test_the_captures_of_a_release_are_identified():
    found = [identify(parse(capture(name)), "lab").member for name in ("control-plane", "worker")]
    assert [(one.name, one.role) for one in found] == [("cp1", "control plane"), ("w1", "worker")]


def test_a_record_counts_without_a_certificate_but_not_against_one():
    assert identify(survey(W2, node_name="", hostname="x"), "lab").member.name == "w2"
    assert identify(survey(W2, node_name="w7"), "lab").member.name == "w7"
    assert identify(survey(W2, remains=["/var/lib/etcd/member"]), "lab").member.is_plane


def test_a_machine_that_was_wiped_or_serves_another_site_has_no_identity():
    assert identify(survey(W2, claim={}), "lab") is None
    assert identify(survey(W2), "barn") is None


def test_a_balancer_of_a_release_is_known_by_its_running_haproxy():
    lines = [*bare(LAB, W2), "@balances"]
    assert identify(parse(lines), "lab") is None
    lines.append(listens(6443, "haproxy"))
    assert identify(parse(lines), "lab").member == Member("w2", "", ("balancer",))
    assert identify(parse([*lines, "@runs kubelet 1.36.8"]), "lab") is None


@pytest.mark.parametrize(
    ("now", "is_new"),
    [
        (Hardware("a", ("1", "3")), False),
        (Hardware("", ()), False),
        (Hardware("b", ("1", "2")), True),
        (Hardware("a", ("3", "4")), True),
    ],
)
def test_other_hardware(now, is_new):
    assert bool(now.change_since(Hardware("a", ("1", "2")))) == is_new


def test_only_real_cards_count_and_by_their_permanent_macs():
    ether = {"link_type": "ether", "address": "0C:00:00:00:00:01"}
    links = [
        {"ifname": "enp3s0", **ether, "permaddr": "0C:00:00:00:00:02", "parentbus": "pci"},
        {"ifname": "bond0", **ether, "linkinfo": {"info_kind": "bond"}},
        {"ifname": "lxc1", **ether, "linkinfo": {"info_kind": "veth"}},
    ]
    assert parse([f"@links {json.dumps(links)}"]).cards == ["0c:00:00:00:00:02"]


def test_the_survey_reads_certificate_manifests_record_and_paths(machine):
    pem, manifests = "/var/lib/kubelet/pki/kubelet-client-current.pem", "/etc/kubernetes/manifests"
    machine.write(f"{manifests}/etcd.yaml", "    - etcd\n    - --name=cp1\n")
    machine.write(f"{manifests}/kube-apiserver.yaml", "    - --audit-policy-file=/p\n")
    machine.does(
        f"mkdir -p $(dirname {pem}); openssl req -config /dev/null -x509 -newkey ed25519 -nodes "
        f"-subj /O=system:nodes/CN=system:node:cp1 -keyout /tmp/key -out {pem}"
    )
    identity = identity_of(LAB, CP1, survey(CP1))
    machine.does(record_script(identity))
    found = parse(machine.sh(script("", paths=("/missing", pem))).out.splitlines())
    assert (found.node_name, found.etcd_name, found.audits) == ("cp1", "cp1", True)
    assert (found.identity, found.paths) == (identity.text, [pem])
    machine.does(REMAINS)
    assert parse(machine.sh(script("")).out.splitlines()).identity == ""


def test_only_a_machine_whose_programs_run_answers(sandbox):
    runs, wiped = (sandbox.machine(one.name, one.address) for one in (CP1, W2))
    listen = f"import socket; s = socket.create_server(('{runs.address}', 10250)); s.accept()"
    runs.does(
        f'/usr/bin/python3 -c "{listen}" >/dev/null 2>&1 &\n'
        "until ss -ltn | grep -q 10250; do sleep 0.1; done"
    )
    members = [Member(one.name, one.address, one.roles) for one in (CP1, W2)]
    assert wiped.does(connect_script(LAB, members)).split() == [runs.address]
