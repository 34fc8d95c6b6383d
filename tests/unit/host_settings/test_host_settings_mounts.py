"""The program that mounts, with real files and a model of mount, umount and lsblk.

The suite `nas` runs it with the real commands.
"""

from pathlib import Path

import pytest

from deploys.host_settings import preflight
from deploys.host_settings.mounts import fstab_line
from deploys.host_settings.programs import mounts
from homelab.site import Host, HostMount, host_settings, validate
from tests.unit.documents.document_sites import lab

RELEASE = Path(__file__).parents[1] / "released/1a4a0dfd/fstab"
OWN = "# mine\n/dev/vda / ext4 defaults 0 1\n/swap none swap sw\n"
ROOT = "1 1 8:1 / / rw - ext4 /dev/vda rw\n"


class KilledError(Exception):
    pass


class Model:
    def __init__(self, folder):
        self.fstab, self.info = folder / "fstab", folder / "proc/self/mountinfo"
        self.info.parent.mkdir(parents=True)
        self.fstab.write_text(OWN)
        self.disks = {"/dev/sdb1": ("1111-AAAA", r"M\xc3\xa4x\x20Disk"), "/dev/sdc": ("", "")}
        self.mounts, self.immutable, self.commands_left = {}, set(), -1
        self.disk = HostMount(path=str(folder / "disk"), source="LABEL=Mäx Disk")
        self.share = HostMount(path=str(folder / "share"), source="nas:/media")
        self.nas_is_up = True
        self.publish()

    def publish(self):
        rows = (f"1 1 0:1 / {path} rw - x {source} rw\n" for path, source in self.mounts.items())
        self.info.write_text(ROOT + "".join(rows))

    def run(self, name, *words):
        if name == "lsblk":
            column = words[-1].endswith("LABEL")
            return "".join(f"{path} {one[0]} {one[column]}\n" for path, one in self.disks.items())
        self.commands_left -= 1
        if self.commands_left == -1:
            raise KilledError
        path = words[-1]
        if name == "mount":
            found = [words[-2]] * self.nas_is_up if "nfs" in words else [*mounts.devices(words[-2])]
            if not found and "nfs" not in words and "nofail" in words[-3]:
                return ""
            if not found:
                raise mounts.MountError("not there")
            assert path in self.immutable
            self.mounts[path] = found[0]
        elif name == "umount":
            del self.mounts[path]
        elif name == "unshare":
            self.immutable.add(path)
        elif name == "chattr":
            self.immutable.discard(path)
        elif name == "rmdir":
            Path(path).rmdir()
        self.publish()
        return ""


@pytest.fixture
def model(tmp_path, monkeypatch):
    model = Model(tmp_path.resolve())
    for name, value in (("FSTAB", model.fstab), ("PROC", tmp_path / "proc"), ("_run", model.run)):
        monkeypatch.setattr(mounts, name, value)
    return model


def call(function, *declared):
    return [*function("".join(map(fstab_line, declared)))]


def refusals(*declared):
    return [*preflight.problems("\n".join(call(mounts.look, *declared)), installs=False)]


@pytest.mark.parametrize("commands", range(14))
def test_a_killed_run_converges_and_the_owners_lines_stay(model, commands):
    changed = model.disk.replace(source="UUID=1111-AAAA", options=("ro",))
    for declared in ((model.disk, model.share), (changed,), ()):
        model.commands_left = commands
        try:
            call(mounts.apply, *declared)
        except KilledError:
            assert model.fstab.read_text().startswith(OWN)
        model.commands_left = -1
        assert refusals(*declared) == call(mounts.apply, *declared) == []
        assert call(mounts.verify, *declared) == []
        assert model.mounts.keys() == model.immutable == {one.path for one in declared}
    assert model.fstab.read_text() == OWN


@pytest.mark.parametrize(
    ("prepare", "words"),
    [
        (lambda m, path: m.disks.clear(), "no disk has LABEL=Mäx Disk"),
        (lambda m, path: m.disks.update(d=("2222", m.disks["/dev/sdb1"][1])), "/dev/sdb1 and d"),
        (lambda m, path: (path / "data").mkdir(parents=True), "would hide data"),
        (lambda m, path: path.touch(), "no empty folder"),
        (lambda m, path: path.symlink_to("/etc"), "a link leads it to /etc"),
        (lambda m, path: m.mounts.update({str(path): "/dev/sdc"}), "/dev/sdc is mounted there"),
        (lambda m, path: m.fstab.write_text(f"/dev/sdb1 {path}/ ext4"), "a line of your own"),
    ],
)
def test_the_preflight_and_the_step_refuse_the_same(model, prepare, words):
    prepare(model, Path(model.disk.path))
    model.publish()
    before = model.fstab.read_text()
    (refusal,) = refusals(model.disk)
    assert words in refusal
    assert call(mounts.apply, model.disk) == [refusal]
    assert (model.fstab.read_text(), model.immutable) == (before, set())


def test_only_a_mount_that_never_worked_fails_a_deploy(model):
    both = (model.disk, model.share)
    model.nas_is_up = False
    assert call(mounts.apply, *both) == [f"host.mounts: {model.share.path}: not there"]
    assert model.share.path not in model.fstab.read_text()
    model.nas_is_up = True
    assert call(mounts.apply, *both) == []
    model.nas_is_up, model.disks, model.mounts = False, {}, {}
    model.publish()
    assert refusals(*both) == call(mounts.apply, *both) == []
    assert len(preflight.notices("\n".join(call(mounts.look, *both)))) == 2
    assert call(mounts.verify, *both) == [f"{one.path} is not mounted" for one in both]


def test_a_disk_that_comes_late_is_mounted(model, monkeypatch):
    assert call(mounts.apply, model.disk) == []
    disks, model.disks, model.mounts = model.disks, {}, {}
    model.publish()
    monkeypatch.setattr(mounts.time, "sleep", lambda _: model.disks.update(disks))
    mounts.retry()
    assert call(mounts.verify, model.disk) == []


def test_a_failed_change_leaves_the_old_mount_and_a_failed_first_one_no_folder(model):
    assert call(mounts.apply, model.disk) == []
    model.nas_is_up = False
    assert len(call(mounts.apply, model.disk.replace(source="nas:/typo"), model.share)) == 2
    assert call(mounts.verify, model.disk) == []
    assert (model.immutable, Path(model.share.path).exists()) == ({model.disk.path}, False)


@pytest.mark.parametrize(
    ("system", "place", "stays"),
    [
        ("/", "{}", False),
        ("/host", "/host{}", False),
        ("/etc/hosts", "{}", True),
        ("/", "/a", True),
    ],
)
def test_a_disk_stays_while_a_container_has_it(model, tmp_path, system, place, stays):
    call(mounts.apply, model.disk)
    (tmp_path / "proc/77").mkdir()
    (tmp_path / "proc/77/mountinfo").write_text(
        f"1 1 8:1 / {system} rw - ext4 /dev/vda rw\n"
        f"2 1 0:1 / {place.format(model.disk.path)} rw - ext4 /dev/sdb1 rw\n"
    )
    assert ("process 77" in "".join(call(mounts.apply)), bool(model.mounts)) == (stays, stays)


def test_a_machines_mount_replaces_the_sites_and_nfs_brings_its_package():
    disk = HostMount(path="/mnt/a", source="LABEL=a")
    share = disk.replace(source="nas:/a")
    first, *others = lab().machines
    site = lab().replace(
        host=Host(mounts=(disk,)), machines=(first.replace(host=Host(mounts=(share,))), *others)
    )
    assert [one for one in validate.check(site, "site.py") if "mounts" in str(one)] == []
    own, other = (host_settings.of_machine(site, one) for one in site.machines[:2])
    assert (own.mounts, other.mounts) == ((share,), (disk,))
    assert ("nfs-common" in own.packages, "nfs-common" in other.packages) == (True, False)


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        ('UUID="0A1B-2C3D"', "UUID=0A1B-2C3D"),
        ("0A1B-2C3D", "UUID=0A1B-2C3D"),
        ("/dev/disk/by-label/photos", "LABEL=photos"),
        ("label=photos ", "LABEL=photos"),
        ("nfs://nas/media", "nas:/media"),
    ],
)
def test_another_spelling_of_a_source_gets_the_right_one(written, meant):
    site = lab().replace(host=Host(mounts=(HostMount(path="/mnt/a", source=written),)))
    (fault,) = (one for one in validate.check(site, "site.py") if "mounts" in str(one))
    assert fault.fix == f'write "{meant}"'


def test_the_lines_that_0_5_0_wrote_are_not_remounted_and_can_be_removed(model):
    written = RELEASE.read_text().replace("/srv/", f"{model.fstab.parent}/")
    model.fstab.write_text(written)
    model.mounts = {model.disk.path: "/dev/sdb1", model.share.path: "nas:/media"}
    model.publish()
    both = (model.disk, model.share)
    assert call(mounts.look, *both) == call(mounts.apply, *both) == []
    assert model.fstab.read_text() == written
    assert call(mounts.apply) == []
    assert (model.fstab.read_text(), model.mounts) == (OWN, {})
