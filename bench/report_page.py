"""Measure how long Chromium needs for a very large drift report.

After ``./nox -s browser``: ``.nox/browser/bin/python -m bench.report_page``
"""

from __future__ import annotations

import time
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from playwright.sync_api import sync_playwright

from tests.browser.conftest import CHROMIUM
from tests.browser.test_browser_filters import choose, wait_for_rendering
from tests.browser.window import Window
from tests.unit.drift.drift_reports import many

MACHINES, FINDINGS, RUNS = 100, 1000, 5
TARGET_S = 5.0  # to open the page and set two filters


def measure(window: Window) -> tuple[float, float]:
    """Return the seconds to write and open the page, and to set two filters."""
    report, began = many(MACHINES, FINDINGS), time.monotonic()
    page = window.show(report)
    wait_for_rendering(page)
    opened = time.monotonic()
    choose(page, machine="m7", severity="high")
    wait_for_rendering(page)
    return opened - began, time.monotonic() - opened


def main() -> None:
    with sync_playwright() as playwright, TemporaryDirectory() as folder:
        window = Window(playwright.chromium.launch(executable_path=CHROMIUM), Path(folder))
        runs = [measure(window) for _ in range(RUNS)]
    opened, filtered = map(median, zip(*runs, strict=True))
    verdict = "met" if opened + filtered <= TARGET_S else "MISSED"
    print(f"{MACHINES} machines and {FINDINGS} findings, medians of {RUNS} runs")
    print(f"opened in {opened:.2f} s, filtered twice in {filtered:.2f} s")
    print(f"target of {TARGET_S:g} s for both: {verdict}")


if __name__ == "__main__":
    main()
