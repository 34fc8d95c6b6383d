"""A StatefulSet that writes numbered records, and mock plugs that cut the containers' power."""

import json
import os
import shlex
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, replace

from deploys.fencing.programs import etcd, state
from deploys.fencing.programs.switch import REQUEST_S
from deploys.fencing.programs.taint import KEY
from facts.kubernetes.etcd import local_etcdctl
from homelab.artefacts.images import HEALTH, locked_image
from homelab.installation import python
from homelab.paths import CONTROL_PLANE
from homelab_tools.lab import plan
from homelab_tools.lab.paths import CILIUM_PROGRAMS, REPO, cilium_programs
from tests.e2e.support import balancers, messages, sites
from tests.e2e.support.cluster import Cluster, ready
from tests.e2e.support.drifts.drift import KUBECTL
from tests.e2e.support.etcd import lead
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.rig import INVENTORY
from tests.e2e.support.waiting import Condition, wait_for
from tests.power_switches import Plug

NAME, NAMESPACE = "writer", "default"
# It counts in memory, so two copies at once would write the same numbers.
WRITE = """trap exit TERM
: >>/data/records
number=`wc -l </data/records`
while sleep 0.2; do
  number=`expr $number + 1`
  echo "$number $NODE `date +%s`" >>/data/records
  sync /data/records
done"""
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
WORKER = {"matchExpressions": [{"key": CONTROL_PLANE, "operator": "DoesNotExist"}]}
ON_WORKERS = {REQUIRED: {"nodeSelectorTerms": [WORKER]}}
LEADERS = ("kube-controller-manager", "kube-scheduler")
ETCDCTL, STATE = local_etcdctl(seconds=20), etcd.PREFIX + state.NAME


def homelab(rig, *words, inventory=INVENTORY):
    done = subprocess.run(
        [*python("homelab_tools.cli"), *words], cwd=REPO, text=True, capture_output=True,
        env={**os.environ, **rig.environment, "HOMELAB_INVENTORY": str(inventory)},
        stdin=subprocess.DEVNULL, timeout=1800,
    )  # fmt: skip
    print(done.stdout, done.stderr)
    return done


def until(what, met, seconds):
    return wait_for([Condition(what, lambda: "" if met() else "not yet")], seconds)


def lead_everything(rig, name):
    """Give this control plane the VIP, and the leadership of etcd and of both controllers."""
    others = [one for one in rig.control_planes if one != name]
    read = (
        f"{KUBECTL} -n kube-system get lease {' '.join(LEADERS)} -o jsonpath={{..holderIdentity}}"
    )
    processes = "|".join(one[:15] for one in LEADERS)  # the kernel cuts the names
    try:
        for one in others:
            rig.root(one, f"pkill -STOP -x '{processes}'")
        until("it has both Leases", lambda: rig.root(name, read).count(f"{name}_") == 2, 90)
    finally:
        for one in others:
            rig.root(one, f"pkill -CONT -x '{processes}'")
    time.sleep(15)  # the old leaders end, and kubelet starts them again
    wait_until_healthy(rig)
    balancers.move_to(rig, name)
    lead(rig, name)


class Writer:
    def __init__(self, rig, cluster, folder):
        self.rig, self.cluster, self.file = rig, cluster, folder / "records"

    def pod(self):
        return self.cluster.core.read_namespaced_pod(f"{NAME}-0", NAMESPACE)

    def node(self):
        until("the writer runs", lambda: ready(self.pod()), 300)
        name, now = self.pod().spec.node_name, time.time()
        until("it writes", lambda: self.written_by(name, now), 60)
        return name

    def prefer(self, name):
        """Move the pod to this node. From there it may go to any other one."""
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]}
        wanted = {REQUIRED: None, PREFERRED: [{"weight": 100, "preference": term}]}
        self._place(wanted, [name])

    def to_a_worker(self):
        self._place(ON_WORKERS | {PREFERRED: None}, self.rig.workers)

    def _place(self, affinity, names):
        old = self.pod().metadata.uid
        change = {"spec": {"template": {"spec": {"affinity": {"nodeAffinity": affinity}}}}}
        self.cluster.apps.patch_namespaced_stateful_set(NAME, NAMESPACE, change)
        until("the pod is replaced", lambda: self.pod().metadata.uid != old, 120)
        assert self.node() in names

    def records(self):
        """Without a line that is being written."""
        rows = map(str.split, self.file.read_text().split("\n")[:-1])
        return [(int(number), node, int(at)) for number, node, at in rows]

    def written_by(self, name, since):
        return [at for _, node, at in self.records() if node == name and at > since]

    def moved(self, dead, since, seconds=120):
        """The seconds until the pod is scheduled on another node, and until its first record."""
        until("it is scheduled", lambda: self.pod().spec.node_name not in (None, dead), seconds)
        scheduled, other = time.time() - since, self.pod().spec.node_name
        until("it writes again", lambda: self.written_by(other, since), 300)
        return round(scheduled, 1), round(self.written_by(other, since)[0] - since)

    def assert_whole(self):
        numbers = [number for number, _, _ in self.records()]
        assert numbers == [*range(1, len(numbers) + 1)]

    def tainted(self):
        nodes = self.cluster.nodes().items()
        return [name for name, node in nodes if KEY in [t.key for t in node.spec.taints or ()]]

    def await_return(self, name):
        until(f"{name} is on", lambda: self.rig.lab.state(name) == "up", 120)
        until("the taint goes", lambda: not self.tainted(), 600)
        assert self.rig.root(name, f"crictl ps --quiet --name '^{NAME}$'") == ""
        wait_until_healthy(self.rig)
        self.assert_whole()


@contextmanager
def writer(rig):
    """Its volume is in the only folder of this computer that all containers have."""
    folder = cilium_programs() / f"records-{rig.lab.name}"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(mode=0o777)
    container = {
        "name": NAME,
        "image": locked_image(rig.site, HEALTH).reference,
        "imagePullPolicy": "IfNotPresent",
        "command": ["sh", "-ec", WRITE],
        "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    spec = {"containers": [container], "affinity": {"nodeAffinity": ON_WORKERS}}
    spec["tolerations"] = [{"key": CONTROL_PLANE, "operator": "Exists"}]
    spec["volumes"] = [{"name": "data", "hostPath": {"path": f"{CILIUM_PROGRAMS}/{folder.name}"}}]
    template = {"metadata": {"labels": {"app": NAME}}, "spec": spec}
    stateful = {"selector": {"matchLabels": {"app": NAME}}, "template": template}
    with Cluster(rig) as cluster:
        body = {"metadata": {"name": NAME}, "spec": stateful | {"serviceName": NAME}}
        cluster.apps.create_namespaced_stateful_set(NAMESPACE, body)
        try:
            yield Writer(rig, cluster, folder)
        finally:
            cluster.apps.delete_namespaced_stateful_set(NAME, NAMESPACE)
            shutil.rmtree(folder, ignore_errors=True)


class Plugs:
    """On the lab's gateway: one for each worker, and for the last control plane.

    Their threads must not read ``rig.site``.
    """

    def __init__(self, rig, stack):
        self.rig, self.planes, self.before_off = rig, rig.control_planes, None
        self.feeds = {name: name for name in (self.planes[-1], *rig.workers)}
        self.of = {
            name: stack.enter_context(
                Plug("tasmota", (str(plan.GATEWAY), 0), switched=self._cable(name, stack))
            )
            for name in self.feeds
        }
        receiver = rig.folder / "fencing-receiver"
        receiver.write_text(messages.OPTIONS)
        receiver.chmod(0o600)
        ports = {name: plug.port for name, plug in self.of.items()}
        switch = f"agent='tasmota', address='{plan.GATEWAY}', ipport={ports}[m.name], power_on=True"
        each = f"m.replace(power=PowerSwitch({switch})) if m.name in {ports} else m"
        change = f"notify={str(receiver)!r}, machines=tuple({each} for m in _lab.machines)"
        self.inventory = sites.changed(rig, "fencing", change)
        text = self.inventory.read_text()
        self.inventory.write_text(f"from homelab.site import PowerSwitch\n{text}")

    def _cable(self, name, stack):
        """Docker may take longer to start or stop a container than a plug may take to answer."""
        lab, done = self.rig.lab, []
        stack.callback(lambda: [one.result() for one in done])
        in_order = stack.enter_context(ThreadPoolExecutor(1))

        def power(on):
            if on == (lab.state(machine := self.feeds[name]) == "off"):
                (lab.start if on else lab.kill)(machine)

        def switched(on):
            if not on and self.before_off:
                self.before_off()
            done.append(in_order.submit(power, on))
            wait(done[-1:], REQUEST_S / 2)

        return switched

    def state(self):
        found = json.loads(self.rig.root(self.planes[0], f"{ETCDCTL} get {STATE}"))
        return state.parse(etcd.parse(found))[0]

    def arm(self):
        """End the hour in which a fenced machine is not fenced again, and wait until each service
        has seen each node renew its Lease."""
        until("the last case is over", lambda: self.state().case is None, 60)
        text = json.dumps(asdict(replace(self.state(), recent=())))
        self.rig.root(self.planes[0], f"{ETCDCTL} put {STATE} {shlex.quote(text)}")
        for name in self.planes:  # a boot ends the receiver
            if self.rig.lab.run_on(name, "systemctl is-active receiver").returncode:
                messages.start(self.rig, name)
        time.sleep(25)

    def changes(self):
        return {name: [*plug.changes] for name, plug in self.of.items()}

    def told(self, words, planes=None):
        got = (messages.received(self.rig, name) for name in planes or self.planes)
        return [text for texts in got for text in texts if words in text]


@contextmanager
def plugs(rig):
    with ExitStack() as stack:
        for name in rig.control_planes:
            messages.start(rig, name)
            stack.callback(rig.lab.run_on, name, "systemctl stop receiver")
        yield Plugs(rig, stack)
