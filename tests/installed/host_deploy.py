"""The phases of deploys/cluster.py that apply a ``Host``, for a VM without a cluster."""

import pyinfra

from deploys.host import phases as host
from deploys.host_settings import phases as host_settings
from deploys.run import this_machine, this_run
from operations.phase import perform

PHASES = (host_settings.check, host.begin, host.install_packages, host_settings.install)

if pyinfra.is_cli:
    perform(PHASES, this_run(command="other"), this_machine())
