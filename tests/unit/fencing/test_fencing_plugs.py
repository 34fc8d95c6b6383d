"""Smart plugs, and `wake` with them."""

import io
import subprocess
import sys
from dataclasses import replace

import pytest

from deploys.fencing.programs import Failure
from deploys.fencing.programs.switch import Switch
from homelab.site import PowerSwitch
from homelab_tools import ssh
from homelab_tools.fence import power_on, verified
from homelab_tools.screens.terminal import Terminal
from tests.power_switches import Plug
from tests.unit.drill.drill_sites import site
from tests.unit.operations.sandbox import tool

PASSWORD = 'ge heim&"=ü'


@pytest.fixture(params=["tasmota", "shelly1", "shelly2"])
def pair(request):
    with Plug(request.param, password=PASSWORD) as plug:
        yield plug, Switch(request.param.rstrip("12"), "127.0.0.1", plug.port, password=PASSWORD)


def test_off_and_on(pair):
    plug, switch = pair
    switch.set(False)
    assert (switch.is_on(), plug.back_s) == (False, 0)
    switch.set(True)
    switch.set(False, 60)
    assert not switch.is_on()
    assert plug.changes == [False, True, False]
    assert plug.back_s == (48 if plug.kind == "tasmota" else 60)  # each read ends one of its delays


def test_a_plug_stays_off_when_its_timer_is_ended(pair):
    plug, switch = pair
    switch.set(False, 60)
    assert plug.has_timer()
    switch.keep_off()
    assert (plug.has_timer(), plug.changes) == (False, [False])


def test_a_shelly_that_keeps_its_timer_is_noticed():
    with Plug("shelly2") as plug:
        switch, plug.keeps_timer = Switch("shelly", "127.0.0.1", plug.port), True
        switch.set(False, 60)
        with pytest.raises(Failure, match="keeps its timer"):
            switch.keep_off()


def test_a_tasmota_with_its_own_words_is_not_guessed():
    with Plug("tasmota") as plug:
        plug.words = ("0", "1")
        with pytest.raises(Failure, match="Backlog StateText1 OFF; StateText2 ON"):
            Switch("tasmota", "127.0.0.1", plug.port).is_on()


@pytest.mark.parametrize("options", [{}, {"cipher": "3"}])
def test_a_slow_bmc_is_told_to_name_its_cipher(options, tmp_path, monkeypatch):
    (agent := tmp_path / "fence_ipmilan").write_text("#!/bin/sh\nsleep 30\n")
    agent.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr("deploys.fencing.programs.switch.AGENT_S", 0.1)
    with pytest.raises(Failure, match="does not answer within") as raised:
        Switch("fence_ipmilan", "127.0.0.1", options=options).is_on()
    assert ('options={"cipher": "3"}' in str(raised.value)) == (not options)


def test_no_doubtful_answer_counts_as_off(pair, monkeypatch):
    plug, switch = pair
    monkeypatch.setattr("time.sleep", bool)

    def refused(one):
        with pytest.raises(Failure) as failure:
            one.set(False)
        assert "heim" not in str(failure.value)
        return str(failure.value)

    assert "password" in refused(replace(switch, password="heim"))
    assert "plug" in refused(replace(switch, plug=2)).partition("; check")[2]
    plug.stuck = True
    assert "is not off" in refused(switch)
    plug.dead = True
    assert "does not answer" in refused(switch)
    assert plug.changes == []


def test_another_plug_at_the_same_address_is_noticed(pair):
    plug, switch = pair
    switch.require_device(device := switch.device())
    plug.mac = "02:00:00:00:00:02"
    with pytest.raises(Failure, match="another device"):
        switch.require_device(device)


def test_a_shelly_without_a_free_nonce_is_asked_once_more(monkeypatch):
    waits = []
    monkeypatch.setattr("time.sleep", waits.append)
    with Plug("shelly2", password=PASSWORD) as plug:
        switch = Switch("shelly", "127.0.0.1", plug.port, password=PASSWORD)
        plug.refusals = [429]
        switch.set(False)
        assert (plug.changes, sum(waits) > 2) == ([False], True)
        plug.refusals = [429] * 2
        with pytest.raises(Failure, match=r"HTTP 429$"):
            switch.is_on()


def test_a_shelly_with_https_needs_its_port(tmp_path, monkeypatch):
    with Plug("shelly2") as plug:
        plug.refusals = [307]
        with pytest.raises(Failure, match="write ipport=443"):
            Switch("shelly", "127.0.0.1", plug.port).is_on()
    pem = tmp_path / "pem"
    key = ("-newkey", "ed25519", "-nodes", "-keyout", pem, "-out", pem)
    subprocess.run([tool("openssl"), "req", "-x509", "-subj", "/CN=shelly", *key], check=True)
    with Plug("shelly2", password=PASSWORD, pem=pem) as plug:
        monkeypatch.setattr("deploys.fencing.programs.switch.HTTPS", plug.port)
        Switch("shelly", "127.0.0.1", plug.port, password=PASSWORD).set(False)
        assert plug.changes == [False]


def test_the_mock_agrees_with_curl_on_digest_authentication():
    with Plug("shelly2", password="a") as plug:
        url = f"http://127.0.0.1:{plug.port}/relay/0?turn=off"
        subprocess.run([tool("curl"), "-sf", "--noproxy", "*", "--digest", "-uadmin:a", url])
        assert plug.changes == [False]


@pytest.mark.parametrize(
    ("given", "changes"),
    [
        ({}, [False, True]),
        ({"has_power": False}, [True]),
        ({"agrees": False}, []),
        ({"device": None}, []),
        ({"device": "another"}, []),
        ({"moved": True}, []),
        ({"answers": [True]}, []),
        ({"answers": [False, True]}, []),  # while the question waits
        ({"reply": ssh.Reply("", "Permission denied (publickey).")}, []),
        ({"reply": ssh.Reply("answering: 10.77.0.14")}, []),
    ],
)
def test_wake_cuts_only_the_verified_power_of_a_silent_machine(
    tmp_path, monkeypatch, given, changes
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sys.stdin", io.StringIO())
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True)
    monkeypatch.setattr(power_on.time, "sleep", bool)
    monkeypatch.setattr(Terminal, "confirm", lambda *_: given.get("agrees", True))
    monkeypatch.setattr(ssh, "login_of", lambda machine: machine.name)
    silent = ssh.Reply("", "No route to host")
    monkeypatch.setattr(
        ssh, "run", lambda n, *_: given.get("reply", silent) if n == "cp1" else silent
    )
    with Plug("tasmota") as plug:
        plug.on, answers = given.get("has_power", True), iter(given.get("answers", [False] * 2))
        *planes, w1 = site().machines
        w1 = w1.replace(power=PowerSwitch(agent="tasmota", address="127.0.0.1", ipport=plug.port))
        rack = site().replace(machines=(*planes, w1))
        if device := given.get("device", plug.mac):
            verified.record(
                rack, w1.replace(address="10.77.0.99") if "moved" in given else w1, device
            )
        started = power_on.offer(rack, lambda _: next(answers), Terminal(sys.stdout, sys.stderr))
    assert (plug.changes, started) == (changes, ["w1"] * bool(changes))
