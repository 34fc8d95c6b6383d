"""The root Application, the policy that keeps data, and the state of Argo CD or Flux."""

from deploys.platform import drift, rules
from deploys.platform.documents import root_application
from facts.flux import FluxState
from facts.kubernetes.managed import ManagedObjects
from facts.platform import PlatformState
from homelab.documents import keep_data
from homelab.site.gitops import ARGO_CD, FLUX, tool
from homelab.site.model import Site
from operations.subject import Asked, Objects, Questions, Subject


def objects(site: Site) -> Objects:
    if tool(site) == ARGO_CD:
        yield "platform", {"items": [*keep_data.manifests(), *root_application(site)]}
    elif tool(site) == FLUX:
        yield "platform", {"items": keep_data.manifests(FLUX)}


def questions(of: Asked) -> Questions:
    if of.speaker:
        yield "managed", ManagedObjects(), {}
    if of.speaker and tool(of.site) == ARGO_CD:
        yield "platform", PlatformState(), {}
    if of.speaker and tool(of.site) == FLUX:
        yield "flux", FluxState(), {}


SUBJECT = Subject(objects=objects, questions=questions, drift=drift, rules=rules)
