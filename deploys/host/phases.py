"""The phases that prepare the machines."""

from deploys.host.steps import base
from operations.phase import Part, phase_of

begin = phase_of("Machines", Part(lambda: None, after="prepare every machine"))
install_packages = phase_of("Machines", Part(base.install_packages))
configure = phase_of("Machines", Part(base.configure_host), Part(base.admit_reader))
