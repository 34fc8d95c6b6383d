"""What a drill refuses before a fault, and when it goes on to the next one."""

import io
import socket
import sys
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

from homelab_tools.drill import clients, run
from homelab_tools.drill.faults import PLUG, StopError
from homelab_tools.drill.record import Record
from homelab_tools.drill.urls import Url
from homelab_tools.drill.verdict import judge
from homelab_tools.probe.api import NeverSentError
from homelab_tools.screens.terminal import Terminal
from homelab_tools.ssh import Reply
from tests.unit.drill.drill_sites import record, site, status
from tests.unit.probe.test_connections import serving
from tests.unit.probe.test_keep_alive import BUSY, OK
from tests.unit.probe.test_keep_alive import serving as answering


@pytest.fixture
def drill(tmp_path, monkeypatch):
    """Runs one on a scripted rack. ``hit`` has the faults that it has caused."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sys.stdin", io.StringIO())
    monkeypatch.setattr(run.shutil, "which", lambda name: name)

    def start(*faults, wrong=(), unmet=(), reply=None, check=None, back=True, other=(), **given):
        rack, hit = site().replace(health_check=check), []
        asked = {"machine": None, "html": None, "wait": 900, "yes": True, "dry": False} | given
        one = run.Drill(rack, run.Request(faults, **asked), Terminal(sys.stdout, sys.stderr))
        logins = {machine.name: machine.name for machine in rack.machines}
        one.locks = SimpleNamespace(logins=logins, take=list, release=list, has=bool)
        one.clients = None

        def measure(_, machine, begun):
            hit.append(begun.fault.name)
            begun.marks = record().marks if back else {"fault": 100.0}
            one.report.outcomes.append(judge(rack, record()))

        monkeypatch.setattr(one, "_measure", measure)
        monkeypatch.setattr(run.health, "read_status", lambda _: (status(rack, "cp1"), [*wrong]))
        monkeypatch.setattr(run.health, "unmet", lambda *_: [*unmet])
        monkeypatch.setattr(run.membership, "problems", lambda *_: [*other])
        monkeypatch.setattr(run.ssh, "run", lambda *_: reply or Reply("another boot"))
        return one.run(), hit

    return start


def test_the_page_is_in_the_private_folder(drill, tmp_path):
    report, hit = drill()
    assert (hit, report.code) == (["vip", "api"], 0)
    assert [*tmp_path.glob(".homelab/rack/drill-*.html")] == [report.page]


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"wrong": ["etcd: no quorum"]}, "not healthy, so it gets no fault:\n  etcd: no quorum"),
        ({"unmet": ["cp2: not met: keepalived runs"]}, "keepalived runs"),
        ({"reply": Reply("does not vote: cp9", "exit code 1")}, "guard: does not vote: cp9"),
        ({"other": ["cp2: another name"]}, "cp2: another name"),
        ({"check": "/bin/false"}, "your health check fails"),
        ({"yes": False, "machine": "cp2"}, "reboot --machine cp2 -y"),
    ],
)
def test_a_refusal(drill, given, words):
    report, hit = drill("reboot", **given)
    assert words in report.stopped
    assert (hit, report.code, report.page) == ([], 1, None)


def test_a_url_that_does_not_work_is_noticed_before_any_machine_is_asked(drill, monkeypatch):
    monkeypatch.setattr(run.Drill, "_each", lambda *_: pytest.fail("it went on"))
    with serving("HTTP/1.1 404 No\r\n\r\n") as port:
        report, _ = drill("plug", url=[f"http://127.0.0.1:{port}/"])
    assert (report.code, "HTTP 404" in report.stopped) == (1, True)


@pytest.mark.parametrize(("query", "words"), [("", "plug --url {} -y"), ("?k=hunter2", "with -y")])
def test_the_next_command_has_the_url_unless_that_may_hold_a_secret(drill, capsys, query, words):
    with serving("HTTP/1.1 200 OK\r\n\r\n") as port:
        url = f"http://127.0.0.1:{port}/"
        report, _ = drill("plug", url=[url + query], yes=False)
    assert report.stopped.endswith(words.format(url))
    assert "hunter2" not in f"{report}{capsys.readouterr()}"


def test_a_url_is_measured_by_its_own_probe_until_it_works_again(monkeypatch, capsys):
    def course_run(self):
        self.record.began = self.record.marks["fault"] = time.monotonic()
        server.answers[:] = [BUSY] * 5 + [OK] * 100_000
        while server.answers[0] is BUSY:
            time.sleep(0.1)
        self.record.away = self.record.marks["healthy"] = time.monotonic()

    monkeypatch.setattr(run.Course, "run", course_run)
    monkeypatch.setattr(run, "BEFORE_S", 0)
    monkeypatch.setattr(run, "WATCH_S", run.AFTER_S + 1)
    monkeypatch.setattr(run, "judge", lambda rack, one: judge(rack, with_api_clients(one)))
    others = SimpleNamespace(probes=lambda _: {}, judge=lambda *_: record().verdicts)
    with answering(*[OK] * 100_000) as server:
        request = run.Request((), None, None, 900, True, False, url=[f"{server.url}?k=hunter2"])
        one = run.Drill(site(), request, Terminal(sys.stdout, sys.stderr))
        one.locks, one.urls = None, [Url(1, request.url[0], server.url, "127.0.0.1")]
        one._measure(others, None, Record(PLUG, "cp1", "cp1", urls=one.urls))
    (asked,) = one.report.outcomes[0].applications
    assert [a.answer for a in asked.attempts].count("ValueError: HTTP 503") == 5
    assert (asked.phases["failure"].bad >= 5, asked.works) == (True, True)
    assert "hunter2" not in f"{asked}{asked.url.probe}{capsys.readouterr()}"


def with_api_clients(one):
    return replace(one, seen=record().seen | one.seen)


def test_a_page_that_can_not_be_written_is_noticed_first(drill, tmp_path):
    report, hit = drill(html=tmp_path / "no/page.html")
    assert (hit, "--html" in report.stopped) == ([], True)


def test_the_controller_does_not_reboot_itself(drill, monkeypatch):
    monkeypatch.setattr(run, "BOOT_ID", "printf 'another boot'")
    report, hit = drill("api", "reboot")
    assert (hit, "this command runs on cp1" in report.stopped) == (["api"], True)


def test_no_fault_follows_one_from_which_the_rack_is_not_back(drill):
    assert drill("reboot", "plug", back=False)[1] == ["reboot"]


@pytest.mark.parametrize(("answers", "caused"), [([True, False], ["vip"]), ([False], [])])
def test_each_fault_needs_its_own_yes(drill, monkeypatch, answers, caused):
    monkeypatch.setattr("sys.stdin", SimpleNamespace(isatty=lambda: True))
    monkeypatch.setattr(Terminal, "confirm", lambda *_: answers.pop(0))
    report, hit = drill(yes=False)
    assert (hit, report.code) == (caused, 1)


def test_dry_causes_nothing(drill):
    report, hit = drill("plug", dry=True, yes=False)
    assert (hit, report.code, report.passed) == ([], 0, False)
    assert report.planned == [{"fault": "plug", "machine": "cp1"}]


def test_a_controller_without_a_way_to_the_vip_is_told_where_to_go(monkeypatch):
    def request(*_):
        raise NeverSentError("timed out")

    monkeypatch.setattr(clients, "from_kubeconfig", str)
    monkeypatch.setattr(
        clients, "Api", lambda *_, **__: SimpleNamespace(request=request, close=str)
    )
    with pytest.raises(StopError, match=r"10.77.0.9:8443 \(timed out\).* in 10.77.0.0/24"):
        clients.Clients(site(), "file")


@pytest.mark.parametrize(
    ("answer", "probe"),
    [("HTTP/1.1 404 No\r\n\r\n", "--any-page"), ("HTTP/1.1 503 No\r\n\r\n", "--port"),
     ("SSH\r\n\r\n", "--port"), ("cut", "--port")],
)  # fmt: skip
def test_the_way_in_is_probed_as_far_as_it_works(answer, probe):
    with serving(answer) as port:
        argv, notes = clients.way_in("127.0.0.1", port)
    assert probe in argv
    assert bool(notes) == (probe == "--port")


def test_a_closed_way_in_is_not_measured():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        argv, (note,) = clients.way_in(*unused.getsockname())
    assert (argv, "not measured" in note) == ([], True)
