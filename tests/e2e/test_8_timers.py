"""Chapter 8: the machines install Debian's updates by themselves, one at a time."""

from __future__ import annotations

import json
from collections.abc import Iterator
from datetime import datetime, timedelta

import pytest

from deploys.unattended.documents import AUTHORITY, NAMESPACE
from deploys.unattended.jobs import HEADER, TURNS, UPDATES
from deploys.unattended.operations import KUBECTL
from homelab import shell
from homelab.documents.job import STAMPS
from homelab.site import derived
from homelab.site.weekly import DAYS
from operations import lock
from tests.e2e.support import messages, sites
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import until_clean
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for
from tests.e2e.test_8_patch import boots, offered

__all__ = ["offered"]
pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

TURN_S = 420
AT_ONCE = f"/run/systemd/system/{TURNS}.service.d"


@pytest.fixture(scope="module")
def declared(rig: Rig, offered: list[str]) -> Iterator[str]:
    """The inventory of a lab whose window is open, and whose timers wait for the next week."""
    now = datetime.fromisoformat(rig.root(rig.nodes[0], "date +%FT%T").strip())
    begin, end = now - timedelta(minutes=5), now + timedelta(hours=2)
    window, options = f"{DAYS[begin.weekday()]} {begin:%H:%M}-{end:%H:%M}", rig.folder / "receiver"
    options.write_text(messages.OPTIONS)
    options.chmod(0o600)
    receivers = [name for name in rig.control_planes if name not in offered]
    for name in receivers:
        messages.start(rig, name)
    inventory = sites.changed(rig, "timers", f"updates={window!r}, notify={str(options)!r}")
    done = deploy(rig, "timers", inventory=inventory)
    assert done.returncode == 0, done.output[-3000:]
    yield str(inventory)
    for name in receivers:
        messages.stop(rig, name)


def holder(rig: Rig) -> str:
    get = f"{KUBECTL} get lease turn --ignore-not-found -o jsonpath={{.spec.holderIdentity}}"
    return rig.root(rig.control_planes[0], get)


def states(rig: Rig) -> dict[str, str]:
    items = json.loads(rig.root(rig.control_planes[0], f"{KUBECTL} get configmaps -ojson"))["items"]
    found = {item["metadata"]["name"]: item.get("data", {}).get("state") for item in items}
    return {name.removeprefix("machine-"): state for name, state in found.items() if state}


def cordoned(rig: Rig) -> list[str]:
    with Cluster(rig) as cluster:
        return [name for name, node in cluster.nodes().items() if node.spec.unschedulable]


def until(what: str, read, wanted) -> None:
    wait_for([Condition(what, lambda: "" if (found := read()) == wanted else repr(found))], TURN_S)


@pytest.mark.usefixtures("declared")
def test_a_workers_token_is_good_for_its_own_request_only(rig: Rig) -> None:
    worker, other = rig.workers[0], rig.control_planes[0]
    own = f"/api/v1/namespaces/{NAMESPACE}"
    curl = f"curl -s -o /dev/null -w '%{{http_code}}' --cacert {AUTHORITY} -H @{HEADER}"
    patch = "-X PATCH -H 'Content-Type: application/merge-patch+json' -d {}"
    wanted = {
        (patch, f"{own}/configmaps/machine-{worker}"): "200",
        (patch, f"{own}/configmaps/machine-{other}"): "403",
        (patch, f"/api/v1/nodes/{other}"): "403",
        (patch, f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases/turn"): "403",
        ("", f"{own}/secrets/machine-{other}"): "403",
        ("", "/api/v1/secrets"): "403",
        ("", "/api/v1/pods"): "403",
    }
    url = derived.api_url(rig.site)
    assert {key: rig.root(worker, f"{curl} {key[0]} {url}{key[1]}") for key in wanted} == wanted


@pytest.mark.usefixtures("declared")
def test_one_at_a_time_and_none_while_one_stays_off(rig: Rig, offered: list[str]) -> None:
    (plane, worker), (first, _, last), before = offered, rig.control_planes, boots(rig)
    rig.root(first, f"systemd-run -q --collect --unit=deploy flock {lock.FILE} sleep {TURN_S}")
    for name in rig.nodes:
        rig.root(name, f"systemctl start --no-block {UPDATES}")
    until("both ask", lambda: states(rig), {plane: "asks", worker: "asks"})
    rig.root(first, f"systemctl start --no-block {TURNS}")
    assert holder(rig) == ""
    rig.root(first, "systemctl stop deploy")

    until("the worker reboots", lambda: rig.lab.state(worker), "off")  # Docker leaves it off
    try:
        old = json.dumps({"spec": {"acquireTime": "2020-01-01T00:00:00.000000Z"}})
        rig.root(first, f"{KUBECTL} patch lease turn --type=merge -p '{old}'")
        rig.root(
            last,
            f"""mkdir -p {AT_ONCE}
printf '[Service]\\nEnvironment=NOTIFY_AFTER=1\\n' >{AT_ONCE}/1.conf
systemctl daemon-reload; systemctl restart {TURNS}; rm -r {AT_ONCE}; systemctl daemon-reload""",
            timeout=180,
        )
        (message,) = messages.received(rig, last)
        assert f"{worker} has had the turn for updates since 2020-01-01" in message
        assert (holder(rig), cordoned(rig)) == (worker, [worker])
        assert states(rig) == {plane: "asks", worker: "go"}
    finally:
        rig.lab.start(worker)
    until("the worker ends its turn", lambda: states(rig).get(worker), None)
    rig.root(first, f"systemctl restart --no-block {TURNS}")  # saves the pause after its failure

    until("the control plane reboots", lambda: rig.lab.state(plane), "off")
    try:
        assert (holder(rig), cordoned(rig)) == (plane, [plane])
    finally:
        rig.lab.start(plane)
    until("all turns have ended", lambda: (holder(rig), states(rig)), ("", {}))
    assert cordoned(rig) == []
    after = boots(rig)
    assert {name for name in rig.nodes if after[name] != before[name]} == {*offered}
    for name in offered:
        assert rig.root(name, "dpkg-query -W -f '${Version}' tea") == "2"
    wait_until_healthy(rig)


@pytest.mark.usefixtures("declared")
def test_the_first_control_plane_is_killed_in_its_own_turn_and_converges(rig: Rig) -> None:
    first, hook = rig.control_planes[0], "/etc/apt/apt.conf.d/99kill"
    rig.root(first, shell.script("tests/e2e/support/publish.sh"))
    rig.root(
        first,
        f"""echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
echo 'DPkg::Post-Invoke {{"rm {hook}; systemctl kill -s KILL {UPDATES}; sleep 9";}};' >{hook}
systemctl start --no-block {UPDATES} {TURNS}""",
    )
    result = f"systemctl show -P Result {UPDATES}; systemctl show -P SubState {UPDATES} keepalived"
    until("the kill", lambda: rig.root(first, result).split(), ["signal", "auto-restart", "dead"])
    assert (holder(rig), cordoned(rig)) == (first, [first])
    rig.root(first, f"systemctl restart --no-block {UPDATES}")  # saves the pause
    until("it reboots", lambda: rig.lab.state(first), "off")
    rig.lab.start(first)
    until("its turn has ended", lambda: (holder(rig), states(rig)), ("", {}))
    assert cordoned(rig) == []
    wait_until_healthy(rig)


def test_drift_reports_a_failed_job_and_a_lost_right(rig: Rig, declared: str) -> None:
    worker, first = rig.workers[-1], rig.control_planes[0]
    rig.root(first, f"{KUBECTL} delete rolebinding machine-{worker}")
    failed = f"touch -c -d '1 hour ago' {STAMPS}/{UPDATES}.failed"
    rig.root(worker, f"systemctl restart {UPDATES}; {failed}", timeout=180)
    found = until_clean(rig, 0, inventory=declared).ids
    of_the_test = {one for one in found if one.startswith("packages.foreign-source/")}
    assert {tuple(one.split("/")[:2]) for one in found - of_the_test} == {
        ("job.failed", worker),
        ("updates.live", worker),
    }


@pytest.mark.usefixtures("declared")
def test_without_the_setting_nothing_is_left(rig: Rig) -> None:
    done = deploy(rig, "timers-gone", "--data", "disable=notify,updates")
    assert done.returncode == 0, done.output[-3000:]
    find = "find /etc /usr/local/lib/homelab /var/lib/homelab -path '*homelab*updates*'"
    for name in rig.nodes:
        assert rig.root(name, f"{find}; systemctl list-units -aq '{UPDATES}*'") == ""
    get = f"{KUBECTL} get namespace {NAMESPACE} --ignore-not-found -o name"
    until("the rights are gone", lambda: rig.root(rig.control_planes[0], get), "")
