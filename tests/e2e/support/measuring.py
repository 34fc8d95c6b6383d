"""Measures one fault, from a healthy cluster to a healthy cluster, with all probes running."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass

from homelab_tools.lab import clients
from homelab_tools.lab.clients import WRITERS
from homelab_tools.probe import clients as api_clients
from homelab_tools.probe import figures, writes
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.running import Running
from homelab_tools.probe.timeline import Row, draw
from tests.e2e.support import workload
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.faults import Fault, choose
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.rig import Rig

BEFORE_S = 1.5  # the probes run this long before the fault
AFTER_S = 1.0  # and this long after the cluster is healthy again
SERVED_AGAIN_S = 1.0  # the cluster works again if there was no failure for this time
GIVEN_UP_S = 60.0  # after this time, a machine is switched on again even if no other one took over
OF_APPLICATIONS = ("service", "dns", "ingress", "lan")
EMULATED = 10  # emulated machines may take this many times as long


@dataclass(frozen=True)
class Measured:
    """The effect of a fault. All times are in seconds; ``outages`` by probe."""

    victim: str
    outages: dict[str, figures.Gap]
    failed: dict[str, figures.Tally]  # by probe
    bad: dict[str, figures.BadRequests]  # by probe of an application, until the fault's end
    shared_vip: float
    vip_moves: int
    blind: float  # the longest time for which a probe itself was blocked
    recovered: float  # from the end of the fault to a healthy cluster
    verdicts: list[writes.Verdict]  # by writer
    picture: str
    visitors_errors: list[str]  # of each failed request to the ingress

    @property
    def seconds(self) -> dict[str, float]:
        """The values for the table."""
        outages = {name: round(gap.seconds, 3) for name, gap in self.outages.items()}
        return {
            **outages,
            **{
                f"{name} failed %": round(self.failed[name].percent, 1)
                for name in ("reads", "service", "dns", "ingress", "lan")
                if name in self.failed
            },
            **{f"{name} bad": bad.bad for name, bad in self.bad.items()},
            **{f"{name} bad for": round(bad.seconds, 2) for name, bad in self.bad.items()},
            "two holders": round(self.shared_vip, 3),
            "VIP moves": self.vip_moves,
            "healthy again": round(self.recovered, 1),
            "probe held up": round(self.blind, 3),
        }


def probes(rig: Rig, run: str, victim: str = "") -> dict[str, list[str]]:
    """The command line of every probe: :func:`homelab_tools.lab.clients.probes`."""
    api = rig.api(timeout=60.0 if rig.emulated else 10.0)
    writes.prepare(api)
    api.close()
    with Cluster(rig) as cluster:
        service, lan = workload.service_addresses(cluster)
    return clients.probes(rig.lab, rig.site, run, service, victim, lan)


def measure(rig: Rig, fault: Fault, run: str, visitor: Sequence[str] = ()) -> Measured:
    """Starts the fault, ends it, waits until the cluster is healthy, and evaluates the probes. The
    cluster must be healthy before. ``visitor``: another command line for the probe of the ingress.

    Raises UnmetError if the cluster does not recover by itself.
    """
    victim = choose(rig, fault.victim)
    watched = probes(rig, run, victim)
    if visitor:
        watched["ingress"] = clients.with_own_share(rig.lab, rig.lab.nsenter(visitor))
    if fault.fixed_rate is not None and not rig.on_vms:
        sender = api_clients.at_fixed_rate(rig.site, rig.kubeconfig, run)
        watched[api_clients.FIXED_RATE] = clients.with_own_share(rig.lab, rig.lab.nsenter(sender))
    with Running(watched, rig.folder / "probes" / run) as running:
        time.sleep(BEFORE_S)
        began = time.monotonic()
        struck = fault.strike(rig, victim)
        try:
            _hold(running, fault, struck, EMULATED if rig.emulated else 1)
        finally:
            fixed = fault.fix(rig, victim) if fault.fix else time.monotonic()
        recovered = wait_until_healthy(rig)
        healthy = time.monotonic()
        time.sleep(AFTER_S)
        running.check()
    return _judge(rig, fault, run, running.all_attempts(), victim, (began, struck, fixed, healthy),
                  recovered)  # fmt: skip


def _hold(running: Running, fault: Fault, struck: float, slow: int) -> None:
    """Waits until the fault has lasted long enough, and the cluster works again during the
    fault."""
    while time.monotonic() - struck < GIVEN_UP_S * slow + fault.hold:
        time.sleep(0.2)
        lasted = time.monotonic() - struck
        if lasted >= fault.hold and all(
            _serves(running.attempts(name), SERVED_AGAIN_S * slow) for name in ("reads", *WRITERS)
        ):
            return


def _serves(attempts: list[Attempt], for_s: float) -> bool:
    since = time.monotonic() - for_s
    recent = [attempt.ok for attempt in attempts if attempt.end > since]
    return bool(recent) and all(recent)


def _judge(
    rig: Rig,
    fault: Fault,
    run: str,
    seen: dict[str, list[Attempt]],
    victim: str,
    times: tuple[float, float, float, float],
    recovered: float,
) -> Measured:
    began, struck, fixed, healthy = times
    kinds = clients.by_kind(seen, began, healthy)
    outages = {name: figures.longest_outage(kinds[name], began, healthy) for name in kinds}
    tallies = {name: figures.tally(kinds[name], began, healthy) for name in kinds}
    verdicts = judge_writers(rig, run, seen)
    marks = {"fault": struck, "fixed": fixed, "healthy": healthy}
    if fault.fix is None:
        del marks["fixed"]
    rows = [Row(name, kinds[name], outages[name]) for name in kinds]
    rows.append(Row("one VIP holder", _alone(seen["holders"])))
    title = f"{fault.title} ({victim})"
    return Measured(
        victim=victim,
        outages=outages,
        failed=tallies,
        bad={
            name: figures.bad_requests(kinds[name], began, fixed if fault.fix else healthy)
            for name in OF_APPLICATIONS
            if name in kinds
        },
        shared_vip=figures.longest_shared(seen["holders"], began, healthy),
        # Starts before the fault, because a VIP holder that fails at once is not visible after it.
        vip_moves=len(figures.holders(seen["holders"], began - BEFORE_S, healthy)) - 1,
        blind=max(figures.longest_pause(seen[name], began, healthy) for name in ("vip", "reads")),
        recovered=recovered,
        verdicts=verdicts,
        picture=draw(title, rows, began - BEFORE_S, healthy + AFTER_S, marks),
        visitors_errors=[one.answer for one in kinds.get("ingress", ()) if not one.ok],
    )


def judge_writers(rig: Rig, run: str, seen: dict[str, list[Attempt]]) -> list[writes.Verdict]:
    """Compares the confirmed writes of each writer with the stored data."""
    api = rig.api(timeout=30.0)
    try:
        return api_clients.judge_writers(api, run, seen)
    finally:
        api.close()


def _alone(rounds: list[Attempt]) -> list[Attempt]:
    """A round is successful if exactly one machine answered."""
    return [
        Attempt(r.start, r.end, r.ok and len(r.answer.split()) == 1, r.what, r.answer)
        for r in rounds
    ]
