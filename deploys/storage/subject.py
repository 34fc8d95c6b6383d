"""Ceph's layer, which only the nodes of a site with data disks have, and facts about storage."""

from deploys.storage import drift, rules
from deploys.storage.documents import REMAINS, ceph
from facts.ceph import CephState
from facts.kubernetes.storage import StorageState
from homelab.documents.document import Layer
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations.run import Run
from operations.subject import Asked, Questions, Subject


def of_machine(run: Run, machine: Machine) -> list[Layer]:
    if derived.has_ceph(run.site) and derived.is_node(machine):
        return [ceph(run.site, machine, run.traits(machine))]
    return []


def remains(run: Run, machine: Machine) -> list[Layer]:
    return [] if of_machine(run, machine) else [REMAINS]


def packages(site: Site, machine: Machine) -> list[str]:
    return ["python3"] if derived.has_ceph(site) and derived.is_node(machine) else []


def questions(of: Asked) -> Questions:
    if of.speaker:
        yield "storage", StorageState(), {}
    if of.speaker and derived.has_ceph(of.site):
        yield "ceph", CephState(), {}


SUBJECT = Subject(
    packages=packages, layers=of_machine, remains=remains, questions=questions, drift=drift,
    rules=rules,
)  # fmt: skip
