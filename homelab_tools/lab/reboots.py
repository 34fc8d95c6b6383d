"""Start node containers again that reboot, because Docker leaves them off."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from homelab_tools.lab.containers import Containers
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab

REBOOTED = 133  # the exit code that node/container.sh sets


def finish(lab: Containers) -> None:
    """Start each container that has ended for a reboot. One that is switched off stays off."""
    for machine in lab.machines():
        with suppress(LabError):  # such as a lab that is being removed
            state = lab.inspect(machine.name)["State"]
            if not state["Running"] and state["ExitCode"] == REBOOTED:
                lab.start(machine.name)


@contextmanager
def finishing(lab: Lab) -> Iterator[None]:
    """Let the machines return from their reboots meanwhile, as VMs do by themselves."""
    ended = threading.Event()

    def watch() -> None:
        while isinstance(lab, Containers) and not ended.wait(1):
            finish(lab)

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
