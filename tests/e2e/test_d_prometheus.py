"""Chapter 13: Prometheus measures what its alerts need, and control planes send the alerts."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

import pytest
import yaml

from homelab.artefacts import starter
from tests.dashboards import has_data, queries
from tests.e2e.support import messages
from tests.e2e.support.platform import ALONE, Platform, install
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

PROXY = "/api/v1/namespaces/prometheus/services/http:prometheus:http/proxy"
# The lab's containers have no hardware of their own. A waiting container exists only sometimes.
ABSENT = re.compile(r"node_(bonding|edac|hwmon|md)_|kube_pod_container_status_waiting_reason")
PATIENCE_S = 900


@pytest.fixture(scope="module", autouse=True)
def prometheus(rig: Rig, platform: Platform) -> Iterator[None]:
    """Prometheus, and a receiver of messages on each control plane."""
    install(platform)
    options = rig.folder / "receiver"
    options.write_text(messages.OPTIONS)
    options.chmod(0o600)
    for name in rig.control_planes:
        messages.start(rig, name)
    inventory = platform.changed("alerts", f", notify={str(options)!r}")
    done = deploy(rig, "alerts", inventory=inventory)
    assert done.returncode == 0, done.output[-3000:]
    with platform.application(*ALONE):  # so the whole default starter runs
        yield
    done = deploy(rig, "alerts-gone", "--data", "disable=notify", inventory=platform.inventory)
    assert done.returncode == 0, done.output[-3000:]


def ask(platform: Platform, query: str) -> list[dict[str, Any]]:
    url = f"{PROXY}/api/v1/query?query={quote(query)}"
    found: list[dict[str, Any]] = json.loads(platform.kubectl(f"get --raw '{url}'"))["data"][
        "result"
    ]
    return found


def test_all_metrics_of_the_alerts_exist(platform: Platform) -> None:
    text = (platform.repository.folder / "prometheus/alerts.yaml").read_text()
    rules = [rule["expr"] for group in yaml.safe_load(text)["groups"] for rule in group["rules"]]
    names = {name for rule in rules for name in re.findall(r"\b(?:node|kube|apiserver)_\w+", rule)}
    needed = {name for name in names if not ABSENT.match(name)}
    assert len(needed) > 8

    def unmet() -> str:
        missing = [name for name in sorted(needed) if not ask(platform, f"count({name})")]
        # the lab's cert-manager is a program of its own, which has no metrics
        others = ask(platform, 'up{namespace!="cert-manager"} == 0')
        down = [found["metric"].get("instance", "") for found in others]
        return " ".join(missing + down)

    wait_for([Condition("all metrics", unmet)], PATIENCE_S)


def test_each_query_of_the_dashboards_has_data(platform: Platform) -> None:
    """Without Grafana, but with the pods of its folder that bring etcd's metrics."""
    file = platform.repository.folder / "prometheus/kustomization.yaml"
    file.write_text(file.read_text().replace("resources:\n", "resources:\n  - ../grafana/etcd\n"))
    platform.push("measure etcd")
    # The suite has one control plane, so etcd has no peer.
    asked = [q for q in queries("rack", "etcd") if not ABSENT.search(q) and "_peer_" not in q]

    def unmet() -> str:
        return "; ".join(query for query in asked if not has_data(ask(platform, query)))

    wait_for([Condition("data for each query", unmet)], PATIENCE_S)


def test_drift_is_clean_with_the_whole_default_starter(platform: Platform) -> None:
    listed = yaml.safe_load((starter.FOLDER / "kustomization.yaml").read_text())["resources"]
    platform.wait_until_synced(*(line.partition("/")[0] for line in listed))
    platform.kubectl("create service loadbalancer web --tcp=80")  # as in docs/network/router.md
    assert platform.drift_findings("alerts") == set()
    platform.kubectl("delete service web")


def test_a_dead_machine_is_reported_once(rig: Rig, platform: Platform) -> None:
    dead = rig.workers[-1]

    def alerts(*beginnings: str) -> Condition:
        """There is one message with a line that begins so."""

        def unmet() -> str:
            found = [text for name in rig.control_planes for text in messages.received(rig, name)]
            lines = [line for text in found for line in text.splitlines()]
            counts = [sum(line.startswith(begin) for line in lines) for begin in beginnings]
            return "" if counts == [1] * len(beginnings) else f"{counts}: {lines[-5:]}"

        return Condition(f"the alert {beginnings}", unmet)

    rig.lab.kill(dead)
    try:
        seconds = wait_for([alerts(f"{dead} is not ready")], PATIENCE_S)
        print(f"the message of the dead machine came after {seconds:.0f} s")
    finally:
        rig.lab.start(dead)
    wait_for([alerts(f"{dead} is not ready", f"over: {dead} is not ready")], PATIENCE_S)
