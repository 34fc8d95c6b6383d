"""Every machine has the layer, so that drift also finds a service that should be gone."""

from deploys.failover import rules
from deploys.failover.documents import failover, runs_on
from homelab.documents.document import Layer
from homelab.site.model import Machine, Site
from operations.run import Run
from operations.subject import Subject


def packages(site: Site, machine: Machine) -> list[str]:
    """python3-minimal has neither json nor http.client."""
    return ["python3"] if runs_on(site, machine) else []


def of_machine(run: Run, machine: Machine) -> list[Layer]:
    return [failover(run.site, machine)]


SUBJECT = Subject(packages=packages, late_layers=of_machine, rules=rules)
