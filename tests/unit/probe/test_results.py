"""Results as JSON, and as a table that marks the values above their target."""

from __future__ import annotations

import json

from homelab_tools.probe.results import (
    Fault,
    Results,
    as_json,
    as_markdown,
    describe_machine,
    from_json,
    missed_aims,
    rows,
)

COLUMNS = ("vip", "reads", "writes", "service", "dns", "ingress", "lan", "VIP moves")
KILLED = Fault(
    "vip-holder-killed",
    "VIP holder loses power",
    {"vip": 1.0, "writes": 2.0},
    [{"vip": 0.6, "writes": 2.5}, {"vip": 0.8, "writes": 2.1}, {"vip": 0.7, "writes": 1.9}],
    "2026-11-24",
    picture=True,
    cpu="Intel(R) Xeon(R) CPU E5-2680 v4 @ 2.40GHz",
)
UNSEEN = Fault("kubelet-stopped", "kubelet stops", {"vip": 0.0}, [{"vip": 0.1}], cpu="AMD EPYC")
ALL = Results("Faults", {"advert_ms": 100}, [KILLED, UNSEEN])


def test_a_median_above_its_target_is_marked() -> None:
    table = as_markdown(ALL, ["vip", "writes"], "faults")
    assert (
        "| [VIP holder loses power](faults/vip-holder-killed.svg) | 3 "
        "| 0.60 / 0.70 / 0.80 (≤ 1) | **1.90 / 2.10 / 2.50** (≤ 2) "
        "| Intel Xeon E5-2680 v4 2.40GHz |"
    ) in table
    assert "| kubelet stops | 1 | 0.10 (≤ 0.5) | - | AMD EPYC |" in table
    assert missed_aims(KILLED) == {"writes": 2.1}


def test_a_row_keeps_its_dmz_host_when_others_are_measured_with_the_vip():
    stored = json.loads(
        as_json(Results("", {"dmz": "cp1"}, [Fault("a", "a", {}, [{"ingress": 9}])]))
    )
    del stored["faults"][0]["dmz"]
    both = [*rows(json.dumps(stored)).values(), Fault("b", "b", {}, [{"ingress": 1}])]
    page = as_markdown(from_json(as_json(Results("", {}, both))), COLUMNS)
    assert "| 9.00 † |" in page
    assert "| 1.00 |" in page
    assert "† The router forwards to the machine `cp1`" in page


def test_the_interval_of_the_probe_does_not_count_as_an_outage() -> None:
    assert missed_aims(UNSEEN) == {}


def test_the_json_has_the_settings_the_machine_and_every_run() -> None:
    data = json.loads(as_json(ALL))
    assert data["settings"] == {"advert_ms": 100}
    assert data["faults"][0]["runs"][1] == {"vip": 0.8, "writes": 2.1}
    assert data["machine"]["cores"] == describe_machine()["cores"]


def test_a_later_run_can_add_rows_to_earlier_results() -> None:
    assert list(rows(as_json(ALL)).values()) == [KILLED, UNSEEN]


def test_a_row_without_a_processor_has_that_of_its_file():
    stored = json.loads(as_json(Results("", {}, [KILLED, UNSEEN], {"cpu": "another"})))
    del stored["faults"][0]["cpu"]
    assert [row.cpu for row in rows(json.dumps(stored)).values()] == ["another", "AMD EPYC"]


def test_a_wide_table_shows_medians_and_folds_the_rest():
    moves = Fault("load", "load", {"VIP moves": 0}, [{"VIP moves": 1}])
    minor = Fault("minor", "within its target", {"vip": 1}, [{"vip": 0.5}])
    faults = [KILLED, moves, minor, Fault("free", "without a target", {}, [{"vip": 9}])]
    shown, folded = as_markdown(Results("", {}, faults), COLUMNS).split("<details>")
    assert (minor.title in shown, minor.title in folded) == (False, True)
    assert "| 3 | 0.70 / 0.80 | - | **2.10 / 2.50** | - | - | - |" in shown
    assert "2 of 3 faults with a target miss it" in shown
    assert "**1.00** (≤ 0)" in folded
    assert all(f"| {name} |" in folded for name in COLUMNS)
    assert max(line.count("|") for line in folded.splitlines()) <= 10
