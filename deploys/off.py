"""Switch off all machines: workers first, then control planes and balancers.

    pyinfra inventories/homelab.py deploys/off.py --data cluster=homelab

Machines that are off already are left out. How the cluster comes back: docs/operate/patching.md.
"""

import pyinfra
from pyinfra import logger
from pyinfra.api.exceptions import DeployError

from deploys.patching import phases as patching
from deploys.run import this_machine, this_run
from deploys.storage import phases as storage
from homelab.site import wake_on_lan
from operations.phase import perform

PHASES = (
    storage.rest,
    patching.switch_off_workers,
    patching.switch_off_others,
)


def main() -> None:
    run, machine = this_run(strict=False, command="other"), this_machine()
    site = run.site
    if pyinfra.host.data.get("cluster") != site.name:
        raise DeployError(
            f"this switches off all machines of {site.name!r}. If you want that, add "
            f"--data cluster={site.name}"
        )
    if why := wake_on_lan.obstacle(site, machine):
        logger.warning(f"{machine.name}: {why}")
    perform(PHASES, run, machine)


if pyinfra.is_cli:
    main()
