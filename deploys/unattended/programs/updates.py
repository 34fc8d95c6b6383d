"""One machine's updates: ask for the turn, install them, reboot, pass the gate, end the turn.

A run that finds the turn of an earlier one only ends it, and asks again for what is left: a deploy
may have uncordoned the node since.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import time
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from . import (
    ASKS,
    GO,
    IDLE,
    NO_RETRY,
    PACE_S,
    REFUSED,
    Failure,
    Settings,
    deploy_lock,
    run,
    say,
    step,
)

REBOOT_S = 900  # kubelet and services that hang delay it
LOCK_S = 10  # too short for a deploy to come and go between the drain and the updates
AT_ONCE = ("--retry", "0", "--max-time", "5")  # for curl: a shutdown waits for it
LOCKED = "a deploy or the renewal of certificates runs"


def main(settings: Settings) -> None:
    try:
        update(settings)
    except (Failure, OSError) as failure:
        if settings.machine in settings.balancers:
            with suppress(Failure):
                write(settings, failure=str(failure))
        raise
    write(settings, failure="")


def update(settings: Settings) -> None:
    # A restore of the cluster can bring a request back, of which the machine knows nothing.
    state = GO if Path(settings.used).exists() else read(settings).get("state", IDLE)
    if state == GO:
        rebooted = Path(settings.rebooted).exists()
        with deploy_lock(settings, 6 * LOCK_S) as held:
            if not held:
                raise Failure(f"the turn of an earlier run can't end now: {LOCKED}")
            await_reboot(settings)
            end_turn(settings)
        if rebooted:  # no second turn, or a kernel that does not boot would cause one after another
            if reasons := step(settings, "reasons to reboot").strip():
                raise Failure(f"a reboot is still due after the reboot: {reasons}", NO_RETRY)
            return
    elif state != IDLE or Path(settings.begun).exists():
        withdraw(settings)  # without the lock: a deploy that has rebooted the machine needs it back
    if not (due := what_is_due(settings)):
        say("nothing to do")
        return
    say(due)
    wait_for_turn(settings)
    with deploy_lock(settings, LOCK_S) as held:
        if not held:
            withdraw(settings)
            raise Failure(f"nothing was changed: {LOCKED}")
        try:
            use_turn(settings)
        except Failure as failure:
            say(str(failure))  # end_turn may fail too
            end_turn(settings)
            raise
        end_turn(settings)


def what_is_due(settings: Settings) -> str:
    """What is to do; "" if there is nothing."""
    lines = step(settings, "list updates").splitlines()  # "Inst NAME [OLD] (NEW …)"
    packages = [line.split()[1].partition(":")[0] for line in lines]
    if ours := ", ".join(sorted({*packages} & {*settings.not_from_apt})):
        raise Failure(f"apt would change {ours}, which the deploy installs: run that", NO_RETRY)
    parts = {
        "updates": ", ".join(packages),
        "to repair": ", ".join(step(settings, "list broken packages").split()),
        "to restart": ", ".join(step(settings, "list replaced services").split()),
        "reboot": step(settings, "reasons to reboot").strip(),
    }
    return "; ".join(f"{what}: {text}" for what, text in parts.items() if text)


def wait_for_turn(settings: Settings) -> None:
    """Returns when the machine has the turn, and its pods have moved away."""
    reason = "now is outside of it"
    if settings.is_open(datetime.now()):
        mark(settings.begun)
        say("waits for its turn")
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped before its turn"))
        try:
            state, reason = await_answer(settings)
        except SystemExit:  # else its node would be drained for a turn that nothing uses or ends
            with suppress(Failure):
                write(settings, *AT_ONCE, state=IDLE, reason="")
            raise
        finally:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        if state == GO:
            return
        withdraw(settings)
        if state == REFUSED:
            raise Failure(reason, NO_RETRY)
    text = f"not updated in the window {settings.window}: {reason}\n`homelab patch` updates at once"
    raise Failure(text, NO_RETRY)


def await_answer(settings: Settings) -> tuple[str, str]:
    """GO or REFUSED, or IDLE at the end of the window; and the last reason."""
    silence = f"{settings.usher} gave no turn; there: journalctl -u homelab-updates-turns"
    last = silence
    while True:
        with suppress(Failure):  # another machine has its turn, and may be the only control plane
            state, reason = ask(settings)
            if state in (GO, REFUSED):
                return state, reason or "refused"
            if reason not in ("", last):
                say(reason)
            last = reason or silence
        if not settings.is_open(datetime.now()):
            return IDLE, last
        time.sleep(PACE_S)


def ask(settings: Settings) -> tuple[str, str]:
    """The request's state and reason. It is taken back while a backup runs here: the pods of local
    volumes can't move, and would be away until that has ended."""
    request = read(settings)
    state = request.get("state", IDLE)
    if state != REFUSED and (backups := step(settings, "list running backups").split()):
        if state != IDLE:
            write(settings, state=IDLE, reason="")
        return IDLE, f"its backup {', '.join(backups)} runs"
    if state == IDLE:
        write(settings, state=ASKS, reason="")
        return ASKS, ""
    return state, request.get("reason", "")


def use_turn(settings: Settings) -> None:
    """It does not return if the machine reboots."""
    say("has the turn")
    mark(settings.used)
    step(settings, "pause backups")
    step(settings, "hand over")
    say("installs the updates")
    try:
        step(settings, "install updates")
    except Failure as failure:  # it has tried several times; each new turn would move all pods
        raise Failure(str(failure), NO_RETRY) from None
    if reasons := step(settings, "reasons to reboot").strip():
        step(settings, "hand over")  # again: another member may have failed while apt ran
        say(f"reboots: {reasons}")
        mark(settings.rebooted)
        mark(settings.rebooting)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))  # no failure of the job
        try:
            step(settings, "reboot")
        except Failure as failure:  # it may have begun all the same
            say(str(failure))
        await_reboot(settings)
        raise Failure(f"no reboot within {REBOOT_S} s: see `systemctl list-jobs`", NO_RETRY)


def await_reboot(settings: Settings) -> None:
    """The turn must not end while a reboot may still come, also not by a later run of this boot."""
    file = Path(settings.rebooting)
    if file.exists():
        time.sleep(min(max(file.stat().st_mtime + REBOOT_S - time.time(), 0), REBOOT_S))
        file.unlink()


def end_turn(settings: Settings) -> None:
    """A machine that does not work keeps the turn, so that the next one stays as it is."""
    try:
        step(settings, "serve again")  # first, because dpkg may stay broken
        again: tuple[str, ...] = ()
    except Failure as failure:  # keepalived or one of its libraries may be half installed
        say(str(failure))
        again = ("serve again",)
    for name in ("resume backups", "finish dpkg", *again, "gate"):
        step(settings, name)
    withdraw(settings)
    say("works, and has ended its turn")


def withdraw(settings: Settings) -> None:
    write(settings, state=IDLE, reason="")
    for file in (settings.rebooted, settings.used, settings.begun):
        Path(file).unlink(missing_ok=True)


def mark(file: str) -> None:
    """Create an empty file that outlasts a power cut."""
    Path(file).touch()
    folder = os.open(Path(file).parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def read(settings: Settings) -> dict[str, str]:
    found: dict[str, str] = json.loads(_ask(settings)).get("data", {})
    return found


def write(settings: Settings, *options: str, **data: str) -> None:
    patch = ("-X", "PATCH", "-H", "Content-Type: application/merge-patch+json")
    _ask(settings, *options, *patch, "--data-binary", json.dumps({"data": data}))


def _ask(settings: Settings, *words: str) -> str:
    return run((*settings.request, *words), "the API does not give this machine its request")
