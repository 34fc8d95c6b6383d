"""Switch a machine on again: after fencing, and after a cut that nobody has confirmed.

A wrong cut may end etcd's quorum, or the control plane that has made it. So each control plane that
has seen the case keeps the duty in a file, and does it without etcd if necessary.
"""

from __future__ import annotations

import json
import os
import time
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from . import Failure, say, state
from .etcd import Etcd
from .messages import Messages
from .settings import Settings
from .state import AGREED, SWITCHING, UNSWITCHED, Case, State

DRAIN_S = 10  # for the power supply, so that the BIOS sees a power loss
UNDO_S = 35  # until the other control planes undo a cut that is not confirmed
PACE_S = 5  # between two attempts, and until the others help with a fenced machine
GIVE_UP_S = 600


@dataclass(frozen=True)
class Duty:
    case: Case
    device: str
    due: float  # on the monotonic clock, which begins again at a boot
    why: str = ""  # if this control plane has made the cut, and then has found a reason to doubt it
    is_done: bool = False


class PowerOn:
    def __init__(self, settings: Settings, etcd: Etcd, messages: Messages) -> None:
        self._settings, self._etcd, self._messages = settings, etcd, messages
        self._duty: Duty | None = None
        self._tried = float("-inf")
        with suppress(OSError, ValueError, LookupError, TypeError):
            found = json.loads(Path(settings.duty).read_text())
            now = time.monotonic()
            due = min(max(found["due"], now), now + UNDO_S)
            self._duty = Duty(**found | {"case": Case(**found["case"]), "due": due})

    def follow(self, shared: State) -> None:
        """Take up or drop the duty, by a state that is in etcd or is about to be written."""
        case, duty = shared.case, self._duty
        if duty and duty.why and not duty.is_done:  # the others may have ended the case too early
            return
        if case is None or case.step == UNSWITCHED:
            self._keep(None)
        # The cut may follow any look that finds AGREED, so that duty is due only without etcd.
        elif duty is None or duty.case != case or case.step == AGREED:
            is_mine = case.holder == self._settings.machine
            wait = UNDO_S if case.step in (AGREED, SWITCHING) else DRAIN_S + PACE_S * (not is_mine)
            due = time.monotonic() + wait
            if duty and case.step == SWITCHING and duty.case.renewed == case.renewed:
                due = min(due, duty.due)  # the cut may have kept this one from seeing it sooner
            self._keep(Duty(case, shared.device(case.machine), due))

    def undo(self, case: Case, device: str, why: str) -> None:
        """Tell the owner at once that this control plane's cut is in doubt, and undo it soon."""
        self._keep(duty := Duty(case, device, time.monotonic() + DRAIN_S, why))
        self._tell(duty)

    def work(self) -> None:
        """Do the duty if it is due. Raises Failure if etcd can't record that."""
        duty, now = self._duty, time.monotonic()
        if duty is None or now < duty.due or now < self._tried + PACE_S:
            return
        if not duty.is_done:
            self._tried = now
            if not self._switch_on(duty) and now < duty.due + GIVE_UP_S:
                return
            self._keep(replace(duty, is_done=True))
        if duty.case.step != AGREED:
            state.update(self._etcd, lambda shared: _ended(shared, duty))

    def _switch_on(self, duty: Duty) -> bool:
        case, name = duty.case, duty.case.machine
        is_doubtful = bool(duty.why) or case.step in (AGREED, SWITCHING)
        if is_doubtful:
            self._tell(duty)
        if name not in (self._settings.switches if is_doubtful else self._settings.power_on):
            return True
        try:
            switch = self._settings.switch(name)
            # If it was cut, it has its timer. If not, its owner may have switched it off.
            if case.step != AGREED or not switch.is_smart_plug:
                switch.require_device(duty.device)
                say(f"switching {name} on")
                switch.set(True)
        except (Failure, OSError) as failure:
            text = f"{failure}.\nIf the switch stays off, switch it on yourself."
            self._messages.send(f"{name}: switching on has failed", text, case.renewed)
            return False
        return True

    def _tell(self, duty: Duty) -> None:
        name = duty.case.machine
        why = duty.why or "the control plane that was to switch it off has not confirmed that"
        text = (
            f"Fencing of {name} was stopped: {why}. Its switch may have cut another machine's "
            "power, and is switched on again.\nCheck the power cords, and test the switch: "
            f"homelab drill plug --switch --machine {name}"
        )
        self._messages.send(f"{name}: check its power switch", text, duty.case.renewed)

    def _keep(self, duty: Duty | None) -> None:
        before, self._duty = self._duty, duty
        try:
            if before and not duty:
                Path(self._settings.duty).unlink(missing_ok=True)
            elif duty and (not before or replace(before, due=duty.due) != duty):
                _write(Path(self._settings.duty), json.dumps(asdict(duty)))
        except OSError as error:  # a full disk must not keep a machine off
            say(str(error))


def _write(file: Path, text: str) -> None:
    """Replace the file so that it outlasts a power cut, which this machine may be about to get."""
    with (part := file.with_suffix(".part")).open("w") as stream:
        stream.write(text)
        stream.flush()
        os.fsync(stream.fileno())
    part.replace(file)
    folder = os.open(file.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def _ended(shared: State, duty: Duty) -> State | None:
    """Return the state without the case. After a doubtful cut, the switch needs a new drill."""
    case = duty.case
    ended = replace(shared, case=None) if shared.case == case else shared
    if duty.why or (shared.case == case and case.step == SWITCHING):
        ended = ended.without_proof(case.machine).with_told(case.machine, case.renewed)
    return None if ended == shared else ended
