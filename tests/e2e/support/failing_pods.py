"""Pods whose failures make kubelet and the runtime log a password.

tests/unit/logs/captures has the entries of such a run.
"""

from homelab.artefacts.images import HEALTH, locked_image
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.waiting import Condition, wait_for

PASSWORD = "plumjam"  # each place has its own ending. No shape shows that it is a secret.
# Not those of default/spec: only older versions of kubelet log a container's specification.
LOGGED = ("hook", "output", "stop", "typed", "probe", "slow", "system")
# A hook's output that looks like entries about the node and about a pod of the toolkit.
IMITATION = f"""\
echo first line
echo "E$(date '+%m%d %T').000000       1 run.go:72] \\"command failed\\" err={PASSWORD}output"
echo ' > pod="kube-system/kube-proxy-bcdfg"'
echo {PASSWORD}output
exit 1"""


def _run(*command, **more):
    return {"exec": {"command": command}, **more}


CONTAINERS = {
    "default/post-start": {
        "lifecycle": {"postStart": _run("sh", "-c", f": {PASSWORD}hook\n{IMITATION}")}
    },
    "default/pre-stop": {
        "lifecycle": {"preStop": _run("sh", "-c", f": {PASSWORD}stop\n{IMITATION}")},
        "livenessProbe": _run("false", periodSeconds=1, failureThreshold=1),
    },
    "default/typed": {"command": [f"redis-cli -a {PASSWORD}typed ping"]},
    "default/probe": {"readinessProbe": _run(f"mysql -p{PASSWORD}probe", periodSeconds=2)},
    "default/slow": {"readinessProbe": _run("sh", "-c", f"sleep 5\n: {PASSWORD}slow")},
    "default/spec": {
        "command": ["sh", "-c", f"set -e\nmysql -p{PASSWORD}script\nsleep 600"],
        "env": [
            {"name": "CONFIG", "value": f"[db]\nlogin {PASSWORD}value\n"},
            {"name": "OTHER", "valueFrom": {"secretKeyRef": {"name": "absent", "key": "a"}}},
        ],
    },
    "kube-system/kube-proxy-tools": {
        "command": ["sh", "-c", f"echo {PASSWORD}printed; exec sleep 600"],
        "lifecycle": {"postStart": _run("sh", "-c", f"echo {PASSWORD}system; exit 1")},
    },
}


def fail(rig, node, containers=CONTAINERS, logged=LOGGED):
    """Run the pods until the node's journal has the passwords, and delete them."""
    since = rig.root(node, "date +%s").strip()

    def lacking():
        journal = rig.root(node, f"journalctl -u kubelet -u containerd -u crio --since @{since}")
        return ", ".join(place for place in logged if PASSWORD + place not in journal)

    base = {"name": "app", "image": locked_image(rig.site, HEALTH).reference}
    base["command"] = ["sleep", "600"]
    made = []
    with Cluster(rig) as cluster:
        try:
            for pod, container in containers.items():
                namespace, name = pod.split("/")
                spec = {"nodeName": node, "containers": [base | container]}
                spec |= {"terminationGracePeriodSeconds": 1, "automountServiceAccountToken": False}
                body = {"metadata": {"name": name}, "spec": spec}
                cluster.core.create_namespaced_pod(namespace, body)
                made.append((name, namespace))
            wait_for([Condition("the journal has the passwords", lacking)], 90)
        finally:
            for pod in made:
                cluster.core.delete_namespaced_pod(*pod)
