"""The starter's Prometheus finds annotated pods by a real API server, and raises its alerts.

No cert-manager runs. A web server answers for its pod, with metrics whose names and labels are read
from cert-manager's source.
"""

from __future__ import annotations

import json
import re
import time
from pathlib import Path

import pytest
import yaml

from homelab.artefacts import starter
from homelab_tools.lab.recipes import golang
from homelab_tools.lab.recipes.parts import ARGO_CD, CERT_MANAGER, image_version
from tests.built.programs import lend
from tests.built.test_graphs_and_load import (
    CONTROLLERS,
    IN_POD,
    NETWORK,
    NODE,
    PATIENCE_S,
    POD,
    ask,
    pods,
    report,
    start,
    status,
    sync,
)
from tests.built.test_starter_rules import control_plane
from tests.unit.operations.sandbox import Sandbox, tool, wait_until

DAY_S = 24 * 3600
# For each certificate: whether it is ready, and the days until its renewal, if it has one.
CERTIFICATES = {
    "fresh": (True, 60),
    "late": (True, -1),
    "expired": (False, -31),
    "never-issued": (False, None),
    "renewal-disabled": (True, None),
}


def metrics(source: Path) -> str:
    """As its collector writes them."""
    text = (source / "internal/collectors/certificate_collector.go").read_text()
    found = re.findall(r'NewDesc\("certmanager_certificate_(\w+)".*\[\]string\{(.*)\}', text)
    labels = {metric: json.loads(f"[{names}]") for metric, names in found}

    def line(metric: str, value: float, **known: str) -> str:
        known["namespace"] = "shop"
        pairs = ",".join(f'{label}="{known.get(label, "")}"' for label in labels[metric])
        return f"certmanager_certificate_{metric}{{{pairs}}} {value:.0f}\n"

    lines = []
    for name, (ready, days) in CERTIFICATES.items():
        renewal = time.time() + days * DAY_S if days else 0
        lines.append(line("renewal_timestamp_seconds", renewal, name=name))
        for one in ("True", "False", "Unknown"):
            lines.append(line("ready_status", one == str(ready), name=name, condition=one))
    return "".join(lines)


def add_pod(plane, namespace, annotations):
    spec = {"nodeName": "cp1", "containers": [{"name": "one", "image": "one"}]}
    metadata = {"name": "one", "namespace": namespace, "annotations": annotations}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
    plane.does(f"kubectl -n {namespace} wait --for=create serviceaccount/default --timeout=300s")
    plane.does("kubectl create -f -", json.dumps(pod))
    report(plane, *pods(plane, f"-n {namespace}"), phase="Running", podIP=POD)


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    """With cert-manager's pod, and a friend's pod that has the same annotations."""
    tool("curl")
    source = Path(golang.describe(CERT_MANAGER, image_version("cert-manager-controller"))["Dir"])
    template = (source / "deploy/charts/cert-manager/templates/deployment.yaml").read_text()
    annotations = dict(re.findall(r"""(prometheus\.io/\w+): ['"](.+)['"]""", template))
    friends = next(yaml.safe_load_all((starter.FOLDER / "login/friends.yaml").read_text()))
    with Sandbox(tmp_path_factory.mktemp("alerts")) as sandbox:
        plane = control_plane(sandbox)
        lend(plane, "prometheus")
        plane.does("kubectl create -f -", NODE)
        plane.does(CONTROLLERS)
        plane.does(NETWORK)
        sync(plane, "prometheus")
        plane.does(
            "kubectl create namespace cert-manager; kubectl create -f -", json.dumps(friends)
        )
        for namespace in ("friends", "cert-manager"):
            add_pod(plane, namespace, annotations)
        plane.write(f"/run/web{annotations['prometheus.io/path']}", metrics(source))
        serve = (
            "import http.server as h; one = h.SimpleHTTPRequestHandler; "
            'one.extensions_map[""] = "text/plain"; '
            f'h.test(one, port={annotations["prometheus.io/port"]}, bind="{POD}")'
        )
        plane.does(f"cd /run/web; {IN_POD} python3 -c '{serve}' >/run/web.log 2>&1 &")
        start(plane, "prometheus")
        wait_until(lambda: status(plane, f"{POD}:9090/-/ready") == "200", "Prometheus", PATIENCE_S)
        yield plane


def answer(plane, path):
    return json.loads(plane.does(f"sleep 1; curl -sS {POD}:9090/api/v1/{path}"))["data"]


def test_a_certificate_that_is_not_issued_or_not_renewed_raises_an_alert(plane):
    """It is pending: it would fire after two hours."""

    def alerts():
        found = answer(plane, "alerts")["alerts"]
        return [one for one in found if one["labels"]["alertname"] == "CertificateNotRenewed"]

    wait_until(alerts, "the alert", PATIENCE_S)
    commands = [one["annotations"]["summary"].partition("Run: ")[2] for one in alerts()]
    assert sorted(commands) == [
        f"kubectl -n shop describe certificate {name}"
        for name in ("expired", "late", "never-issued")
    ]


def test_a_friends_pod_is_not_measured(plane):
    wait_until(lambda: ask(plane, 'up{namespace="cert-manager"}'), "cert-manager", PATIENCE_S)
    targets = answer(plane, "targets?scrapePool=pods")
    found = {
        state: {one["discoveredLabels"]["__meta_kubernetes_namespace"] for one in targets[state]}
        for state in ("activeTargets", "droppedTargets")
    }
    assert "friends" in found["droppedTargets"] - found["activeTargets"]


def test_the_alert_for_applications_has_the_names_of_argo_cds_source():
    source = Path(golang.describe(ARGO_CD, image_version("argocd"))["Dir"])
    code = (source / "controller/metrics/metrics.go").read_text()
    rule = re.search(r"by \((\w+)\) \((argocd_\w+)\{(\w+)", read("alerts.yaml"))
    assert all(f'"{name}"' in code for name in rule.groups())
    service = re.search(r"regex: (argocd-[\w-]+)", read("settings.yaml"))[1]
    objects = yaml.safe_load_all((source / "manifests/install.yaml").read_text())
    (found,) = (one for one in objects if one["metadata"]["name"] == service)
    assert found["spec"]["selector"] == {"app.kubernetes.io/name": "argocd-application-controller"}


def read(name):
    return (starter.FOLDER / "prometheus" / name).read_text()
