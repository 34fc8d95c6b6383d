"""The ports of a box that has just booted."""

from types import SimpleNamespace

import pytest

from deploys.provisioning.programs import survey


@pytest.mark.parametrize(
    ("networkd_at", "link_at", "speed", "waited"),
    [(99, 0, 1000, 0), (99, 105, 1000, 5), (99, 999, 0, 14), (0, 999, 0, 15), (20, 999, 0, 0)],
)
def test_a_port_has_time_for_its_link(monkeypatch, networkd_at, link_at, speed, waited):
    pauses = []
    clock = SimpleNamespace(monotonic=lambda: 100 + sum(pauses), sleep=pauses.append)

    def links():
        late = 1000 * (clock.monotonic() >= link_at)
        return survey.Link("a", "eth0", 1000), survey.Link("b", "eth1", late)

    monkeypatch.setattr(survey, "time", clock)
    monkeypatch.setattr(survey, "run", lambda *words: f"{networkd_at * 10**6}\n")
    monkeypatch.setattr(survey, "read_links", links)
    assert (survey.settled_links()[1].speed_mbps, sum(pauses)) == (speed, waited)
