"""Switch a silent node off, and taint it only if no other machine has vanished with the cut."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

from . import Failure, reach, say, state, taint
from .api import Api, ApiError
from .etcd import Etcd
from .messages import Messages, by_hand
from .power_on import UNDO_S, PowerOn
from .settings import Settings
from .state import OFF, SWITCHING, UNSWITCHED, Case, State
from .switch import Switch

PROBE_S = 1
SETTLE_S = 3  # an idle machine runs on its power supply's capacitors for a moment
START_S = 10  # from the last look before the cut
CONFIRM_S = UNDO_S - 5  # from then until the taint, after which the others switch on
DELETE_S = 10  # switching on must not wait longer; Kubernetes deletes the pods that are left
BACK_S = 50  # until a smart plug comes on by itself; each read shortens Tasmota's by a tenth
Result = TypeVar("Result")


@dataclass
class Cut:
    """One attempt. ``others``: the names of all other machines, by their addresses."""

    settings: Settings
    api: Api
    etcd: Etcd
    messages: Messages
    power_on: PowerOn
    others: Mapping[str, str]
    case: Case
    _began: float = field(default_factory=lambda: time.monotonic())  # the last look before the cut

    def run(self, shared: State) -> None:
        name, device = self.case.machine, shared.device(self.case.machine)
        try:
            switch = self.settings.switch(name)
            switch.require_device(device)
            # By its button or its overload protection. Somebody may be working on the machine.
            was_off = not switch.is_on() and switch.is_smart_plug
        except (Failure, OSError) as failure:
            self._report(failure)
            self._advance(UNSWITCHED, is_cut=False)
            return
        self._began = time.monotonic()
        self._look(PROBE_S)
        self._require_lease()
        step = UNSWITCHED if was_off else SWITCHING
        self.power_on.follow(replace(shared, case=self._at(step)))
        if not self._advance(step):
            return
        try:
            then = self._cut(switch, device, was_off)
        except (Failure, OSError) as failure:
            if was_off:
                self._report(Failure(f"Its plug was found off, and is left as it is; {failure}"))
            else:
                self.power_on.undo(self.case, device, str(failure))
            return
        self.messages.send(f"{name} is fenced", then, self.case.renewed)
        last = OFF if name in self.settings.power_on and not was_off else None
        try:  # before the deletions, which may take so long that the cut would be undone
            if self._advance(last):
                self.power_on.follow(replace(shared, case=self.case if last else None))
        finally:
            self._delete_pods()

    def _delete_pods(self) -> None:
        name = self.case.machine
        try:
            say(f"deleted pods: {', '.join(taint.delete_pods(self.api, name, DELETE_S)) or 'none'}")
        except Failure as left:  # for example, a webhook has run on that machine
            self.messages.send(f"{name}: pods are left", str(left), self.case.renewed)

    def _cut(self, switch: Switch, device: str, was_off: bool) -> str:
        """Switch off, look again, and set the taint. Returns the text for the owner."""
        name = self.case.machine
        if was_off and switch.is_on():
            raise Failure("somebody has switched its plug on again")
        self._require_time(START_S)
        say(f"switching {name} off")
        try:
            switch.set(False, 0 if was_off else BACK_S)  # also if it says off, which may be stale
        finally:
            self._require_time(CONFIRM_S)
        switch.require_device(device)  # DHCP may have moved the address since the first time
        self._look(SETTLE_S)
        self._patiently(lambda: taint.set_taint(self.api, name, True, self._require_lease))
        if was_off:
            return f"The plug of {name} was off already, and stays off."
        if name in self.settings.power_on:
            return f"{name} was silent, so it was switched off, and is switched on again."
        try:
            switch.require_device(device)
            self._require_time(CONFIRM_S)
            switch.keep_off()
        except Failure as failure:
            return f"{name} was silent, so it was switched off. It may come on again: {failure}."
        finally:
            self._require_time(CONFIRM_S)
        return f"{name} was silent, so it was switched off, and stays off."

    def _look(self, seconds: float) -> None:
        """Raise Failure unless the machine is silent for so long, and all others answer then."""
        name = self.case.machine
        if reach.answering([self.settings.addresses[name]], seconds):
            raise Failure(f"{name} answers")
        if silent := self.others.keys() - reach.answering([*self.others], seconds):
            names = ", ".join(sorted(self.others[address] for address in silent))
            raise Failure(f"there is no answer from {names} either")

    def _require_lease(self) -> None:
        """Raise Failure if kubelet has been back, and so may have started pods after a boot."""
        name = self.case.machine
        if taint.renewals(self.api).get(name, "") != self.case.renewed:
            raise Failure(f"{name} has renewed its Lease")
        self._require_time(CONFIRM_S)

    def _require_time(self, seconds: float) -> None:
        """Raise Failure if the last look is too old. This process may have stood still."""
        if time.monotonic() - self._began > seconds:
            raise Failure(f"it has taken {self.settings.machine} more than {seconds} s")

    def _patiently(self, request: Callable[[], Result]) -> Result:
        """Repeat a request that gets no answer, which is better than a needless reboot."""
        while True:
            try:
                return request()
            except ApiError:
                if time.monotonic() - self._began > CONFIRM_S - START_S:
                    raise
                time.sleep(1)

    def _at(self, step: str) -> Case:
        return replace(self.case, step=step, holder=self.settings.machine)

    def _advance(self, step: str | None, is_cut: bool = True) -> bool:
        """Record the next step, or end the case. False if another control plane has changed it."""
        case, then = self.case, self._at(step) if step else None

        def change(shared: State) -> State | None:
            if shared.case not in (case, then):  # `then`: the reply to the write was lost
                return None
            recent = tuple(sorted({*shared.recent, case.machine})) if is_cut else shared.recent
            return replace(shared, case=then, recent=recent)

        is_mine = self._patiently(lambda: state.update(self.etcd, change))
        self.case = then if is_mine and then else case
        return is_mine

    def _report(self, failure: Exception) -> None:
        name = self.case.machine
        title, text = f"{name}: switching off has failed", f"{failure}.\n{by_hand(name)}"
        say(str(failure))
        self.messages.send_for_all(name, title, text, self.case.renewed)
