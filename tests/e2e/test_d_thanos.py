"""Chapter 13: Thanos and Alertmanager, switched on by a commit as docs/applications/monitoring.md
says."""

import json
import subprocess
import sys
import time
from contextlib import ExitStack
from itertools import pairwise
from urllib.parse import urlencode

import pytest
import yaml

from homelab import shell
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.plan import GATEWAY
from homelab_tools.lab.shell import run
from tests import seaweedfs
from tests.built.programs import real_program
from tests.e2e.support import beside
from tests.e2e.support.platform import INGRESS_AND_METRICS, install
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.rig import OUTSIDE, in_network
from tests.e2e.support.storage import Storage
from tests.e2e.support.waiting import Condition, wait_for
from tests.unit.docs_pages import fences

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

PAGE = REPO / "docs/applications/monitoring.md"
API = "/api/v1/namespaces/prometheus"
PATIENCE_S, OFF_S = 400, 170
UP, OURS = 'up{job="api-servers"}', 'up{job="api-servers", cluster="home"}'
OTHER = """
global: {scrape_interval: 5s, external_labels: {cluster: other, replica: one}}
scrape_configs: [{job_name: api-servers, static_configs: [{targets: ["127.0.0.1:9090"]}]}]
"""


def from_manual(word):
    (text,) = (fence.text for fence in fences(PAGE) if word in fence.text)
    return text


@pytest.fixture(scope="module")
def receiver(rig):
    with beside.webhook() as server:
        yield server


@pytest.fixture(scope="module")
def servers(rig, tmp_path_factory):
    """The bucket, and the other cluster's Prometheus."""
    with in_network(OUTSIDE):
        weed, thanos, prometheus = seaweedfs.program(), *map(real_program, ("thanos", "prometheus"))
    data = tmp_path_factory.mktemp("beside")
    key = {"accessKey": "thanos", "secretKey": "THE-KEY"}
    user = {"name": "thanos", "credentials": [key], "actions": ["List", "Read", "Write"]}
    (data / "s3.json").write_text(json.dumps({"identities": [user]}))
    (data / "other.yaml").write_text(OTHER)
    commands = {
        "weed": f"{weed} server -dir={data} -ip={GATEWAY} -s3.config={data}/s3.json "
        + seaweedfs.OPTIONS,
        "other": f"{prometheus} --config.file={data}/other.yaml --storage.tsdb.path={data}/other",
        "sidecar": f"{thanos} sidecar",
    }
    with ExitStack() as stack:
        for name, command in commands.items():
            stack.enter_context(beside.running(rig.folder / f"{name}.log", *command.split()))
        until("SeaweedFS", lambda: run(["curl", "-s", f"http://{GATEWAY}:8333"]))
        run([weed, "shell", f"-master={GATEWAY}:9333"], stdin="s3.bucket.create -name thanos\n")
        yield


@pytest.fixture(scope="module")
def lab(rig, platform, receiver, servers):
    install(platform, without=INGRESS_AND_METRICS)
    with platform.application("prometheus"):
        for text in (
            from_manual("name: receiver").replace("https://ntfy.sh", receiver.url),
            from_manual("name: bucket").replace("nas.home.arpa", str(GATEWAY)),
        ):
            secret = yaml.safe_load(text)
            platform.write_secret(**secret["metadata"], **secret["stringData"])
        platform.replace("prometheus/kustomization.yaml", "#- ../", "- ../")
        other = ("#- address: 192.168.10.230", f"- address: {GATEWAY}")
        platform.replace("thanos/endpoints.yaml", *other)
        platform.replace("thanos/bucket/upload.yaml", "=2h", "=1m")
        platform.push("switch Thanos and Alertmanager on")
        wait_until_ready(lab := Storage(rig))
        platform.wait_until_synced()
        yield lab


def until(name, is_met):
    return wait_for([Condition(name, lambda: "" if is_met() else "not yet")], PATIENCE_S)


def wait_until_ready(lab):
    ready = r"""-o 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'"""
    count = 9 + len(lab.rig.nodes)
    lab.wait_for(f"-n prometheus get pods {ready}", " ".join(["True"] * count))


def ask(lab, query, **more):
    url = f"{API}/services/thanos:http/proxy/api/v1/query?{urlencode({'query': query, **more})}"
    return json.loads(lab.kubectl(f"--request-timeout=20s get --raw '{url}'"))["data"]["result"]


def sent_by_control_planes(lab, folder):
    """What their program makes of the servers' answers."""
    urls = [f"{API}/pods/prometheus-{number}:9090/proxy/api/v1/alerts" for number in (0, 1)]
    answers = "\n".join(lab.kubectl(f"get --raw {url}") for url in urls)
    program = shell.python("deploys/notify/programs/compare_alerts.py")
    words = [sys.executable, "-I", "-c", program, folder / "alerts.json"]
    return subprocess.check_output(words, input=answers, text=True).strip()


def test_one_query_has_one_series_of_each_cluster(lab):
    def clusters(**more):
        return sorted(one["metric"]["cluster"] for one in ask(lab, UP, **more))

    until("both replicas", lambda: clusters(dedup="false") == ["home", "home", "other"])
    assert clusters() == ["home", "other"]


@pytest.mark.parametrize(
    "series",
    [
        "kubelet_certificate_manager_client_ttl_seconds",
        "kubelet_certificate_manager_server_ttl_seconds",
        'apiserver_client_certificate_expiration_seconds_bucket{le="604800.0"}',
        'thanos_objstore_bucket_operation_failures_total{namespace="prometheus"}',
        'thanos_compact_halted{namespace="prometheus"}',
        'ALERTS{alertname="AlertmanagerSends", alertstate="firing"}',
        'argocd_app_info{name="prometheus", sync_status="Synced"}',
    ],
)
def test_what_the_alerts_ask_for_exists(lab, series):
    until(series, lambda: ask(lab, series))


@pytest.mark.usefixtures("lab")
def test_a_second_deploy_changes_nothing_and_drift_is_clean(rig, platform):
    again = deploy(rig, "again", "--json", inventory=platform.inventory)
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made
    assert platform.drift_findings() == set()


def test_a_dead_machine_is_reported_once_and_leaves_no_gap(rig, lab, receiver, targets):
    dead = rig.workers[-1]

    def told():
        about = [one for one in receiver.alerts if one["labels"].get("node") == dead]
        return [(one["labels"]["alertname"], one["status"]) for one in about]

    def gaps(**more):
        """The longest time between two values, of each series that goes on."""
        found = ask(lab, f"{OURS}[15m]", **more)
        times = [[at for at, _ in one["values"]] for one in found if one["values"][-1][0] > back]
        return sorted(max(b - a for a, b in pairwise(one) if b > died) for one in times)

    until("a value of each replica", lambda: len(ask(lab, UP, dedup="false")) == 3)
    died = time.time()
    rig.lab.kill(dead)
    try:
        until("the notification", told)
        seconds = time.time() - died
        until("a new value", lambda: ask(lab, f"timestamp({OURS}) > {died}"))
        time.sleep(max(0, died + OFF_S - time.time()))
    finally:
        rig.lab.start(dead)
    back = time.time()
    wait_until_ready(lab)
    until("the end of the alert", lambda: len(told()) > 1)
    assert told() == [("MachineSilent", "firing"), ("MachineSilent", "resolved")]
    targets.compare("the notification of a dead machine arrives", seconds, 120)
    until("both replicas", lambda: len(gaps(dedup="false")) == 2)
    assert gaps(dedup="false")[1] >= OFF_S
    assert gaps()[0] <= 95  # Thanos leaves out up to two values where it changes the replica


def test_old_data_outlasts_both_volumes(lab):
    then = ask(lab, f"{OURS}[1h]")[0]["values"][1][0]
    before = ask(lab, OURS, time=then)
    uploaded = "min(thanos_shipper_uploads_total)"
    until("an upload of each", lambda: float(ask(lab, uploaded)[0]["value"][1]) > 0)
    lab.kubectl("-n prometheus delete pvc --all --wait=false")
    lab.kubectl("-n prometheus delete pod -l 'app in (prometheus, thanos-store)'")
    wait_until_ready(lab)
    for number in (0, 1):
        url = f"{API}/pods/prometheus-{number}:9090/proxy/api/v1/query?query=up&time={then}"
        assert json.loads(lab.kubectl(f"get --raw '{url}'"))["data"]["result"] == []
    assert before
    until("the old value", lambda: ask(lab, OURS, time=then) == before)


def test_the_control_planes_send_only_while_alertmanager_cannot(rig, lab, receiver, tmp_path):
    test = from_manual("amtool").removeprefix("kubectl ").strip()
    lab.kubectl(test)
    until("the test", lambda: any(one["labels"]["alertname"] == "Test" for one in receiver.alerts))
    silent_one = rig.control_planes[0]  # its pods go on, and `kubectl exec` needs the workers'
    rig.root(silent_one, "systemctl stop kubelet")
    try:
        silent = f'ALERTS{{alertname="MachineSilent", alertstate="firing", node="{silent_one}"}}'
        until("the alert", lambda: ask(lab, silent))
        assert sent_by_control_planes(lab, tmp_path) == ""
        receiver.status = 403
        lab.kubectl(f"{test}-refused")
        said = f"{silent_one} does not answer"
        until("the control planes", lambda: said in sent_by_control_planes(lab, tmp_path))
    finally:
        receiver.status = 200
        rig.root(silent_one, "systemctl start kubelet")
