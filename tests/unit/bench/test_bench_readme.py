"""The README's figures are those of the measurements, and its inventory is a whole one."""

import re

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


def test_the_inventory_passes_the_check(tmp_path, capsys):
    (fence,) = (one for one in fences(headline.README) if one.info == "python")
    (file := tmp_path / "inventory.py").write_text(fence.text)
    assert check.main([str(file)]) == 0, capsys.readouterr()
