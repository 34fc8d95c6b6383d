"""What deploys and resets do for the return of a removed machine, and before the VIP moves."""

import re

import pytest

from deploys.removal.documents import WIPE
from deploys.removal.ledger import hash_of
from deploys.removal.reading import READ
from operations.takeover import QUESTION
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig
from tests.plan.test_plan_patch import OPENSSL, patch
from tests.plan.test_plan_reset import reset

RECORD = "Control planes: the machines' secrets"
SECRET = "Host: secret that proves its removal"
W2 = hash_of(answers.removal_secret("w2"))
W2_REMOVED = (f"member.{W2}", f"disclosed.{W2}")


def cluster(*edits, dead=()):
    """The answers of the finished lab. ``edits``: patterns in the surveys, and their new text."""
    found = answers.declared(plans.site("lab"), dead=dead)
    for answer in found.values():
        for pattern, new in edits:
            answer[0] = (answers.SURVEY, re.sub(pattern, new, answer[0][1]))
    return {name: answer for name, answer in found.items() if name not in dead}


@pytest.mark.parametrize(("name", "address"), [("cp3", "10.77.0.13"), ("w2", "10.77.0.22")])
def test_the_reset_of_a_dead_machine_prepares_for_its_return(tmp_path, name, address):
    ran = reset(tmp_path, f"machine={name}", away=(name,), dead=(name,))
    planes = [one for one in ("cp1", "cp2", "cp3") if one != name]
    assert ran.changes[-1] == (f"Leave: {name} stops itself if it returns", planes)
    assert f"@{address} sudo {WIPE}" in ran.err
    assert answers.removal_secret(name) not in ran.err + ran.out


def test_the_reset_warns_of_a_machine_that_died_without_a_secret(tmp_path):
    there = cluster(("@path .*/removal/.*\n", ""), dead=("w2",))
    flags = (*plans.DRY, "--data", "machine=w2")
    ran = pyinfra(tmp_path, plans.FILES["lab"], there, *flags, deploy="reset")
    assert "Erase its disk before you connect it" in ran.err
    assert "--data machine=w2 --data without_backup=w2" in ran.err


def test_the_reset_of_a_returned_machine_writes_no_backup(tmp_path):
    flags = ("-y", "--data", "machine=w2")
    ran = pyinfra(tmp_path, plans.FILES["lab"], cluster(W2_REMOVED), *flags, deploy="reset")
    assert ran.code == 0, ran.err
    assert "w2 was removed before: its volume folders stay, with no new backup" in ran.err
    assert not [one for one in ran.executed["w2"] if "/var/lib/local-path" in one]


def test_a_damaged_secret_is_not_copied(tmp_path):
    found = cluster((f"@path .*member.{W2}.*\n", ""))
    found["w2"] = [(part, "x" if part == READ else said) for part, said in found["w2"]]
    ran = plans.plan("lab", tmp_path, found)
    assert (ran.code, "w2: a secret is damaged" in ran.err) == (1, True)


def test_a_successor_gets_a_secret_and_that_of_its_predecessor_is_disclosed(tmp_path):
    save_kubeconfig(tmp_path, "lab")
    ran = plans.plan("lab", tmp_path, cluster((f"@path .*own.{W2}\n", "")))
    assert ran.changes == [(SECRET, ["w2"]), (RECORD, ["cp1", "cp2", "cp3"])]


def test_a_removed_machine_that_is_still_declared_may_start_again(tmp_path):
    save_kubeconfig(tmp_path, "lab")
    ran = plans.plan("lab", tmp_path, cluster(W2_REMOVED), "-y", "-vvv", "--debug")
    assert ran.code == 0, ran.err[-3000:]
    assert [
        one for one in ran.executed["w2"] if "rm -f own.* /var/lib/homelab/removal/removed" in one
    ]
    assert [one for one in ran.executed["w2"] if "systemctl start kubelet" in one]
    assert answers.removal_secret("w1") not in f"{ran.err}{ran.out}{ran.executed}"


@pytest.mark.parametrize(("said", "code"), [("ready", 0), ("keepalived does not run", 1)])
@pytest.mark.parametrize("command", ["patch", "reset"])
def test_the_holder_keeps_the_vip_if_no_other_can_take_it(
    tmp_path, monkeypatch, command, said, code
):
    found, vip = cluster((r"\Z", "\n@balances")), plans.site("lab").api.vip
    found["cp1"].insert(0, (f"address show to {vip}/32", f"2: eth0 inet {vip}/32 scope link"))
    found["cp2"].insert(0, (QUESTION.splitlines()[-2], "HAProxy does not run"))
    found["cp3"].insert(0, (QUESTION.splitlines()[-2], said))
    found["cp2"].insert(0, ("alarm list", answers.etcd(plans.site("lab"))))
    inventory = tmp_path / "lab.py"
    impatient = "\nimport operations.takeover\noperations.takeover.PATIENCE_S = 0\n"
    inventory.write_text(plans.FILES["lab"].read_text() + impatient)
    monkeypatch.setitem(plans.FILES, "lab", inventory)
    monkeypatch.setattr(answers, "declared", lambda site: found)
    save_kubeconfig(tmp_path, "lab")
    if command == "patch":
        ran = patch(tmp_path, {"cp1": OPENSSL}, flags=["-y"])
    else:
        ran = pyinfra(tmp_path, inventory, found, "-y", "--data", "machine=cp1", deploy="reset")
    assert ran.code == code, ran.err[-3000:]
    stops = ("systemctl stop keepalived", "disable --now keepalived")
    assert any(stop in one for one in ran.executed["cp1"] for stop in stops) == (not code)
    assert (f"cp2: HAProxy does not run; cp3: {said}" in ran.err) == bool(code)
