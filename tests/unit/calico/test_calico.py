"""Calico's settings, files and drift."""

import json
import subprocess
from dataclasses import replace

import pytest

from deploys.calico import documents
from deploys.calico.drift import cluster_findings
from deploys.firewall.documents import ruleset
from facts.kubernetes.addons import Addons, Workload
from facts.preflight import survey
from homelab.artefacts import calico, table
from homelab.artefacts.manifest import EMPTY
from homelab.site import derived
from homelab_tools.check import conclusion
from tests.unit.cilium.test_documents_migration import OLD, changing
from tests.unit.documents.document_sites import lab, shell
from tests.unit.drift.drift_views import view

SITE = lab().replace(kubernetes=lab().kubernetes.replace(cni="calico"))
# Only the structure that the toolkit edits. The suite `calico` has upstream's file.
UPSTREAM = """
---
---
{kind: ConfigMap, metadata: {name: calico-config}, data: {veth_mtu: "0"}}
---
kind: DaemonSet
metadata: {name: calico-node, labels: {k8s-app: calico-node}}
spec:
  template:
    metadata: {}
    spec:
      initContainers: [{name: upgrade-ipam}, {name: install-cni, env: []}]
      containers: [{name: calico-node, lifecycle: {}, env: [{name: CALICO_IPV4POOL_CIDR}]}]
"""
WELL = {
    name: Workload(name, {"main": image}, {}, 3, 3, True)
    for name, image in documents.WORKLOADS.items()
}


def objects(site):
    return json.loads(documents.manifests(site, UPSTREAM))["items"]


def test_the_objects_have_the_sites_settings_and_the_label_for_their_removal():
    api, _, agent = found = objects(SITE)
    assert {one["metadata"]["labels"][documents.LABEL] for one in found} == {"calico"}
    assert api["data"]["KUBERNETES_SERVICE_HOST"] == SITE.api.vip
    (node,) = agent["spec"]["template"]["spec"]["containers"]
    pools = [one.get("value") for one in node["env"] if one["name"] == "CALICO_IPV4POOL_CIDR"]
    assert pools == [SITE.network.pod_cidr]


def test_another_mtu_restarts_the_agents():
    _, settings, agent = objects(SITE.replace(network=SITE.network.replace(mtu=9000)))
    assert settings["data"]["veth_mtu"] == "8950"
    assert agent["spec"]["template"] != objects(SITE)[2]["spec"]["template"]


def test_only_a_site_with_calico_needs_its_files():
    more = {*table.everything(SITE, EMPTY)} - {*table.everything(lab(), EMPTY)}
    assert {one.reference for one in more} == {*calico.IMAGES, calico.MANIFESTS.reference}


def test_beside_calico_ciliums_pods_keep_their_addresses(tmp_path):
    site = changing().replace(network=changing().network.replace(old_cni="calico"))
    assert not derived.has_bridge(site)
    (tmp_path / "rules").write_text(ruleset(site, site.machines[1]))
    listed = shell(f"nft -f {tmp_path}/rules; nft list ruleset", namespace=True)
    assert f'iifname "lxc*" ip daddr {OLD} notrack' in listed
    for other in (SITE, changing(), site.replace(network=site.network.replace(old_pod_cidr=None))):
        assert "notrack" not in ruleset(other, other.machines[1])


def test_check_warns_of_an_old_network_without_its_range():
    both = changing().network.replace(old_cni="calico")
    sites = [changing().replace(network=one) for one in (both, both.replace(old_pod_cidr=None))]
    assert ["old_cni" in conclusion(one, "rack.py")[0] for one in sites] == [False, True]


@pytest.mark.parametrize(
    ("change", "rules"),
    [
        ({}, []),
        ({"ready": 2}, ["calico.not-ready"]),
        ({"ready": 0, "wanted": 0}, ["calico.not-ready"]),
        ({"images": {"main": calico.NODE, "more": "other:1"}}, ["calico.image"]),
        ({"name": "daemonset/other"}, ["calico.missing"]),
    ],
)
def test_drift(change, rules):
    changed = WELL | {documents.AGENT: replace(WELL[documents.AGENT], **change)}
    facts = {SITE.machines[0].name: {"addons": Addons({w.name: w for w in changed.values()})}}
    assert [one.rule for one in cluster_findings(view(facts, SITE))] == rules
    assert not list(cluster_findings(view(facts, lab())))


def test_the_survey_follows_a_node_through_the_change(tmp_path):
    script = survey.SCRIPT.replace("/etc/cni/net.d", str(tmp_path))
    script = script.replace("/var/lib/calico", f"{tmp_path}/state")
    found = []
    for name in ("state", "10-calico.conflist", "05-cilium.conflist"):
        (tmp_path / name).touch()
        done = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True)
        found.append(survey.parse(done.stdout.splitlines()).calico)
    assert found == ["", "pods", "routes"]
