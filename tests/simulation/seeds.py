"""Draw a cluster, its faults and their timings from a seed."""

import random
from functools import partial

from homelab.site import derived
from tests.simulation import faults
from tests.simulation.cluster import simulated
from tests.simulation.judge import FENCED_S, HOUR_S
from tests.simulation.network import PLUGS
from tests.simulation.switches import KINDS
from tests.unit.drill.drill_sites import site

LONG_S = 300  # of the longest fault
STEPS = "record", "cut", "taint"  # a fault may wait for one, because they take only moments


def run(seed):
    """Run a seed, and return its cluster. Raises HarmError, with the timeline as its note."""
    chance = random.Random(seed)
    declared = site(
        chance.choice([3, 3, 3, 3, 5]), chance.choice([0, 1, 2, 2, 3]), chance.choice([0, 0, 0, 2])
    )
    names = [one.name for one in derived.nodes(declared)]
    switched = [name for name in names if chance.random() < 0.85] or names
    kinds = {name: chance.choice(KINDS) for name in switched}
    power_on = [name for name in switched if chance.random() < 0.6]
    with simulated(chance, declared, kinds, power_on) as cluster:
        cluster.clock.log(f"seed {seed}: {[*cluster.machines]}, {kinds}, power_on: {power_on}")
        cluster.run(chance.uniform(0, 10))
        course = chance.random()
        if course > 0.15:
            _bad_minutes(cluster)
        if course > 0.95:
            _quiet_hour(cluster)
        if not 0.15 < course <= 0.95:
            name = chance.choice(switched)
            cluster.judge.expect_fenced(name)
            _silence(cluster, name, FENCED_S + 60)
            cluster.run(120)
    return cluster


def _bad_minutes(cluster):
    """Most runs have a silent node, so that the other faults meet a service that acts."""
    chance, clock = cluster.chance, cluster.clock
    target = chance.choice([*cluster.plugs])
    if chance.random() < 0.5:
        _of_a_switch(cluster, target)
    if chance.random() < 0.75:
        clock.after(chance.uniform(0, 40), partial(_silence, cluster, target, _seconds(chance)))
    else:
        clock.after(chance.uniform(0, 40), partial(_common_outage, cluster))
    for _ in range(chance.choice([0, 1, 1, 2, 3, 5])):
        begin = partial(_any_fault, cluster, target)
        if chance.random() < 0.5:
            delay = chance.choice([0, chance.uniform(0, 3), chance.uniform(0, 12)])
            cluster.triggers[chance.choice(STEPS)].append(partial(clock.after, delay, begin))
        else:
            clock.after(chance.uniform(0, 100), begin)
    cluster.run(120)
    cluster.triggers.clear()
    while (left := max([0, *(end for _, end in cluster.judge.obstacles)]) + 70 - clock.now) > 1:
        cluster.run(left)


def _quiet_hour(cluster):
    """The owner repairs everything, and repeats the drills that a notification has asked for."""
    cluster.clock.log("the owner repairs everything")
    for plug in cluster.plugs.values():
        plug.turn(True)
    for name, plug in cluster.plugs.items():
        plug.feeds = cluster.machines[name]
    cluster.run(faults.BOOT_S + 60)
    for name in cluster.plugs:
        if any(f"--machine {name}" in text for _, _, text in cluster.judge.messages):
            cluster.verify(name)
    cluster.run(HOUR_S)


def _seconds(chance):
    return chance.choice(
        [chance.uniform(1, 20), chance.uniform(15, 60), chance.uniform(60, LONG_S)]
    )


def _silence(cluster, name, seconds):
    chance = cluster.chance
    others = [one for one in cluster.machines if one != name]
    ways = [
        partial(faults.power_cut, cluster, [name], seconds),
        partial(faults.hang, cluster, name, seconds),
        partial(faults.crash, cluster, name, chance.choice([max(seconds, 25), faults.WATCHDOG_S])),
        partial(faults.cable, cluster, name, seconds),
        partial(faults.one_way_loss, cluster, name, others, seconds),
    ]
    if name in cluster.plugs:
        ways.append(partial(faults.button, cluster, name, seconds))
    chance.choice(ways)()


def _common_outage(cluster):
    chance, names, seconds = cluster.chance, [*cluster.machines], _seconds(cluster.chance)
    workers = [name for name in names if name not in cluster.planes]
    group = chance.choice([names, workers or names, chance.sample(names, 2)])
    if chance.random() < 0.3:
        faults.power_cut(cluster, group, seconds)
        return
    returns = {name: seconds + chance.uniform(0, 3) for name in group}
    if group == names:
        returns[PLUGS] = seconds
    for name in chance.sample(group, min(chance.choice([1, 1, 2]), len(group))):
        returns[name] += chance.uniform(0, 45)
    faults.switch_outage(cluster, returns)


def _of_a_switch(cluster, name):
    chance = cluster.chance
    other = chance.choice([one for one in cluster.machines if one != name])
    chance.choice([
        *[partial(faults.swap_cords, cluster, name, other)] * 4,
        partial(faults.feed_the_network, cluster, name),
        partial(faults.foreign_plug, cluster, name, chance.uniform(40, LONG_S)),
        partial(faults.dead_plug, cluster, name, _seconds(chance)),
        partial(faults.stale_plug, cluster, name, LONG_S),
        partial(faults.stale_plug, cluster, name, LONG_S, chance.uniform(0.5, 15)),
    ])()  # fmt: skip


def _any_fault(cluster, target):
    chance, planes, seconds = cluster.chance, cluster.planes, _seconds(cluster.chance)
    case = cluster.etcd.state().case
    plane = case.holder if case and chance.random() < 0.7 else chance.choice(planes)
    node, machine = chance.choice([*cluster.nodes]), chance.choice([*cluster.machines])
    some = chance.sample([*cluster.machines, PLUGS], chance.choice([1, 2]))
    chance.choice([
        partial(_silence, cluster, machine, seconds),
        partial(_silence, cluster, plane, seconds),
        partial(faults.hang, cluster, plane, seconds),
        partial(faults.crash, cluster, machine),
        partial(_common_outage, cluster),
        partial(_of_a_switch, cluster, target),
        partial(faults.stuck_kubelet, cluster, node, seconds),
        partial(faults.webhook, cluster, target),
        partial(faults.one_way_loss, cluster, machine, some, seconds),
        partial(faults.lost_replies, cluster, plane, seconds),
        partial(faults.restart, cluster, plane),
        partial(faults.no_etcd, cluster, chance.sample(planes, chance.choice([1, 2, 3])), seconds),
        partial(faults.deploy, cluster, node, chance.uniform(10, 60), chance.uniform(20, 120)),
        partial(faults.announced_reboot, cluster, node, "cordoned", seconds),
        partial(faults.announced_reboot, cluster, node, "shuts_down", seconds),
    ])()  # fmt: skip
