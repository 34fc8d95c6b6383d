"""A deploy of two steps, with the locks and the connection checks of a real one (deploys/run.py).

pyinfra runs this file once for each machine; the first machine's run takes the locks of all.
"""

import os
from collections.abc import Generator

from pyinfra import host, inventory, state
from pyinfra.api import StringCommand, operation
from pyinfra.operations import server

from operations import lock
from operations.artefacts import Upload
from operations.contact import Contact
from operations.run import lock_all

if not state.callback_handlers or not isinstance(state.callback_handlers[-1], Contact):
    state.add_callback_handler(Contact())
    lock.LIMIT_S = int(os.environ["LIMIT_S"])
    lock.PACE_S = 1
    lock_all(sorted(inventory.get_active_hosts(), key=lambda h: h.name))


@operation()
def work(command: str) -> Generator[StringCommand | Upload]:
    yield Upload(__file__, "/run/file") if command == "upload" else StringCommand(command)


work(name="Work: first", command=str(host.data.first))
server.shell(name="Work: second", commands=["touch /run/second"])
