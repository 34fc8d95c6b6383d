"""The scripted answers of machines in a planning test: bare machines, and finished ones that are as
declared.

An answer is a part of a command and its output. pyinfra's ``@fake`` connector uses the first part
that occurs in the command. A command without an answer succeeds with no output.
"""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from deploys.health.operations.dns import DnsPlaces
from deploys.health.operations.health import ProofAndPlaces, TrafficProven
from deploys.kubeadm.documents import apiserver
from deploys.membership.phases import identity_of
from deploys.membership.protections import PATHS
from deploys.notify.documents import RECEIVER
from deploys.removal.ledger import Ledger, hash_of
from deploys.removal.reading import READ
from deploys.run import Run
from deploys.runtime.steps import pin_artefacts
from deploys.storage.documents import RULES
from deploys.subjects import SUBJECTS
from deploys.unattended.documents import PACKAGE
from facts.kubernetes.etcd import Etcd
from facts.kubernetes.nodes import Nodes
from facts.layer import APPLIED, Layers
from facts.preflight.survey import Survey, parse
from homelab.artefacts import images, table
from homelab.artefacts.images import images_of
from homelab.documents import job
from homelab.documents.document import Layer
from homelab.paths import CONTROL_PLANE, REMOVAL
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations.artefacts import Images, Installed
from operations.progress import Clock
from tests.unit.preflight.surveys import bare as survey_lines
from tests.unit.preflight.surveys import listens

Answer = tuple[str, str | dict[str, Any]]
Answers = dict[str, list[Answer]]

SURVEY = "@capabilities"  # occurs in no other command
BACKUPS = "set -- list\n"  # deploys/backup/look.py
# The values that a run generates at random: a token's hexadecimal digits, and the bytes of the
# encryption key.
TOKEN_HEX = "5ec2e7"
TOKEN_BYTES = b"encrypts the secrets of a test.."
KEY = base64.b64encode(TOKEN_BYTES).decode()
DIGEST = "5ec2e75ec2e75ec2"
# The cluster's private keys, which pass through the controller's memory.
CA_KEYS = base64.b64encode(b"a tar with the keys of the authorities").decode()
KUBECONFIG = "apiVersion: v1\nclient-key-data: dGhlIGtleSBvZiB0aGUgYWRtaW4="
# Files that only the controller knows, on a machine that has none of them yet.
NO_FILES: list[Answer] = [
    (f"echo L {name}", f"L {name}") for name in ("backup-files", "volumes-files")
]


def bare(site: Site) -> Answers:
    """Machines on which nothing has been deployed: none of their layers exists."""
    surveys = {m.name: survey_lines(site, m) for m in site.machines}
    run = _run(site, surveys)
    secret: list[Answer] = [
        ("tar -c -C /etc/kubernetes/pki", CA_KEYS),
        ("cat /etc/kubernetes/admin.conf", KUBECONFIG),
        ("get persistentvolumeclaims", '{"items": []}'),
        (BACKUPS, "[]"),
    ]
    return {
        m.name: [
            (SURVEY, "\n".join(surveys[m.name])),
            *_layers(SUBJECTS.layers_to_read(run, m), layer_missing),
            *secret,
        ]
        for m in site.machines
    }


def declared(site: Site, key: str = KEY, dead: tuple[str, ...] = ()) -> Answers:
    """Members of the finished cluster, as the site declares them; they encrypt Secrets with
    ``key``. The cluster has noticed that the ``dead`` ones are off."""
    surveys = {m.name: member_lines(site, m) for m in site.machines}
    run = _run(site, surveys, key)
    return {m.name: _declared(run, m, surveys[m.name], dead) for m in site.machines}


def member_lines(site: Site, machine: Machine) -> list[str]:
    """The survey of a machine that is a finished member (or a balancer) of its site."""
    lines = survey_lines(site, machine)
    container = parse(lines).is_container
    lines += [f"@package {name} 1.0" for name in SUBJECTS.needed_packages(site, machine, container)]
    if machine in derived.nodes(site):
        lines.append(f"@claim {json.dumps({'site': site.name, 'phase': 'member'})}")
        lines.append(f"@runs kubelet {site.kubernetes.version}")
        runtime = site.lock.versions[site.kubernetes.runtime]
        lines.append(f"@runtime {derived.runtime_service(site)} {runtime}")
    planes = derived.control_planes(site)
    if machine in planes:
        before = planes[: planes.index(machine) + 1] if machine != planes[0] else ()
        initial = ",".join(f"{m.name}=https://{m.address}:2380" for m in before)
        lines += [f"@runs {name} {site.kubernetes.version}" for name in images.CONTROL_PLANE]
        lines += ["@ca AA:BB", "@disk 1.5", f"@etcd-initial {initial}", f"@encrypts {DIGEST}"]
        lines += [f"@etcd-name {machine.name}", "@remains /var/lib/etcd/member"]
    if machine in derived.nodes(site):
        lines.append(f"@node-name {machine.name}")
    lines += [f"@path {path}" for path in (*_paths(site, machine), *removal_paths(site, machine))]
    lines += ["@audits"] * (machine in planes and site.kubernetes.audit_log)
    lines += ["@balances", listens(6443, "haproxy")] * ("balancer" in machine.roles)
    return [*lines, f"@identity {identity_of(site, machine, parse(lines)).text}"]


def removal_secret(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()


def removal_paths(site: Site, machine: Machine) -> list[str]:
    """The files with the secrets that prove a removal."""
    members = {hash_of(removal_secret(one.name)): one.name for one in site.machines}
    lists = Ledger(members).files if machine in derived.control_planes(site) else {}
    own = f"own.{hash_of(removal_secret(machine.name))}"
    return [f"{REMOVAL}/{name}" for name in (own, *lists)]


def _paths(site: Site, machine: Machine) -> list[str]:
    """Those that the survey looks for, and that the deploy of this site has made."""
    made = {*job.paths(SUBJECTS.machine_jobs(site, machine))}
    made |= {RULES} if derived.has_ceph(site) else set()
    made |= {RECEIVER} if site.notify else set()
    made |= {PACKAGE} if site.updates else set()
    return [path for path in PATHS if path in made]


def _declared(run: Run, machine: Machine, survey: list[str], dead=()) -> list[Answer]:
    site = run.site
    places = "\n".join(m.name for m in derived.nodes(site)[:2])
    found: list[Answer] = [
        (SURVEY, "\n".join(survey)),
        (READ, "\n".join(removal_secret(one.name) for one in site.machines)),
        (f"cat {apiserver.ENCRYPTION}", apiserver.encryption(site, run.encryption_key).text),
        *_layers(SUBJECTS.layers_to_read(run, machine), layer_in_force),
        ("echo met; else echo open", "met"),
        (ProofAndPlaces().command(), f"proof {run.declaration}\n{places}"),
        (TrafficProven().command(), run.declaration),
        ("cat /etc/kubernetes/admin.conf", KUBECONFIG),
        ("get persistentvolumeclaims", '{"items": []}'),
        (Nodes().command(), nodes(site)),
        ("facts.kubernetes.object_diff", as_applied(site)),
        (Nodes().command(), nodes(site, dead)),
        (Etcd().command(), etcd(site, dead)),
        ("repository status", "[]"),
        (DnsPlaces().command(), places),
    ]
    if machine in derived.nodes(site):
        wanted = pin_artefacts(site, table.needed(site, machine))
        names = "\n".join(item.artefact.name for item in wanted)
        found.append((Installed().command(wanted), names))
        pinned = [f"{item.reference} pinned" for item in images_of(site, machine)]
        found.append((Images().command(site.kubernetes.runtime), "\n".join(pinned)))
    return found


def _run(site: Site, surveys: dict[str, list[str]], key: str = KEY) -> Run:
    """The deploy's ``Run`` object, made from these surveys."""
    found: dict[str, Survey] = {name: parse(lines) for name, lines in surveys.items()}
    return Run(site, Clock(Path("timings.json")), found, encryption_key=key)


def _layers(wanted: list[Layer], state: Callable[[Layer], str]) -> list[Answer]:
    """The question for all layers comes first, because it also contains the question for each
    single layer."""
    everything = "\n".join(state(layer) for layer in wanted)
    single: list[Answer] = [(Layers().command([layer]), state(layer)) for layer in wanted]
    return [(Layers().command(wanted), everything), *single]


def layer_missing(layer: Layer) -> str:
    """The output of the probe in facts/layer.py for a layer that was never applied."""
    return f"L {layer.name}"


def layer_in_force(layer: Layer) -> str:
    """The output of the same probe for a layer that is in force."""
    stamp = f"{APPLIED}/{layer.name}"
    lines = [f"T 1 {stamp}", f"R {stamp} {layer.digest}"]
    lines += [f"H {d.sha256}  {d.path}" for d in layer.documents]
    lines += [f"S {d.mode:o} {d.owner} {d.group} 1 {d.path}" for d in layer.documents]
    lines += [f"L {layer.name}", *(f"F {document.path}" for document in layer.documents)]
    return "\n".join([*lines, *(f"E {unit}" for unit in layer.units)])


def etcd(site: Site, dead: tuple[str, ...] = ()) -> str:
    """etcdctl's output for the declared members; the ``dead`` ones do not answer."""
    planes = derived.control_planes(site)
    members = [
        {
            "ID": number,
            "name": machine.name,
            "peerURLs": [f"https://{machine.address}:2380"],
            "clientURLs": [f"https://{machine.address}:2379"],
        }
        for number, machine in enumerate(planes, 1)
    ]
    healths = [
        {"endpoint": f"https://{m.address}:2379", "health": m.name not in dead, "took": "9ms"}
        for m in planes
    ]
    asked = {"members": {"members": members}, "statuses": [], "healths": healths, "alarms": {}}
    return "\n".join(f"@@ask {k}\n{json.dumps(v)}\n@@answer 0 " for k, v in asked.items())


def as_applied(site: Site) -> str:
    """No object of the deploy has changed. Cilium's addresses get no answer, like its release."""
    names = [name for name in SUBJECTS.sources(site) if name != "addresses"]
    answer = json.dumps({"objects": {}, "unrecorded": {}})
    return "\n".join(f"@@ask {name}\n{answer}\n@@answer 0 " for name in names)


def nodes(site: Site, dead: tuple[str, ...] = ()) -> str:
    """``kubectl get nodes -o json`` with the nodes as declared; all but the ``dead`` are Ready."""
    taints = [{"key": CONTROL_PLANE, "effect": "NoSchedule"}]
    info = ("kubeletVersion", "containerRuntimeVersion", "kernelVersion", "osImage", "bootID")

    def role(machine: Machine) -> dict[str, str]:
        return {CONTROL_PLANE: ""} if "control_plane" in machine.roles else {}

    items = [
        {
            "metadata": {"name": machine.name, "labels": {**machine.labels, **role(machine)}},
            "spec": {"taints": [] if "worker" in machine.roles else taints},
            "status": {
                "conditions": [{"type": "Ready", "status": str(machine.name not in dead)}],
                "addresses": [{"type": "InternalIP", "address": machine.address}],
                "nodeInfo": dict.fromkeys(info, "-"),
            },
        }
        for machine in derived.nodes(site)
    ]
    return f"@@ask nodes\n{json.dumps({'items': items})}\n@@answer 0 "
