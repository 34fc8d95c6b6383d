"""A simulated cluster, in which each control plane runs the real service."""

import fcntl
import json
import random
import subprocess
import sys
from collections import defaultdict
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, replace
from functools import partialmethod
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from unittest.mock import patch

from deploys.fencing import documents
from deploys.fencing.programs import etcd, reach, state, watch
from deploys.fencing.programs.api import Api
from deploys.fencing.programs.switch import Switch
from homelab.site import PowerSwitch, derived, power_switches
from tests.simulation import kubernetes, switches
from tests.simulation.clock import Clock, Process, Time, current
from tests.simulation.judge import Judge
from tests.simulation.network import Machine, Network
from tests.unit.drill.drill_sites import site

RESTART_S = 5  # the unit's RestartSec
WARM_S = 25  # until each service has seen each node renew its Lease


class Cluster:
    """``kinds``: the agent of each machine that has a switch. All switches are verified."""

    def __init__(self, chance, folder, declared, kinds, power_on):
        self.chance, self.folder, self.clock = chance, folder, Clock()
        self.power_on, self.triggers, self.services = power_on, defaultdict(list), {}
        self.site = declared.replace(
            machines=tuple(
                one.replace(power=_power(one, kinds[one.name], one.name in power_on))
                if one.name in kinds
                else one
                for one in declared.machines
            )
        )
        self.planes = [one.name for one in derived.control_planes(self.site)]
        self.balancers = [one.name for one in self.site.machines if not derived.is_node(one)]
        self.machines = {m.name: Machine(self, m.name, m.address) for m in self.site.machines}
        self.network, self.etcd, self.judge = Network(self), kubernetes.Etcd(self), Judge(self)
        self.nodes = {
            one.name: kubernetes.Node(self, self.machines[one.name])
            for one in derived.nodes(self.site)
        }
        self.plugs = {n: switches.Plug(self, n, k, self.machines[n]) for n, k in kinds.items()}
        declared_switches = power_switches.declared(self.site).items()
        self.at_address = {power.address: self.plugs[name] for name, power in declared_switches}
        self.store(state.State())
        (folder / "passwords").write_text("{}")
        for name in kinds:
            self.verify(name)
        for name in self.planes:
            (folder / name).mkdir()
            (folder / f"{name}.lock").touch()
            self.start_service(name, chance.uniform(0, 2))

    def run(self, seconds):
        self.clock.run(seconds)
        return self

    def store(self, shared):
        self.etcd.put(etcd.PREFIX + state.NAME, json.dumps(asdict(shared)))

    def verify(self, name):
        """Record what `homelab drill plug --switch` would."""
        plug, shared = self.plugs[name], self.etcd.state()
        proof = {
            "digest": power_switches.digest(derived.machine(self.site, name)),
            "device": "" if plug.kind.startswith("fence_") else plug.mac,
            "node": name,
        }
        self.store(replace(shared, verified={**shared.verified, name: proof}))

    def lock(self, name):
        """Take a deploy's lock on this control plane, until the returned file is closed."""
        file = (self.folder / f"{name}.lock").open()
        self.at_end(file.close)
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return file

    def happened(self, event):
        """Start the faults that wait for this step of a service."""
        for start in self.triggers.pop(event, ()):
            start()

    def changed(self, machine, before):
        name = machine.name
        self.etcd.reconsider()
        if name not in self.planes:
            return
        if machine.state in ("off", "booting"):
            self.stop_service(name)
        elif machine.state == "running" and before == "hung" and name in self.services:
            self.clock.after(0, self.services[name].thaw)
        elif machine.state == "running":
            self.start_service(name, 0)

    def stop_service(self, name):
        if name in self.services:
            self.services.pop(name).kill()

    def start_service(self, name, after_s=RESTART_S):
        machine, main = self.machines[name], self.program(name)

        def start():
            if machine.state == "running" and name not in self.services:
                self.services[name] = Process(self.clock, machine, main)

        self.clock.after(after_s, start)

    def handle(self, method, path, body):
        return kubernetes.handle(self, method, path, body)

    def program(self, name):
        """Return what the service of this control plane runs."""
        settings = replace(
            documents.settings(self.site, derived.machine(self.site, name)),
            lock=str(self.folder / f"{name}.lock"), passwords=str(self.folder / "passwords"),
            duty=str(self.folder / name / "duty"), notify=["notify"],
        )  # fmt: skip
        return lambda: watch.Watch(settings).run()

    def _say(self, text):
        self.clock.log(f"{current().machine.name}: {' '.join(text.split())}")

    def _popen(self, command, **_):
        self.judge.told(current().machine.name, *command[1:])
        return SimpleNamespace(poll=lambda: 0)


def _power(machine, kind, power_on):
    address = f"10.77.1.{machine.address.rpartition('.')[2]}"
    return PowerSwitch(agent=kind, address=address, power_on=power_on)


@contextmanager
def simulated(chance=0, declared=None, kind="tasmota", power_on=True, model=Cluster):
    """Yield a cluster whose services have warmed up, and check its properties at the end.

    ``chance`` may be a seed. ``kind`` and ``power_on`` are for all nodes, or by machine.
    """
    chance = random.Random(chance) if isinstance(chance, int) else chance
    declared = declared or site(workers=2)
    names = [one.name for one in derived.nodes(declared)]
    kinds = dict.fromkeys(names, kind) if isinstance(kind, str) else kind
    power_on = names * power_on if isinstance(power_on, bool) else power_on
    with TemporaryDirectory() as folder, ExitStack() as stack:
        cluster = model(chance, Path(folder), declared, kinds, power_on)
        cluster.at_end = stack.callback
        for target, name, model in _seams(cluster):
            stack.enter_context(patch.object(target, name, model))
        try:
            yield cluster.run(WARM_S)
            cluster.judge.conclude()
        except Exception as error:
            error.add_note("\n".join(cluster.clock.timeline))
            raise
        finally:
            for process in cluster.services.values():
                process.killed = True
                process._end()


def _seams(cluster):
    """Only the clock, the sockets and other programs are replaced."""

    def method(model):
        return partialmethod(lambda own, *words: model(cluster, own, *words))

    yield Api, "request", method(kubernetes.request)
    yield Switch, "_request", method(switches.request)
    yield Switch, "_agent", method(switches.agent)
    yield reach, "answering", cluster.network.answering
    others = SimpleNamespace(Popen=cluster._popen, DEVNULL=subprocess.DEVNULL)
    for name, module in [*sys.modules.items()]:
        if name.startswith(("deploys.fencing.programs.", "deploys.failover.programs.")):
            for attribute, model in ("time", Time), ("say", cluster._say), ("subprocess", others):
                if hasattr(module, attribute):
                    yield module, attribute, model
