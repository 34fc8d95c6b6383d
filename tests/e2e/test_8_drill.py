"""Chapter 8: `homelab drill`, with the lab's power switch in place of the owner's hand."""

import json
import os
import signal
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest

from deploys.host.operations.power import BOOT_ID
from homelab import shell
from homelab.installation import python
from homelab.site import derived
from homelab_tools.drill import faults, scripts
from homelab_tools.lab.paths import REPO
from tests.e2e.support import balancers
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.rig import INVENTORY
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

# A busy computer may miss a target. Without a takeover, an outage would be as long as the fault.
TOO_LONG_S = faults.HOLD_S - 2


class Drill:
    def __init__(self, process):
        self.process, self.said = process, ""

    def until(self, words):
        for line in self.process.stderr:
            print(line, end="")
            self.said += line
            if words and words in line:
                return
        assert not words, f"it has ended without {words!r}"

    def report(self, *codes):
        self.until("")
        found = json.load(self.process.stdout)
        assert self.process.wait() in codes
        return found


@contextmanager
def drill(rig, *words):
    with subprocess.Popen(
        [*python("homelab_tools.cli"), "drill", "--json", *words], cwd=REPO, text=True,
        env={**os.environ, **rig.environment, "HOMELAB_INVENTORY": INVENTORY},
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        start_new_session=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    ) as process:  # fmt: skip
        try:
            yield Drill(process)
        finally:
            process.kill()


def api_server(rig, machine):
    """Its process id, and whether it stands still."""
    find = shell.script("homelab/static_pods.sh") + "pid=$(static_pod_pids kube-apiserver)\n"
    pid, _, state = rig.root(machine, f"{find}cut -d ' ' -f 1-3 /proc/$pid/stat").split()
    return pid, state == "T"


def survived(fault):
    assert "healthy" in fault["moments"], fault
    assert [note for note in fault["notes"] if "confirmed writes are stored" in note], fault
    for name in ("vip", "reads", "writes"):
        assert fault["clients"][name]["over"]
        assert fault["clients"][name]["outage"] < TOO_LONG_S, fault
    assert fault["clients"]["ingress"]["attempts"]


def nothing_is_left(rig, machine):
    left = f"systemctl list-units --plain --no-legend '{scripts.TIMER}*' 'homelab-keepalived*'"
    assert rig.root(machine, left) == ""


def test_a_balancer_that_could_not_take_over_is_refused(rig):
    holder = balancers.holder(rig)
    other = next(name for name in rig.control_planes if name != holder)
    rig.root(other, "systemctl stop keepalived")
    try:
        with drill(rig, "-y") as run:
            report = run.report(1)
    finally:
        rig.root(other, "systemctl start keepalived")
    assert f"{other}: not met: keepalived runs" in report["stopped"]
    assert (report["faults"], report["page"], report["passed"]) == ([], None, False)
    assert balancers.holder(rig) == holder


def test_without_a_terminal_nothing_happens(rig):
    holder = balancers.holder(rig)
    with drill(rig, "vip") as run:
        assert run.report(1)["stopped"].endswith("drill vip -y")
    assert balancers.holder(rig) == holder


def test_the_vip_moves_and_an_api_server_stops(rig):
    first = balancers.holder(rig)
    with drill(rig, "-y") as run:
        run.until("The fault lasts")
        assert balancers.holder(rig) != first
        report = run.report(0, 2)
    moved, stopped = report["faults"]
    assert (moved["machine"], stopped["machine"]) == (first, moved["vip"]["after"])
    for fault in (moved, stopped):
        survived(fault)
        nothing_is_left(rig, fault["machine"])
    assert Path(report["page"]).read_text().count("<svg") >= 2


def test_the_machine_undoes_the_fault_of_a_killed_controller(rig):
    machine = rig.control_planes[-1]
    pid, _ = api_server(rig, machine)
    with drill(rig, "api", "-y", "--machine", machine) as run:
        run.until("The fault lasts")
        run.process.kill()
    assert api_server(rig, machine) == (pid, True)
    goes_on = Condition("it goes on", lambda: "stopped" * api_server(rig, machine)[1])
    wait_for([goes_on], faults.UNDO_S + 10)
    assert api_server(rig, machine) == (pid, False)
    wait_until_healthy(rig)
    nothing_is_left(rig, machine)


def test_ctrl_c_undoes_the_fault_at_once(rig):
    holder = balancers.holder(rig)
    with drill(rig, "vip", "api", "-y") as run:
        run.until("The fault lasts")
        os.killpg(run.process.pid, signal.SIGINT)
        report = run.report(130)
    assert rig.root(holder, "systemctl is-active keepalived") == "active\n"
    nothing_is_left(rig, holder)
    assert [fault["passed"] for fault in report["faults"]] == [False]
    assert "Interrupted" in Path(report["page"]).read_text()


def test_a_plug_is_pulled(rig):
    holder = balancers.holder(rig)
    with drill(rig, "plug", "-y", "--url", f"http://{derived.dmz_address(rig.site)}/") as run:
        run.until(f"Pull the power plug of {holder}")
        with drill(rig, "--dry") as second:
            assert "another drill is running" in second.report(1)["stopped"]
        rig.lab.kill(holder)
        try:
            run.until("Plug it in again now")
        finally:
            rig.lab.start(holder)
        (fault,) = run.report(0, 2)["faults"]
    survived(fault)
    assert fault["vip"]["after"] != holder
    assert fault["clients"]["vip"]["failed"]
    (asked,) = fault["urls"]
    assert asked["failure"]["attempts"] > asked["failure"]["bad"] > 0, asked
    assert asked["return"]["over"], asked


def test_a_machine_reboots(rig):
    holder = balancers.holder(rig)
    boot = rig.root(holder, BOOT_ID)
    url = f"http://{derived.dmz_address(rig.site)}/"  # the workload
    with drill(rig, "reboot", "-y", "--url", f"{url}?token=hunter2") as run:
        run.until(f"Waiting for {holder}")
        wait_for([Condition("it is off", lambda: "on" * (rig.lab.state(holder) != "off"))], 180)
        rig.lab.start(holder)  # Docker leaves it off
        (fault,) = run.report(0, 2)["faults"]
    survived(fault)
    assert rig.root(holder, BOOT_ID) != boot
    (asked,) = fault["urls"]
    assert asked["url"] == f"{url}?…"
    for phase in ("failure", "return"):
        assert asked[phase]["over"], asked
        assert asked[phase]["attempts"] > asked[phase]["bad"], asked
    assert "hunter2" not in run.said + json.dumps(fault)


def test_the_wrong_plug_is_pulled_and_its_machine_stays_off(rig):
    wrong = rig.workers[-1]
    with drill(rig, "plug", "vip", "-y", "--wait", "15") as run:
        run.until("Pull the power plug")
        rig.lab.kill(wrong)
        try:
            report = run.report(1)
            with drill(rig, "-y") as second:
                assert "is not healthy" in second.report(1)["stopped"]
        finally:
            rig.lab.start(wrong)
    assert f"Pull no other plug: {wrong} went silent" in run.said
    (fault,) = report["faults"]
    assert fault["findings"][0].startswith(f"{wrong} has not come back")
    wait_until_healthy(rig)
