"""CoreDNS and kube-proxy in the API, compared with kubeadm's real manifests."""

import json

import pytest
import yaml

from deploys.kubeadm.drift.addon_settings import cluster_findings
from facts.kubernetes import addon_manifests, addons
from facts.questions import answers
from tests.unit.drift.drift_views import view
from tests.unit.facts.fact_captures import capture

MANIFESTS = capture("addon-manifests-lab")


def look(old="", new="", codes=None):
    """The API has kubeadm's objects, with one text replaced. ``codes``: failed requests."""
    objects = {}
    for answer in answers(MANIFESTS).values():
        for item in yaml.safe_load_all(answer.output.partition("---")[2].replace(old, new)):
            item["metadata"]["generation"] = 1
            kind = item["kind"].lower()
            objects |= {f"{kind}/{item['metadata']['name']}": item, f"{kind}s": {"items": [item]}}
    lines = []
    for name in addons.PATHS:
        code = (codes or {}).get(name, 0 if name in objects else 4)
        lines += [f"@@ask {name}", json.dumps(objects.get(name)), f"@@answer {code} "]
    facts = {"addons": addons.parse(lines), "addon_manifests": addon_manifests.parse(MANIFESTS)}
    return list(cluster_findings(view({"cp1": facts})))


@pytest.mark.parametrize(
    ("old", "new", "beginning"),
    [
        ("loadbalance", "whoami", "addon.config/cluster/deployment-coredns-Corefile-"),
        ("targetPort: 53", "targetPort: 54", "addon.config/cluster/deployment-coredns-ports-"),
        ("mode: iptables", "mode: ipvs", "addon.config/cluster/daemonset-kube-proxy-config.conf-"),
        ("/kube-proxy:v", "/other:v", "addon.image/cluster/daemonset-kube-proxy"),
    ],
)
def test_an_edit_is_one_finding(old, new, beginning):
    (found,) = look(old, new)
    assert found.id.startswith(beginning)
    assert new.split()[-1] in found.diff + found.actual


@pytest.mark.parametrize("name", ["addon-manifests-lab", "addon-manifests-1.37"])
def test_no_object_is_lost_at_a_separator_without_a_newline(name):
    found = addon_manifests.parse(capture(name)).addons
    assert {addon.workload: set(addon.settings) for addon in found} == {
        "deployment/coredns": {"configmap/coredns", "service/kube-dns"},
        "daemonset/kube-proxy": {"configmap/kube-proxy"},
    }


def test_only_a_deleted_config_map_is_missing():
    assert look() == look(codes={"configmap/coredns": 1}) == []
    assert [found.actual for found in look(codes={"configmap/coredns": 4})] == ["missing"]


@pytest.mark.parametrize(
    "line", ["password\t{}", "endpoint https://u:{}@h", '"host=db password={}"', "u:{}@tcp(db)"]
)
def test_another_edit_has_another_id_and_secrets_are_hidden(line):
    (one,), (other,) = (look("loadbalance", line.format(word)) for word in ("x", "s3cr3t"))
    assert one.id != other.id
    assert "s3cr3t" not in repr(other)
