"""From the controller's plan to the data, with the real programs and restic. The API is a list."""

import json
import shlex
import shutil
import subprocess
import time
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest
from pyinfra.api.exceptions import DeployError

from deploys.backup import documents
from deploys.backup.programs import volume_sites
from deploys.backup.volumes import chosen, leftovers, operations, plan, reading
from deploys.backup.volumes.choice import Request
from deploys.backup.volumes.claims import claimed_on
from deploys.backup.volumes.names import PROGRAM, VOLUMES
from homelab.site import Backup, derived
from tests.unit.backup.claims import claim, database, instance, volume
from tests.unit.backup.control_plane import Plane
from tests.unit.backup.repositories import machine, released
from tests.unit.backup.volume_machine import CLAIM, NAME, RESTORE, Worker, content
from tests.unit.documents.document_sites import lab

SITE = lab(backup=Backup(repository="s3:nas/a", volumes=True))
SITE = SITE.replace(machines=(*SITE.machines, SITE.machines[-1].replace(name="w2")))
RELEASE = Path(__file__).parents[1] / "released/3d8a122b/backup.tar.gz"
TWO_SITES = Path(__file__).parents[1] / "released/30a72dd1/backup.tar.gz"


class Rack:
    def __init__(self, top, monkeypatch):
        self.top, self.items, self.record, self.changes = top, [], {}, {}
        self.run = SimpleNamespace(site=SITE, anchor=SITE.machines[0], snapshot="")
        monkeypatch.setattr(reading, "ask", self.ask)
        monkeypatch.setattr(reading, "has", lambda *_: True)
        monkeypatch.setattr(reading, "host", SimpleNamespace(data=SimpleNamespace(site_file="i")))
        monkeypatch.setattr(plan, "refuse_dropped", lambda *_: None)
        monkeypatch.setattr(leftovers, "state", SimpleNamespace(is_executing=True))
        monkeypatch.setattr(operations, "host", SimpleNamespace(noop=print))
        monkeypatch.setattr(operations, "step_script", lambda line: line)

    def worker(self, name, number=1, text="", folder="", **changes):
        worker = Worker(machine(self.top, name, **self.changes | changes))
        worker.folder = worker.folder.with_name(folder or f"pvc-{number}_photos_data")
        worker.write({"file": text} if text else {})
        return worker

    def claim(self, number, node):
        self.items = [volume(f"pvc-{number}", node), claim("photos", "data", f"pvc-{number}")]

    def ask(self, name, what, command, seconds=0):
        if "get persistentvolumeclaims" in command:
            return json.dumps({"items": self.items})
        if reading.DATABASES in command:
            return json.dumps({"items": [self.database]})
        if chosen.FILE in command:
            return self.record.get(name, "")
        worker = self.worker(name)
        if command.startswith(PROGRAM):
            return worker.does(*shlex.split(command)[1:])
        command = command.replace(VOLUMES, str(worker.settings.volumes))
        return subprocess.check_output(["sh", "-ec", command], text=True)

    def deploy(self, name):
        """Returns whether it has changed a mark."""
        steps = list(operations.mark_unclaimed._inner(lambda: leftovers._changes(self.run, name)))
        for step in steps:
            self.ask(name, "", step.get_raw_value())
        return bool(steps)

    def plan(self, **data):
        return plan._make_plan(Request.parse(data or {"claim": CLAIM}), self.run)

    def planned(self, **data):
        (offer,) = self.plan(**data).offers.values()
        return offer["snapshot"]["id"]

    def restore(self, **data):
        made = self.plan(**data)
        (one,) = made.choice.volumes
        worker, snapshot = self.worker(one.machine, folder=one.folder), made.offers[one.folder]
        words = (one.folder, str(one), one.home, "9999-12-31")
        worker.does("restore", *words, "--snapshot", snapshot["snapshot"]["id"])
        return "".join(content(worker.folder).values())

    def offered(self, **data):
        """The data of the commands that the refusal prints."""
        with pytest.raises(DeployError, match="Nothing was changed") as refused:
            self.plan(**data)
        lines = (line.split() for line in str(refused.value).splitlines() if "snapshot=" in line)
        return [dict(word.split("=") for word in words if "=" in word) for words in lines]


@pytest.fixture
def rack(tmp_path, monkeypatch):
    return Rack(tmp_path, monkeypatch)


def two_folders(rack):
    """A reset has left the old one on w2; the live one is on w1."""
    old, live = rack.worker("w2", 1, "old"), rack.worker("w1", 2, "live")
    old.does()
    live.does("accept", CLAIM)
    live.does()
    rack.claim(2, "w1")
    return old, live


def test_a_leftover_is_listed_beside_the_live_data_and_each_command_works(rack):
    old, _ = two_folders(rack)
    old.does()
    rack.claim(3, "w2")
    assert [rack.restore(**data) for data in rack.offered()] == ["old", "live"]


def test_a_deploy_sets_a_leftover_apart_until_it_is_a_volume_again(rack, caplog):
    old, _ = two_folders(rack)
    assert [rack.deploy(name) for name in ("w1", "w2", "w2")] == [False, True, False]
    assert f"w2: {VOLUMES}/{NAME} has no PersistentVolume" in caplog.text
    assert "has no PersistentVolume" in old.does("backup", "--verify")
    assert (old.kinds()[-1], old.asks("folders")[0]["leftover"]) == ("leftover", True)
    rack.claim(1, "w2")  # a restore of the cluster
    assert rack.deploy("w2")
    old.does()
    assert old.kinds()[-1] == "consistent"


@pytest.mark.parametrize("how", ["used", "written to", "restored"])
def test_a_marked_folder_that_has_become_a_volume_counts(rack, how):
    worker = rack.worker("w1", 1, "old")
    worker.does()
    rack.deploy("w1")
    if how == "restored":
        worker.does(*RESTORE)
        assert not worker.asks("folders")[0]["leftover"]
    elif how == "used":
        worker.pod(2**30)
    else:
        worker.write({"file": "new"})
    worker.does()
    assert (worker.kinds()[-1], worker.asks("folders")[0]["leftover"]) == ("consistent", False)


def test_each_new_cluster_of_the_site_finds_the_last_ones_data(rack):
    rack.worker("w1", 1, "first").does()
    rack.claim(2, "w2")
    rack.deploy("w1")
    rack.worker("w1").does()
    shown = "\n".join(plan._describe(rack.plan()))
    assert f"site lab) of w1:{NAME}, " in shown
    time.sleep(1)  # a birth is known to the second
    assert rack.restore() == "first"
    rack.worker("w2", 2, "second").does()
    rack.worker("w1").does()
    rack.claim(3, "w1")
    assert rack.restore() == "second"


def test_a_volume_that_has_moved_back_does_not_get_its_leftover(rack):
    first = rack.worker("w1", 1, "old")
    first.does()
    time.sleep(1)
    second = rack.worker("w2")
    second.does(*RESTORE)
    second.write({"file": "live"})
    second.does()
    first.does()
    first.does("restore", NAME, CLAIM, "w2", "9999-12-31")
    assert (first.run(*RESTORE), content(first.folder)) == (1, {"file": "live"})
    shutil.rmtree(first.settings.volumes)
    assert (first.run(*RESTORE), f"w2:{NAME}" in first.said) == (1, True)


def test_two_sites_with_one_repository_keep_apart(rack):
    other = rack.worker("w1", 7, "theirs", site="flat", volumes=rack.top / "flat")
    other.does()
    tags = ",".join((CLAIM, *volume_sites.tags(other.settings)))
    for when in ("01 01", "01 02", "02 01", "03 01", "04 01"):
        words = ("--host=w1", f"--tag={tags},in-use", f"--time=2020-01-{when}:00:00")
        other.restic("backup", *words, other.folder.name)
    rack.claim(1, "w1")
    (theirs,) = rack.offered()
    own = rack.worker("w1", 1, "ours")
    assert "no snapshot" in own.does("drill")
    own.does()  # it has not begun anew
    other.does()
    own.does("thin")
    own.does("drill")
    assert (len(own.kinds()), len(other.kinds())) == (1, 7)
    rack.claim(2, "w2")
    assert (rack.restore(), rack.restore(**theirs)) == ("ours", "theirs")
    other.does("thin")
    assert len(other.kinds()) < 7


@pytest.mark.parametrize("release", ["33e5448", "3d8a122b"])
@pytest.mark.parametrize(("number", "node"), [(1, "w1"), (1, "gone"), (2, "w2")])
def test_the_volumes_of_a_release_are_restored(rack, release, number, node):
    if release == "33e5448":
        rack.changes = released(rack.top)
    else:
        subprocess.run(["tar", "-C", rack.top, "-xf", RELEASE], check=True)
    rack.claim(number, node)
    assert rack.restore() == "old"


@pytest.mark.parametrize(("number", "node"), [(1, "w1"), (2, "w2")])
def test_the_tags_of_0_4_0_tell_this_sites_volume_from_a_newer_one_of_another(rack, number, node):
    subprocess.run(["tar", "-C", rack.top, "-xf", TWO_SITES], check=True)
    deployed = documents.settings(SITE, derived.machine(SITE, node))
    rack.changes = {"site": deployed.site, "fingerprint": deployed.fingerprint}
    rack.claim(number, node)
    assert rack.restore() == "old"
    assert rack.worker(node, number).kinds() == ["consistent"]


def test_the_cluster_of_the_last_release_is_read(tmp_path, monkeypatch):
    subprocess.run(["tar", "-C", tmp_path, "-xf", RELEASE], check=True)
    assert Plane(tmp_path, monkeypatch).show()["archive"]["objects"] == 1


def test_an_untagged_snapshot_of_an_unknown_machine_is_only_offered(rack):
    rack.worker("far", 1, "theirs").restic("backup", "--host=far", f"--tag={CLAIM}", NAME)
    rack.claim(2, "w1")
    assert len(rack.offered()) == 1


def test_programs_of_a_release_are_not_trusted_with_another_folder(rack):
    rack.claim(2, "w1")
    (one,) = reading.volumes(SITE, "cp1")
    offers = (
        {"snapshot": {"folder": f, "machine": "w1"}, "problem": ""} for f in (NAME, one.folder)
    )
    assert [bool(plan._if_sure(rack.run, one, offer)["problem"]) for offer in offers] == [1, 0]


def interrupted(rack, worker, **data):
    """A restore fails, and the night saves the damage. Returns both ids."""
    worker.does()
    worker.write({"file": "damaged"})
    made = rack.plan(**data)
    assert (made.record.is_needed, made.record.after) == (True, "")
    rack.record = {derived.control_planes(SITE)[-1].name: made.record.during}
    worker.does()
    return [one["id"] for one in worker.asks("list")]


def test_a_repeated_restore_takes_the_same_snapshot(rack):
    rack.claim(1, "w1")
    good, damaged = interrupted(rack, rack.worker("w1", 1, "good"))
    assert rack.planned() == rack.planned(namespace="all") == good
    assert "an interrupted restore has chosen it" in "\n".join(plan._describe(rack.plan()))
    assert rack.plan(namespace="all").record.after == ""
    assert rack.planned(claim=CLAIM, snapshot=damaged) == damaged
    assert rack.planned(claim=CLAIM, before="2999-01-01") == damaged
    assert rack.restore() == "good"


def test_an_old_or_a_lost_choice_is_not_replaced_silently(rack, monkeypatch):
    rack.claim(1, "w1")
    good, damaged = interrupted(rack, worker := rack.worker("w1", 1, "good"))
    with monkeypatch.context() as patch:
        patch.setattr(chosen, "RESUME_S", 0)
        assert [data["snapshot"] for data in rack.offered()] == [good[:8], damaged[:8]]
    worker.restic("forget", good)
    assert [data["snapshot"] for data in rack.offered()] == [damaged[:8]]
    rack.record = {"cp1": "{"}
    with pytest.raises(DeployError, match="is damaged"):
        rack.plan()


def test_a_database_gets_the_same_snapshot_after_a_failover(rack):
    rack.items, rack.database = instance(1, "w1") + instance(2, "w2"), database("db-1", [])
    rack.worker("w1", text="good", folder="pvc-d1_login_db-1").does()
    replica = rack.worker("w2", text="good too", folder="pvc-d2_login_db-2")
    interrupted(rack, replica, namespace="login")
    rack.database = database("db-2", [])
    assert rack.restore(namespace="login") == "good"


def test_a_run_forgets_its_own_choices_and_no_others():
    now, again, other = datetime.now(UTC), Request(only="missing"), Request(namespace="a")
    entry = chosen.Entry("1", again, now.isoformat())
    earlier = {"done": entry, "other": replace(entry, request=other)}
    record = chosen.record(earlier, again, {"rest": "2"}, ["rest"], now)
    assert [*chosen.parse(record.during)] == ["done", "other", "rest"]
    assert chosen.parse(record.after) == {"other": earlier["other"]}
    assert [entry.is_recent(now + timedelta(hours=hours)) for hours in (23, 25)] == [True, False]


@pytest.mark.parametrize(
    ("node", "phase", "claimed"), [("w1", "Bound", 1), ("w1", "Released", 0), ("w2", "Bound", 0)]
)
def test_a_volume_that_somebody_has_made_claims_its_folder(node, phase, claimed):
    made = volume("mine", node) | {"status": {"phase": phase}}
    made["spec"] |= {"storageClassName": "", "hostPath": {"path": f"{VOLUMES}/{NAME}/sub"}}
    assert (NAME in claimed_on(SITE, "w1", [made])) == claimed
