"""What a run would do on each machine, as data."""

from __future__ import annotations

from dataclasses import asdict, dataclass, field, replace
from functools import partial
from typing import Any

from pyinfra.api.host import Host
from pyinfra.api.state import State

from deploys.networking import subject as networking
from deploys.subjects import SUBJECTS
from homelab.site import derived
from homelab_tools.screens.files import File, changed_files
from homelab_tools.screens.interruptions import Interruption, interruptions
from homelab_tools.screens.request import Request
from operations import gate
from operations.phase import title_of
from operations.pyinfra_inside.own_steps import name_on
from operations.quiet import read_quietly
from operations.run import Run, ask_all

FORMAT = "homelab-plan/1"
LAYERS = {"deploy": SUBJECTS.machine_layers, "deploy --network-only": networking.of_machine}


@dataclass(frozen=True)
class Step:
    phase: str
    name: str
    waits: bool = False  # a gate, which changes nothing
    order: int = field(default=0, compare=False)  # among the steps of all machines


@dataclass(frozen=True)
class MachinePlan:
    name: str
    reached: bool = True
    steps: tuple[Step, ...] = ()
    files: tuple[File, ...] = ()
    interruptions: tuple[Interruption, ...] = ()

    @property
    def changes(self) -> bool:
        return any(not step.waits for step in self.steps)


def step_of(state: State, op_hash: str, host: Host | None = None) -> Step:
    own = name_on(host, op_hash) if host else None
    name = own or ", ".join(sorted(state.get_op_meta(op_hash).names))
    return Step(title_of(op_hash) or name.partition(":")[0], name, op_hash in gate.STEPS)


def read_plan(state: State, run: Run, request: Request) -> list[MachinePlan]:
    """After pyinfra has detected the changes. Only a dry run reads files."""
    order = {op_hash: number for number, op_hash in enumerate(state.get_op_order())}

    def of_host(host: Host) -> MachinePlan:
        machine = derived.machine(run.site, host.name)
        planned = state.ops[host]
        changing = [one for one in host.op_hash_order if planned[one].operation_meta.will_change]
        steps = tuple(replace(step_of(state, one, host), order=order[one]) for one in changing)
        files = []
        if steps and request.dry and request.deploys:
            layers = LAYERS[request.command](run, machine)
            states = [(layer, run.layers[host.name, layer.name]) for layer in layers]
            files = changed_files(states, partial(read_quietly, host))
        stops = interruptions(run, machine, changing)
        return MachinePlan(host.name, True, steps, tuple(files), tuple(stops))

    found = ask_all(list(state.active_hosts), of_host)
    return [found.get(m.name, MachinePlan(m.name, reached=False)) for m in run.site.machines]


def to_json(site: str, plan: list[MachinePlan], warnings: list[str]) -> dict[str, Any]:
    machines = [
        {
            "name": one.name,
            "changes": one.changes,
            "steps": [asdict(step) for step in one.steps],
            "files": [asdict(file) for file in one.files],
            "interruptions": [{**asdict(i), "gaps_s": dict(i.gaps_s)} for i in one.interruptions],
        }
        for one in plan
    ]
    return {
        "format": FORMAT,
        "site": site,
        "changes": any(one.changes for one in plan),
        "warnings": warnings,
        "machines": machines,
    }
