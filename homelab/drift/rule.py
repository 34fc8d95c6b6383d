"""A rule of the catalogue: what is the same for all its findings."""

from __future__ import annotations

from dataclasses import dataclass
from enum import IntEnum

from homelab import paths

# The deploys that can fix findings.
CLUSTER, NETWORK = "deploys/cluster.py", "deploys/network.py"
RESTORE_MODE = "on {machine}: chmod {mode} {subject}; chown {owner} {subject}"
KUBEADM = paths.KUBEADM_CONFIG
# Any pod may give its processes and containers the names of the control plane's.
IN_SYSTEM = "--label io.kubernetes.pod.namespace=kube-system"


class Severity(IntEnum):
    """The most severe has the lowest number, so it is sorted first."""

    CRITICAL = 0  # data or the quorum is at risk, or an unauthorised person can get access
    HIGH = 1  # weaker than declared: one more failure causes an outage
    MEDIUM = 2  # it will cause a problem later
    LOW = 3
    INFO = 4

    def __str__(self) -> str:
        return self.name.lower()


C, H, M, L, I = Severity  # noqa: E741  (for the tables of rules)


@dataclass(frozen=True)
class Rule:
    """``why`` is the reason for the rule, in one sentence. ``deploy`` is the deploy that fixes its
    findings, None if a person has to. ``restarts`` is what the deploy interrupts.

    ``fix`` is a deploy, a complete command, or what a person has to decide or find out. A command
    is "on MACHINE: …" for root on that machine, or begins with kubectl and runs anywhere.
    It ends at the first ", ": an alternative may follow. homelab_tools/drift/catalogue has
    the placeholders.
    """

    area: str
    severity: Severity
    why: str
    fix: str
    deploy: str | None = None
    restarts: str = "nothing"
    fix_undeclared: str = ""  # replaces ``fix`` for findings of the kind "undeclared"


@dataclass(frozen=True)
class Kind:
    """What the rules say about one layer (:class:`homelab.documents.document.Layer`)."""

    area: str
    severity: Severity
    why: str
    restarts: str = "nothing"
    deploy: str = CLUSTER
