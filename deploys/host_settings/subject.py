"""Only a machine with sysctls, modules, files or mounts in its ``Host`` has these layers."""

from deploys.host_settings import documents, mounts, rules
from homelab.documents.document import Layer
from homelab.site import host_settings
from homelab.site.host import Host
from homelab.site.model import Machine, Site
from operations.run import Run
from operations.subject import Subject


def declared(run: Run, machine: Machine) -> Host:
    return documents.applicable(run.site, machine, run.traits(machine))


def packages(site: Site, machine: Machine) -> tuple[str, ...]:
    return host_settings.of_machine(site, machine).packages


def of_machine(run: Run, machine: Machine) -> list[Layer]:
    host = declared(run, machine)
    return [one for one in (documents.layer(run.site, host), mounts.layer(run.site, host)) if one]


def remains(run: Run, machine: Machine) -> list[Layer]:
    names = {layer.name for layer in of_machine(run, machine)}
    return [one for one in (documents.REMAINS, mounts.REMAINS) if one.name not in names]


SUBJECT = Subject(packages=packages, layers=of_machine, remains=remains, rules=rules)
