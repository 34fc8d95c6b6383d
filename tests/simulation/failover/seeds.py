"""A cluster with the failover services, and a run that is drawn from a seed."""

import random
from functools import partial

from deploys.failover import documents
from deploys.failover.programs.watch import Watch
from deploys.fencing.programs import taint
from homelab.site import derived
from tests.simulation import faults
from tests.simulation.cluster import Cluster, simulated
from tests.simulation.failover.judge import Alarms
from tests.simulation.failover.workloads import Workloads
from tests.unit.drill.drill_sites import site

# From a node's death until its endpoints are out. A control plane may take etcd's leader with it.
WORKER_S, PLANE_S = 1.8, 4.5


class Served(Cluster):
    """The Service "web" has a pod on each node."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.alarms, self.workloads = Alarms(self), Workloads(self)
        self.workloads.add("web", self.nodes)
        self.judge.outage = self.alarms.outage

    def program(self, name):
        settings = documents.settings(self.site, derived.machine(self.site, name))
        return lambda: Watch(settings).run()

    def handle(self, method, path, body):
        handle = super().handle if (method, path) == ("GET", taint.NODES) else self.workloads.handle
        answer = handle(method, path, body)
        self.happened(f"{method} {'pod' if '/pods' in path else 'other'}")
        return answer


def served(chance=0, declared=None):
    """Return a context with a cluster, whose properties are checked at its end."""
    return simulated(chance, declared, {}, [], Served)


def run(seed):
    """Run a seed, and return its cluster. Raises HarmError, with the timeline as its note."""
    chance = random.Random(seed)
    planes, workers = chance.choice([(3, 0), (3, 0), (3, 2), (3, 2), (3, 3), (5, 1), (1, 2)])
    with served(chance, site(planes, workers, chance.choice([0, 0, 0, 2]))) as cluster:
        cluster.clock.log(f"seed {seed}: {[*cluster.machines]}")
        _add_applications(cluster)
        cluster.run(chance.uniform(0, 1))
        if chance.random() < 0.15:
            name = chance.choice([*cluster.nodes][planes == 1 :])
            cluster.alarms.expect_out(name, "web", PLANE_S if name in cluster.planes else WORKER_S)
            _silence(cluster, name, chance.uniform(5, 20))
        else:
            _bad_minute(cluster)
        cluster.run(45).triggers.clear()
        cluster.run(45)
    return cluster


def _add_applications(cluster):
    chance, nodes = cluster.chance, [*cluster.nodes]
    for number in range(chance.choice([2, 4, 8])):
        name, kind = f"app{number}", chance.choice(["plain"] * 4 + ["database", "agent"])
        services = chance.choice([[name], [name], [name], [name, "shared"], [name, "shared"], []])
        cluster.workloads.add(name, chance.choices(nodes, k=chance.randint(1, 3)), kind, services)


def _bad_minute(cluster):
    chance, clock = cluster.chance, cluster.clock
    begin = _common_outage if chance.random() < 0.2 else _silence
    clock.after(chance.uniform(0, 10), partial(begin, cluster))
    for _ in range(chance.choice([0, 1, 2, 3, 5])):
        if chance.random() < 0.5:
            step = chance.choice(["GET pod", "PATCH other", "PATCH pod"])
            delay = chance.choice([0, 0, chance.uniform(0, 3)])
            cluster.triggers[step].append(partial(clock.after, delay, partial(_any, cluster)))
        else:
            clock.after(chance.uniform(0, 20), partial(_any, cluster))


def _seconds(chance):
    return chance.choice([chance.uniform(0.3, 2), chance.uniform(1, 6), chance.uniform(5, 30)])


def _silence(cluster, name=None, seconds=None):
    chance = cluster.chance
    name, seconds = name or chance.choice([*cluster.machines]), seconds or _seconds(chance)
    others = [one for one in cluster.machines if one != name]
    chance.choice([
        partial(faults.hang, cluster, name, seconds),
        partial(faults.crash, cluster, name),
        partial(faults.cable, cluster, name, seconds),
        partial(faults.one_way_loss, cluster, name, others, seconds),
    ])()  # fmt: skip


def _common_outage(cluster):
    chance, names, seconds = cluster.chance, [*cluster.machines], _seconds(cluster.chance)
    group = chance.choice([names, chance.sample(names, 2)])
    faults.switch_outage(cluster, {name: seconds + chance.uniform(0, 10) for name in group})


def _unhealthy(cluster, seconds):
    pod = cluster.chance.choice([*cluster.workloads.pods.values()])
    cluster.clock.log(f"FAULT: {pod.name} fails its readiness probe, for {seconds:.0f} s")
    pod.healthy = False
    cluster.clock.after(seconds, lambda: setattr(pod, "healthy", True))


def _any(cluster):
    chance, planes, seconds = cluster.chance, cluster.planes, _seconds(cluster.chance)
    plane, node = chance.choice(planes), chance.choice([*cluster.nodes])
    some = chance.sample(planes, chance.randint(1, len(planes)))
    chance.choice([
        partial(_silence, cluster),
        partial(_silence, cluster),
        partial(_common_outage, cluster),
        partial(_unhealthy, cluster, seconds + 10),
        partial(faults.hang, cluster, plane, seconds),
        partial(faults.stuck_kubelet, cluster, node, seconds),
        partial(faults.one_way_loss, cluster, node, some, seconds),
        partial(faults.lost_replies, cluster, plane, seconds),
        partial(faults.restart, cluster, plane),
        partial(faults.no_etcd, cluster, some, seconds),
    ])()  # fmt: skip
