"""The status of captured answers, and of fewer of them."""

import json
import random
import subprocess
from dataclasses import fields, replace
from datetime import timedelta

import pytest
from click import unstyle

from facts import ceph
from facts.ceph import Ceph
from facts.jobs import Stamps
from facts.kubernetes import certificates, nodes
from facts.kubernetes.api_get import keep_needed
from facts.networking import bonds
from facts.networking.arp_replies import Replies
from facts.networking.arp_replies import Reply as ArpReply
from facts.networking.links import Address
from facts.questions import answers
from homelab.site import Api, Backup, Kubernetes, Machine, Network, Nic, Platform, Site
from homelab_tools.ssh import Reply
from homelab_tools.status import read, screen
from homelab_tools.status.judge import judge
from homelab_tools.status.read import Seen
from tests.unit.facts.fact_captures import capture

NAMES = ("cp1", "cp2", "cp3")
NODES = nodes.parse(capture("nodes-three-control-planes"))
CERTIFICATES = certificates.parse(capture("certificates-control-plane"))
NOW = max(one.not_before for one in CERTIFICATES.certificates)
NICS = tuple(Nic(mac=f"52:54:00:77:0b:0{leg}") for leg in (1, 2, 3))
SITE = Site(
    name="rack",
    machines=tuple(
        Machine(name=name, address=f"10.77.0.1{name[2]}", roles=("control_plane",), nics=NICS)
        for name in NAMES
    ),
    network=Network(subnet="10.77.0.0/24", gateway="10.77.0.1", dns=()),
    api=Api(name="api", vip="10.77.0.9"),
    kubernetes=Kubernetes(version=NODES.nodes[0].kubelet_version[1:]),
    backup=Backup(repository="s3:x", volumes=True),
    platform=Platform(repository="git://x/y"),
)
WITH_CEPH = SITE.replace(machines=tuple(m.replace(data_disks=("A",)) for m in SITE.machines))
ASKED = read.questions_for(SITE, SITE.machines[0], 2)
BONDS = bonds.parse(capture("bonds-vm-whole"))
LOOPBACK = replace(BONDS.links[0], addresses=(Address(SITE.api.vip, 32, "inet", "link"),))
HOLDER = replace(BONDS, links=(LOOPBACK, *BONDS.links[1:]))
HEARD = Replies((ArpReply(SITE.api.vip, NICS[0].mac),))


def said(**texts):
    return [x for name, text in texts.items() for x in (f"@@ask {name}", text, "@@answer 0")]


def etcd(name):
    replies, parts = answers(capture(name)), {"etcd": "statuses", "quorum": "healths"}
    return {key: ASKED[key][1](said(etcd=replies[part].output)) for key, part in parts.items()}


def stamps(hours=1, kinds=("saved",), more=("homelab-ceph-volumes.saved",)):
    names = (f"homelab-{job}.{kind}" for job in ("backup", "volumes") for kind in kinds)
    return Stamps(dict.fromkeys((*names, *more), NOW - timedelta(hours=hours)))


def rack(**changes):
    good = Seen("", BONDS, CERTIFICATES, stamps(), **etcd("etcd-three-members"), nodes=NODES)
    good = replace(good, workloads={"a/b": ""}, applications={"platform": ""}, probe=HEARD)
    seen = {**dict.fromkeys(NAMES, good), "cp1": replace(good, bonds=HOLDER)}
    return {name: replace(one, **changes) for name, one in seen.items()}


def test_a_healthy_rack():
    found = json.loads(screen.as_json(judge(SITE, rack(), NOW)))
    assert {check["state"] for check in found["checks"].values()} == {"ok"}, found["checks"]
    assert found["healthy"]
    assert [row["bond"] + row["vip"] for row in found["machines"]] == ["3/3holds", "3/3", "3/3"]


def test_cephfs_needs_a_backup_of_its_own():
    assert judge(WITH_CEPH, rack(), NOW).checks["volumes"].state == "ok"
    check = judge(WITH_CEPH, rack(stamps=stamps(more=())), NOW).checks["volumes"]
    assert check.state == "bad"
    assert "Ceph" in check.text


def test_the_installation_of_cephs_job_is_no_backup():
    installed = stamps(more=("homelab-ceph-volumes.done",))
    check = judge(WITH_CEPH, rack(stamps=installed), NOW).checks["volumes"]
    assert (check.state, check.text) == ("bad", "backup of Ceph: none is recorded")


FOR_ADVICE = ("tied", "verified", "claims", "out_of_service")  # no check needs them


@pytest.mark.parametrize("field", [f.name for f in fields(Seen) if f.name not in FOR_ADVICE][1:])
def test_no_answer_is_neither_ok_nor_bad(field):
    status = judge(WITH_CEPH, rack(**{"storage": Ceph(True, ()), field: None}), NOW)
    assert {check.state for check in status.checks.values()} == {"ok", "unknown"}
    assert not status.healthy


@pytest.mark.parametrize(
    ("check", "changes", "text"),
    [
        ("VIP", {"bonds": HOLDER}, "cp1 and cp2 and cp3 hold"),
        ("VIP", {"bonds": BONDS}, "no machine holds"),
        ("bonds", {"bonds": bonds.parse(capture("bonds-vm-leg-cut"))}, "has no link"),
        ("etcd", etcd("etcd-no-quorum"), "no quorum"),
        ("etcd", etcd("etcd-no-space"), "NOSPACE"),
        ("API", {"nodes": nodes.parse(capture("nodes-refused"))}, "refused"),
        ("API", {"nodes": nodes.NodeList(())}, "cp1 is missing"),
        ("backup", {"stamps": stamps(25)}, "25 h old"),
        ("backup", {"stamps": stamps(-5)}, "future"),
        ("backup", {"stamps": stamps(kinds=("done",))}, "none is recorded"),
        ("backup", {"stamps": stamps(kinds=("saved", "failed"))}, "homelab-backup fails on cp1"),
        ("volumes", {"stamps": stamps(50)}, "2 days old"),
        ("applications", {"workloads": {"a/b": "0/1"}}, "a/b 0/1"),
        ("applications", {"applications": {}}, "no application"),
    ],
)
def test_a_fault_is_named(check, changes, text):
    found = judge(SITE, rack(**changes), NOW).checks[check]
    assert (found.state, text in found.text) == ("bad", True), found


@pytest.mark.parametrize(("days", "text"), [(350, "ends in"), (400, "expired"), (-9, "not valid")])
def test_certificates_at_other_times(days, text):
    assert text in judge(SITE, rack(), NOW + timedelta(days)).checks["certificates"].text


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"certificates": certificates.CertificateList(())}, "no cluster yet"),
        ({"certificates": None}, "Answers are missing"),
        ({"silent": "no answer"}, "--wait 20"),
        ({"silent": "Network is unreachable"}, "not healthy"),
        ({"silent": "sudo: a password is required"}, "prepare"),
        ({"silent": "env: 'sudo': No such file or directory"}, "prepare"),
        ({"silent": "homelab is not in the sudoers file."}, "prepare"),
        ({"quorum": False}, "drift"),
    ],
)
def test_the_last_line_says_what_to_do(changes, text):
    assert text in [*screen.lines(judge(SITE, rack(**changes), NOW), 80)][-1]


def test_applications_as_they_leave_the_machine():
    def listed(kind, **item):
        item["metadata"] = {"name": kind, "namespace": "n"}
        return json.dumps(keep_needed({"kind": f"{kind}List", "items": [item]}))

    state = {"health": {"status": "Degraded"}, "sync": {"status": "Synced"}}
    output = said(all=listed("Application", status=state))
    assert ASKED["applications"][1](output) == {"Application": "Degraded"}
    output = said(all=listed("Application", status=state | {"health": {"status": "Suspended"}}))
    assert ASKED["applications"][1](output) == {"Application": ""}
    output = said(
        deployments=listed("Deployment", spec={"replicas": 0}, status={}),
        statefulsets=listed("StatefulSet", spec={"replicas": 3}, status={"readyReplicas": 2}),
        daemonsets=listed("DaemonSet", status={"numberReady": 0, "desiredNumberScheduled": 1}),
    )
    assert [*ASKED["workloads"][1](output).values()] == ["", "2/3", "0/1"]


def test_fifty_machines_fit_a_screen_with_the_dead_one():
    workers = [SITE.machines[0].replace(name=f"w{n}", roles=("worker",)) for n in range(47)]
    seen = rack() | {m.name: Seen(bonds=BONDS) for m in workers} | {"w40": Seen("\a" + "x" * 99)}
    status = judge(SITE.replace(machines=(*SITE.machines, *workers)), seen, NOW)
    *lines, _verdict = map(unstyle, screen.lines(status, 80))
    assert len(lines) <= 22
    assert all(len(line) <= 80 and line.isprintable() for line in lines)
    assert any(line.startswith("w40") for line in lines)


def test_answers_do_not_mix_and_one_that_is_cut_is_none():
    asked = {"nodes": ("seq 30000", len), "bonds": ("seq 20000", len), "etcd": ("false", len)}
    output = subprocess.check_output(["sh"], input=read.script(asked, 60), text=True)
    assert read.parse(asked, Reply(output)) == Seen(nodes=30000, bonds=20000)
    for end in random.Random(1).sample(range(len(output)), 20):
        assert read.parse(asked, Reply(output[:end], "no answer")).nodes in (None, 30000)


@pytest.mark.parametrize(
    ("name", "state", "text"),
    [
        ("whole", "ok", "HEALTH_OK"),
        ("osd-down", "bad", "1 osds down"),
        ("no-quorum", "unknown", "no answer"),
        ("absent", "bad", "no OSD"),
    ],
)
def test_ceph_as_it_has_answered(name, state, text):
    seen = rack(storage=ceph.parse(capture(f"ceph-{name}")))
    check = judge(WITH_CEPH, seen, NOW).checks["Ceph"]
    assert (check.state, text in check.text) == (state, True), check
    assert "Ceph" not in judge(SITE, seen, NOW).checks
