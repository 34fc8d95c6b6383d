"""Three fencing services with a real API server, and a mock plug that takes a node's address away.

The tests follow each other. Their clock runs faster than a cluster's.
"""

import json
from base64 import b64decode
from dataclasses import asdict, replace

import pytest

from deploys.fencing import documents
from deploys.fencing.operations import FORGET
from deploys.fencing.programs import etcd, state
from deploys.fencing.programs.taint import KEY
from facts.kubernetes.etcd import local_etcdctl
from homelab.shell import ROOT
from homelab.site import PowerSwitch, power_switches
from homelab_tools.status import read
from tests.built import fencing_cluster as cluster
from tests.built.fencing_cluster import NODES, pod, pods, power, taints
from tests.unit.drill.drill_sites import site
from tests.unit.operations.sandbox import Sandbox, wait_until

POWER = PowerSwitch(agent="tasmota", address="127.0.0.1", ipport=8080, power_on=True)
MACHINES = [one.replace(address=NODES[one.name]) for one in site(workers=2).machines]
W1 = MACHINES[3].replace(power=POWER)
SITE = site().replace(machines=(*MACHINES[:3], W1, MACHINES[4]))
PLUG = """
import pathlib, time
from power_switches import Plug
def switched(on):
    with open("/run/plug", "a") as log:
        print(on, file=log)
with Plug("tasmota", ("127.0.0.1", 8080), "geheim", switched) as plug:
    while not time.sleep(0.2):
        plug.dead = pathlib.Path("/run/dead").exists()
"""
SWAP = """
from programs.etcd import Etcd
etcd = Etcd()
first = [etcd.write("test", text, 0) for text in "ab"]
revision = etcd.read()["test"][1]
print(*first, *(etcd.write("test", text, revision) for text in "cd"), etcd.read()["test"][0])
"""


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    with Sandbox(tmp_path_factory.mktemp("fencing")) as sandbox:
        plane = cluster.start(sandbox, ROOT)
        plane.program("tell", '#!/bin/sh\necho "$1" >>/run/told\n')
        for path in ("/etc/machine-id", "/run/told", "/run/plug", "/run/fencing.log"):
            plane.write(path, "")
        plane.write(documents.PASSWORDS, '{"w1": "geheim"}')
        plane.write("/root/power_switches.py", (ROOT / "tests/power_switches.py").read_text())
        plane.write("/root/plug.py", PLUG)
        plane.does("/usr/bin/python3 /root/plug.py >/run/plug.log 2>&1 &")
        plane.does(f"mkdir -p {documents.PACKAGE}")
        for one in documents.fencing(SITE, MACHINES[0]).documents:
            if one.path.startswith("/usr/local"):
                plane.does(f"cat >{one.path}; chmod {one.mode:o} {one.path}", one.text)
        launcher = documents.LAUNCHER.replace(
            f'"{documents.PACKAGE}/settings.json"', "sys.argv.pop()"
        )
        plane.write("/root/launcher.py", launcher)
        for one in MACHINES[:3]:
            settings = replace(documents.settings(SITE, one), renew_s=5, quiet_s=1, notify=["tell"])
            settings = replace(settings, duty=f"/run/{one.name}.json")
            plane.write(f"/root/{one.name}", json.dumps(asdict(settings)))
            start = f"/usr/bin/python3 /root/launcher.py watch /root/{one.name}"
            plane.does(f"{start} >>/run/fencing.log 2>&1 &")
        yield plane
        print(plane.read("/run/fencing.log"))


def verify(plane):
    """As the drill does, and until the services have seen w1 alive."""
    for verb in ("read", "verified"):
        plane.does(f"{documents.PROGRAM} {verb} w1 {power_switches.digest(W1)}")
    plane.does("sleep 8")


def shared(plane):
    found = plane.does(f"{local_etcdctl(seconds=30)} get --prefix {etcd.PREFIX}")
    return state.parse(etcd.parse(json.loads(found)))[0]


def until_told(plane, title):
    wait_until(lambda: title in plane.read("/run/told"), title, 120)


def test_a_silent_node_is_switched_off_fenced_switched_on_and_taken_back(plane):
    assert "deploy first" in plane.sh(f"{documents.PROGRAM} off w1 another").err
    cluster.create(plane, pod("db-0", "w1"), pod("far", "w2"))
    verify(plane)
    power(plane, "w1", False)
    until_told(plane, "w1 is fenced")
    assert (KEY in taints(plane, "w1"), pods(plane)) == (True, ["far"])
    wait_until(lambda: plane.read("/run/plug").split() == ["False", "True"], "on again")
    assert KEY in taints(plane, "w1")
    power(plane, "w1", True)
    wait_until(lambda: "w1 is back" in plane.read("/run/fencing.log"), "the taint goes")
    assert (KEY in taints(plane, "w1"), shared(plane).recent) == (False, ("w1",))
    assert plane.read("/run/told") == "w1 is fenced\n"
    stored = plane.does(f"{local_etcdctl(seconds=30)} get --prefix --keys-only /registry/")
    keys = [b64decode(one["key"]).decode() for one in json.loads(stored)["kvs"]]
    assert [key for key in keys if "fencing" in key or "homelab" in key] == []  # for pods to write


def test_a_dead_plug_means_no_taint_and_a_notification(plane):
    cluster.create(plane, pod("db-0", "w1"))
    verify(plane)
    plane.write("/run/dead")
    power(plane, "w1", False)
    until_told(plane, "w1: switching off has failed")
    assert (KEY in taints(plane, "w1"), pods(plane)) == (False, ["db-0", "far"])
    assert "Traceback" not in plane.read("/run/fencing.log")


def test_status_reads_the_proofs_until_they_are_deleted(plane):
    command, parse = read.questions_for(SITE, MACHINES[0], 30)["verified"]
    assert parse(plane.does(command).splitlines()) == {"w1": power_switches.digest(W1)}
    plane.does(FORGET)
    assert parse(plane.does(command).splitlines()) == {}


def test_only_the_first_write_after_a_read_succeeds(plane):
    plane.write("/root/swap.py", SWAP)
    assert plane.does("/usr/bin/python3 /root/swap.py") == "True False True False c\n"
