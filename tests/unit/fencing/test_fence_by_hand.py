"""`homelab fence` on scripted machines, and what status and drift say about a dead node."""

import io
import shlex
import sys
from dataclasses import replace

import pytest
from click import ClickException

from deploys.fencing import by_hand as scripts
from facts.kubernetes.nodes import Taint
from homelab.drift.finding import Finding
from homelab_tools import ssh
from homelab_tools.drift.catalogue import fix_of
from homelab_tools.fence import by_hand
from homelab_tools.screens.terminal import Terminal
from homelab_tools.status import screen
from homelab_tools.status.judge import judge
from homelab_tools.status.read import Seen
from tests.unit.drill.drill_sites import site
from tests.unit.status.test_status_judge import NODES, NOW, SITE, rack

RACK = site(workers=2, balancers=1)
ADDRESS = {machine.name: machine.address for machine in RACK.machines}
W1 = RACK.machines[3]


@pytest.fixture
def fence(monkeypatch):
    """Returns the changing scripts that were sent, and the error."""
    monkeypatch.setattr("sys.stdin", io.StringIO())
    monkeypatch.setattr(ssh, "login_of", lambda machine: machine.name)

    def start(name="w1", off=("w1",), no_login=(), sees=None, fails=None, yes=True, dry=False):
        sent = []

        def run(login, script, _):
            if login in (*off, *no_login):
                return ssh.Reply("", "no route")
            if "answering" in script and "zip=" not in script:
                names = [n for n in ADDRESS if n not in off] + (sees or {}).get(login, [])
                return ssh.Reply(" ".join(["answering:", *map(ADDRESS.get, names)]))
            kind = "fence" if script == scripts.fence_script(W1) else "install"
            sent.append(f"{kind} {login}")
            return ssh.Reply("a/b\n", (fails or {}).get(sent[-1], ""))

        monkeypatch.setattr(ssh, "run", run)
        try:
            by_hand.fence(RACK, name, Terminal(sys.stdout, sys.stderr), yes, dry)
        except ClickException as error:
            return sent, error.message
        return sent, ""

    return start


def test_the_service_for_the_return_is_installed_before_the_taint(fence, capsys):
    sent, error = fence(off=("w1", "cp1"))
    assert (sorted(sent[:2]), sent[2:], error) == (
        ["install cp2", "install cp3"],
        ["fence cp2"],
        "",
    )
    assert "Also silent: cp1" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"off": ()}, "w1 answers this computer"),
        ({"sees": {"lb1": ["w1"]}}, "w1 still answers lb1"),
        ({"no_login": ("w2",)}, "w2 runs, but can't be asked"),
        ({"off": ("w1", "cp1", "cp2")}, "1 of 3 control planes"),
        ({"name": "lb1"}, "'lb1' is no node"),
        ({"yes": False}, "w1 -y"),
        ({"dry": True}, ""),
    ],
)
def test_nothing_is_changed(fence, given, words):
    sent, error = fence(**given)
    assert (sent, words in error, bool(error)) == ([], True, bool(words))


def test_only_a_silent_api_leads_to_another_control_plane(fence):
    sent, error = fence(fails={"fence cp1": "the API does not answer: x", "fence cp2": "it is on"})
    assert (sent[3:], "cp2: it is on" in error) == (["fence cp1", "fence cp2"], True)
    sent, error = fence(fails={"install cp2": "disk full"})
    assert (len(sent), "was not fenced" in error) == (3, True)


def test_status_names_the_command_and_the_applications_that_wait(monkeypatch):
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    tied = {"cp3": ["home/photos", "home/db", "home/photos"], "cp1": ["home/here"]}
    assert judge(SITE, rack(tied=tied), NOW).advice == ()
    dead = {"cp3": Seen(silent="ssh: connect to host 10.77.0.13 port 22: No route to host")}
    *_, command, waiting, _ = screen.lines(judge(SITE, rack(tied=tied) | dead, NOW), 60)
    words = shlex.split(command.rpartition(": ")[2])
    assert (words[:2], words[-1]) == (["homelab", "fence"], "cp3")
    assert waiting.endswith("wait for cp3: home/db, home/photos")
    assert "has not said" in judge(SITE, rack() | dead, NOW).advice[-1]
    assert judge(SITE, rack() | {"cp3": Seen(silent="Permission denied")}, NOW).advice == ()


def test_a_fenced_node_is_not_healthy_while_kubernetes_still_calls_it_ready():
    taints = (Taint("node.kubernetes.io/out-of-service", "homelab", "NoExecute"),)
    nodes = replace(NODES, nodes=(*NODES.nodes[:2], replace(NODES.nodes[2], taints=taints)))
    status = judge(SITE, rack(nodes=nodes, tied={}), NOW)
    assert (status.healthy, status.machines[2].node) == (False, "fenced")
    assert status.advice == ("cp3 is fenced, and gets pods again when it is back.",)


def test_status_asks_for_the_restart_of_a_running_node_that_was_fenced_with_rbd():
    taints = (Taint("node.kubernetes.io/out-of-service", "homelab", "NoExecute"),)
    fenced = replace(NODES.nodes[2], taints=taints, awaits_restart=True)
    seen = rack(nodes=replace(NODES, nodes=(*NODES.nodes[:2], fenced)), tied={})
    assert "Switch it off and on" in judge(SITE, seen, NOW).advice[0]
    off = seen | {"cp3": Seen(silent="ssh: connect to host 10.77.0.13 port 22: No route to host")}
    assert "when it is back" in judge(SITE, off, NOW).advice[-1]
    booting = replace(NODES, nodes=(*NODES.nodes[:2], replace(fenced, ready=None)))
    assert "when it is back" in judge(SITE, rack(nodes=booting, tied={}), NOW).advice[-1]


@pytest.mark.parametrize("rule", ["node.not-ready", "read.machine"])
def test_drift_names_the_command(monkeypatch, rule):
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    finding = replace(Finding(rule, "w1", "w1", "", ""), inventory="other.py")
    assert fix_of(finding).endswith("`homelab fence -i other.py w1`")
