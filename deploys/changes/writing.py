"""Tell each machine's record when a run begins to write. The lock's session tells it the end."""

from __future__ import annotations

import shlex

from pyinfra import logger
from pyinfra.api.host import Host
from pyinfra.api.state import BaseStateCallback, State

from deploys.changes.declared import declared
from deploys.changes.programs.items import join
from homelab.paths import CONFIG_RECORD, CONFIG_RECORD_PROGRAM
from homelab.site import derived
from operations import lock
from operations.remote import run_script
from operations.run import Run, ask_all

# A machine without the program was there before its record, and drift will say so.
MARK_AS_OLD = f"install -d -m 0700 {CONFIG_RECORD} && touch {CONFIG_RECORD}/old"


class Writing(BaseStateCallback):
    """It acts before a step, and so not with ``--dry``."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.told: dict[str, lock.Hold | None] = {}

    # pyinfra declares its callbacks static, but calls them on the instance.
    def operation_start(self, state: State, op_hash: str) -> None:  # type: ignore[override]
        if new := [host for host in state.inventory.get_active_hosts() if self._is_due(host)]:
            ask_all(new, self._begin)

    def _is_due(self, host: Host) -> bool:
        """Return True once for each session, because a reboot ends the writing."""
        layer, session = self.run.layers.get((host.name, "host")), lock.session(host)
        is_new, self.told[host.name] = session is not self.told.get(host.name), session
        return is_new and session is not None and layer is not None and bool(layer.applied)

    def _begin(self, host: Host) -> None:
        run, machine = self.run, derived.machine(self.run.site, host.name)
        packages = run.subjects.needed_packages(run.site, machine, run.traits(machine).container)
        keys = declared(machine, run.subjects.layers_to_read(run, machine), packages)
        begin = f"timeout 120 {CONFIG_RECORD_PROGRAM} begin {shlex.quote(lock.describe_holder())}"
        script = f"if [ -x {CONFIG_RECORD_PROGRAM} ]; then {begin}; else {MARK_AS_OLD}; fi"
        lock.release_before_leaving(host)
        succeeded, output = run_script(host, script, stdin="".join(join(*key) for key in keys))
        if not succeeded:  # this must not keep a deploy from repairing the machine
            reason = (output.stderr_lines or ["no message"])[-1]
            logger.warning(f"{host.name}: drift may report this run's own changes: {reason}")
