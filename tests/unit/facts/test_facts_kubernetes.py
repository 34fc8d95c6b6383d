"""kubelet, the records of kubeadm in the cluster, and pods."""

from __future__ import annotations

import json

import pytest

from facts import platform
from facts.kubernetes import api_get, kubeadm_state, kubelet, pods
from tests.unit.facts.fact_captures import capture


def test_a_kubelet_that_runs() -> None:
    found = kubelet.parse(capture("kubelet-running"))
    assert (found.healthy, found.health) == (True, "ok")
    assert found.unit is not None
    assert found.unit.running
    assert found.config is not None
    assert found.config["cgroupDriver"] == "systemd"
    assert found.flags is not None
    assert "--container-runtime=remote" in found.flags


def test_a_kubelet_that_was_stopped() -> None:
    found = kubelet.parse(capture("kubelet-stopped"))
    assert found.healthy is None
    assert "refused" in found.unread["health"]
    assert found.unit is not None
    assert not found.unit.running
    assert found.config is not None


def test_a_machine_before_kubeadm() -> None:
    found = kubelet.parse(capture("kubelet-absent"))
    assert found.unit is not None
    assert not found.unit.exists
    assert (found.config, found.flags) == (None, None)
    assert set(found.unread) == {"health"}


def test_an_unhealthy_kubelet() -> None:
    lines = capture("kubelet-running")
    at = lines.index("ok")
    head = next(i for i, line in enumerate(lines) if line.startswith("HTTP/1."))
    lines[head], lines[at] = "HTTP/1.0 500 Internal Server Error", "[-]syncloop failed"
    found = kubelet.parse(lines)
    assert (found.healthy, found.health) == (False, "[-]syncloop failed")


def test_kubeadms_records_in_the_cluster() -> None:
    found = kubeadm_state.parse(capture("kubeadm-cluster"))
    assert not found.unread
    assert found.endpoint == "api.homelab.home.arpa:8443"
    assert found.cluster_version == found.server_version == "v1.36.4"
    assert found.api_version == "kubeadm.k8s.io/v1beta4"
    assert found.cluster is not None
    assert found.cluster["networking"]["podSubnet"] == "10.244.0.0/16"


def test_a_machine_that_belongs_to_no_cluster() -> None:
    found = kubeadm_state.parse(capture("kubeadm-no-cluster"))
    assert found.cluster is None
    assert "admin.conf" in found.unread["config"]


def test_a_cluster_that_kubeadm_did_not_make() -> None:
    lines = capture("kubeadm-cluster")
    start = lines.index("@@ask server")
    found = kubeadm_state.parse(["@@ask config", "@@answer 4 HTTP 404 Not Found", *lines[start:]])
    assert found.cluster is None
    assert not found.unread
    assert found.server_version == "v1.36.4"


def test_a_document_of_another_kind_is_refused() -> None:
    lines = [line.replace("kind: ClusterConfiguration", "kind: Else")
             for line in capture("kubeadm-cluster")]  # fmt: skip
    with pytest.raises(ValueError, match="ClusterConfiguration"):
        kubeadm_state.parse(lines)


@pytest.mark.parametrize(("phase", "left_out"), [("Running", 0), ("Failed", 1), ("Succeeded", 1)])
def test_finished_pods_are_left_out(phase: str, left_out: int) -> None:
    """An evicted pod stays in the list, with the image and the rights that it had."""
    first, answer, *rest = capture("pods-lab")
    listed = json.loads(answer)
    listed["items"][0]["status"] = {"phase": phase}
    found = pods.parse([first, json.dumps(api_get.keep_needed(listed)), *rest]).pods
    assert found is not None
    assert len(found) == len(listed["items"]) - left_out


def test_a_single_namespace_keeps_the_marks_that_facts_read():
    marks = {"annotations": {platform.INSTALLED: "3.6.6"}, "labels": {"a": "b"}}
    kept = api_get.keep_needed({"kind": "Namespace", "metadata": {"name": "argocd", **marks}})
    assert platform.parse(["@@ask namespace", json.dumps(kept), "@@answer 0 "]).installed == "3.6.6"
    assert kept["metadata"]["labels"] == marks["labels"]
