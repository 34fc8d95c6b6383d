"""Chapter 13: Keycloak's database survives a restore, a new machine, and a new cluster."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import pytest

from homelab.artefacts import starter
from tests.e2e.support import looking
from tests.e2e.support.blank import replace_machines
from tests.e2e.support.rig import OnMachineError, Rig
from tests.e2e.support.storage import Storage
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

ROWS = "select id from notes order by id"
WRITE = "insert into notes select from generate_series(1, 50) returning id"


def psql(service: str, query: str) -> str:
    """kubectl's words for a query to the primary, "rw", or to the replica, "ro"."""
    return f"-n login exec svc/database-{service} -c postgres -- psql -qAt keycloak -c '{query}'"


def rows(lab: Storage) -> set[str]:
    return set(lab.kubectl(psql("rw", ROWS)).split())


def check_replica(lab: Storage) -> None:
    """It has exactly the primary's rows, also new ones; and the table's index is whole."""
    lab.kubectl(psql("rw", WRITE))
    digest = "select md5(array_agg(id order by id)::text) from notes"
    lab.wait_for(psql("ro", digest), lab.kubectl(psql("rw", digest)))
    lab.kubectl(psql("rw", "select bt_index_check($$notes_pkey$$::regclass, true)"))


@contextmanager
def writing(lab: Storage) -> Iterator[list[str]]:
    """Writes all the time; the list has the rows that the database has confirmed."""
    confirmed, end = [], threading.Event()

    def write() -> None:
        while not end.wait(0.3):
            with suppress(OnMachineError):
                confirmed.extend(lab.kubectl(psql("rw", WRITE)).split())

    writer = threading.Thread(target=write)
    writer.start()
    try:
        wait_for([Condition("a write", lambda: "" if confirmed else "none")], 60)
        yield confirmed
    finally:
        end.set()
        writer.join()


def machine_of(lab: Storage, role: str) -> str:
    pods = f"pods -l cnpg.io/instanceRole={role}"
    return lab.kubectl(f"-n login get {pods} -o 'jsonpath={{.items[*].spec.nodeName}}'")


@pytest.fixture(scope="module")
def lab(rig: Rig) -> Storage:
    """The primary is on w2."""
    lab = Storage(rig, ("local-path-provisioner", "cloudnative-pg", "postgresql"))
    lab.install()
    lab.apply_folder("cloudnative-pg")
    lab.kubectl("-n cnpg-system rollout status deployment")
    lab.apply("{apiVersion: v1, kind: Namespace, metadata: {name: login}}")
    lab.kubectl("cordon w1")
    database = (starter.FOLDER / "login/database.yaml").read_text()
    wait_for([Condition("the operator's webhook", lambda: lab.apply(database) or "")], 60)
    lab.wait_for("-n login get pvc database-1 -o 'jsonpath={.status.phase}'", "Bound")
    lab.kubectl("uncordon w1")
    lab.kubectl("-n login wait --for=condition=Ready --timeout=380s cluster/database")
    lab.kubectl(psql("rw", "create table if not exists notes (id serial primary key)"))
    lab.kubectl(psql("rw", "create extension if not exists amcheck"))
    return lab


def test_a_backup_under_writes_comes_back_with_its_replica(lab: Storage) -> None:
    """The replica's snapshot is the newer one, so it could not follow the restored primary."""
    with writing(lab) as confirmed:
        before = set(confirmed)
        lab.back_up(machine_of(lab, "primary"))
        later = set(lab.kubectl(psql("rw", WRITE)).split())
        lab.back_up(machine_of(lab, "replica"))
    looking.homelab(lab.rig, "restore-volumes", "--namespace", "login", "-y", timeout=1500)
    assert before <= rows(lab)
    assert not later & rows(lab)
    saved = lab.rig.root("cp1", "/usr/local/lib/homelab/restic-volumes snapshots")
    assert all(f"replaced/login/database-{number}" in saved for number in (1, 2))
    check_replica(lab)


def test_a_machine_is_installed_again_and_no_row_is_lost(lab: Storage) -> None:
    """As in "From Debian 12 to 13" of docs/operate/patching.md."""
    lab.add_diary("daemon", "w2", "DaemonSet")
    lab.add_diary("scratch", "w2", "DaemonSet")
    for name in ("daemon", "scratch"):
        lab.in_diary(name, "echo in no nightly backup >/pages/mood")
    before = rows(lab)
    with writing(lab) as confirmed:
        assert "daemon/pages" in lab.run("reset", "machine=w2")
    assert "with no new backup" in lab.run("reset", "machine=w2")  # it can be repeated
    replace_machines(lab.rig, ["w2"])
    assert "deploys/restore_volumes.py --data only=missing" in lab.run("cluster")
    lab.load_images("w2")
    lab.wait_until_blocked("daemon", "w2")
    lab.run("restore_volumes", "namespace=scratch", "start=empty")
    with writing(lab) as meanwhile:
        assert "which keeps its data" in lab.run("restore_volumes", "only=missing")
    assert {*before, *confirmed, *meanwhile} <= rows(lab)
    check_replica(lab)
    for name in ("daemon", "scratch"):
        lab.wait_for_diary(name, "w2")
    assert lab.in_diary("daemon", "cat /pages/mood") == "in no nightly backup"
    assert lab.in_diary("scratch", "ls /pages") == "lines"
    assert "nothing to do" in lab.run("restore_volumes", "only=missing")
    lab.back_up("w1", "w2")
    lab.kubectl("delete namespace daemon scratch")


def test_a_deleted_cluster_comes_back_on_blank_machines(lab: Storage) -> None:
    """The pod on cp1 has its node already in the backup. w1 keeps only the repository."""
    lab.add_diary("bound", "cp1", "DaemonSet")
    lab.rig.root("cp1", "/usr/local/lib/homelab/backup --without-quorum", timeout=180)
    lab.in_diary("bound", "echo the last day >/pages/mood")
    lab.kubectl(psql("rw", WRITE))
    before = rows(lab)
    lab.rig.kubeconfig.with_name("restic.env").unlink()  # cp1 has the last copy
    lab.run("reset", f"cluster={lab.rig.site.name}")
    replace_machines(lab.rig, ["cp1", "w2"])
    lab.rig.root("w1", "rm -r /var/lib/local-path")
    assert "bound/pages: its data on cp1 is missing" in lab.run("restore", "snapshot=latest")
    lab.load_images("w2")
    lab.wait_until_blocked("bound", "cp1")
    lab.run("restore_volumes", "only=missing")
    assert rows(lab) == before
    check_replica(lab)
    lab.wait_for_diary("bound", "cp1")
    assert lab.in_diary("bound", "cat /pages/mood") == "the last day"
