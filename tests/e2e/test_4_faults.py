"""Chapter 4: every fault, while clients write, read and use a Service all the time."""

from __future__ import annotations

from contextlib import nullcontext
from itertools import count

import pytest

from homelab.site import derived
from tests.e2e.support.faults import FAULTS, PLANNED, Fault
from tests.e2e.support.health import RENEWED_S, nodes_stay_ready, wait_until_healthy
from tests.e2e.support.limits import Downtimes
from tests.e2e.support.measuring import measure
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig

# Two machines may both hold the VIP for one advert interval, until each has received the other's
# advert. The probe measures up to one of its own intervals more at both ends. keepalived reacts a
# little later if all cores are busy, for example while a machine boots.
PACE_S = 0.05
BUSY_S = 0.1


def marks(fault: Fault) -> list[pytest.MarkDecorator]:
    has = {
        "long": fault.long,
        "on_vms": fault.machines != "containers",
        "only_vms": fault.machines == "vms",
    }
    return [getattr(pytest.mark, name) for name, wanted in has.items() if wanted]


@pytest.mark.usefixtures("then_clean")
@pytest.mark.parametrize("fault", [pytest.param(f, id=f.name, marks=marks(f)) for f in FAULTS])
def test_a_fault(rig: Rig, report: Report, repeats: int, fault: Fault) -> None:
    if fault.cni not in ("", rig.site.kubernetes.cni):
        pytest.skip(f"only with {fault.cni}")
    stored = report.rows.get(fault.name)
    keeps_five = stored and repeats < 5 <= len(stored.runs) and report.folder.name != "latest"
    downtimes = Downtimes()
    for number in count():
        wait_until_healthy(rig, heard_s=RENEWED_S)
        with nodes_stay_ready(rig) if fault.aims is PLANNED else nullcontext():
            measured = measure(rig, fault, rig.unique(f"{fault.name}-{number}"))
        if not keeps_five:
            report.add(fault, measured)
        print(f"{fault.title} ({measured.victim}): {measured.seconds}, failed {measured.failed}")

        broken = [verdict for verdict in measured.verdicts if verdict.faults]
        assert not broken, broken
        never = [name for name, gap in measured.outages.items() if not gap.over]
        assert not never, f"not back: {never}"
        # Emulated machines only have to keep every confirmed write, and to recover by themselves.
        for name, aim in report.aims(fault, measured).items() if not rig.emulated else ():
            if name == "ingress" and (rig.on_vms or not derived.dmz_moves(rig.site)):
                continue  # not measured, or away with its machine
            downtimes.add(name, measured.outages[name].seconds, aim)
        if fault.bad_s:
            assert measured.bad["service"].attempts
            assert all(bad.seconds <= fault.bad_s for bad in measured.bad.values()), measured.bad
        if not fault.may_share_vip and not rig.emulated:
            advert = rig.site.timings.advert_ms / 1000
            # While the probe itself was blocked, it could not see whether one of the two had given
            # up the VIP.
            assert measured.shared_vip <= advert + 2 * PACE_S + BUSY_S + measured.blind
        if number + 1 >= repeats and not downtimes.need_another_run():
            break
        if fault.between:
            fault.between(rig, measured.victim)
    assert not downtimes.too_long()
