"""The record's own code, on the files and packages of a machine in a temporary folder."""

import os
import random
import time
from pathlib import Path

import pytest

from deploys.changes import drift
from deploys.changes.programs import files, items, software
from deploys.changes.programs.items import Item
from deploys.changes.programs.record import Record
from facts.host import changes
from facts.preflight.survey import Survey
from facts.view import Facts, Observed
from homelab.documents.document import Document, Layer
from homelab.drift.finding import Finding
from homelab.site.model import Machine

RELEASE = Path(__file__).parents[1] / "released/1a4a0dfd/config-record"
DEPLOY, DPKG = "homelab-deploy-by-me", "123"
SECRET = "password=hunter2"
KINDS = {"file", "left-out", "package", "sysctl", "module", "network", "unit", "password"}


class Box:
    """A machine. ``state`` stands for what the kernel and systemd would answer."""

    is_older = staticmethod(lambda one, other: int(one) < int(other))

    def __init__(self, folder):
        self.root, self.state, self.boots, self.writers = folder / "root", {}, 0, set()
        self.settled, self.packages, self.is_dpkg_interrupted = True, {}, lambda: True
        (folder / "record").mkdir()
        self.record = Record(str(folder / "record"), self)
        self.write("/etc/passwd", "root\nbin\n")
        self.install("cron", "1")

    def read(self, salt, record):
        found = files.Files(salt, record, {"/opt/share"}, str(self.root)).read()
        return found | software.packages(str(self.root)) | self.state, set(KINDS), {}

    def boot_id(self):
        return str(self.boots)

    def is_settled(self):
        return self.settled

    def is_running(self, writer):
        return writer in self.writers

    def path(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text, mode="w"):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        with self.path(path).open(mode) as file:
            file.write(text)

    def install(self, name, version, automatic=False, wanted="install"):
        self.packages[name] = (version, automatic, wanted)
        self.write("/var/lib/dpkg/status", "".join(
            f"Package: {n}\nStatus: {w} ok {'installed' if v else 'config-files'}\nVersion: {v}\n\n"
            for n, (v, _, w) in self.packages.items()
        ))  # fmt: skip
        self.write("/var/lib/apt/extended_states", "".join(
            f"Package: {n}\nAuto-Installed: {a:d}\n\n" for n, (_, a, _) in self.packages.items()
        ))  # fmt: skip

    def begin(self, writer=DEPLOY, declared=()):
        self.record.begin(writer, declared)
        self.writers.add(writer)

    def end(self, writer=DEPLOY):
        self.record.end(writer)
        self.writers.discard(writer)

    def reboot(self):
        self.boots, self.writers = self.boots + 1, set()
        self.record.boot()

    def output(self):
        return [items.FORMAT, *(items.join(*row)[:-1] for row in self.record.report())]

    def findings(self, others=(), layers=()):
        facts = Facts(survey=Survey(), changes=changes.parse(self.output()))
        observed = Observed(Machine(name="x1", address="10.0.0.1"), facts, layers=layers)
        return list(drift.findings(observed, others))

    def names(self, **options):
        return [one.subject.partition(" @")[0] for one in self.findings(**options) if not one.cause]


@pytest.fixture
def box(tmp_path):
    box = Box(tmp_path)
    box.state = {("sysctl", "vm.swappiness"): Item("60"), ("password", "for all"): Item("off")}
    box.record.start()
    assert box.findings() == []
    return box


def test_a_change_is_reported_with_what_where_and_since_when(box):
    box.write("/etc/passwd", f"{SECRET}\n", "a")
    box.state["network", "rule -4 50: blackhole"] = Item("there")
    rule, file = box.findings()
    assert (rule.rule, rule.expected) == ("change.network", "not there")
    assert (file.rule, file.machine, file.actual[-9:]) == ("change.file", "x1", "at line 3")
    assert file.since.timestamp() == int(box.path("/etc/passwd").stat().st_ctime)
    assert rule.since <= file.since


@pytest.mark.parametrize("kind", ["backup", "volumes"])
def test_the_host_key_that_a_first_backup_learns_is_no_change(box, kind):
    box.begin()
    box.write(f"/etc/kubernetes/homelab/{kind}/settings.json", "{}")
    box.end()
    box.write(f"/etc/kubernetes/homelab/{kind}/known_hosts", "nas ssh-ed25519 AAAA\n")
    assert box.names() == []


def test_neither_report_nor_record_holds_content(box):
    box.begin()
    box.write("/etc/key", SECRET)
    box.end()
    box.write("/etc/other", SECRET)
    assert "/etc/key" in Path(box.record.file).read_text()
    assert "hunter2" not in Path(box.record.file).read_text() + "".join(box.output())


def test_a_deploy_takes_over_its_own_writes_only(box):
    box.write("/etc/mine", "1")
    box.state["sysctl", "vm.swappiness"] = Item("1")
    for text in "ab":
        box.begin()
        box.write("/etc/its", text)
        assert box.names() == ["vm.swappiness", "/etc/mine"]  # while it runs
        box.end()
        assert box.names() == ["vm.swappiness", "/etc/mine"]
    box.path("/etc/mine").unlink()
    box.state["sysctl", "vm.swappiness"] = Item("60")
    assert box.names() == []


def test_a_second_deploy_leaves_the_record_alone(box):
    box.write("/etc/mine", "1")
    before = Path(box.record.file).stat()
    box.begin()
    box.end()
    assert Path(box.record.file).stat().st_ino == before.st_ino


def test_a_line_by_hand_stays_a_change_in_a_file_that_a_deploy_edits(box):
    box.write("/etc/passwd", "alice\n", "a")
    (first,) = box.findings()
    box.begin()
    box.write("/etc/passwd", "haproxy\n", "a")
    box.end()
    assert [one.id for one in box.findings()] == [first.id]
    box.write("/etc/passwd", "root\nbin\nhaproxy\n")
    assert box.names() == []


def test_a_change_that_a_deploy_overwrites_is_gone(box):
    box.write("/etc/passwd", "root\nalice\n")
    box.begin()
    box.write("/etc/passwd", "other\n")
    box.end()
    assert box.names() == []


def test_a_further_change_of_the_same_file_has_another_id(box):
    ids = set()
    for line in ("a\n", "b\n"):
        box.write("/etc/passwd", line, "a")
        ids |= {one.id for one in box.findings()}
    assert len(ids) == 2


def test_a_declared_file_is_left_to_its_own_rule(box):
    box.write("/etc/new/declared", "1")
    layers = (Layer("own", (Document("/etc/new/declared", "1"),)),)
    assert (box.names(), box.names(layers=layers)) == (["/etc/new/declared"], [])
    box.write("/etc/new/other", "1")
    assert box.names(layers=layers) == ["/etc/new/other"]


def test_drifts_timer_is_no_change_but_a_drop_in_for_it_is_one(box):
    units = "/etc/systemd/system"
    box.begin()
    box.write(f"{units}/timers.target.wants/other.timer", "1")
    box.end()
    for name in ("service", "timer"):
        box.write(f"{units}/homelab-drift.{name}", "1")
    box.write(f"{units}/timers.target.wants/homelab-drift.timer", "1")
    box.write("/etc/homelab-drift.env", "1")
    assert box.names() == []
    box.write(f"{units}/homelab-drift.service.d/own.conf", "1")
    assert box.names() == [f"{units}/homelab-drift.service.d/own.conf"]


def test_the_declared_address_may_be_added_by_hand_as_after_a_new_router(box):
    for last in (1, 2):
        box.state["network", f"address 10.0.0.{last}/24 on bond0"] = Item("there")
    assert box.names() == ["address 10.0.0.2/24 on bond0"]


def test_what_another_finding_names_is_not_repeated(box):
    box.write("/etc/cron.d/job", "1")
    box.write("/etc/passwd", "alice\n", "a")
    job, user = (
        Finding(rule, "x1", subject, "", "")
        for rule, subject in (("access.starting", "/etc/cron.d/job"), ("access.user", "alice"))
    )
    assert box.names(others=[job]) == ["/etc/passwd"]
    assert box.names(others=[job, user]) == []


def test_an_upgrade_is_no_change_but_a_new_package_is_until_it_is_removed(box):
    box.begin(DPKG)
    box.install("cron", "2")
    box.install("libnew", "1", automatic=True)
    box.install("nginx", "1")
    box.write("/etc/nginx/nginx.conf", "1")
    box.end(DPKG)
    (first,) = box.findings()
    assert first.subject.startswith("nginx @")
    box.begin()
    box.install("nginx", "2")
    box.end()
    assert [one.id for one in box.findings()] == [first.id]
    box.begin(DPKG)
    for name in ("nginx", "libnew"):
        box.install(name, "")
    box.path("/etc/nginx/nginx.conf").unlink()
    box.end(DPKG)
    assert box.names() == []


@pytest.mark.parametrize("change", [{"version": "0"}, {"version": ""}, {"wanted": "hold"}])
def test_a_downgrade_a_removal_and_a_hold_are_changes_also_of_a_declared_package(box, change):
    box.begin(DPKG)
    box.install("cron", **{"version": "1"} | change)
    box.end(DPKG)
    box.begin(declared={("new package", "cron")})
    box.end()
    assert box.names() == ["cron"]


def test_a_dpkg_inside_a_deploy_does_not_end_it(box):
    box.begin()
    box.begin(DPKG)
    box.install("haproxy", "1")
    box.end(DPKG)
    box.write("/etc/its", "1")
    box.end()
    assert box.names() == []


def test_a_killed_writer_hides_and_launders_nothing(box):
    box.begin(DPKG)
    box.writers.clear()
    box.write("/etc/mine", "1")
    assert box.names() == ["/etc/mine"]
    box.end()  # the lock's session of a plan
    box.begin()
    box.end()
    assert box.names() == ["/etc/mine"]


def test_the_boot_after_a_power_cut_takes_over_the_files_of_the_deploy(box):
    box.state["network", "link eth0"] = Item("up")
    box.begin()
    box.write("/etc/its", "1")
    box.reboot()
    assert box.names() == ["link eth0"]


def test_a_writer_that_was_forgotten_long_ago_gets_no_later_change(box, monkeypatch):
    with monkeypatch.context() as past:
        past.setattr(time, "time", lambda: 1e9)
        box.begin()
    box.write("/etc/mine", "1")
    box.reboot()
    assert box.names() == ["/etc/mine"]


def test_a_dpkg_that_failed_before_its_work_gets_no_change_at_the_next_boot(box):
    box.is_dpkg_interrupted = lambda: False
    box.begin(DPKG)
    box.path("/etc/passwd").unlink()
    box.reboot()
    assert box.names() == ["/etc/passwd"]


def test_a_deploy_that_logs_in_again_keeps_its_beginning(box):
    box.begin()
    box.write("/etc/its", "1")
    box.begin()
    box.end()
    assert box.names() == []


def test_a_dependency_that_apt_removes_in_its_second_step_is_no_change(box):
    for version, automatic in (("1", True), ("1", False), ("", False)):
        box.begin(DPKG)
        box.install("libold", version, automatic)
        box.end(DPKG)
    assert box.names() == []


def test_a_boot_that_was_not_noted_is_unknown(box):
    box.boots += 1
    assert "has not run" in changes.parse(box.output()).unread["kernel"]


def test_what_a_shutdown_has_stopped_is_not_recorded(box):
    box.begin()
    box.state["network", "link eth0"] = Item("up")
    box.end()
    box.begin()
    box.settled, link = False, box.state.pop(("network", "link eth0"))
    box.end()
    box.state["network", "link eth0"] = link
    assert box.names() == []


def test_a_new_kernels_defaults_are_no_change_and_neither_is_what_kubelet_sets_later(box):
    box.state |= {("sysctl", "vm.swappiness"): Item("50"), ("sysctl", "vm.new"): Item("0")}
    box.state["module", "driver"] = Item("loaded")
    box.reboot()
    box.begin(DPKG)
    box.end(DPKG)
    assert box.names() == []
    box.state["sysctl", "vm.swappiness"] = Item("60")
    assert box.names() == []
    box.state |= {("sysctl", "vm.new"): Item("1"), ("module", "nbd"): Item("loaded")}
    assert box.names() == ["nbd", "vm.new"]


def test_password_logins_that_were_off_have_a_rule_of_their_own(box):
    box.state["password", "Match Address 10.0.0.0/8"] = Item("on")
    (finding,) = box.findings()
    assert finding.id == "access.sshd-password/x1/password-logins-Match-Address-10.0.0.0-8"


def test_only_a_machine_that_was_there_before_its_record_says_so(box):
    assert changes.parse(box.output()).as_found is None
    Path(box.record.file).unlink()
    box.record.start()
    assert changes.parse(box.output()).as_found is not None


def test_a_flood_is_left_out_and_hides_nothing_else(box, monkeypatch):
    monkeypatch.setattr(files, "MOST_IN_FOLDER", 50)
    monkeypatch.setattr(files, "MOST_NEW", 100)
    for number in range(400):
        box.write(f"/etc/{number}" if number < 60 else f"/usr/local/{number % 10}/{number}", "")
    box.write("/etc/passwd", "alice\n", "a")
    for _ in range(2):
        found = {one.subject.partition(" @")[0]: one for one in box.findings()}
        assert "new at line" in found["/etc/passwd"].actual
        assert "over 50 entries" in found["/etc"].actual
        assert "over 100 new files" in found["/usr/local/9"].actual
        assert "entries, such as" in found["/usr/local"].actual
        box.begin()
        box.end()


def test_a_report_lists_a_hundred_changes_and_counts_the_rest(box):
    for number in range(130):
        box.write(f"/etc/{number:03}", "")
    *listed, rest = box.findings()
    assert len(listed) == 100
    assert rest.actual.startswith("30 more changes")


def test_any_name_is_reported_and_no_link_or_pipe_is_read(box):
    box.write(os.fsdecode(b"/etc/a\n\t%41\xff"), "")
    os.mkfifo(box.path("/etc/pipe"))
    box.path("/etc/link").symlink_to("/")
    box.write("/opt/share/file", "")
    box.write("/opt/program/data", "")
    assert box.names() == ["/etc/a\n\t%41\\xff", "/etc/link", "/etc/pipe", "/opt/program"]
    box.begin()
    box.end()
    assert len(box.names()) == 4


@pytest.mark.parametrize(
    ("damage", "reason"),
    [
        (lambda text: text[:-200], "is damaged"),
        (lambda text: text.replace("60", "61"), "is damaged"),
        (lambda text: "", "is damaged"),
        (lambda text: text.replace("record 1", "record 2"), "has format 2"),
    ],
)
def test_a_damaged_record_is_not_used_and_a_deploy_does_not_replace_it(box, damage, reason):
    file = Path(box.record.file)
    file.write_text(damage(file.read_text()))
    for use in (box.output, box.begin):
        with pytest.raises(ValueError, match=reason):
            use()


@pytest.mark.parametrize("seed", range(40))
def test_exactly_the_changes_by_hand_are_reported(box, seed):
    """The owner and the writers add and remove lines of the same files, in any order."""
    draw, paths = random.Random(seed), [f"/etc/{name}" for name in "abc"]
    lines = {path: ["first"] for path in paths}

    def edit(word):
        path = draw.choice(paths)
        own = [line for line in lines[path] if line.startswith(word)]
        if own and draw.random() < 0.5:
            lines[path].remove(draw.choice(own))
        else:
            lines[path].insert(draw.randint(0, len(lines[path])), f"{word} {draw.random()}")
        box.write(path, "".join(f"{line}\n" for line in lines[path]))

    box.begin()
    for path in paths:
        box.write(path, "first\n")
    box.end()
    for _ in range(20):
        if writer := draw.choice(["", "", DEPLOY, DPKG]):
            box.begin(writer)
            edit("its")
            box.reboot() if draw.random() < 0.2 else box.end(writer)
        else:
            edit("mine")
        assert box.names() == [p for p in paths if any("mine" in line for line in lines[p])]


def test_the_record_that_0_5_0_wrote_is_kept_and_finds_a_changed_line(box):
    box.write("/etc/mäx 100%", "a\n")
    for path, mode in ("/etc", 0o755), ("/etc/passwd", 0o644), ("/etc/mäx 100%", 0o644):
        box.path(path).chmod(mode)
    owner = f"{os.getuid()}:{os.getgid()}"  # root wrote it
    written = items.load(str(RELEASE))
    record = {k: v._replace(value=v.value.replace("0:0", owner)) for k, v in written.items()}
    items.save(box.record.file, record)
    box.record.start()
    assert items.load(box.record.file) == record
    assert box.findings() == []
    box.write("/etc/passwd", "root\nother\n")
    box.state["sysctl", "vm.swappiness"] = Item("1")
    sysctl, file = box.findings()
    assert sysctl.expected == "60"
    assert "at line 2" in file.actual
