"""Ask all machines at once, each by one login, and take what has come when the time is over."""

from __future__ import annotations

import base64
import gzip
import math
import shlex
import time
import zlib
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from deploys.backup.volumes.claims import CLASS
from deploys.balancer.conflicts import probe_arguments
from deploys.failover.programs.endpoints import REASON
from deploys.fencing.programs import etcd, state
from facts import ceph, flux, jobs
from facts.access.rbac import PATHS
from facts.kubernetes import api_get, certificates, nodes, storage_get
from facts.kubernetes.etcd import local_etcdctl
from facts.kubernetes.kubectl import ADMIN
from facts.kubernetes.storage import Storage
from facts.kubernetes.storage import parse as parse_storage
from facts.networking import arp_replies, bonds
from facts.questions import answers, questions
from homelab import shell
from homelab.program import python_command
from homelab.site import Machine, Site, derived, gitops, power_switches
from homelab_tools import ssh
from homelab_tools.status import local_volumes, out_of_service
from homelab_tools.status.etcd import role

WORKLOADS = ("deployments", "statefulsets", "daemonsets")
MALFORMED = (ValueError, LookupError, TypeError, AttributeError, EOFError, OSError, zlib.error)
Parse = Callable[[list[str]], Any]
Question = tuple[str, Parse]


@dataclass(frozen=True)
class Seen:
    """The answers of one machine. None: not asked, or not answered."""

    silent: str = ""  # why it has said nothing
    bonds: bonds.BondList | None = None
    certificates: certificates.CertificateList | None = None
    stamps: jobs.Stamps | None = None
    etcd: tuple[str, ...] | None = None  # role, version, and any errors
    quorum: bool | None = None  # its member has served a read that needs one
    nodes: nodes.NodeList | None = None
    workloads: Mapping[str, str] | None = None  # by name: what is wrong, or ""
    applications: Mapping[str, str] | None = None  # the same, of Argo CD
    storage: ceph.Ceph | None = None
    tied: Mapping[str, Sequence[str]] | None = None  # by node: workloads with a local-path volume
    verified: Mapping[str, str] | None = None  # the digest of each verified power switch
    probe: arp_replies.Replies | None = None
    claims: Storage | None = None
    out_of_service: Mapping[str, int] | None = None  # by node: pods that failover has made unready


def read(site: Site, seconds: float) -> dict[str, Seen]:
    """By the machine's name. Each has ``seconds`` for the login, and then as many for its answers:
    a slow login must not look like an API that is down."""
    limit = math.ceil(seconds)
    asked = {machine.name: questions_for(site, machine, limit) for machine in site.machines}
    end = time.monotonic() + seconds

    def ask(machine: Machine) -> ssh.Reply:
        login = ssh.login_of(machine, seconds / 8)  # it may try six times
        left = max(end - time.monotonic(), 0)
        return ssh.run(login, script(asked[machine.name], limit), left, once_in=limit)

    replies = zip(asked, ssh.on_all(ask, site.machines), strict=True)
    return {name: parse(asked[name], reply) for name, reply in replies}


def questions_for(site: Site, machine: Machine, seconds: int) -> dict[str, Question]:
    """By the field of :class:`Seen`. Each control plane asks the API, because any may be dead."""
    asked: dict[str, Question] = {"bonds": (bonds.Bonds().command(), bonds.parse)}
    probe = arp_replies.ArpReplies().command(**probe_arguments(site, machine))
    asked["probe"] = probe, arp_replies.parse
    if derived.is_node(machine):
        asked["certificates"] = certificates.Certificates().command(), certificates.parse
        asked["stamps"] = jobs.JobStamps().command(), jobs.parse
    if "control_plane" in machine.roles:
        ctl = local_etcdctl(seconds=seconds)
        asked["etcd"] = questions({"etcd": f"{ctl} endpoint status"}, seconds), _member
        asked["quorum"] = questions({"etcd": f"{ctl} endpoint health"}, seconds), _quorum
        asked |= _of_api(site, seconds)
        if power_switches.declared(site):
            get = f"{ctl} get {etcd.PREFIX}{state.NAME}"
            asked["verified"] = questions({"etcd": get}, seconds), _verified
        if derived.has_ceph(site):
            asked["storage"] = ceph.CephState().command(("health",)), ceph.parse
    return asked


def _of_api(site: Site, seconds: int) -> dict[str, Question]:
    """They share one command, because Python's start takes longer than all requests."""
    paths = {**nodes.PATHS, **{kind: f"/apis/apps/v1/{kind}" for kind in WORKLOADS}}
    parsers: dict[str, Parse] = {"nodes": nodes.parse, "workloads": _workloads, "tied": _tied}
    parsers |= {"claims": parse_storage, "out_of_service": _out_of_service}
    if site.platform and site.platform.repository and site.platform.tool == gitops.FLUX:
        paths["all"], parsers["applications"] = flux.READINESS, flux.parse_readiness
    elif site.platform and site.platform.repository:
        paths["all"], parsers["applications"] = PATHS["applications"], _applications
    names = " ".join(node.name for node in derived.nodes(site))
    requests = (f"{name}={path}" for name, path in paths.items())
    words = (ADMIN, CLASS, names, REASON, str(seconds), *requests)
    imports = [api_get.__name__, storage_get.__name__, out_of_service.__name__]
    command = python_command(local_volumes.__name__, *words, imports=imports)
    return {field: (command, parser) for field, parser in parsers.items()}


def _names(asked: Mapping[str, Question]) -> dict[str, str]:
    """Each command once, with the name under which it answers."""
    return {command: name for name, (command, _) in asked.items()}


def script(asked: Mapping[str, Question], seconds: int) -> str:
    calls = (shlex.join(["answer", name, command]) for command, name in _names(asked).items())
    head = shell.script("homelab_tools/status/ask.sh", seconds=seconds)
    return "\n".join([head, "echo up", *calls, "wait"])


def parse(asked: Mapping[str, Question], reply: ssh.Reply) -> Seen:
    """gzip's checksum shows whether an answer is complete."""
    lines = [line.partition(" ") for line in reply.output.splitlines()]
    if ("up", "", "") not in lines:
        return Seen(silent=reply.failure or "the login runs no commands")
    found, names = {}, _names(asked)
    for name, (command, parser) in asked.items():
        with suppress(*MALFORMED):
            packed = base64.b64decode("".join(t for of, _, t in lines if of == names[command]))
            if text := gzip.decompress(packed).decode(errors="replace"):
                found[name] = parser(text.splitlines())
    return Seen(**found)


def _member(output: list[str]) -> tuple[str, ...]:
    status = answers(output)["etcd"].json()[0]["Status"]
    return role(status), *map(str, (status["version"], *status.get("errors", ())))


def _quorum(output: list[str]) -> bool:
    return answers(output)["etcd"].json()[0]["health"] is True


def _workloads(output: list[str]) -> dict[str, str]:
    replies, found = answers(output), {}
    for kind in WORKLOADS:
        for item in replies[kind].json()["items"]:
            status, about = item["status"], item["metadata"]
            if kind == "daemonsets":
                ready, wanted = status["numberReady"], status["desiredNumberScheduled"]
            else:
                ready, wanted = status.get("readyReplicas", 0), item["spec"]["replicas"]
            name = f"{about['namespace']}/{about['name']}"
            name += f" ({kind[:-1]})" if name in found else ""
            found[name] = f"{ready}/{wanted}" if ready < wanted else ""
    return found


def _applications(output: list[str]) -> dict[str, str]:
    found = {}
    for item in answers(output)["all"].json()["items"]:
        status = item.get("status", {})
        words = {status.get(part, {}).get("status") or "Unknown" for part in ("health", "sync")}
        good = {"Healthy", "Synced", "Suspended"}  # the last: stopped on purpose, such as a VM
        found[item["metadata"]["name"]] = " ".join(sorted(words - good))
    return found


def _tied(output: list[str]) -> Any:
    return answers(output)["tied"].json()


def _out_of_service(output: list[str]) -> dict[str, int]:
    return {node: int(pods) for node, pods in answers(output)["out_of_service"].json().items()}


def _verified(output: list[str]) -> dict[str, str]:
    shared, _ = state.parse(etcd.parse(answers(output)["etcd"].json()))
    return {name: proof["digest"] for name, proof in shared.verified.items()}
