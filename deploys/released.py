"""Released functions that know all subjects. ``homelab/old_names.py`` has their old modules."""

from deploys import reset_phases
from deploys.backup.volumes import plan
from deploys.kubeadm.steps import leave
from deploys.notify.subject import units
from deploys.run import this_run
from deploys.runtime.subject import of_machine
from deploys.subjects import SUBJECTS
from homelab.documents.document import Layer
from homelab.site.model import Machine, Site
from operations.run import Run

declaration, needed_packages = SUBJECTS.declaration, SUBJECTS.needed_packages
layers_to_read, machine_layers = SUBJECTS.layers_to_read, SUBJECTS.machine_layers
machine_jobs, machine_questions = SUBJECTS.machine_jobs, SUBJECTS.machine_questions
of_member, survey_questions = SUBJECTS.of_member, SUBJECTS.survey_questions


def notify_layer(site: Site, machine: Machine) -> Layer:
    return units(site, machine, machine_jobs(site, machine))


def services(run: Run, machine: Machine) -> list[Layer]:
    return of_machine(run, machine) + SUBJECTS.services(run, machine)


def plan_of_reset() -> leave.Plan:
    return reset_phases.plan_once(this_run(strict=False))


def plan_of_volumes() -> plan.Plan:
    return plan.plan_once(lambda: this_run(command="other"))
