"""The backup and restore of block volumes, with the real rbd, restic and API server.

The kernel here can't map an image, so the tests write to it by `rbd bench`.
"""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from deploys.backup import documents
from deploys.backup.programs import NO_RETRY
from deploys.backup.programs.ceph_images import DRIVER
from deploys.backup.programs.environment import FILE, Credentials
from deploys.backup.programs.settings import Settings
from facts.ceph import ceph_words
from tests.built.test_starter_rules import control_plane
from tests.ceph.world import World, create, debian_root, pod
from tests.unit.operations.sandbox import Sandbox

PROGRAM, RESTIC = map(documents.command, ("ceph_volumes", "restic_volumes"))
MIB = 2**20


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with Sandbox(tmp_path_factory.mktemp("blocks")) as sandbox:
        world = World(control_plane(sandbox), debian_root(sandbox))
        root = str(world.plane.root)  # the program changes the propagation of its /
        assert sandbox.run("mount", "--rbind", root, root).code == 0
        world.install()
        world.machine.does("rbd pool init data")
        repository = documents.repository("/nas", "/etc/volumes")
        own = Settings("lab", "cp1", volumes_repository=repository)
        for one in documents.program_files(replace(own, ceph=tuple(ceph_words("kubectl")))):
            world.plane.does(f"cat | install -D -m {one.mode:o} /dev/stdin {one.path}", one.text)
        sooner = "s/^ANSWER_S, MOUNT_S = 120/ANSWER_S, MOUNT_S = 30/"
        world.plane.does(f"sed -i '{sooner}' {documents.PACKAGE}/ceph_files.py")
        world.plane.write(f"/etc/volumes/{FILE}", Credentials(("hunter2",)).to_json())
        world.plane.does(f"mkdir -p /var/lib/homelab; {RESTIC} init")
        yield world


class Disk:
    """The PVC default/NAME."""

    def __init__(self, world, name):
        self.world, self.name, self.claim, self.number = world, name, f"default/{name}", 0

    def provision(self, mib=40):
        """Give the claim a new volume, with some data and much room."""
        self.delete()
        self.number += 1
        volume = f"pvc-{self.name}-{self.number}"
        self.image, self.folder = f"data/{volume}", f"ceph-block-{volume}_default_{self.name}"
        self.world.machine.does(f"rbd create --size={mib} {self.image}")
        about = {"pool": "data", "imageName": volume}
        spec = {
            "accessModes": ["ReadWriteOnce"], "capacity": {"storage": f"{mib}Mi"},
            "claimRef": {"namespace": "default", "name": self.name},
            "csi": {"driver": DRIVER, "volumeHandle": volume, "volumeAttributes": about},
        }  # fmt: skip
        kind = {"apiVersion": "v1", "kind": "PersistentVolume"}
        create(self.world.plane, kind | {"metadata": {"name": volume}, "spec": spec})
        bound = """'{"status": {"phase": "Bound"}}'"""
        self.world.plane.does(f"kubectl patch pv {volume} --subresource=status -p {bound}")
        self.scribble()

    def delete(self):
        """No controller runs that would remove the finalizer."""
        self.world.plane.does("""for one in $(kubectl get pv -o name); do
            kubectl patch $one -p '{"metadata": {"finalizers": null}}'; kubectl delete $one
        done""")

    def scribble(self):
        options = "--io-type=write --io-size=64K --io-total=256K --io-pattern=rand"
        before = self.digest()
        self.world.machine.does(f"rbd bench {options} {self.image}")
        assert self.digest() != before

    def digest(self, mib=None):
        part = f"| head -c {mib * MIB}" if mib else ""
        return self.world.machine.does(
            f"rbd export --no-progress {self.image} - {part} | sha256sum"
        )

    def run(self, *words):
        return self.world.plane.sh(" ".join((PROGRAM, *words)))

    def back_up(self):
        said = self.run("backup")
        assert said.code == 0, said.err

    def restore(self, *more):
        return self.run("restore", self.folder, self.claim, "cp1", "9999-12-31", *more)

    def snapshots(self):
        found = json.loads(self.world.plane.does(f"{RESTIC} snapshots --json"))
        return [one for one in found if Path(one["paths"][0]).name.endswith(f"_{self.name}")]

    def with_rbd(self, script):
        """Put a script before rbd in the toolbox. It gets the real one as $rbd."""
        wrapper = f'#!/bin/sh\nrbd=/usr/bin/rbd\n{script}\nexec $rbd "$@"\n'
        self.world.machine.write("/usr/local/bin/rbd", wrapper, 0o755)


@pytest.fixture
def disk(world, request):
    disk = Disk(world, f"disk{abs(hash(request.node.name)) % 10**6}")
    disk.provision()
    disk.back_up()
    yield disk
    world.machine.does("rm -f /usr/local/bin/rbd")


def test_a_restore_brings_each_byte_back_takes_no_more_room_and_can_be_undone(world, disk):
    def used():
        return json.loads(world.machine.does(f"rbd du --format=json {disk.image}"))["images"]

    old, (before,) = disk.digest(), used()
    world.machine.does(f"rbd bench --io-type=write --io-size=4M --io-total=40M {disk.image}")
    new = disk.digest()
    (offer,) = json.loads(disk.run("plan", "9999-12-31", disk.folder, disk.claim, "cp1").out)
    assert (offer["problem"], offer["snapshot"]["bytes"]) == ("", 40 * MIB)
    said = disk.restore()
    assert (said.code, disk.digest()) == (0, old), said.err
    (after,) = used()  # a snapshot that was left would be listed too
    assert after["used_size"] <= before["used_size"]
    replaced = disk.snapshots()[-1]
    assert f"replaced/{disk.claim}" in replaced["tags"]
    assert (disk.restore("--snapshot", replaced["id"]).code, disk.digest()) == (0, new)


def test_the_backup_is_of_one_moment_and_restic_alone_reads_it(world, disk):
    moment = disk.digest()
    writes = f"$rbd bench --io-type=write --io-size=1M --io-total=8M {disk.image} >/dev/null"
    disk.with_rbd(f'case "$*" in export*@*) {writes} ;; esac')
    disk.back_up()
    assert disk.digest() != moment
    dump = f"{RESTIC} dump {disk.snapshots()[-1]['id']} /{disk.folder} | sha256sum"
    assert world.plane.does(dump) == moment


@pytest.mark.parametrize("code", [0, 1])
def test_a_stream_that_breaks_makes_no_snapshot(disk, code):
    disk.with_rbd(f'case "$*" in export*@*) $rbd "$@" | head -c 5000000; exit {code} ;; esac')
    said = disk.run("backup")
    assert (said.code, len(disk.snapshots())) == (1, 1), said.err


def test_a_killed_backup_makes_no_snapshot_and_the_next_one_tidies_up(world, disk):
    kill = f"pkill -KILL -f '^/usr/bin/python3 -IB {PROGRAM}'"
    half = f'$rbd "$@" | head -c 9000000; chroot /proc/1/root {kill}; exit'
    disk.with_rbd(f'case "$*" in export*@*) {half} ;; esac')
    assert disk.run("backup").code != 0
    disk.with_rbd("")
    disk.back_up()
    assert len(disk.snapshots()) == 2
    assert json.loads(world.machine.does(f"rbd snap ls --format=json {disk.image}")) == []


@pytest.mark.parametrize(
    "change",
    [
        "label pv {} homelab/backup=false",
        """patch pv {} --subresource=status -p '{{"status": {{"phase": "Released"}}}}'""",
    ],
    ids=["left out", "released"],
)
def test_a_volume_that_is_no_longer_saved_loses_a_killed_runs_snapshot(world, disk, change):
    for name in ("homelab-backup-0123abcd", "homelab-backup-mine"):
        world.machine.does(f"rbd snap create {disk.image}@{name}")
    world.plane.does(f"kubectl {change.format(Path(disk.image).name)}")
    disk.back_up()
    left = json.loads(world.machine.does(f"rbd snap ls --format=json {disk.image}"))
    assert ([one["name"] for one in left], len(disk.snapshots())) == (["homelab-backup-mine"], 1)


def test_half_of_a_restore_is_never_the_newest_backup(disk):
    old = disk.digest()
    disk.scribble()
    disk.with_rbd('case "$*" in import-diff*) head -c 100 >/dev/null; exit 0 ;; esac')
    assert "differs from its snapshot" in disk.restore().err
    assert disk.run("backup").code == NO_RETRY
    disk.with_rbd("")
    assert (disk.restore().code, disk.digest()) == (0, old)
    disk.back_up()


def test_a_new_and_larger_volume_gets_the_old_data_also_after_a_night(disk):
    old = disk.digest()
    disk.provision(mib=50)
    assert disk.run("backup").code == NO_RETRY
    said = disk.restore()
    assert (said.code, disk.digest(mib=40)) == (0, old), said.err
    disk.back_up()


def test_new_data_counts_once_it_is_accepted_and_a_small_volume_is_refused(disk):
    disk.provision(mib=20)
    present = disk.digest()
    assert "is too small: let it request 41943040 bytes" in disk.restore().err
    assert (disk.run("accept", disk.claim).code, disk.digest()) == (0, present)
    disk.back_up()


def test_no_restore_is_planned_while_the_backup_runs(world, disk):
    lock = "/var/lib/homelab/ceph-volumes/.homelab/lock"
    plan = f"{PROGRAM} plan 9999-12-31 {disk.folder} {disk.claim} cp1"
    assert "systemctl stop homelab-ceph-volumes" in world.plane.sh(f"flock {lock} {plan}").err


def test_nothing_is_restored_under_a_pod(world, disk):
    disk.scribble()
    present = disk.digest()
    volumes = [{"name": "a", "persistentVolumeClaim": {"claimName": disk.name}}]
    create(world.plane, pod("user", "w1", "default", volumes=volumes))
    assert ("pods still use" in disk.restore().err, disk.digest()) == (True, present)


def test_nothing_is_restored_while_a_lost_node_has_the_image_open(world, disk):
    disk.scribble()
    present = disk.digest()
    watch = f"sleep 200 | rbd watch {disk.image}"
    world.machine.does(f"setsid sh -c '{watch}' >/dev/null 2>&1 & sleep 5")
    assert ("is still open at" in disk.restore().err, disk.digest()) == (True, present)
