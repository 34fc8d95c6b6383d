"""The faults that the suite causes: for each one its name, the affected machine, how it starts
and how it ends."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Literal

from deploys.balancer.documents.balancer import SOCKET
from deploys.certificates.documents import renewal
from homelab_tools.drill import faults as drill
from homelab_tools.lab.vms.faults import Vms
from operations import guard
from tests.e2e.support import balancers, etcd, sites, workload
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drifts.drift import KUBECTL
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.rig import Rig

# The affected machine. The VIP stays where it is; etcd's leadership is moved before the fault if
# necessary.
Victim = Literal["holder", "holder+leader", "leader", "neither", "worker", "dns", "announcer"]
Act = Callable[[Rig, str], float]  # returns the monotonic time at which the fault started

FAILOVER = {"vip": 1.0, "reads": 1.5, "writes": 2.0, "ingress": 1.0}
WITH_ELECTION = drill.PLUG.aims
LEADER = {"vip": 0.0, "reads": 2.0, "writes": 2.0}
ONE_SECOND = {"vip": 1.0, "reads": 1.0, "writes": 1.0, "ingress": 1.0}
HUNG = drill.API.aims
PLANNED = drill.VIP.aims
UNSEEN = {"vip": 0.0, "reads": 0.0, "writes": 0.0}


@dataclass(frozen=True)
class Fault:
    """One fault of one machine.

    ``fix`` ends the fault (switches the power on, connects the cable); it repairs nothing in the
    cluster. None: the fault ends by itself. ``hold`` is the minimum duration of the fault in
    seconds. A power cut also lasts until the cluster works again without the machine.
    """

    name: str
    title: str
    victim: Victim
    strike: Act
    fix: Act | None
    aims: Mapping[str, float]
    hold: float = 5.0
    long: bool = False  # only with --all; CI runs the most important faults
    # A machine that does not receive the adverts of the others correctly takes the VIP.
    may_share_vip: bool = False
    # the kind of machines on which the fault is measured
    machines: Literal["containers", "vms", "all"] = "containers"
    cni: str = ""  # measured only with this pod network
    between: Act | None = None  # after a run, so that the next one finds the same machine
    # The target of the writer that does not wait; None: it does not run. 0: NOT_SEEN_S above its
    # own delay, which the fault "nothing" measures.
    fixed_rate: float | None = None
    # The limit for the time from an application's first bad request to its last. `hold` is longer.
    bad_s: float | None = None


def choose(rig: Rig, victim: Victim) -> str:
    """The affected machine. Moves etcd's leadership to where this fault needs it."""
    holder = balancers.holder(rig)
    others = [name for name in rig.control_planes if name != holder]
    if victim == "worker":
        return rig.workers[0]
    if victim == "announcer":
        with Cluster(rig) as cluster:
            return workload.announcer(cluster)
    if victim == "dns":
        with Cluster(rig) as cluster:
            found = [pod.spec.node_name for pod in cluster.pods("kube-system", "k8s-app=kube-dns")]
        others = [name for name in found if name != holder]
        etcd.lead(rig, next(name for name in rig.control_planes if name != others[0]))
        return others[0]
    if victim == "holder+leader":
        etcd.lead(rig, holder)
        return holder
    etcd.lead(rig, others[0])
    if victim == "holder":
        return holder
    return others[0] if victim == "leader" else others[1]


def _root(script: str) -> Act:
    def act(rig: Rig, machine: str) -> float:
        rig.root(machine, script)
        return time.monotonic()

    return act


def _signal(process: str, signal: str) -> Act:
    # Found by the exact name of the program. The process runs in a container, so systemctl cannot
    # be used.
    return _root(f"pkill -{signal} -x {process}")


def _power_off(rig: Rig, machine: str) -> float:
    return rig.lab.kill(machine)


def _power_on(rig: Rig, machine: str) -> float:
    return rig.lab.start(machine)


def _loss(percent: float) -> Act:
    return lambda rig, machine: rig.lab.loss(machine, percent)


# The process is killed, and systemd must not start it again, as if its program were broken.
def _stays_dead(unit: str) -> Act:
    return _root(f"systemctl mask --runtime --quiet {unit}; systemctl kill -s KILL {unit}")


def _start_again(unit: str) -> Act:
    return _root(f"systemctl unmask --runtime --quiet {unit}; systemctl start {unit}")


def _backends(word: Literal["disable", "enable"]) -> Act:
    def act(rig: Rig, machine: str) -> float:
        commands = "; ".join(f"{word} server api/{name}" for name in rig.control_planes)
        rig.root(machine, f"echo '{commands}' | socat - UNIX-CONNECT:{SOCKET}")
        return time.monotonic()

    return act


FAULTS = [
    Fault("nothing", "nothing happens (the probes' own delay)", "holder",
          lambda rig, machine: time.monotonic(), None, UNSEEN, machines="all", long=True,
          fixed_rate=0.0),
    Fault("vip-holder-off", "the VIP holder loses power", "holder",
          _power_off, _power_on, FAILOVER, machines="all", long=True, fixed_rate=1.0),
    Fault("vip-holder-and-leader-off", "the VIP holder, which is also etcd's leader, loses power",
          "holder+leader", _power_off, _power_on, WITH_ELECTION),
    Fault("leader-off", "etcd's leader loses power", "leader",
          _power_off, _power_on, LEADER, machines="all", long=True, fixed_rate=2.2),
    Fault("neither-off", "a control plane without the VIP and etcd's leadership loses power",
          "neither", _power_off, _power_on, LEADER, long=True),
    Fault("worker-off", "a worker loses power", "worker",
          _power_off, _power_on, UNSEEN, hold=20, bad_s=10),
    Fault("dns-off", "a machine with a pod of CoreDNS loses power", "dns",
          _power_off, _power_on, {"dns": 3.0}, long=True),
    Fault("announcer-off", "the machine that answers for a Service's address loses power",
          "announcer", _power_off, _power_on, {"lan": 4.0}, long=True, cni="cilium"),
    Fault("haproxy-dead", "HAProxy dies on the VIP holder and stays dead", "holder",
          _stays_dead("haproxy"), _start_again("haproxy"), ONE_SECOND),
    Fault("backends-disabled", "all backends of the VIP holder are disabled by hand", "holder",
          _backends("disable"), _backends("enable"), ONE_SECOND, long=True),
    Fault("keepalived-dead", "keepalived dies on the VIP holder", "holder",
          _root("systemctl kill -s KILL keepalived"), None, ONE_SECOND, long=True),
    Fault("keepalived-stays-dead", "keepalived dies on the VIP holder and stays dead", "holder",
          _stays_dead("keepalived"), _start_again("keepalived"), ONE_SECOND, long=True),
    Fault("api-server-hangs", "the API server hangs (SIGSTOP) on the VIP holder", "holder",
          _signal("kube-apiserver", "STOP"), _signal("kube-apiserver", "CONT"), HUNG, hold=10,
          long=True),
    Fault("etcd-hangs", "etcd hangs (SIGSTOP) on its leader", "leader",
          _signal("etcd", "STOP"), _signal("etcd", "CONT"), HUNG, hold=10),
    Fault("kubelet-stops", "kubelet stops on the VIP holder", "holder",
          _root("systemctl stop kubelet"), _root("systemctl start kubelet"), UNSEEN, hold=8,
          long=True),
    Fault("containerd-restarts", "containerd is restarted on the VIP holder", "holder",
          _root("systemctl restart containerd"), None, UNSEEN, long=True),
    Fault("cut-20s", "a control plane's network is cut for 20 s", "neither",
          lambda rig, m: rig.lab.cut(m), lambda rig, m: rig.lab.heal(m), LEADER, hold=20,
          long=True),
    Fault("vip-holder-cut-20s", "the VIP holder's network is cut for 20 s", "holder",
          lambda rig, m: rig.lab.cut(m), lambda rig, m: rig.lab.heal(m), FAILOVER, hold=20,
          long=True),
    Fault("cut-5min", "a control plane's network is cut for 5 min", "neither",
          lambda rig, m: rig.lab.cut(m), lambda rig, m: rig.lab.heal(m), LEADER, hold=300,
          long=True),
    Fault("vip-holder-cut-5min", "the VIP holder's network is cut for 5 min", "holder",
          lambda rig, m: rig.lab.cut(m), lambda rig, m: rig.lab.heal(m), FAILOVER, hold=300,
          long=True),
    Fault("vip-holder-frozen", "the VIP holder freezes for 20 s and wakes up", "holder",
          lambda rig, m: rig.lab.freeze(m), lambda rig, m: rig.lab.thaw(m), FAILOVER, hold=20,
          machines="all"),
    Fault("two-legs-cut", "two of three legs of the VIP holder's bond are cut for 20 s", "holder",
          lambda rig, m: _two_legs(rig, m, cut=True), lambda rig, m: _two_legs(rig, m, cut=False),
          UNSEEN, hold=20, machines="vms", long=True),
    Fault("vip-holder-and-leader-frozen",
          "the VIP holder, which is also etcd's leader, freezes for 20 s and wakes up",
          "holder+leader", lambda rig, m: rig.lab.freeze(m), lambda rig, m: rig.lab.thaw(m),
          WITH_ELECTION, hold=20, long=True),
    Fault("loss-1", "1 % of the VIP holder's packets are lost", "holder",
          _loss(1), _loss(0), UNSEEN, hold=15, may_share_vip=True, long=True),
    Fault("loss-20", "20 % of a control plane's packets are lost", "neither",
          _loss(20), _loss(0), {"vip": 0.0}, hold=15, may_share_vip=True, long=True),
    Fault("vip-holder-loss-20", "20 % of the VIP holder's packets are lost", "holder",
          _loss(20), _loss(0), {}, hold=30, long=True, may_share_vip=True),
    Fault("disk-full", "the disk under one etcd is full", "neither",
          lambda rig, m: rig.lab.fill_disk(m), lambda rig, m: rig.lab.free_disk(m), LEADER,
          hold=15, long=True),
    Fault("leader-disk-full", "the disk under etcd's leader is full", "leader",
          lambda rig, m: rig.lab.fill_disk(m), lambda rig, m: rig.lab.free_disk(m), LEADER,
          hold=30, long=True),
    Fault("cilium-restarts",
          "a Cilium setting is changed and changed back: Cilium restarts node by node", "neither",
          lambda rig, machine: _change_cilium(rig), None, FAILOVER, cni="cilium", long=True),
    Fault("certificates-renewed",
          "the VIP holder, which is also etcd's leader, renews its certificates",
          "holder+leader", lambda rig, machine: _renew(rig, machine), None, PLANNED, long=True,
          # kubelet doubles its pause before each restart of a container, until it restarts itself
          between=_root("systemctl restart kubelet")),
    Fault("planned-move", "VIP and leadership are moved on purpose", "holder+leader",
          lambda rig, m: _move_away(rig, m), _root("\n".join(guard.serve_again())), PLANNED,
          long=True, fixed_rate=0.0),
]  # fmt: skip


def _change_cilium(rig: Rig) -> float:
    """Two deploys: one with another setting, one with the lab's own."""

    def agents() -> set[str]:
        pods = f"{KUBECTL} -n kube-system get pods -l k8s-app=cilium -o name"
        return set(rig.root(rig.control_planes[0], pods).split())

    old = agents()
    changed = sites.changed(rig, "cilium-changed", sites.CILIUM_SETTING)
    began = time.monotonic()
    try:
        run = deploy(rig, "cilium-changed", inventory=changed)
        assert run.returncode == 0, run.output[-3000:]
        assert not old & agents(), "not every agent has restarted"
    finally:
        back = deploy(rig, "cilium-changed-back")
    assert back.returncode == 0, back.output[-3000:]
    return began


def _renew(rig: Rig, machine: str) -> float:
    """By the script of the machine's timer, as if its certificates expired soon."""
    began = time.monotonic()
    rig.root(machine, f"sed 's/^days=.*/days=400/' {renewal.SCRIPT} > /run/renew; sh /run/renew",
             timeout=400)  # fmt: skip
    return began


def _two_legs(rig: Rig, machine: str, cut: bool) -> float:
    assert isinstance(rig.lab, Vms)
    act = rig.lab.cut_leg if cut else rig.lab.heal_leg
    return max(act(machine, leg) for leg in (1, 2))


def _move_away(rig: Rig, machine: str) -> float:
    """Hands over the VIP and the leadership with the quorum guard's script, as the deploy does
    before a restart."""
    began = time.monotonic()
    others = [rig.address(name) for name in rig.control_planes if name != machine]
    rig.root(machine, guard.leave_script(rig.address(machine), others))
    return began
