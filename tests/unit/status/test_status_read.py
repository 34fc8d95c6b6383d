"""How long `status` waits, and what it starts on a machine."""

import shlex

import pytest

from homelab_tools import ssh
from homelab_tools.status import read
from operations.pyinfra_inside.ssh_client import MARK
from tests.unit.status.test_status_judge import SITE


@pytest.fixture
def answer(monkeypatch):
    def run(machine, **more):
        monkeypatch.setattr(ssh, "command", lambda *_: ["sh", "-c", machine])
        return ssh.run(ssh.Login("cp1"), "", 1, **more)

    return run


def test_the_time_for_the_answers_begins_after_the_login(answer):
    slow = f"echo {MARK}; echo up; sleep 2; echo done"
    assert answer(slow, once_in=60) == ssh.Reply("up\ndone\n")
    assert answer(slow).failure == ssh.NO_ANSWER


def test_a_machine_without_a_login_gets_no_further_time(answer):
    assert answer(f"sleep 2; echo {MARK}; echo up", once_in=60) == ssh.Reply("", ssh.NO_ANSWER)


def test_what_has_come_is_kept_if_the_machine_hangs(answer):
    hangs = f"echo {MARK}; echo up; exec sleep 600"
    assert answer(hangs, once_in=1) == ssh.Reply("up\n", ssh.NO_ANSWER)


def test_one_python_asks_the_api_for_everything():
    asked = read.questions_for(SITE, SITE.machines[0], 2)
    assert {"nodes", "workloads", "applications", "tied"} <= {*asked}
    words = shlex.split(read.script(asked, 2).partition("echo up\n")[2])
    assert sum(word.startswith("python3 ") for word in words) == 1
