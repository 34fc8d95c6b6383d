"""The packages, layers and facts of a balancer."""

from deploys.balancer import drift, rules
from deploys.balancer.conflicts import probe_arguments
from deploys.balancer.documents.balancer import haproxy
from deploys.balancer.documents.vip import keepalived
from facts.balancer.haproxy import HAProxy
from facts.balancer.vrrp import Vrrp
from facts.networking.arp_replies import ArpReplies
from homelab.documents.document import Layer
from homelab.site import derived
from homelab.site.model import Machine
from operations.run import Run
from operations.subject import Asked, Questions, Subject

BALANCER = ("haproxy", "iputils-ping", "keepalived")


def of_machine(run: Run, machine: Machine) -> list[Layer]:
    if machine not in derived.balancers(run.site):
        return []
    site, traits = run.site, run.traits(machine)
    return [haproxy(site, machine), keepalived(site, machine, traits)]


def questions(of: Asked) -> Questions:
    if of.machine in derived.balancers(of.site) and of.survey.balances:
        yield "haproxy", HAProxy(), {}
        yield "vrrp", Vrrp(), {"vip": of.site.api.vip}
    if of.member or (of.machine in derived.balancers(of.site) and of.survey.balances):
        yield "arp_replies", ArpReplies(), probe_arguments(of.site, of.machine)


SUBJECT = Subject(
    packages=lambda site, machine: BALANCER if machine in derived.balancers(site) else (),
    layers=of_machine, services=of_machine, questions=questions, drift=drift, rules=rules,
)  # fmt: skip
