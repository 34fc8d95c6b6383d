"""A model of machines, etcd and the API that knows the truth, and the real checks that run on it.

Unlike `worlds.World`, it tells a box from its disk and from its address.
"""

from dataclasses import dataclass, replace
from functools import cache, cached_property
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

from pyinfra.api.exceptions import DeployError

from deploys.kubeadm.steps import leave
from deploys.membership.compare import differences
from deploys.membership.reading import read_running
from deploys.membership.request import read_request
from deploys.preflight.comparisons import cluster
from deploys.preflight.view import View
from deploys.run import Run, _find_forgotten
from facts.kubernetes.etcd import LOCAL, Etcd, EtcdState, Health
from facts.kubernetes.nodes import Nodes
from facts.preflight.survey import parse
from homelab.site import Machine, Nic, derived
from operations.progress import Clock
from tests.plan import answers
from tests.unit.membership.worlds import BACKUP, CEPH, LAB, RACK, changed, protected, without
from tests.unit.preflight.surveys import bare

PLANE, WORKER = ("control_plane",), ("worker",)


def with_machines(site, *machines):
    return site.replace(machines=tuple(machines))


def other_hardware(machine, number):
    nics = (Nic(mac=f"02:00:00:00:{number:02x}:0a"),) if machine.nics else ()
    return machine.replace(nics=nics, data_disks=())


_MORE = [LAB.machines[0].replace(name=f"cp{n}", address=f"192.168.0.1{n}") for n in (4, 5)]
# The inventories of deploys, by name.
SITES = {
    "lab": LAB.replace(backup=BACKUP),
    "rack": RACK.replace(backup=BACKUP),
    "ceph": protected(RACK),
    "one": without(LAB, "cp2", "cp3").replace(backup=BACKUP),
    "five": with_machines(LAB, *LAB.machines, *_MORE),
}
SITES |= {
    "lab without w2": without(SITES["lab"], "w2"),
    "lab with w2 for cp3": changed(without(SITES["lab"], "cp3"), "w2", roles=PLANE),
    "rack with x4 for x3": changed(without(SITES["rack"], "x3"), "x4", roles=PLANE + WORKER),
}
# A machine of the first inventory was removed while it was dead; the second is of the last deploy.
REMOVALS = [
    ("lab", "cp3", "lab"),
    ("lab", "w2", "lab"),
    ("lab", "w2", "lab without w2"),
    ("lab", "cp3", "lab with w2 for cp3"),
    ("rack", "x3", "rack with x4 for x3"),
]


@cache
def disk_of(made, name):
    return parse(answers.member_lines(SITES[made], derived.machine(SITES[made], name)))


@cache
def blank_disk(made):
    return parse(bare(SITES[made], SITES[made].machines[0]))


@dataclass(frozen=True)
class Box:
    """``was``: the machine whose files its disk has, or had, in the inventory ``made``.

    ``kind``: only a "member" has data that the cluster needs. The others are "copy", "removed",
    "blank" and "foreign".
    """

    was: Machine
    made: str
    address: str
    nics: tuple
    kind: str = "member"
    board: str = ""  # a mainboard that is not the recorded one
    on: bool = True
    ssh: bool = True
    second_address: str = ""

    @property
    def has_moved(self):
        return self.was.address not in (self.address, self.second_address)

    @property
    def has_files(self):
        return self.kind not in ("blank", "foreign")

    def survey(self, released):
        disk = disk_of(self.made, self.was.name) if self.has_files else blank_disk(self.made)
        macs = [derived.mac(nic.mac) for nic in self.nics]
        return replace(
            disk,
            addresses=dict.fromkeys(filter(None, (self.address, self.second_address)), "eth0"),
            macs=dict.fromkeys(macs, "eth0"),
            cards=macs,
            product_uuid=self.board or disk.product_uuid,
            identity="" if released else disk.identity,
            claim={"site": "barn", "phase": "member"} if self.kind == "foreign" else disk.claim,
        )


@dataclass(frozen=True)
class Home:
    """``members``: those in the cluster's lists. ``registered``: the kubelets of removed machines
    have made their Nodes again. ``lists_alone``: etcd lists its members without a quorum."""

    made: str
    members: tuple[Machine, ...]
    boxes: tuple[Box, ...]
    released: bool = False
    broken_etcd: frozenset[str] = frozenset()
    api_down: bool = False
    registered: bool = False
    lists_alone: bool = False

    @classmethod
    def deployed(cls, made):
        machines = SITES[made].machines
        return cls(made, machines, tuple(Box(m, made, m.address, m.nics) for m in machines))

    @property
    def site(self):
        return SITES[self.made]

    def change(self, box, **fields):
        boxes = (replace(one, **fields) if one is box else one for one in self.boxes)
        return replace(self, boxes=tuple(boxes))

    def add(self, box):
        return replace(self, boxes=(*self.boxes, box))

    def at(self, address):
        """The box that is on there."""
        return next(
            (b for b in self.boxes if b.on and address in (b.address, b.second_address)), None
        )

    def original(self, name):
        return next((b for b in self.boxes if b.kind == "member" and b.was.name == name), None)

    @cached_property
    def voters(self):
        return {m.name for m in self.members if "control_plane" in m.roles}

    @cached_property
    def healthy(self):
        """The members of etcd that have a quorum. None can work at another address."""
        boxes = (self.original(name) for name in self.voters - self.broken_etcd)
        up = {box.was.name for box in boxes if box and box.on and not box.has_moved}
        return up if 2 * len(up) > len(self.voters) else set()

    @property
    def has_api(self):
        return bool(self.healthy) and not self.api_down

    @cached_property
    def ghosts(self):
        """A kubelet may not give its Node the label of a control plane."""
        names = {m.name for m in self.members}
        removed = (b for b in self.boxes if b.kind == "removed" and b.was.name not in names)
        return [b.was.replace(roles=WORKER, address=b.address) for b in removed if self.registered]

    def is_in_etcd(self, box):
        return box.kind == "member" and box.was.name in self.healthy

    def says(self, box, command):
        listed = with_machines(self.site, *self.members)
        if command == Etcd().command():
            runs = box.kind == "member" and not box.has_moved
            if self.is_in_etcd(box):
                return answers.etcd(listed)
            if self.lists_alone and runs and box.was.name not in self.broken_etcd:
                return answers.etcd(listed, tuple(self.voters))
            return ""
        if command not in (Nodes().command(), CEPH):  # the probe of the ports
            up = (b for b in self.boxes if b.on and b.kind != "blank")
            found = (address for b in up for address in (b.address, b.second_address) if address)
            return "\n".join(address for address in found if f" {address} " in command)
        if not (self.has_api and self.is_in_etcd(box)):
            return ""
        if command == CEPH:
            hosts = " ".join(m.name for m in self.members if m.data_disks)
            return f"@@ask osds\nosd-0\n@@answer 0 \n@@ask hosts\n{hosts}\n@@answer 0 "
        nodes = with_machines(listed, *self.members, *self.ghosts)
        ready = {b.was.name for b in self.boxes if b.on and b.kind == "member"}
        ready |= {m.name for m in self.ghosts if self.at(m.address)}
        return answers.nodes(nodes, tuple(m.name for m in nodes.machines if m.name not in ready))

    def reached(self, declared):
        boxes = {m.name: self.at(m.address) for m in declared.machines}
        return {name: box for name, box in boxes.items() if box and box.ssh}

    def running(self, declared):
        boxes = self.reached(declared)

        def ask(names, command):
            return {name: self.says(boxes[name], command).splitlines() for name in names}

        return read_running(declared, {n: b.survey(self.released) for n, b in boxes.items()}, ask)

    def problems(self, declared, command="deploy", **data):
        return differences(self.running(declared), read_request(declared, command, data.get))

    def reset_refusal(self, declared, **data):
        """What stops a reset after the membership check; empty if nothing does."""
        running, boxes = self.running(declared), self.reached(declared)
        for machine in (m for m in declared.machines if m.name == data["machine"] in boxes):
            view = View(declared, machine, running.surveys[machine.name], running.surveys)
            for problem in cluster(view):
                return str(problem)
        run = Run(declared, Clock(Path("timings.json")), dict(running.surveys))
        run.running, run.forgotten = running, _find_forgotten(run, running)

        def pyinfra_host(name):
            def get_fact(fact, endpoints=LOCAL):
                assert fact is Etcd
                return self._etcd_at(endpoints.split(","), boxes[name])

            return SimpleNamespace(name=name, get_fact=get_fact)

        inventory = SimpleNamespace(
            get_active_hosts=lambda: map(pyinfra_host, boxes), get_host=pyinfra_host
        )
        with patch.multiple(leave, host=SimpleNamespace(data=data), inventory=inventory):
            try:
                leave.make_plan(run)
            except DeployError as error:
                return str(error)
        return ""

    def _etcd_at(self, endpoints, asker):
        """etcdctl takes the list of members from any endpoint that answers."""
        boxes = {url: self.at(url[8:].partition(":")[0]) for url in endpoints}
        boxes |= {LOCAL: asker} if LOCAL in boxes else {}
        said = (self.says(box, Etcd().command()) for box in boxes.values() if box)
        if not (text := next(filter(None, said), "")):
            return EtcdState(unread={"members": "context deadline exceeded"})
        healths = (Health(u, bool(b and self.is_in_etcd(b)), "", "") for u, b in boxes.items())
        return replace(Etcd().process(text.splitlines()), healths=tuple(healths))
