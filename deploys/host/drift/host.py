"""The machine itself: its cluster, name, clock, services and kernel.

Modules, swap and clock of a container are not checked, because they belong to the host.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from deploys.host.documents import MODULES
from deploys.host.drift import disks, sysctls
from facts.view import Observed, View
from homelab.drift.finding import Finding
from homelab.site import derived

CLOCK_S = 2.0  # without the time that the machine took to answer
# The names of UTC in Debian's tzdata.
UTC = {"UTC", "Etc/UTC", "UCT", "Etc/UCT", "Universal", "Etc/Universal", "Zulu", "Etc/Zulu"}
EXPLAINS_LIVE = ("host.sysctl", "host.swap", "host.hostname")


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """Findings of one machine. Its time zone is compared with those of the other machines."""
    yield from _member(view, observed)
    yield from _hostname(observed)
    yield from _time_zone(view, observed)
    yield from _units(view, observed)
    yield from sysctls.findings(view, observed)
    yield from disks.findings(view, observed)
    if observed.facts.survey is not None and not observed.facts.survey.is_container:
        yield from _modules_and_swap(observed)
        yield from _clock(observed)


def cluster_findings(view: View) -> Iterator[Finding]:
    """Machines with the same machine ID: a disk was copied from one to the other."""
    seen: dict[str, str] = {}
    for observed in view.machines:
        identity = observed.facts.survey.machine_id if observed.facts.survey else ""
        if identity and identity in seen:
            yield _found(observed, "host.machine-id", "machine-id", "a unique ID",
                         f"the same as {seen[identity]}")  # fmt: skip
        seen.setdefault(identity, observed.name)


def explains_live(findings: Iterable[Finding]) -> bool:
    """Whether these findings of one machine explain why the host layer's ``live`` test failed.

    It tests the host name, the kernel settings, and that there is no swap (documents/host.py).
    """
    return any(
        found.rule in EXPLAINS_LIVE
        or (found.rule == "host.sysctl-override" and sysctls.IN_FORCE in found.actual)
        or (found.rule == "host.module" and found.subject == sysctls.BRIDGE)
        for found in findings
    )


def _member(view: View, observed: Observed) -> Iterator[Finding]:
    """Whether the machine is a member of the cluster, with its setup finished."""
    survey = observed.facts.survey
    if survey is None or observed.machine not in derived.nodes(view.site):
        return
    state = survey.membership(view.site.name)
    if state == "foreign":
        owner = survey.claim.get("site")
        actual = f"a member of {owner}" if owner else f"it has {', '.join(survey.remains)}"
        yield _found(
            observed, "host.member", observed.name, f"a member of {view.site.name}", actual
        )
    elif state != "ours":
        words = {"none": "a member of no cluster", "ours-unfinished": "its setup is not finished"}
        yield Finding("host.member", observed.name, observed.name, f"a member of {view.site.name}",
                      words[state], "not-yet-applied")  # fmt: skip


def _hostname(observed: Observed) -> Iterator[Finding]:
    """The kernel's host name. ``layer_files.py`` compares /etc/hostname."""
    survey = observed.facts.survey
    if survey is not None and survey.hostname not in ("", observed.name):
        yield _found(observed, "host.hostname", "hostname", observed.name, survey.hostname)


def _time_zone(view: View, observed: Observed) -> Iterator[Finding]:
    """All machines should have the time zone that most of them have; UTC if there is a tie."""
    zones = {other.name: _zone(other) for other in view.machines}
    known = Counter(zone for zone in zones.values() if zone is not None)
    own = zones[observed.name]
    if own is None:
        return
    most = max(known, key=lambda zone: (known[zone], zone == "UTC"))
    if own != most:
        yield _found(observed, "host.time-zone", "time zone", most, own)


def _zone(observed: Observed) -> str | None:
    zone = observed.facts.kernel.time_zone if observed.facts.kernel else None
    return "UTC" if zone in UTC else zone


def _units(view: View, observed: Observed) -> Iterator[Finding]:
    """Failed units, except those of layers and of kubelet, which have their own rules."""
    checked: set[str] = set()
    if observed.facts.layers is not None:
        checked |= {unit for layer in observed.layers for unit in layer.units}
    if observed.facts.kubelet is not None and observed.machine in derived.nodes(view.site):
        checked.add("kubelet.service")
    failed = (observed.facts.kernel.failed_units if observed.facts.kernel else None) or ()
    for unit in failed:
        # A restart of kubelet cancels the start of a container, whose scope then stays failed.
        # kubelet starts another container, and the pod's status shows whether that runs.
        is_container = unit.startswith(("cri-containerd-", "crio-")) and unit.endswith(".scope")
        if unit not in checked and not is_container:
            yield _found(observed, "host.failed-unit", unit, "not failed", "failed")


def _modules_and_swap(observed: Observed) -> Iterator[Finding]:
    kernel = observed.facts.kernel
    if kernel is None:
        return
    for module in MODULES if kernel.modules is not None else ():
        if module not in (kernel.modules or ()):
            yield _found(observed, "host.module", module, "loaded", "not loaded")
    for device in kernel.swaps or ():
        yield _found(observed, "host.swap", device, "no swap", "in use")


def _clock(observed: Observed) -> Iterator[Finding]:
    """At most one finding: a wrong clock is more severe than one that is not synchronised.

    If the service that synchronises the clock does not run, the rule ``host.unit`` reports it.
    """
    survey, sync = observed.facts.survey, observed.facts.clock
    low, high = (survey.ahead if survey else None) or (0.0, 0.0)
    unsynced = sync is not None and sync.synchronized is False
    if low > CLOCK_S or high < -CLOCK_S:
        offset = f"at least {min(abs(low), abs(high)):.1f} s {'ahead' if low > 0 else 'behind'}"
        actual = f"{offset}, and not synchronised" if unsynced else offset
        yield _found(observed, "host.clock-off", "clock", "the workstation's time", actual)
    elif sync is not None and unsynced and sync.service is not None:
        yield _found(observed, "host.clock-unsynced", "clock", "synchronised",
                     f"{sync.service} has not synchronised it")  # fmt: skip


def _found(observed: Observed, rule: str, subject: str, expected: str, actual: str) -> Finding:
    return Finding(rule, observed.name, subject, expected, actual)
