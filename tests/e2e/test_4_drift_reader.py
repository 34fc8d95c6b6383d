"""Drift with the reader's account: it finds the same as root, and the account can do nothing
else."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import pytest

from deploys.access import documents as reader
from homelab_tools.lab.access import SSH_OPTIONS
from tests.e2e.support import fingerprint, sites
from tests.e2e.support.drift import Seen, drift, until_clean
from tests.e2e.support.drifts import DRIFTS
from tests.e2e.support.pyinfra import changes, deploy, predict, without_gates
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

SETTLED_S = 60.0
STEP = "Host: account of drift's reader"
MARK = "0123456789abcdef"
ROUTES = f"{reader.QUESTIONS}/routes"


@dataclass(frozen=True)
class Reader:
    """A user with the reader's key; ``site`` is the lab's site with a reader."""

    rig: Rig
    key: str
    site: str

    def drift(self) -> Seen:
        return drift(self.rig, *self.options, inventory=self.site)

    @property
    def options(self) -> tuple[str, ...]:
        return "--reader", "--key", self.key

    def ssh(self, *words: str, stdin: str = "", program: str = "ssh") -> tuple[int, str]:
        """The exit code and the standard output of an SSH program that uses the reader's key."""
        argv = self.rig.lab.nsenter([program, *SSH_OPTIONS, "-i", self.key, *words])
        done = subprocess.run(
            argv, input=stdin, capture_output=True, text=True, timeout=60, check=False
        )
        return done.returncode, done.stdout


@pytest.fixture(scope="module")
def drift_reader(rig: Rig) -> Iterator[Reader]:
    """The account does not exist yet. The first test creates it, the last test removes it."""
    key = rig.folder / "reader"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    public = key.with_suffix(".pub").read_text().strip()
    yield Reader(rig, str(key), str(sites.changed(rig, "reader", f"reader={public!r}")))
    remove_reader(rig)


def remove_reader(rig: Rig) -> None:
    if remains(rig):
        gone = deploy(rig, "reader-gone")
        assert gone.returncode == 0, gone.output[-3000:]


def remains(rig: Rig) -> dict[str, str]:
    """The remains of the reader's account, by machine."""
    paths = f"{reader.SUDOERS} {reader.PROGRAM} {reader.FOLDER} {reader.HOME}"
    look = f"getent passwd {reader.ACCOUNT}; ls -d {paths} 2>/dev/null; true"
    return {name: said for name in rig.nodes if (said := rig.root(name, look))}


def _same(rig: Rig, before: dict[str, set[str]]) -> Callable[[], str]:
    def others() -> str:
        found = fingerprint.changed(before, fingerprint.running(rig))
        return "; ".join(f"{name}: {', '.join(lines)}" for name, lines in found.items())

    return others


def at(rig: Rig, name: str) -> str:
    return f"{reader.ACCOUNT}@{rig.address(name)}"


def test_a_deploy_adds_the_reader_and_a_second_one_changes_nothing(
    rig: Rig, drift_reader: Reader
) -> None:
    remove_reader(rig)  # if this test is repeated, its first attempt has created the account
    running = fingerprint.running(rig)
    predicted = predict(rig, "predict-reader", drift_reader.site)
    made = deploy(rig, "reader", "--json", inventory=drift_reader.site)
    assert made.returncode == 0, made.output[-3000:]
    assert without_gates(changes(made).made) == without_gates(changes(predicted).planned)
    assert {name for step, name in changes(made).made if step == STEP} == set(rig.nodes)
    # for a changed declaration, the deploy tests the traffic with its own pods, which take a while
    # to end
    wait_for([Condition("no unit and no container is another one", _same(rig, running))], 60)
    files = fingerprint.files(rig)
    again = deploy(rig, "reader-again", "--json", inventory=drift_reader.site)
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made
    assert not fingerprint.changed(files, fingerprint.files(rig))


def test_the_reader_finds_nothing_if_root_finds_nothing(rig: Rig, drift_reader: Reader) -> None:
    seen = until_clean(rig, SETTLED_S, *drift_reader.options, inventory=drift_reader.site)
    assert (seen.code, seen.findings) == (0, ())
    assert drift(rig, inventory=drift_reader.site).findings == ()


def test_the_reader_finds_the_same_as_root(rig: Rig, drift_reader: Reader) -> None:
    (edited,) = [wanted for wanted in DRIFTS if wanted.name == "hosts-edited"]
    rig.root(edited.machine, f"set -e\n{edited.inject}")
    try:
        by_root, by_reader = drift(rig, inventory=drift_reader.site), drift_reader.drift()
    finally:
        rig.root(edited.machine, f"set -e\n{edited.heal}")
    (finding,) = by_reader.findings
    assert (by_reader.code, finding["id"]) == (2, edited.finding)
    assert "+10.9.9.9 registry.k8s.io" in finding["diff"]
    assert by_root.findings == by_reader.findings


def test_a_changed_question_is_not_run(rig: Rig, drift_reader: Reader) -> None:
    rig.root("w1", f"cp -p {ROUTES} /run/routes; echo 'touch /run/ran' >> {ROUTES}")
    try:
        seen = drift_reader.drift()
    finally:
        rig.root("w1", f"mv /run/routes {ROUTES}; test ! -e /run/ran")
    observed = {finding["id"]: finding for finding in seen.findings}
    unread = observed.pop("read.fact/w1/routes")
    assert (seen.code, unread["kind"]) == (1, "unknown")
    assert unread["actual"].endswith("another version of this question: run deploys/cluster.py")
    (changed,) = observed.values()
    assert (changed["rule"], changed["kind"]) == ("reader.file", "drift")
    assert "+touch /run/ran" in changed["diff"]


def test_the_readers_key_allows_nothing_else(rig: Rig, drift_reader: Reader) -> None:
    """Each command is tried on a machine that has the reader's key, and gets no output."""
    target = at(rig, "cp1")
    assert drift_reader.ssh(target, stdin=f"mark {MARK}\n") == (0, f"{MARK} done\n")
    files = fingerprint.files(rig, ["cp1"])
    bound = rig.root("cp1", "ss -Hltn | wc -l")
    tried = {
        "a command": drift_reader.ssh(target, "touch /tmp/reader"),
        "a shell": drift_reader.ssh(target, stdin="touch /tmp/reader\n"),
        "a terminal": drift_reader.ssh("-tt", target),
        "sudo": drift_reader.ssh(target, "sudo -n sh", stdin="touch /tmp/reader\n"),
        "an argument": drift_reader.ssh(target, f"sudo -n {reader.PROGRAM} x"),
        "shell among questions": drift_reader.ssh(
            target, stdin=f"mark {MARK}\nask $(touch /tmp/reader) 0\n"
        ),
        "another file": drift_reader.ssh(target, stdin=f"mark {MARK}\ntext /etc/shadow\n"),
        "a way around": drift_reader.ssh(target, stdin=f"mark {MARK}\ntext /etc/../etc/shadow\n"),
        "sftp": drift_reader.ssh("-s", target, "sftp"),
        "scp": drift_reader.ssh("-O", drift_reader.site, f"{target}:/tmp/reader", program="scp"),
        "a port from here": drift_reader.ssh("-W", "127.0.0.1:22", target),
        "a port from there": drift_reader.ssh(
            "-R", "2222:127.0.0.1:22", "-o", "ExitOnForwardFailure=yes", target
        ),
    }
    assert [what for what, (code, _) in tried.items() if not code] == []
    assert [what for what, (_, said) in tried.items() if said.strip()] == []
    assert rig.root("cp1", "ls /tmp/reader 2>/dev/null; true") == ""
    assert rig.root("cp1", "ss -Hltn | wc -l") == bound
    assert not fingerprint.changed(files, fingerprint.files(rig, ["cp1"]))


def test_even_with_a_shell_the_reader_can_do_nothing_else(rig: Rig, drift_reader: Reader) -> None:
    """Here root gives the reader a shell."""

    def as_reader(command: str) -> str:
        return rig.root("cp1", f"su -s /bin/sh {reader.ACCOUNT} -c '{command}' 2>&1; echo $?")

    rules = as_reader("sudo -n -l").split("may run the following commands")[1].splitlines()[1:]
    assert [rule.strip() for rule in rules] == [f'(root) NOPASSWD: {reader.PROGRAM} ""', "0"]
    files = fingerprint.files(rig, ["cp1"])
    for command in (
        "sudo -n sh", "sudo -n id", f"sudo -n {reader.PROGRAM} x", f"sudo -n -E {reader.PROGRAM}",
        f"touch {reader.HOME}/x", f"echo >>{reader.KEYS}", f"echo >>{ROUTES}", "cat /etc/shadow",
        "touch /etc/sudoers.d/x",
    ):  # fmt: skip
        assert as_reader(command).splitlines()[-1] != "0", command
    assert not fingerprint.changed(files, fingerprint.files(rig, ["cp1"]))


def test_a_deploy_without_a_reader_removes_the_account(rig: Rig, drift_reader: Reader) -> None:
    assert set(remains(rig)) == set(rig.nodes)
    undeclared = {finding["rule"] for finding in drift(rig).findings}
    assert undeclared == {"access.user", "access.key", "access.sudoers", "reader.remains"}
    gone = deploy(rig, "without-reader", "--json")
    assert gone.returncode == 0, gone.output[-3000:]
    assert {name for step, name in changes(gone).made if step == STEP} == set(rig.nodes)
    assert remains(rig) == {}
    assert drift_reader.ssh(at(rig, "cp1"), stdin=f"mark {MARK}\n") == (255, "")
    assert until_clean(rig, SETTLED_S).ids == set()
