"""`status` counts the pods that the failover service has taken out of their Services."""

import json
import subprocess
from dataclasses import replace

import pytest

from deploys.failover.programs.endpoints import REASON, pod_patch
from facts.kubernetes.kubectl import ADMIN
from homelab_tools.status import screen
from homelab_tools.status.judge import judge
from homelab_tools.status.out_of_service import PODS, SLICES, count
from homelab_tools.status.read import Seen
from tests.unit.status.test_status_judge import ASKED, NAMES, NOW, SITE, rack, said


def pod(kind="Ready", status="False", **more):
    conditions = [{"type": kind, "status": status, **more}]
    return {"metadata": {"resourceVersion": "1"}, "status": {"conditions": conditions}}


def endpoint(node, ready):
    return {"nodeName": node, "conditions": {"ready": ready}}


def shown(seen, site=SITE):
    status = judge(site, seen, NOW)
    return "\n".join(screen.lines(status, 100)), json.loads(screen.as_json(status))


def test_only_pods_with_the_services_reason_count():
    out = pod_patch(pod(status="True"), "2027-01-01T00:00:00Z")
    others = [
        pod(),
        pod(reason="x"),
        pod(status="True", reason=REASON),
        pod("x", reason=REASON),
        {},
    ]
    lists = {
        SLICES: [{"endpoints": [endpoint("cp2", False), endpoint("cp3", False)]}],
        f"{PODS}cp2": [out, *others, out],
        f"{PODS}cp3": others,
    }
    assert count(lists.__getitem__, NAMES, REASON) == {"cp2": 2}


def test_no_pods_are_read_of_healthy_or_undeclared_nodes():
    endpoints = [endpoint("cp1", True), {"nodeName": "cp2"}, endpoint("cp3&watch=1", False), {}]
    lists = {SLICES: [{"endpoints": endpoints}, {"endpoints": None}]}
    assert count(lists.__getitem__, NAMES, REASON) == {}


def test_the_sent_program_reports_a_failure_as_no_answer(tmp_path):
    command, parse = ASKED["out_of_service"]
    command = command.replace(ADMIN, str(tmp_path / "missing"))
    output = subprocess.run(["sh", "-c", command], capture_output=True, text=True).stdout
    assert "@@ask out_of_service\n\n@@answer 1 " in output
    with pytest.raises(ValueError, match="Expecting value"):
        parse(output.splitlines())


def test_the_screen_and_the_json_name_them_and_the_health_stays():
    counts = ASKED["out_of_service"][1](said(out_of_service='{"cp2": 3, "cp3": 1}'))
    seen = rack(out_of_service=counts)
    seen["cp1"] = replace(seen["cp1"], out_of_service=None)
    text, report = shown(seen)
    assert "cp2 fell silent, so 3 pods are out of service" in text
    assert "cp3 fell silent, so 1 pod is out of service" in text
    assert (report["pods_out_of_service"], report["healthy"]) == ({"cp2": 3, "cp3": 1}, True)


@pytest.mark.parametrize("counts", [None, {}])
def test_no_answer_differs_from_no_pods(counts):
    text, report = shown(rack(out_of_service=counts) | {"cp3": Seen("No route to host")})
    assert report["pods_out_of_service"] == counts
    assert ("has not said whether a silent node's pods" in text) == (counts is None)
