"""Install Debian's updates, with the restarts that they need, one machine at a time.

    pyinfra inventories/homelab.py deploys/patch.py

Machines without updates are not touched. A killed run is continued by the same command. With
--data window=02:00-05:00, no machine begins outside of these hours.
"""

import pyinfra

from deploys.notify import phases as notify
from deploys.patching import phases as patching
from deploys.run import this_machine, this_run
from operations.phase import perform
from operations.window import read_window

PHASES = (
    notify.report_failure,
    patching.check_before_updates,
    patching.update_one_by_one,
)


def main() -> None:
    read_window()  # refuses a wrong one before a machine is locked
    perform(PHASES, this_run(command="other"), this_machine())


if pyinfra.is_cli:
    main()
