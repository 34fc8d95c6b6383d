"""Which volumes a restore changes, and which instances of a database it deletes."""

import random
import subprocess

import pytest
from pyinfra.api.exceptions import DeployError

from deploys.backup.volumes.choice import Database, Request, choose, has_data
from deploys.backup.volumes.claims import find_volumes
from homelab import shell
from tests.plan import plans
from tests.unit.backup.claims import claim, database, instance, volume

SITE = plans.unchecked_lab()
PLAIN = [
    volume("pvc-1", "w1"), claim("photos", "data", "pvc-1"),
    volume("pvc-2", "w1"), claim("wiki", "data", "pvc-2"),
    volume("pvc-3", "w2"), claim("wiki", "files", "pvc-3"),
]  # fmt: skip
PAIR = instance(1, "w1") + instance(2, "w2")


def outcome(items, words, blank="", primary="db-2", healthy=("db-2",)):
    """The restored claims, and the deleted instances."""
    volumes = find_volumes(SITE, items)
    missing = [one for one in volumes if one.home in blank]
    request = Request.parse(dict(word.split("=") for word in words.split()))
    choice = choose(
        request, volumes, missing, [Database.parse(database(primary, healthy), volumes)]
    )
    dropped = [name for repair in choice.repairs for name in repair.dropped]
    return " ".join(map(str, choice.volumes)), " ".join(dropped)


@pytest.mark.parametrize(
    ("words", "restored"),
    [
        ("namespace=wiki machine=w1", "wiki/data"),
        ("namespace=all machine=w2", "wiki/files"),
        ("namespace=wiki only=missing", "wiki/files"),
        ("namespace=photos only=missing", ""),
        ("namespace=all start=empty", "wiki/files"),
        ("claim=photos/data,wiki/files", "photos/data wiki/files"),
    ],
)
def test_filters_narrow_each_other(words, restored):
    assert outcome(PLAIN, words, blank="w2") == (restored, "")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("namespace=photos machine=w2", "must match all"),
        ("claim=wiki/data,wiki/typo", "must match all"),
        ("namespace= machine=w1", "namespace=: write"),
        ("namespace=wiki before=2026-02-30", "write a day"),
        ("namespace=wiki source=a/b", "one volume, not 2"),
        ("namespace=wiki start=empty before=2026-02-03", "only one of them"),
        ("namespace=login start=empty", "does not start on an empty volume"),
        ("namespace=login", "different moments"),
    ],
)
def test_refusals(words, said):
    with pytest.raises(DeployError, match=said):
        outcome(PLAIN + PAIR + instance(2, "w2", suffix="-wal"), words, blank="w1 w2")


@pytest.mark.parametrize(
    ("words", "blank", "restored", "dropped"),
    [
        ("namespace=login", "", "login/db-2", "db-1"),
        ("only=missing", "w1 w2", "login/db-2", "db-1"),
        ("namespace=all", "w1", "", "db-1"),
        ("machine=w1", "w1", "", "db-1"),
        ("machine=w1", "", "", "db-1"),
        ("machine=w2", "w2", "", "db-2"),
        ("machine=w2", "", "", ""),
        ("namespace=login before=2026-01-01", "w1", "login/db-2", "db-1"),
    ],
)
def test_a_database(words, blank, restored, dropped):
    assert outcome(PAIR, words, blank) == (restored, dropped)


@pytest.mark.parametrize(
    ("primary", "healthy"),
    [("db-1", []), ("db-1", ["db-2"]), ("", ["db-1", "db-2"])],
    ids=["none is healthy", "only the replica is healthy", "no primary"],
)
def test_a_replica_with_data_stays_unless_the_primary_works(primary, healthy):
    assert outcome(PAIR, "machine=w2", primary="db-1", healthy=["db-1"]) == ("", "db-2")
    assert outcome(PAIR, "machine=w2", primary=primary, healthy=healthy) == ("", "")


def test_while_an_instance_is_lost_no_other_one_is_deleted():
    assert outcome(PAIR + instance(3, "cp1"), "namespace=login", blank="w1") == ("", "db-1")


def test_a_database_always_keeps_one_good_instance():
    for seed in range(500):
        pick = random.Random(seed)
        nodes = ["w1", "w2", "cp1"][: pick.randint(1, 3)]
        states = ["ready", *pick.choices(["ready", "initializing"], k=2)]
        items = [one for n, node in enumerate(nodes) for one in instance(n, node, states[n])]
        volumes = find_volumes(SITE, items)
        missing = [one for one in volumes if pick.random() < 0.4]
        healthy = [one.name for one in volumes if pick.random() < 0.7]
        found = Database.parse(database(pick.choice(volumes).name, healthy, len(nodes)), volumes)
        data = pick.choice(
            [{"only": "missing"}, {"namespace": "all"}, {"machine": pick.choice(nodes)}]
        )
        choice = choose(Request.parse(data), volumes, missing, [found])
        intact = {one.name for one in volumes if has_data(one, missing)}
        for repair in choice.repairs:
            left = {one.name for one in volumes} - {*repair.dropped}
            if repair.restored:
                assert left == {one.name for one in choice.volumes} == {repair.kept}, seed
                assert not (intact and missing), seed
            else:
                assert repair.kept in left & intact, seed
                assert not choice.volumes, seed


def test_only_missing_folders_are_blocked(tmp_path):
    (tmp_path / "pvc-1_a_there").mkdir()
    (tmp_path / "pvc-2_a_unknown").mkdir()
    (tmp_path / "pvc-3_a_elsewhere").touch()
    script = shell.script("deploys/backup/volumes/volumes_block.sh", volumes=str(tmp_path))
    for _ in range(2):
        subprocess.run(["sh", "-euc", script], input=b"pvc-1_a_there\npvc-4_a_lost\n", check=True)
        assert {path.name: path.is_dir() for path in tmp_path.iterdir()} == {
            "pvc-1_a_there": True, "pvc-2_a_unknown": True, "pvc-4_a_lost": False
        }  # fmt: skip


def test_a_database_is_not_restored_beside_an_instance_that_the_backup_leaves_out():
    volumes = find_volumes(SITE, instance(1, "w1"))
    item = database("db-1", ["db-1", "db-2"])
    item["status"]["healthyPVC"] = ["db-1", "db-2"]
    request = Request.parse({"namespace": "all"})
    with pytest.raises(DeployError, match="leaves out its PVCs db-2, which"):
        choose(request, volumes, [], [Database.parse(item, volumes)])
