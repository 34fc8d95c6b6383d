"""The README's figures are those of the measurements, and its inventory is a whole one."""

import re

import pytest

from bench import headline, tables
from homelab_tools import check
from tests.unit.docs_pages import fences

AGAIN = "python -m bench.tables"


def test_the_table_and_the_picture_are_current():
    assert headline.README.read_text() == headline.readme(), AGAIN
    assert headline.PICTURE.read_text() == headline.picture(), AGAIN


def test_each_row_has_a_figure():
    assert "|-|-|-|-|" not in headline.table()


def test_the_number_of_missed_targets_is_that_of_the_figures():
    missed, of = re.search(r"missed in (\d+) of (\d+)", tables.page()).groups()
    assert f"targets in {missed} of {of} experiments" in headline.README.read_text()


@pytest.mark.parametrize(
    ("in_readme", "in_figures"),
    [
        (r"on another node after (\d+) s", r"\|a worker loses power\|\d+\|[^|]+\|(\d+) \(at most"),
        (r"stop its writes for up to (\d+) s", r"without the lab's adjustments[^|]+\|(\d+)\|"),
        (r"that takes\s+(\d+) s", r"The pod writes again after (\d+) s"),
    ],
)
def test_a_figure_in_the_text_is_that_of_the_manual(in_readme, in_figures):
    figures = (headline.README.parent / "docs/project/figures.md").read_text()
    (repeated,) = re.findall(in_readme, headline.README.read_text())
    assert [repeated] == re.findall(in_figures, figures)


def test_the_inventory_passes_the_check(tmp_path, capsys):
    (fence,) = (one for one in fences(headline.README) if one.info == "python")
    (file := tmp_path / "inventory.py").write_text(fence.text)
    assert check.main([str(file)]) == 0, capsys.readouterr()
