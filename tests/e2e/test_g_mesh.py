"""Chapter 16: Hubble, policies and a mesh of two clusters, as docs/network/cilium.md says.

The lab's blank machines become two sites: east has all but the last one, which is west.
"""

import json
import subprocess
import time
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from pathlib import Path

import pytest

from deploys.cilium import mesh_ca
from homelab.artefacts.images import HEALTH, locked_image
from homelab.site.ports import MESH_PORT
from homelab_tools.lab import lifecycle, plan
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.recipes.bundle import Stack
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.report import REGRESSION
from tests.e2e.support.rig import INVENTORY, OUTSIDE, Rig, in_network
from tests.e2e.support.waiting import Condition, wait_for
from tests.unit.docs_pages import fences

pytestmark = pytest.mark.long

PAGE, PATIENCE_S = REPO / "docs/network/cilium.md", 300
GIVEN_UP_S = 60  # from the first request that a dead cluster loses to the last
SITE = """
from homelab.site import Mesh, hosts, load_site

_lab = load_site({lab!r})
_own = [one for one in _lab.machines if one.name in {machines!r}]
_site = _lab.replace(
    name={name!r},
    machines=(_own[0].replace(roles=("control_plane", "worker")), *_own[1:]),
    network=_lab.network.replace(pod_cidr="10.24{id}.0.0/16", load_balancer_range=None),
    api=_lab.api.replace(name="api.{name}.internal", vip={vip!r}, vrrp_id={id}),
    ingress=None,
    mesh={mesh},
)
control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
"""
ASK = "timeout 1 wget -qO- http://{}/name"
SERVE = "echo {} >/tmp/name; exec httpd -f -p 80 -h /tmp"


def from_manual(word):
    (text,) = (fence.text for fence in fences(PAGE) if word in fence.text)
    return text


@dataclass(frozen=True)
class Member:
    rig: Rig
    name: str
    id: int
    machines: tuple[str, ...]

    @property
    def inventory(self) -> Path:
        return self.rig.folder / f"{self.name}.py"

    @property
    def site(self):
        return self.rig.declared(self.inventory)

    @property
    def ca(self):
        return REPO / mesh_ca.own_file(self.site)

    def declare(self, peer=None):
        mesh = f"Mesh(id={self.id}, peers=('{peer.name}.py',))" if peer else None
        values = {**vars(self), "vip": str(plan.SUBNET[100 - self.id]), "mesh": mesh}
        self.inventory.write_text(SITE.format(lab=str(REPO / INVENTORY), **values))

    def deploy(self):
        """Returns the steps that have changed something."""
        done = deploy(self.rig, self.name, "--json", inventory=self.inventory)
        assert done.returncode == 0, done.stderr[-3000:]
        return {name for name, _ in changes(done).made}

    def sh(self, script, timeout=120):
        script = f"export KUBECONFIG=/etc/kubernetes/admin.conf; set -e\n{script}"
        return self.rig.root(self.machines[0], script, timeout).strip()

    def apply(self, text):
        self.sh(f"kubectl apply -f - <<'END'\n{text}\nEND")

    def start_pods(self):
        image = locked_image(self.rig.site, HEALTH).reference
        for name, command in (("web", SERVE.format(self.name)), ("client", "exec sleep 99999")):
            self.sh(f"kubectl create deployment {name} --image={image} -- sh -c '{command}'")
            self.sh(f"kubectl rollout status deployment/{name}")
        self.apply(from_manual("service.cilium.io/global"))

    def scale(self, replicas):
        self.sh(f"kubectl scale deployment web --replicas={replicas}")
        now = "kubectl delete pods -l app=web --now"  # httpd ignores SIGTERM
        self.sh("kubectl rollout status deployment/web" if replicas else now)

    def in_client(self, script, timeout=120):
        return self.sh(f"kubectl exec deployment/client -- sh -c '{script}'", timeout)

    def gets(self, wanted, server="web"):
        def unmet():
            said = self.in_client(ASK.format(server) + " || echo nothing")
            return "" if said == wanted else said

        return Condition(f"{self.name} gets {wanted} from {server}", unmet)

    def shows_denial(self, client):
        def unmet():
            lines = self.sh(from_manual("hubble observe")).splitlines()
            wanted = (client, "default/web-", "Policy denied")
            return "" if any(all(word in line for word in wanted) for line in lines) else str(lines)

        return Condition(f"Hubble shows that {client} is denied", unmet)

    def address_of_web(self):
        return self.sh("kubectl get pods -l app=web -o 'jsonpath={.items[0].status.podIP}'")

    def probe(self, server, seconds):
        """Starts five requests a second. The returned function gives each answer with its time."""
        one = f'echo "$(cut -d" " -f1 /proc/uptime) $({ASK.format(server)} || echo nothing)"'
        loop = f"for i in $(seq {5 * seconds}); do ({one}) & sleep 0.2; done; wait; echo end"
        self.in_client(f"({loop}) >/tmp/{server} 2>/dev/null </dev/null &")

        def answers():
            self.in_client(f"until grep -q end /tmp/{server}; do sleep 1; done", 4 * seconds)
            lines = map(str.split, self.in_client(f"grep -v end /tmp/{server}").splitlines())
            return sorted((float(when), said) for when, said in lines)

        return answers


@pytest.fixture(scope="module")
def members(rig):
    with in_network(OUTSIDE):  # the lab's own network has no access to the sources
        bundle, _ = lifecycle.artefacts(Stack(rig.site.kubernetes, rig.site.lock, mesh=True))
    rig.changes["HOMELAB_BUNDLE"] = str(bundle.folder)
    *first, last = rig.nodes
    return Member(rig, "east", 1, tuple(first)), Member(rig, "west", 2, (last,))


@pytest.fixture
def east(members):
    return members[0]


@pytest.fixture
def west(members):
    return members[1]


def test_hubble_shows_what_a_policy_denies(east):
    east.declare()
    east.deploy()
    east.start_pods()
    wait_for([east.gets("east")], PATIENCE_S)
    east.apply(from_manual("default-deny"))
    wait_for([east.gets("nothing"), east.shows_denial("default/client-")], PATIENCE_S)
    policy = from_manual("client-to-web")
    east.sh(f"kubectl apply --dry-run=server -f - <<'END'\n{policy.replace('# ', '')}\nEND")
    east.apply(policy)
    wait_for([east.gets("east")], PATIENCE_S)


def test_a_running_cluster_joins_a_new_one_with_its_pods_and_policies(east, west):
    for one, other in ((east, west), (west, east)):
        one.declare(other)
    for one in (east, west):
        one.ca.unlink(missing_ok=True)  # of an earlier lab
    west.deploy()
    west.start_pods()
    east.deploy()  # it gives up the CA that helm has made for Hubble
    assert east.ca.read_text() == west.ca.read_text()
    assert east.ca.stat().st_mode & 0o777 == 0o600
    wait_for([east.gets("east")], PATIENCE_S)

    def unconnected():
        said = [one.sh(from_manual("kvstoremesh-dbg")) for one in (east, west)]
        return "" if all("1/1 remote clusters ready" in text for text in said) else str(said)

    wait_for([Condition("both are connected", unconnected)], PATIENCE_S)
    of_east, of_west = east.address_of_web(), west.address_of_web()
    theirs = west.sh("kubectl get pods -l app=client -o 'jsonpath={.items[0].metadata.name}'")
    # the policy means east's own clients
    wait_for([west.gets("nothing", of_east), east.shows_denial(theirs)], PATIENCE_S)
    east.sh("kubectl delete ciliumnetworkpolicy default-deny")
    rule = "{matchLabels: {app: client}}]"
    theirs = rule.replace("}}", ", io.cilium.k8s.policy.cluster: west}}")
    east.apply(from_manual("client-to-web").replace(f"[{rule}", f"[{theirs}"))
    wait_for([west.gets("east", of_east), east.gets("nothing", of_east)], PATIENCE_S)
    east.sh("kubectl delete ciliumnetworkpolicy client-to-web")
    wait_for([east.gets("west", of_west)], PATIENCE_S)


def test_only_the_clusters_reach_the_mesh_api(east, west):
    connect = f"timeout 3 bash -c '</dev/tcp/{west.site.api.vip}/{MESH_PORT}'"
    east.sh(connect)
    said = subprocess.run(["sh", "-c", connect], check=False)
    assert said.returncode == 124  # no answer for the controller, in the same subnet


def test_a_second_deploy_changes_nothing_and_drift_is_clean(rig, members):
    for one in members:
        assert one.deploy() == set()
        assert until_clean(rig, SETTLED_S, inventory=str(one.inventory)).ids == set()


def test_a_global_service_goes_on_without_its_local_pods(east, targets):
    answers = east.probe("web", 35)
    time.sleep(3)
    east.scale(0)
    seen = answers()
    east.scale(1)
    last = max(when for when, said in seen if said == "east")
    failed = max((when for when, said in seen if said == "nothing"), default=last)
    assert {said for _, said in seen[-25:]} == {"west"}
    targets.compare("the other cluster answers after the last local pod", max(0, failed - last), 10)


def test_a_deploy_renews_the_ca_and_a_new_controller_finds_it(east, west):
    """west keeps the old certificate, and still accepts east."""
    old = mesh_ca.parse(east.ca.read_bytes(), east.ca)
    aged = mesh_ca.issue(old, datetime.now(UTC) - timedelta(days=6 * 365))
    for one in (east, west):
        one.ca.write_text(aged.text)
    assert "Pod network: Cilium" in east.deploy()
    new = mesh_ca.parse(east.ca.read_bytes(), east.ca)
    assert new.end > old.end
    stored = east.sh("kubectl -n kube-system get configmap cilium-root-ca.crt -o json")
    assert json.loads(stored)["data"]["ca.crt"].strip() == new.public.strip()
    for one, other in ((east, west), (west, east)):
        one.scale(0)
        wait_for([one.gets(other.name)], PATIENCE_S)
        one.scale(1)  # a new pod, of which the other one must hear
        wait_for([other.gets(one.name, one.address_of_web())], PATIENCE_S)

    for one in (east, west):
        one.ca.unlink()
    assert east.deploy() == {"Pod network: the mesh's CA"}
    assert east.ca.read_text() == new.text


def spread_over(east, west):
    """The manual's Service without its affinity."""
    service = from_manual("service.cilium.io/global").replace("name: web", "name: spread")
    for one in (east, west):
        one.apply(service.replace("affinity: local", "affinity: none"))
    wait_for([east.gets("west", "spread")], PATIENCE_S)


def test_a_cluster_whose_vip_is_away_for_a_moment_keeps_its_clients(east, west):
    """The probe lasts until cacheTTL would have ended."""
    spread_over(east, west)
    alarms = "journalctl -u haproxy | grep -c 'peer:west is DOWN' || true"
    before, answers = int(east.sh(alarms)), east.probe("spread", 55)
    west.sh("systemctl stop haproxy; sleep 15; systemctl start haproxy")
    seen = answers()
    assert int(east.sh(alarms)) > before
    times = [seen[0][0], *(when for when, said in seen if said == "west"), seen[-1][0]]
    assert max(later - earlier for earlier, later in pairwise(times)) < 8


def test_clients_go_on_when_the_other_cluster_loses_power(rig, east, west, targets):
    spread_over(east, west)
    seconds = REGRESSION * GIVEN_UP_S + 15
    local, spread = east.probe("web", seconds), east.probe("spread", seconds)
    time.sleep(3)
    rig.lab.kill(west.machines[0])
    try:
        assert {said for _, said in local()} == {"east"}
        seen = spread()
        failed = [when for when, said in seen if said == "nothing"]
        lasted = failed[-1] - failed[0]
        targets.compare("requests without affinity fail after a power cut", lasted, GIVEN_UP_S)
        assert {said for _, said in seen[-50:]} == {"east"}
        assert until_clean(rig, SETTLED_S, inventory=str(east.inventory)).ids == set()
    finally:
        rig.lab.start(west.machines[0])
    began = time.monotonic()
    wait_for([east.gets("west", "spread"), west.gets("east", "spread")], PATIENCE_S)
    print(f"each used the other's pods {time.monotonic() - began:.0f} s after west's start")
