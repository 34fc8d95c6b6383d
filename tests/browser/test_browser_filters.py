"""The filters show exactly the matching findings and their number."""

from __future__ import annotations

from itertools import product

from playwright.sync_api import Page

from homelab.drift.finding import Finding
from homelab_tools.drift.catalogue import RULES, rule_of
from homelab_tools.drift.report import Report
from tests.browser.window import Window
from tests.unit.drift.drift_reports import full, many

# Some of the filters' values; each is combined with each of the others and with "all".
SEVERITIES = ("", "critical", "medium", "info")
MACHINES = ("", "m1", "m4")
AREAS = ("", "access", "network", "baseline")
ALL = len(RULES)  # one finding of each rule


def visible_subjects(page: Page) -> list[str]:
    """The subjects of the visible findings in order."""
    subjects = page.locator(".finding:visible summary code")
    return subjects.all_inner_texts()


def matching(report: Report, severity: str, machine: str, area: str) -> list[str]:
    def fits(finding: Finding) -> bool:
        rule = rule_of(finding)
        own = (str(rule.severity), finding.machine, rule.area)
        wanted = (severity, machine, area)
        return all(one in ("", has) for one, has in zip(wanted, own, strict=True))

    return [finding.subject for finding in report.findings if fits(finding)]


def choose(page: Page, **wanted: str) -> None:
    for name, value in wanted.items():
        page.get_by_label(name.capitalize()).select_option(value)


def test_the_matching_findings_are_shown(window: Window) -> None:
    report = many(4, ALL)
    page = window.show(report)
    sizes = set()
    for severity, machine, area in product(SEVERITIES, MACHINES, AREAS):
        choose(page, severity=severity, machine=machine, area=area)
        expected = matching(report, severity, machine, area)
        assert visible_subjects(page) == expected, (severity, machine, area)
        assert page.get_by_role("status").inner_text() == f"{len(expected)} of {ALL} shown"
        counts = [int(text) for text in page.locator("h3:visible .count").all_inner_texts()]
        assert sum(counts) == len(expected)
        assert 0 not in counts
        sizes.add(len(expected))
    assert {0, ALL} < sizes


def test_show_all_resets_the_filters(window: Window) -> None:
    report = full()
    page = window.show(report)
    choose(page, severity="high", machine="n2")
    assert len(visible_subjects(page)) == 1
    page.get_by_role("button", name="Show all").click()
    assert visible_subjects(page) == [finding.subject for finding in report.findings]
    assert page.get_by_role("status").inner_text() == "5 of 5 shown"
    assert page.locator("select").evaluate_all("all => all.map((one) => one.value)") == [""] * 3


def test_going_back_keeps_filters_and_findings_consistent(window: Window) -> None:
    page = window.show(full())
    choose(page, machine="n2")
    page.goto("about:blank")
    page.go_back()
    assert page.get_by_label("Machine").input_value() == "n2"
    assert visible_subjects(page) == ["toor", "/etc/haproxy/haproxy.cfg"]


def test_screen_readers_get_the_number_of_findings(window: Window) -> None:
    """Reads Chromium's accessibility tree, which screen readers use."""
    page = window.show(full())
    asked = page.context.new_cdp_session(page)
    nodes = asked.send("Accessibility.getFullAXTree")["nodes"]
    (status,) = (node for node in nodes if node.get("role", {}).get("value") == "status")
    live = {one["name"]: one["value"]["value"] for one in status["properties"]}
    assert live["live"] == "polite"


def test_a_hundred_machines_and_a_thousand_findings(window: Window) -> None:
    """Playwright's time-outs catch a hang; bench/report_page.py measures the speed."""
    report = many(100, 1000)
    page = window.show(report)
    wait_for_rendering(page)
    choose(page, machine="m7", severity="high")
    wait_for_rendering(page)
    assert visible_subjects(page) == matching(report, "high", "m7", "")


def wait_for_rendering(page: Page) -> None:
    page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")
