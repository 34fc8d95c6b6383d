"""What the users of an application see when a node fails: docs/applications/failover.md.

A lab with workers measures those, and a lab without measures machines that do everything.
"""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from bench.results import FOLDER
from bench.tables import KEPT, PATHS
from deploys.failover.conditions import pods_serve_again
from deploys.failover.documents import SERVICE
from homelab.site import derived
from tests.e2e.support import looking, maintenance
from tests.e2e.support.application import Application
from tests.e2e.support.fencing import lead_everything, until
from tests.e2e.support.health import RENEWED_S, wait_until_healthy
from tests.e2e.support.power import boots, starting_again
from tests.e2e.support.pyinfra import DEPLOY_S
from tests.e2e.support.report import REGRESSION, Report

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

OFF_S = 90
BACK_S = 12
ROWS = {
    "worker": ("a worker", 2.5),
    "announcer": ("the worker that announces the LoadBalancer addresses", 5),
    "leader": ("one of three machines, with the VIP, all leaders and the addresses", 8),
}


@pytest.fixture(scope="module")
def application(rig):
    application = Application(rig)
    application.install()
    return application


@pytest.fixture(scope="module")
def report(rig):
    return Report(rig, FOLDER, "failover", "From the first bad request to the last")


def arrange(rig, application, row):
    """Give a node the pods and the duties of this row, and return its name."""
    victim = rig.nodes[-1]
    wait_until_healthy(rig, heard_s=RENEWED_S)
    application.control_gateways_from(victim)
    application.share_with(victim)
    if row == "leader":
        lead_everything(rig, victim)
    application.announce_from(rig.nodes[-2] if row == "worker" else victim)
    return victim


def cut_power(rig, application, row):
    """Return the figures of one power cut, and of the node's return."""
    victim = arrange(rig, application, row)
    with application.watched(f"{row}-{time.monotonic():.0f}", victim) as watched:
        began = time.monotonic()
        rig.lab.kill(victim)
        time.sleep(OFF_S)
        started = time.monotonic()
        rig.lab.start(victim)
        wait_until_healthy(rig)
        application.wait_until_whole()
        time.sleep(5)
        off, back = watched.bad(began, started), watched.bad(started, time.monotonic() - 1.1)
        print(f"\n{row}: bad requests began at {watched.errors(began)}")
    assert all(one.over for one in back.values()), back
    return {
        **{path: round(one.seconds, 2) for path, one in off.items()},
        **{f"{path} bad": one.bad for path, one in off.items()},
        f"{KEPT} slowest": round(off[KEPT].slowest, 1),
        **{f"{path} return": round(one.seconds, 2) for path, one in back.items()},
        **{f"{path} return bad": one.bad for path, one in back.items()},
    }


def measure(rig, application, report, repeats, row):
    title, target = ROWS[row]
    runs = []
    for _ in range(repeats):
        runs.append(cut_power(rig, application, row))
        report.put(row, title, dict.fromkeys(PATHS, target), runs[-1])
    assert all(run[path] <= REGRESSION * target for run in runs for path in PATHS), runs


def measure_stock(rig, application, report, repeats, row):
    """Kubernetes' timers decide these figures, and they have no target, so three runs suffice."""
    with application.without_fast_failover():
        for _ in range(min(repeats, 3)):
            run = cut_power(rig, application, row)
            report.put(f"{row}-stock", f"{ROWS[row][0]}, without fast failover", {}, run)
            assert run["Service"] > 30, "these probes can't see a dead pod"


def test_the_gateway_ends_its_connections_to_a_dead_pod(rig, application):
    """Without keepalive, they end with 504 after 15 s. A pod that is only slow keeps its own."""
    victim = arrange(rig, application, "worker")
    with ThreadPoolExecutor() as pool:
        asked = pool.submit(application.ask_slowly(rig.nodes[-2], seconds=13))
        time.sleep(3)
        rig.lab.cut(victim)
        try:
            answers = asked.result()
        finally:
            rig.lab.heal(victim)
    print(f"\nthe cable was cut after 3 s; the answers and their seconds: {sorted(answers)}")
    assert {status for status, _ in answers} == {200, 503}


@pytest.mark.parametrize("row", ["worker", "announcer"])
def test_a_worker_loses_power(rig, application, report, repeats, row):
    measure(rig, application, report, repeats, row)


def test_a_worker_loses_power_without_the_service(rig, application, report, repeats):
    measure_stock(rig, application, report, repeats, "worker")


def test_a_leader_loses_power(rig, application, report, repeats):
    measure(rig, application, report, repeats, "leader")


def test_a_leader_loses_power_without_the_service(rig, application, report, repeats):
    measure_stock(rig, application, report, repeats, "leader")


@pytest.mark.parametrize("seconds", [2.5, 8, 20])
def test_a_healthy_node_serves_again_although_the_services_have_died(
    rig, application, targets, seconds
):
    victim = arrange(rig, application, "worker")
    rig.lab.cut(victim)
    try:
        time.sleep(seconds)
    finally:
        healed = rig.lab.heal(victim)
    try:
        for plane in rig.control_planes:
            rig.root(plane, f"systemctl stop {SERVICE}")
        until("kubelet has made its pods ready", lambda: not application.taken_out(), 120)
        took = time.monotonic() - healed
        said = [rig.root(p, f"journalctl -u {SERVICE} -S -1min") for p in rig.control_planes]
    finally:
        for plane in rig.control_planes:
            rig.root(plane, f"systemctl start {SERVICE}")
    assert f"{victim} is silent: default/web-" in "".join(said)
    targets.compare(f"pods are ready again after {seconds} s without a cable", took, BACK_S)


def test_status_names_the_node(rig, application):
    victim = arrange(rig, application, "worker")
    rig.lab.cut(victim)
    try:
        until("its pods are out of service", application.taken_out, 10)
        said = looking.homelab(rig, "status", code=None, inventory=application.inventory)
    finally:
        rig.lab.heal(victim)
    assert [line for line in said.splitlines() if victim in line and "out of service" in line]


def test_the_health_check_after_a_network_change_waits_for_the_pods(rig, application):
    victim = arrange(rig, application, "worker")
    check = f"({pods_serve_again(derived.machine(rig.site, victim)).probe}) >/dev/null; echo $?"
    assert rig.root(victim, check).strip() == "0"
    rig.root(victim, "systemctl stop kubelet")  # so that the pods stay out for long enough
    try:
        rig.lab.cut(victim)
        until("its pods are out of service", application.taken_out, 10)
        rig.lab.heal(victim)
        assert rig.root(victim, check).strip() == "1"
    finally:
        rig.lab.heal(victim)
        rig.root(victim, "systemctl start kubelet")
    until("the check passes", lambda: rig.root(victim, check).strip() == "0", 60)


def test_an_idle_service_needs_little_cpu_time(rig, targets):
    def used():
        pid = f"$(systemctl show --value -p MainPID {SERVICE})"
        return int(rig.root(rig.control_planes[0], f"cat /proc/{pid}/schedstat").split()[0]) / 1e9

    before, began = used(), time.monotonic()
    time.sleep(30)
    share = (used() - before) / (time.monotonic() - began)
    assert share > 0
    targets.compare("an idle service", 100 * share, 2, "% of a core")


def planned(rig, application, report, command, title):
    """Measure a command of the toolkit."""
    wait_until_healthy(rig)
    with application.watched(command) as watched:
        began = time.monotonic()
        options = {"inventory": application.inventory, "timeout": DEPLOY_S}
        print(looking.homelab(rig, command, "-y", **options))
        time.sleep(2)
        seen = watched.bad(began, time.monotonic() - 1.1)
        print(f"\nbad requests began at {watched.errors(began)}")
    bad = {f"{path} bad": one.bad for path, one in seen.items()}
    report.put(command, title, dict.fromkeys(bad.keys() - {f"{KEPT} bad"}, 0), bad)
    assert all(one.over for one in seen.values()), seen


def test_a_patch_with_reboots(rig, application, report):
    """Two probes run on the first node, so the two others reboot."""
    before, last = boots(rig), arrange(rig, application, "leader")
    with maintenance.own_sources(rig), starting_again(rig):
        for name in rig.nodes[1:]:
            maintenance.offer_update(rig, name)
        planned(rig, application, report, "patch", "a patch that reboots two of three machines")
    assert boots(rig)[last] != before[last]


def test_an_upgrade(rig, application, report):
    """There is no way back, so it is the last test."""
    newer = maintenance.declare_newer(rig)
    planned(rig, application, report, "deploy", f"an upgrade of three machines to {newer}")
    assert set(maintenance.kubelets(rig).values()) == {newer}
