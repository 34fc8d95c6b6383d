"""Every machine has the service that learns of its removal."""

from deploys.removal import rules
from deploys.removal.documents import removal
from homelab.documents.document import Layer
from homelab.site.model import Machine
from operations.run import Run
from operations.subject import Subject


def of_machine(run: Run, machine: Machine) -> list[Layer]:
    return [removal(run.site, machine, run.traits(machine))]


SUBJECT = Subject(layers=of_machine, rules=rules)
