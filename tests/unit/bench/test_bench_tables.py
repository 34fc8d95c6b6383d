"""The figures in the manual are those of the data files."""

from types import SimpleNamespace

import pytest

from bench import tables
from tests.e2e.support.report import Report
from tests.unit.documents.document_sites import lab


def test_the_page_has_the_stored_figures():
    assert tables.PAGE.read_text() == tables.page(), "python -m bench.tables"


@pytest.mark.parametrize("file", sorted(tables.FOLDER.glob("*.json")), ids=lambda file: file.stem)
def test_each_data_file_can_be_printed(file):
    assert len(tables.details(file).splitlines()) > 5


def test_a_missed_target_is_published_and_only_a_large_miss_fails(tmp_path):
    report = Report(SimpleNamespace(site=lab(), control_planes=[], workers=[]), tmp_path)
    report.compare("met", 10, 10)
    report.compare("missed", 20, 10)
    with pytest.raises(AssertionError, match=r"far off: 20\.10 seconds, target 10"):
        report.compare("far off", 20.1, 10)
    page = tables.details(report.file)
    assert "| met | 1 | 10.00 (≤ 10) |" in page
    assert "| missed | 1 | **20.00** (≤ 10) |" in page
    assert "| far off | 1 | **20.10** (≤ 10) |" in page
