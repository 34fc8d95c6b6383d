"""A machine or a controller stops answering during a run. Tested with real SSH connections in a
sandbox."""

from __future__ import annotations

import shlex
import sys
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import gevent
import pytest
from pyinfra.api import Config, Inventory, State
from pyinfra.api.exceptions import DeployError
from pyinfra.context import ctx_state

from operations import run
from tests.unit.operations.sandbox import Machine, Output, Sandbox, tool, wait_until
from tests.workstation import Mac

HERE = Path(__file__).parent
REPO = HERE.parents[2]
PYINFRA = Path(sys.executable).parent / "pyinfra"


class Rack:
    """Machines a and b with SSH, and the controllers of the runs."""

    def __init__(self, sandbox: Sandbox, folder: Path) -> None:
        self.sandbox, self.folder = sandbox, folder
        self.a, self.b = (sandbox.machine(name, f"10.9.0.{n}") for n, name in enumerate("ab", 1))
        self.pool = ThreadPoolExecutor()
        self.variables = {"PYTHONPATH": str(REPO)}
        for machine in (self.a, self.b):
            machine.write("/etc/machine-id")
            server = f"{sys.executable} {HERE / 'ssh_machine.py'} {machine.address} {machine.root}"
            log = folder / f"{machine.name}.log"
            said = sandbox.run("sh", "-c", f"setsid {server} >{log} 2>&1 </dev/null &")
            assert said.code == 0, said.err
            port = f"until bash -c ': >/dev/tcp/{machine.address}/22' 2>&-; do sleep 0.1; done"
            assert sandbox.run("sh", "-c", port).code == 0

    def deploy(self, name: str, first: str, limit: int = 30, **data: object) -> Future[Output]:
        """Runs the two steps from the controller ``name``; ``data`` is for the SSH connector."""
        folder = self.folder / name
        folder.mkdir()
        hosts = [
            (m.name, {"ssh_hostname": m.address, "ssh_user": "root", "ssh_password": "any",
                      "ssh_strict_host_key_checking": "no", "ssh_known_hosts_file": "/dev/null",
                      "first": first if m is self.a else "touch /run/first", **data})
            for m in (self.a, self.b)
        ]  # fmt: skip
        (folder / "inventory.py").write_text(f"machines = {hosts!r}\n")
        variables = shlex.join(f"{name}={value}" for name, value in self.variables.items())
        script = (
            f"cd {folder}; export {variables} PYINFRA_PROGRESS=off "
            f"LIMIT_S={limit}; {PYINFRA} --config {REPO}/config.py -y inventory.py "
            # not with exec, because nsenter stops itself together with its child
            f"{HERE / 'contact_deploy.py'} & echo $! >pid; wait $!"
        )
        return self.pool.submit(self.sandbox.run, "sh", "-c", script)

    def signal(self, name: str, signal: str) -> None:
        pid = (self.folder / name / "pid").read_text().strip()
        assert self.sandbox.run("kill", f"-{signal}", pid).code == 0


@pytest.fixture
def rack(sandbox: Sandbox, tmp_path: Path) -> Iterator[Rack]:
    rack = Rack(sandbox, tmp_path)
    yield rack
    sandbox.__exit__()  # kills the remaining processes, so that no thread waits for them
    rack.pool.shutdown()


def has(machine: Machine, file: str) -> bool:
    return machine.path(file).exists()


def test_a_mac_takes_the_locks_and_runs_steps_by_ssh(rack, tmp_path):
    mac = Mac(tmp_path / "mac")
    rack.variables = mac.variables
    said = rack.deploy("laptop", "touch /run/first").result(timeout=100)
    assert (said.code, mac.refused) == (0, []), said.err
    assert has(rack.a, "/run/second")
    assert has(rack.b, "/run/second")


JUMP = """Host *
  ProxyCommand bash -c 'exec 3<>/dev/tcp/%h/%p; cat <&3 & exec cat >&3'
"""


@pytest.mark.parametrize("way", ["", JUMP], ids=["directly", "by a jump host"])
def test_a_step_fails_within_a_minute_after_its_machine_lost_power(
    rack: Rack, tmp_path: Path, way: str
) -> None:
    tool("nft")
    (tmp_path / "config").write_text(way)
    file = str(tmp_path / "config")
    deploy = rack.deploy("laptop", "touch /run/began; sleep 600", ssh_config_file=file)
    wait_until(lambda: has(rack.a, "/run/began"), "the first step began")
    rules = (
        "table inet power { chain off { type filter hook input priority 0; "
        f"ip daddr {rack.a.address} drop; ip saddr {rack.a.address} drop; }}; }}"
    )
    assert rack.sandbox.run("nft", rules).code == 0
    silent = time.monotonic()
    said = deploy.result(timeout=70)
    assert 20 < time.monotonic() - silent < 60
    assert said.code != 0
    assert "a: lost the SSH connection in the step 'Work: first', " in said.err
    assert "Are its power and its network on? Run the same command again" in said.err
    assert "Traceback" not in said.err
    assert has(rack.b, "/run/first")
    assert not has(rack.b, "/run/second")


@pytest.mark.parametrize(("first", "when"), [("hang-up", ""), ("upload", ""), ("upload", "-later")])
def test_the_connection_ends_before_the_machine_has_accepted_the_step(rack, first, when):
    rack.a.write(f"/run/hang-up{when}")
    said = rack.deploy("laptop", first).result(timeout=60)
    assert said.code != 0
    assert "a: lost the SSH connection in the step 'Work: first', " in said.err, said.err
    assert "Traceback" not in said.err


@pytest.mark.parametrize("first", ["sleep 600", "upload"])
def test_a_step_that_hangs_is_given_up(rack: Rack, first: str) -> None:
    said = rack.deploy("laptop", first, _timeout=5).result(timeout=60)
    assert said.code != 0
    assert "a: the step 'Work: first' did not end within 5 s, though the machine" in said.err
    assert "Traceback" not in said.err
    assert not has(rack.b, "/run/second")


def test_a_query_that_hangs_is_given_up(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(run, "ANSWER_S", 0.1)
    inventory = Inventory((["x1"], {}))
    with ctx_state.use(State(inventory, Config())), pytest.raises(DeployError):
        run.ask_all([inventory.get_host("x1")], lambda _: gevent.sleep(9))
    assert "x1: no answer within 0.1 s" in caplog.text


def test_an_unexpected_error_in_a_query_ends_the_run():
    inventory = Inventory((["x1"], {}))
    with ctx_state.use(State(inventory, Config())), pytest.raises(KeyError):
        run.ask_all([inventory.get_host("x1")], lambda there: {}[there.name])


def test_a_suspended_controller_loses_its_locks_and_stops(rack: Rack) -> None:
    deploy = rack.deploy("laptop", "touch /run/began; sleep 8", limit=3)
    wait_until(lambda: has(rack.a, "/run/began"), "the first step began")
    taken = "flock -n /etc/machine-id true"
    assert rack.a.sh(taken).code == 1
    rack.signal("laptop", "STOP")
    wait_until(lambda: rack.a.sh(taken).code == 0, "the lock is free", seconds=10)
    wait_until(lambda: rack.b.sh(taken).code == 0, "the lock is free", seconds=10)
    rack.signal("laptop", "CONT")
    said = deploy.result(timeout=60)
    assert said.code != 0
    assert "a, b: this run no longer holds the lock" in said.err
    assert "stops before the step 'Work: second'" in said.err
    assert "Traceback" not in said.err
    assert not has(rack.a, "/run/second")


def test_of_two_runs_one_gets_all_locks_and_the_other_none(rack: Rack) -> None:
    """The heartbeats keep the locks beyond their time limit."""
    runs = [rack.deploy(name, "sleep 12", limit=3) for name in ("laptop", "desktop")]
    refused, done = sorted((run.result(timeout=100) for run in runs), key=lambda said: -said.code)
    assert done.code == 0, done.err
    assert refused.code != 0
    assert "a: another deploy is running (homelab-deploy-by-" in refused.err
    assert "-since-20" in refused.err
    assert "b: another deploy" not in refused.err
    assert has(rack.b, "/run/second")


@pytest.mark.parametrize(("parallel", "order"), [(1, "aabb"), (2, "abab")])
def test_machines_are_asked_in_turns_only_on_demand(parallel, order):
    inventory = Inventory((["a", "b"], {}))
    state, seen = State(inventory, Config(PARALLEL=parallel)), []

    def ask(there):
        seen.append(there.name)
        gevent.sleep(0.01)
        seen.append(there.name)

    with ctx_state.use(state):
        run.ask_all([inventory.get_host(name) for name in "ab"], ask)
    assert "".join(seen) == order
