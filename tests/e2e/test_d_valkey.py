"""Chapter 13: Valkey keeps its data and goes on when the machine of its primary dies."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest

from tests.e2e.support.platform import INGRESS_AND_METRICS, Platform, install
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

CLIENT = """\
apiVersion: v1
kind: Namespace
metadata: {{name: {name}, labels: {{{label}}}}}
---
apiVersion: v1
kind: Pod
metadata: {{name: client, namespace: {name}}}
spec:
  nodeName: {machine}
  containers:
    - name: client
      image: {image}
      command: [sleep, infinity]
      env: [{{name: REDISCLI_AUTH, value: mellon}}]
"""
PATIENCE_S = 300


@pytest.fixture(scope="module", autouse=True)
def valkey(rig: Rig, platform: Platform, healthy: None) -> Iterator[None]:
    """After ``healthy``, which would wait for the ingress that is left out here."""
    install(platform, without=INGRESS_AND_METRICS)
    platform.write_secret("valkey", "password", password="mellon")
    with platform.application("valkey"):
        get = "-n valkey get pod valkey-0 -o jsonpath={.spec.containers[0].image}"
        image, machine = platform.kubectl(get), rig.control_planes[0]
        for name, label in (("friend", "valkey: client"), ("stranger", "")):
            platform.apply(CLIENT.format(name=name, label=label, image=image, machine=machine))
            platform.kubectl(f"-n {name} wait pod client --for=condition=Ready --timeout=50s")
        yield
    platform.kubectl("delete namespace friend stranger", timeout=120)


def ask(platform: Platform, command: str, client: str = "friend") -> str:
    words = f"-n {client} exec client -- timeout 5 valkey-cli -h valkey.valkey {command}"
    return platform.kubectl(f"{words} 2>&1 || :").strip()


def answers(platform: Platform, command: str, expected: str) -> Condition:
    def unmet() -> str:
        said = ask(platform, command)
        return "" if said == expected else said or "no answer"

    return Condition(f"valkey: {command}", unmet)


def test_only_declared_clients_can_connect(platform: Platform) -> None:
    wait_for([answers(platform, "set word before", "OK")], PATIENCE_S)
    assert ask(platform, "get word", client="stranger") != "before"
    without = "-n friend exec client -- env -u REDISCLI_AUTH valkey-cli -h valkey.valkey get word"
    assert "NOAUTH" in platform.kubectl(f"{without} 2>&1 || :")


def test_drift_is_clean(platform: Platform) -> None:
    """But for the two bare pods of this chapter."""
    clients = {f"pod.no-controller/cluster/{name}-client" for name in ("friend", "stranger")}
    assert platform.drift_findings() == clients


def find_primary(rig: Rig, platform: Platform) -> str:
    """The machine of the primary. It is a worker: the tests need the first control plane."""
    ask = "-n valkey exec valkey-0 -c sentinel -- valkey-cli -p 26379 sentinel"
    machine = ""

    def unmet() -> str:
        nonlocal machine
        address = platform.kubectl(f"{ask} get-primary-addr-by-name main").splitlines()[0]
        services = platform.kubectl("-n valkey get services --no-headers").splitlines()
        name = next(line.split()[0] for line in services if line.split()[2] == address)
        get = f"-n valkey get pod {name} -o jsonpath={{.spec.nodeName}}"
        machine = platform.kubectl(get).strip()
        if machine in rig.workers:
            return ""
        time.sleep(5)
        return platform.kubectl(f"{ask} failover main 2>&1 || :")

    wait_for([Condition("the primary is on a worker", unmet)], PATIENCE_S)
    return machine


def test_another_machine_takes_over_with_the_data(rig: Rig, platform: Platform) -> None:
    """All pods are back when the machine is back."""
    dead = find_primary(rig, platform)
    wait_for([answers(platform, "set last word", "OK")], PATIENCE_S)
    time.sleep(2)  # a replica has it, and each disk
    rig.lab.kill(dead)
    try:
        seconds = wait_for([answers(platform, "set word after", "OK")], PATIENCE_S)
        print(f"valkey accepted writes {seconds:.0f} s after {dead} with its primary had died")
        wait_for([answers(platform, "get last", "word")], PATIENCE_S)  # a CoreDNS may be dead too
    finally:
        rig.lab.start(dead)
    ready = "-n valkey get statefulset valkey -o jsonpath={.status.readyReplicas}"

    def unmet() -> str:
        found = ask(platform, "info replication")
        pods = platform.kubectl(ready)
        return "" if pods == "3" and "connected_slaves:2" in found else f"{pods} pods; {found}"

    wait_for([Condition("three pods", unmet), answers(platform, "get word", "after")], PATIENCE_S)
