"""The protections that end without a sign when their line of the inventory is lost."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from deploys.backup import timers
from deploys.fencing import documents as fencing
from deploys.notify.documents import DRIFT, RECEIVER
from deploys.storage.documents import RULES
from deploys.unattended.documents import PACKAGE
from homelab.documents.job import UNITS
from homelab.site import derived, power_switches
from homelab.site.model import Site
from operations.running import Running


@dataclass(frozen=True)
class Protection:
    name: str  # for --disable
    what: str  # that the cluster does
    line: str  # of the inventory
    is_declared: Callable[[Site], object]
    sign: str | Callable[[Running], bool]  # that it is on: a path that a machine has, or a test
    guards_reset: bool = False

    def is_on(self, running: Running) -> bool:
        return running.has(self.sign) if isinstance(self.sign, str) else self.sign(running)


def _audits(site: Site) -> bool:
    return site.kubernetes.audit_log or "audit-policy-file" in site.kubernetes.api_server_args


# fmt: off
PROTECTIONS = (
    Protection("backup", "is backed up", "backup=Backup(…)", lambda site: site.backup,
               f"{UNITS}/{timers.BACKUP.name}.timer", guards_reset=True),
    # Without `backup`, the first one speaks for both. The same holds for `notify` and `reader`.
    Protection("volumes", "backs up its volumes", "volumes=True in Backup(…)",
               lambda site: not site.backup or site.backup.volumes,
               f"{UNITS}/{timers.VOLUMES.name}.timer", guards_reset=True),
    Protection("notify", "sends notifications", "notify=…", lambda site: site.notify, RECEIVER),
    Protection("reader", "reports when drift no longer checks it", "reader=…",
               lambda site: not site.notify or site.reader, f"{UNITS}/{DRIFT}.timer"),
    Protection("updates", "installs Debian's updates", "updates=…", lambda site: site.updates,
               PACKAGE),
    Protection("audit_log", "keeps an audit log", "audit_log=True in Kubernetes(…)", _audits,
               lambda running: any(running.surveys[name].audits for name in running.identities)),
    Protection("health_check", "is changed only while your own health check passes",
               "health_check=…", lambda site: site.health_check,
               lambda running: any(one.had_health_check for one in running.identities.values())),
    Protection("wireguard", "encrypts the pods' traffic", "wireguard=True in Kubernetes(…)",
               derived.has_wireguard, "/sys/class/net/cilium_wg0"),
    # switches.py notices the loss of one line among several.
    Protection("fencing", "fences dead nodes", "power=… in any Machine(…)",
               power_switches.declared, fencing.PACKAGE),
)
# fmt: on

# What the survey looks for
PATHS = (RULES, *(one.sign for one in PROTECTIONS if isinstance(one.sign, str)))
