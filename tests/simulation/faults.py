"""What can happen to a cluster. Each function begins its fault at once, and plans its end."""

from collections import Counter
from types import SimpleNamespace

from tests.simulation.network import PLUGS
from tests.simulation.switches import Plug

FOREVER = 1e9
PANIC_S, WATCHDOG_S = 10, 120  # kernel.panic and RuntimeWatchdogSec
BOOT_S = 110  # at most


def power_cut(cluster, names, seconds):
    """Of one machine's power supply, or of a circuit. They boot at different speeds."""
    cluster.judge.outage(names, seconds + 20 * (seconds > 2))  # with the boot
    _begin(cluster, f"{', '.join(names)} without power", names, seconds, BOOT_S)
    for name in names:
        machine = cluster.machines[name]
        machine.power("mains", False)
        cluster.clock.after(seconds, lambda machine=machine: machine.power("mains", True))


def button(cluster, name, seconds):
    """Somebody switches the plug off."""
    plug = cluster.plugs[name]
    if plug.on:
        _begin(cluster, f"the owner switches {name} off", [plug.feeds.name], seconds, BOOT_S)
        plug.turn(False)
        cluster.clock.after(seconds, lambda: plug.turn(True))


def hang(cluster, name, seconds):
    """It goes on where it stood, as a paused VM does."""
    _freeze(cluster, name, "hangs", seconds, lambda machine: machine.become("running"))


def crash(cluster, name, seconds=PANIC_S):
    _freeze(cluster, name, "crashes and reboots", seconds, lambda machine: machine.boot())


def stuck_kubelet(cluster, name, seconds):
    node = cluster.nodes[name]
    _begin(cluster, f"the kubelet of {name} hangs", (), seconds)
    _count(cluster, vars(node), ["is_stuck"], seconds)


def webhook(cluster, name):
    """It runs on this node, and each deletion of a pod there waits for it."""
    cluster.clock.log(f"FAULT: a webhook runs on {name}")
    cluster.nodes[name].has_webhook = True


def cable(cluster, name, seconds):
    _begin(cluster, f"the cable of {name} is out", [name], seconds)
    _count(cluster, cluster.network.unplugged, [name], seconds)


def switch_outage(cluster, returns):
    """``returns``: after how many seconds the port of each machine, or of PLUGS, forwards again."""
    machines = [name for name in returns if name != PLUGS]
    cluster.judge.outage(machines, min(returns.values()))
    ports = ", ".join(f"{name} {seconds:.0f} s" for name, seconds in returns.items())
    _begin(cluster, f"a switch reboots ({ports})", returns, max(returns.values()))
    for name, seconds in returns.items():
        _count(cluster, cluster.network.unplugged, [name], seconds)


def one_way_loss(cluster, sender, receivers, seconds):
    names = [sender, *receivers] if sender in cluster.planes or PLUGS in receivers else ()
    _begin(cluster, f"nothing from {sender} reaches {', '.join(receivers)}", names, seconds)
    _count(cluster, cluster.network.lost, [(sender, one) for one in receivers], seconds)


def lost_replies(cluster, plane, seconds):
    _begin(cluster, f"replies to {plane} get lost", [plane], seconds)
    _count(cluster, cluster.network.lossy, [plane], seconds)


def no_etcd(cluster, planes, seconds):
    _begin(cluster, f"etcd stops on {', '.join(planes)}", (), seconds)
    _count(cluster, cluster.etcd.stopped, planes, seconds)


def restart(cluster, plane):
    cluster.clock.log(f"FAULT: the service of {plane} restarts")
    cluster.stop_service(plane)
    cluster.start_service(plane)


def dead_plug(cluster, name, seconds):
    """It does not answer. Its relay and its timer work."""
    plug = cluster.plugs[name]
    _begin(cluster, f"the switch of {name} is dead", [plug], seconds)
    _count(cluster, vars(plug), ["dead"], seconds)


def stale_plug(cluster, name, seconds, lag_s=None):
    """It switches, but reports "on", or each new state only after ``lag_s``."""
    plug = cluster.plugs[name]
    _begin(cluster, f"the switch of {name} is stale, by {lag_s or seconds:.0f} s", (), seconds)
    if lag_s:
        plug.lag_s = lag_s
        cluster.clock.after(seconds, lambda: setattr(plug, "lag_s", 0))
    else:
        _count(cluster, vars(plug), ["says_on"], seconds)


def swap_cords(cluster, name, other):
    """``other`` may have no switch. Then ``name`` gets its wall socket."""
    mine, theirs = cluster.plugs[name], cluster.plugs.get(other)
    if all(
        one.on and one.feeds.name == one.name for one in filter(None, (mine, theirs))
    ) and not any(one.feeds.name == other != one.name for one in cluster.plugs.values()):
        cluster.clock.log(f"FAULT: the power cords of {name} and {other} are swapped")
        mine.feeds = cluster.machines[other]
        if theirs:
            theirs.feeds = cluster.machines[name]


def feed_the_network(cluster, name):
    """The smart plug of ``name`` feeds the switch of all machines."""
    plug, everything = cluster.plugs[name], [*cluster.machines, PLUGS]

    def power(_, on):
        if on:
            switch_outage(cluster, {one: cluster.chance.uniform(30, 60) for one in everything})
        cluster.network.unplugged.update(Counter(dict.fromkeys(everything, -1 if on else 1)))
        cluster.etcd.reconsider()

    if plug.on and not plug.kind.startswith("fence_"):
        cluster.clock.log(f"FAULT: the plug of {name} feeds the network's switch")
        plug.feeds = SimpleNamespace(name="the network's switch", power=power)


def feed_nothing(cluster, name):
    """The cord of ``name`` is in a wall socket. That breaks an assumption, so no seed draws it."""
    cluster.plugs[name].feeds = SimpleNamespace(name="nothing", power=lambda *_: None)


def foreign_plug(cluster, name, seconds):
    """DHCP gives the address of a smart plug to one that feeds something else."""
    plug = cluster.plugs[name]
    address = next((key for key, one in cluster.at_address.items() if one is plug), None)
    if address and not plug.kind.startswith("fence_"):
        _begin(cluster, f"another plug has the address of the plug of {name}", (), seconds)
        nas = SimpleNamespace(name="the NAS", power=lambda *_: None)
        cluster.at_address[address] = Plug(cluster, name, plug.kind, nas)
        cluster.clock.after(seconds, lambda: cluster.at_address.update({address: plug}))


def deploy(cluster, name, seconds, interruption_s):
    """It interrupts ``name`` without a cordon, as a network change does. Its lock ends after
    ``seconds``, which is too early if it is killed."""
    if not all(map(cluster.network.is_up, cluster.machines)):
        return
    try:
        locks = [cluster.lock(plane) for plane in cluster.planes]
    except BlockingIOError:
        return

    def interrupt():
        cluster.judge.planned(name)
        cable(cluster, name, interruption_s)

    _begin(cluster, "a deploy runs", (), seconds)
    cluster.clock.after(8, interrupt)
    for lock in locks:
        cluster.clock.after(seconds, lock.close)


def announced_reboot(cluster, name, how, seconds):
    """``how`` is "cordoned" or "shuts_down"."""

    def go_off():
        cluster.judge.planned(name)
        power_cut(cluster, [name], seconds)

    _begin(cluster, f"{name} {how}", (), seconds + 30)
    _count(cluster, vars(cluster.nodes[name]), [how], seconds + BOOT_S + 20)
    cluster.clock.after(2, go_off)


def _freeze(cluster, name, what, seconds, then):
    machine = cluster.machines[name]
    if machine.state == "running":
        _begin(cluster, f"{name} {what}", [name], seconds, BOOT_S)
        machine.become("hung")
        machine.unless_changed(seconds, lambda: then(machine))


def _begin(cluster, what, names, seconds, recovery_s=0):
    cluster.clock.log(f"FAULT: {what}" + f", for {seconds:.0f} s" * (seconds < FOREVER))
    end = cluster.clock.now + seconds + recovery_s
    cluster.judge.obstacles.append((tuple(names), end))


def _count(cluster, counts, keys, seconds):
    """Faults overlap, so each one adds itself to ``counts`` for its time."""

    def add(number):
        for key in keys:
            counts[key] += number
        cluster.etcd.reconsider()

    add(1)
    cluster.clock.after(seconds, lambda: add(-1))
