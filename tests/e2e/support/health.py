"""The conditions of a healthy cluster; the fast ones are checked first."""

from __future__ import annotations

import datetime
import shlex
from contextlib import contextmanager

from homelab.site import derived
from operations.conditions import static_pods
from tests.e2e.support import balancers, etcd, workload
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

HEALTHY_S = 240.0
CILIUM_S = 600.0  # after a boot, it compiles for a minute on each machine, and they share two cores
EMULATED_S = 1800.0
RENEWED_S = 12.0  # a kubelet renews its lease every 10 s
UNITS = {
    "balancer": ("haproxy", "keepalived"),
    "node": ("kubelet",),
}


def wait_until_healthy(rig: Rig, timeout: float | None = None, heard_s: float = 0.0) -> float:
    """Waits until the cluster is healthy without help; returns the seconds.

    ``timeout``: None is the normal limit for these machines.

    All kubelets must have renewed their leases after the moment ``heard_s`` seconds before this
    call, because a dead node stays Ready for ``timings.node_grace_s``. Raises UnmetError with the
    condition that is not met.
    """
    since = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=heard_s)
    if timeout is None:
        usual = CILIUM_S if rig.site.kubernetes.cni == "cilium" else HEALTHY_S
        timeout = EMULATED_S if rig.emulated else usual
    return wait_for(conditions(rig, since), timeout)


@contextmanager
def nodes_stay_ready(rig):
    with Cluster(rig) as cluster:
        before = cluster.ready_since()
    yield
    with Cluster(rig) as cluster:
        assert cluster.ready_since() == before, "a node was NotReady"


def conditions(rig: Rig, since: datetime.datetime) -> list[Condition]:
    """The conditions of a healthy cluster; ``since``: every kubelet must have renewed its lease
    after this time."""
    return [
        Condition("every machine is up", lambda: _machines(rig)),
        Condition("one machine holds the VIP", lambda: _vip(rig)),
        Condition("the API answers through the VIP", lambda: _answers(rig)),
        Condition("every kubelet was heard of", lambda: _heard(rig, since)),
        Condition("every node is Ready", lambda: _nodes(rig)),
        Condition("the workload runs on every node", lambda: _workload(rig)),
        Condition("every node reaches every pod", lambda: _unreached(rig)),
        Condition("every static pod is ready", lambda: _static_pods(rig)),
        Condition("services run on every machine", lambda: _units(rig)),
        Condition("etcd is whole", lambda: etcd.problem(rig)),
        Condition("every balancer sees every backend", lambda: balancers.down(rig)),
    ]


def _machines(rig: Rig) -> str:
    wrong = {name: rig.lab.state(name) for name in rig.nodes if rig.lab.state(name) != "up"}
    return str(wrong) if wrong else ""


def _vip(rig: Rig) -> str:
    found = balancers.holders(rig)
    return "" if len(found) == 1 else f"held by {found or 'nobody'}"


def _answers(rig: Rig) -> str:
    api = rig.api(timeout=3.0)
    try:
        api.request("GET", "/version")
    finally:
        api.close()
    return ""


def _heard(rig: Rig, since: datetime.datetime) -> str:
    with Cluster(rig) as cluster:
        renewed = cluster.renewed()
    silent = [n for n in rig.nodes if n not in renewed or renewed[n] < since]
    return f"silent: {', '.join(silent)}" if silent else ""


def _nodes(rig: Rig) -> str:
    with Cluster(rig) as cluster:
        known, not_ready = cluster.nodes(), cluster.not_ready()
    missing = sorted(set(rig.nodes) - set(known))
    extra = sorted(set(known) - set(rig.nodes))
    wrong = {"missing": missing, "unknown": extra, "not ready": not_ready}
    return ", ".join(f"{what}: {names}" for what, names in wrong.items() if names)


def _workload(rig: Rig) -> str:
    with Cluster(rig) as cluster:
        workload.ensure(rig, cluster)
        return workload.problem(rig, cluster)


def _unreached(rig: Rig) -> str:
    if rig.on_vms:  # the network of a VM cannot be entered from the host
        return ""
    with Cluster(rig) as cluster:
        return workload.unreached(rig, cluster)


def _static_pods(rig: Rig) -> str:
    """Reads the pods on the machines, because kubelet updates their mirror pods in the API up to
    a minute later."""
    script = "\n".join(
        f'said=$( ( {one.probe} ) </dev/null ) || echo not so: {shlex.quote(one.name)}: "$said"'
        for one in static_pods(rig.site)
    )
    wrong = {machine: rig.root(machine, script).strip() for machine in rig.control_planes}
    return "; ".join(f"{machine}: {said}" for machine, said in wrong.items() if said)


def _units(rig: Rig) -> str:
    wrong = []
    for machine in rig.nodes:
        units = [derived.runtime_service(rig.site), *UNITS["node"]]
        if machine in [m.name for m in derived.balancers(rig.site)]:
            units += UNITS["balancer"]
        states = rig.root(machine, f"systemctl is-active {' '.join(units)} || true").split()
        wrong += [
            f"{machine}: {unit} {state}: {_last_errors(rig, machine, unit)}"
            for unit, state in zip(units, states, strict=True)
            if state != "active"
        ]
    return ", ".join(wrong)


def _last_errors(rig: Rig, machine: str, unit: str) -> str:
    """The unit's last messages, without klog's lines of the levels info and warning."""
    read = f"journalctl --unit {unit} --lines 300 --output cat"
    return rig.root(machine, f"{read} | grep --invert-match '^[IW][0-9]' | tail --lines 6").strip()
