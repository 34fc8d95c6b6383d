"""Random histories of a cluster and its backups. restic is a dictionary here, to be quick."""

import itertools
import json
import random
import shutil
import subprocess
from collections import Counter
from contextlib import suppress
from datetime import UTC, datetime, timedelta

import pytest

from deploys.backup.programs import Failure, backup, catalogue, restore, retention
from deploys.backup.programs.restic import Snapshot
from tests.unit.backup.control_plane import Plane

NOW = datetime(2030, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize("seed", range(20))
def test_thinning_keeps_what_it_promises(seed):
    chance = random.Random(seed)
    times = [NOW - timedelta(hours=6 * number + chance.random()) for number in range(2000)]
    own = [Snapshot(str(t), t, tags=("cluster:a",)) for t in times[chance.randrange(300) :]]
    kinds = (("cluster:b",), (), ("cluster:a", "pinned"))
    others = [Snapshot(f"o{t}", t, tags=chance.choice(kinds)) for t in chance.sample(times, 99)]
    others += [Snapshot(f"f{n}", NOW + timedelta(n), tags=("cluster:a",)) for n in range(1, 30)]
    gone = catalogue.to_forget(own + others, "a", NOW)
    assert gone == retention.to_forget(own, NOW) == retention.to_forget(own, NOW + timedelta(999))
    kept = set(own) - set(gone)
    assert kept >= {one for one in own if own[0].time - one.time <= timedelta(2)}
    assert {one.time.date() for one in kept} >= {one.time.date() for one in own[:50]}
    assert len({one.time.month for one in kept}) == 12
    assert len(kept) < 46
    assert retention.to_forget(kept, NOW) == []


class Killed(BaseException):
    pass


class World:
    """The repository, and the kill: after ``steps`` effects, a program has no further one."""

    def __init__(self):
        self.files, self.damaged, self.steps, self.numbers = {}, set(), 1e9, itertools.count()
        self.time = datetime(2020, 1, 1, tzinfo=UTC)

    def step(self):
        self.steps -= 1
        if self.steps < 0:
            raise Killed

    def mortal(self, function):
        return lambda *words, **options: self.step() or function(*words, **options)

    unlock = step

    def snapshots(self, *_):
        return list(self.files)

    def backup(self, path, cwd, host, tags):
        self.step()
        made = Snapshot(f"{next(self.numbers):08}", self.time, host, tags)
        self.files[made] = {
            str(file.relative_to(cwd)): file.read_bytes() for file in cwd.rglob("*.*")
        }
        return made.id

    def restore(self, snapshot, target, *_):
        (target / "pki").mkdir()
        for name, data in self.of(snapshot).items():
            self.step()
            if data in self.damaged:  # as in restic, for all snapshots with this content
                raise Failure("ciphertext verification failed")
            (target / name).write_bytes(data)

    def forget(self, ids):
        for gone in ids:
            self.step()
            self.files = {one: files for one, files in self.files.items() if one.id != gone}

    def of(self, snapshot):
        return next(files for one, files in self.files.items() if one.id == snapshot)

    def readable(self):
        found = {one: files["etcd.db"] for one, files in self.files.items()}
        return {one: data for one, data in found.items() if data not in self.damaged}


def restore_cluster(plane, world, wanted):
    """The steps of deploys/backup/restore.py; tests/plan checks that this is their order."""
    begun = plane.record.read_text() if plane.record.exists() and wanted == "latest" else None
    if not (chosen := plane.show(wanted).get("id")):
        return False
    assert begun in (None, chosen)
    if wanted == "latest" and not begun:
        usual = [one for one in world.files if "before-restore" not in one.tags]
        assert chosen == usual[-1].id
        assert len({world.files[one]["pki/ca.key"] for one in usual}) == 1
    plane.record.write_text(chosen)
    for words in (("save", "before-restore"), ("read", chosen, json.dumps({}))):
        if plane.run(restore, *words)[0]:
            return False
    shutil.rmtree(plane.db.parent, ignore_errors=True)
    assert plane.run(restore, "place", "cp1", "192.0.2.1", "")[0] == 0
    assert plane.db.read_bytes() == world.of(chosen)["etcd.db"]
    assert (plane.settings.pki / "ca.key").read_bytes() == world.of(chosen)["pki/ca.key"]
    plane.record.unlink()
    return True


@pytest.mark.parametrize("seed", range(8))
def test_the_last_good_data_exists_and_the_exit_code_is_true(tmp_path, monkeypatch, seed):
    chance, plane, world = random.Random(seed), Plane(tmp_path, monkeypatch), World()
    for program in (backup, restore):
        monkeypatch.setattr(program, "Restic", lambda _: world)
    for module, name in ((subprocess, "run"), (shutil, "rmtree"), (shutil, "copyfile")):
        monkeypatch.setattr(module, name, world.mortal(getattr(module, name)))
    done = Counter()
    for number in range(80):
        world.time += timedelta(hours=chance.choice((1, 1, 6, 30)))
        live = plane.db.read_bytes() if plane.db.exists() else None
        (event,) = chance.choices(
            ("write", "lose", "damage", "backup", "restore"), (9, 1, 2, 12, 8)
        )
        if event == "write" and live:
            plane.write({"data": str(number)})
        elif event == "lose":
            plane.found()
        elif event == "damage" and world.files:
            world.damaged.add(chance.choice([*world.files.values()][-3:])["etcd.db"])
        if event not in ("backup", "restore"):
            continue
        before, known = world.readable(), set(world.files)
        world.steps = chance.choice((1e9, chance.randrange(40 if event == "restore" else 20)))
        with suppress(Killed):
            if event == "backup":
                code, _ = plane.run(backup)
                made = [world.files[one]["etcd.db"] for one in world.files.keys() - known]
                assert made == ([live] if code in (0, backup.NO_RETRY) else [])
                done[event] += code == 0
            else:
                ids = ["latest", *(one.id for one in list(world.files)[-2:])]
                done[event] += restore_cluster(plane, world, chance.choice(ids))
        world.steps, after = 1e9, world.readable()
        if live and not (plane.db.exists() and plane.db.read_bytes() == live):
            assert live in [data for one, data in after.items() if "pinned" in one.tags]
        for gone in before.keys() - after.keys():  # only for a new, readable one of its cluster
            assert [one.tags for one in after.keys() - known] == [gone.tags]
    assert done["backup"]
    assert done["restore"]
