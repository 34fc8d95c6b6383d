"""Ceph's own view of itself, by the program ``ceph`` in Rook's toolbox pod."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra.api.facts import FactBase

from facts.kubernetes.kubectl import ADMIN, kubectl
from facts.questions import answers, questions
from facts.record import Reading, Record, mark_unread, parse_output
from homelab.paths import CEPH_NAMESPACE, CEPH_TOOLBOX

SECONDS = 10
# A pool may have no object yet, so only the OSDs show whether Ceph can have data.
OSDS = f"--namespace={CEPH_NAMESPACE} get deployments --selector=app=rook-ceph-osd -o name"
# The claims of block volumes, and of buckets: each of these has a ConfigMap with its name.
UNSAVED = {
    "blocks": "get persistentvolumes -o 'jsonpath={range .items[?(@.spec.csi.driver=="
    f'"{CEPH_NAMESPACE}.rbd.csi.ceph.com"'
    ")]}{.spec.claimRef.namespace}/{.spec.claimRef.name} {end}'",
    "buckets": "get configmaps --all-namespaces --selector=bucket-provisioner "
    "-o 'jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name} {end}'",
}
# The pods of a drained or fenced node are Pending, and name it only in Rook's selector.
HOSTS = (
    f"--namespace={CEPH_NAMESPACE} get pods '--selector=app in (rook-ceph-mon,rook-ceph-osd)' "
    "-o 'jsonpath={.items[*].spec.nodeName} "
    r"{.items[*].spec.nodeSelector.kubernetes\.io/hostname}'"
)
COMMANDS = {
    "health": "health",
    "tree": "osd tree",
    "pools": "osd pool ls detail",
    "rules": "osd crush rule dump",
}


@dataclass(frozen=True)
class HealthCheck(Record):
    """https://docs.ceph.com/en/latest/rados/operations/health-checks/"""

    name: str
    is_error: bool
    summary: str


@dataclass(frozen=True)
class Pool(Record):
    name: str
    size: int  # copies
    min_size: int  # with fewer, it accepts no writes
    across: str  # the type of bucket that has no two copies: "host", "osd"


@dataclass(frozen=True)
class Ceph(Reading):
    """``installed``: Rook has made an OSD; if not, the other parts are None. ``checks``: those that
    fail and are not muted. ``disks``: by machine, how many OSDs are up and in. ``unsaved``: the
    claims of block volumes and buckets, which the backup may leave out. ``hosts``: the
    nodes with a monitor or an OSD."""

    installed: bool | None = None
    checks: tuple[HealthCheck, ...] | None = None
    disks: Mapping[str, int] | None = None
    pools: tuple[Pool, ...] | None = None
    unsaved: tuple[str, ...] | None = None
    hosts: tuple[str, ...] | None = None


def ceph_words(kubectl_command: str, seconds: int = 10) -> list[str]:
    """The words before a command of Ceph. Without a quorum, it would wait for five minutes."""
    run = (f"--namespace={CEPH_NAMESPACE}", "exec", f"deployment/{CEPH_TOOLBOX}", "--")
    ceph = ("ceph", f"--connect-timeout={seconds}", "--format=json")
    return [*shlex.split(kubectl_command), *run, *ceph]


def parse(output: list[str]) -> Ceph:
    """Parse the output of :class:`CephState`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return CephState.default()
    osds = replies.pop("osds")
    if osds.failure:
        return Ceph(unread={"osds": osds.failure})
    if not osds.output.strip():
        return Ceph(installed=False)
    unread = {name: reply.failure for name, reply in replies.items() if reply.failure}
    claims = [replies.pop(name).output for name in UNSAVED if name in replies.keys() - unread]
    hosts = replies.pop("hosts").output.split() if "hosts" in replies.keys() - unread else None
    read = {name: reply.json() for name, reply in replies.items() if name not in unread}
    return Ceph(
        installed=True,
        checks=_checks(read["health"]) if "health" in read else None,
        disks=_disks(read["tree"]) if "tree" in read else None,
        pools=_pools(read["pools"], read["rules"]) if read.keys() >= {"pools", "rules"} else None,
        unsaved=tuple(" ".join(claims).split()) if claims else None,
        hosts=None if hosts is None else tuple(sorted({*hosts})),
        unread=unread,
    )


def _checks(health: Any) -> tuple[HealthCheck, ...]:
    return tuple(
        HealthCheck(name, check["severity"] == "HEALTH_ERR", str(check["summary"]["message"]))
        for name, check in health["checks"].items()
        if not check.get("muted")
    )


def _disks(tree: Any) -> dict[str, int]:
    nodes = tree["nodes"]
    working = {one["id"] for one in nodes if one.get("status") == "up" and one["reweight"] > 0}
    hosts = (one for one in nodes if one["type"] == "host")
    return {str(one["name"]): len(working.intersection(one["children"])) for one in hosts}


def _pools(pools: Any, rules: Any) -> tuple[Pool, ...]:
    # The first step "choose…" of a rule spreads the copies.
    across = {
        rule["rule_id"]: next((s["type"] for s in rule["steps"] if "choose" in s["op"]), "osd")
        for rule in rules
    }
    return tuple(
        Pool(one["pool_name"], one["size"], one["min_size"], across[one["crush_rule"]])
        for one in pools
        if one["type"] == 1  # replicated; what an erasure code can spare is in its profile
    )


class CephState(FactBase[Ceph]):
    """Health, disks and pools, read with the machine's admin kubeconfig.

    .. code:: python

        host.get_fact(CephState).disks  # {"x99-1": 2, …}
    """

    def command(
        self, parts: tuple[str, ...] = (*COMMANDS, *UNSAVED), kubeconfig: str = ADMIN
    ) -> str:
        ask = kubectl(kubeconfig, SECONDS)
        ceph = shlex.join(ceph_words(ask, 5))
        known = {name: f"{ceph} {words}" for name, words in COMMANDS.items()}
        known |= {name: f"{ask} {words}" for name, words in {**UNSAVED, "hosts": HOSTS}.items()}
        asked = {name: known[name] for name in parts}
        return questions({"osds": f"{ask} {OSDS}", **asked}, SECONDS)

    @staticmethod
    def default() -> Ceph:
        return Ceph(unread=mark_unread("ceph"))

    def process(self, output: list[str]) -> Ceph:
        return parse_output("ceph", parse, output)
