"""CoreDNS and kube-proxy as kubeadm would install them, from the deploy's configuration.

kubeadm prints them without using the API. Their defaults differ between its versions.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import yaml
from pyinfra.api.facts import FactBase

from facts.kubernetes.addons import settings_of
from facts.kubernetes.object_diff import printed_manifests
from facts.questions import answers, questions
from facts.record import Reading, Record, mark_unread, parse_output

SECONDS = 14  # both fit into the time of one fact


@dataclass(frozen=True)
class Addon(Record):
    workload: str  # "deployment/coredns"
    image: str
    settings: Mapping[str, Mapping[str, str]]  # as in facts.kubernetes.addons.Addons


@dataclass(frozen=True)
class AddonList(Reading):
    addons: tuple[Addon, ...] | None = None


def parse(output: list[str]) -> AddonList:
    """Parse the output of :class:`AddonManifests`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return AddonManifests.default()
    unread = {name: answer.failure for name, answer in replies.items() if answer.failure}
    found = (_addon(answer.output) for answer in replies.values() if not answer.failure)
    return AddonList(tuple(found), unread=unread)


def _addon(text: str) -> Addon:
    try:
        objects = {
            f"{item['kind'].lower()}/{item['metadata']['name']}": item
            for item in yaml.safe_load_all(printed_manifests(text))
        }
    except yaml.YAMLError as error:
        raise ValueError("kubeadm's manifests are no YAML") from error
    (workload,) = (name for name in objects if name.startswith(("deployment/", "daemonset/")))
    return Addon(
        workload,
        str(objects[workload]["spec"]["template"]["spec"]["containers"][0]["image"]),
        {n: settings_of(o) for n, o in objects.items() if n.startswith(("configmap/", "service/"))},
    )


class AddonManifests(FactBase[AddonList]):
    """Images and settings of kubeadm's ``addons``, on a control plane.

    .. code:: python

        host.get_fact(AddonManifests, addons=["coredns"], config=CONFIG).addons[0].image
    """

    def command(self, addons: Sequence[str], config: str) -> str:
        phase = "kubeadm init phase addon"
        return questions(
            {
                name: f"{phase} {name} --config {shlex.quote(config)} --print-manifest"
                for name in addons
            },
            SECONDS,
        )

    @staticmethod
    def default() -> AddonList:
        return AddonList(unread=mark_unread("addon_manifests"))

    def process(self, output: list[str]) -> AddonList:
        return parse_output("addon_manifests", parse, output)
