"""The services go on from the records that release 0.4.0 wrote, in the simulation."""

import json
import shutil
from dataclasses import asdict
from pathlib import Path

import pytest

from homelab.site import derived
from homelab_tools.fence import verified
from tests.simulation import faults
from tests.simulation.cluster import simulated

RELEASED = Path(__file__).parents[1] / "released/30a72dd1/fencing"
MACS = {"w1": "02:00:00:00:00:01", "w2": "02:00:00:00:00:02"}


def take_over(cluster, step):
    """Leave the cluster as 0.4.0 did at this step of fencing w1. Returns the stored state."""
    keys = json.loads((RELEASED / f"etcd-{step}.json").read_text())
    stored = json.loads(keys["/homelab/fencing/state"])
    for name, mac in MACS.items():
        cluster.plugs[name].mac = mac
    cluster.plugs["w1"].said_on = cluster.clock.now  # 0.4.0 has seen it on before the cut
    cluster.plugs["w1"].turn(False)
    cluster.run(3).nodes["w1"].renewed = float(stored["case"]["renewed"])
    for key, text in keys.items():
        cluster.etcd.put(key, text)
    return stored


@pytest.mark.parametrize(
    ("step", "proofs"),
    [("switching-off", ["w2"]), ("off", ["w1", "w2"]), ("switching-on", ["w1", "w2"])],
)
def test_an_open_case_is_finished_and_only_an_unconfirmed_cut_costs_its_proof(step, proofs):
    with simulated() as cluster:
        stored = take_over(cluster, step)
        assert asdict(cluster.run(5).etcd.state()) == stored | {"recent": ("w1",)}
        assert not cluster.plugs["w1"].on
        after = cluster.run(55).etcd.state()
        assert (after.case, after.recent, cluster.plugs["w1"].on) == (None, ("w1",), True)
        assert after.verified == {name: stored["verified"][name] for name in proofs}


def test_a_verified_switch_fences_without_a_new_drill():
    with simulated() as cluster:
        take_over(cluster, "off")
        faults.crash(cluster.run(150), "w2", 30)
        cluster.judge.expect_fenced("w2")
        assert [cut.victim for cut in cluster.run(45).judge.cuts] == ["w2"]


def test_the_workstation_knows_a_verified_switch(tmp_path, monkeypatch):
    with simulated() as cluster:
        site = cluster.site
    monkeypatch.chdir(tmp_path)
    Path(".homelab/rack").mkdir(parents=True)
    shutil.copy(RELEASED / "power-w1.json", ".homelab/rack")
    w1 = derived.machine(site, "w1")
    assert verified.device(site, w1) == MACS["w1"]
    assert verified.device(site, w1.replace(power=derived.machine(site, "w2").power)) is None
