"""Before a reset, the folders that no backup has are named, or the reset stops."""

import pytest

from deploys.backup.volumes import reading
from deploys.backup.volumes.names import VOLUMES


@pytest.fixture
def search(monkeypatch):
    monkeypatch.setattr(reading, "ask", lambda machine, what, command, seconds: command)
    return "\n".join(reading.left_out("w1"))


def test_a_cache_is_named_as_text(machine, search):
    assert machine.does(search) == ""
    machine.write(f"{VOLUMES}/photos/\x1bthumbs/CACHEDIR.TAG", "")
    assert machine.does(search).strip() == f"{VOLUMES}/photos/^[thumbs"


def test_a_search_that_fails_is_not_an_empty_one(machine, search):
    machine.write(f"{VOLUMES}/photos/one", "")
    machine.program("find", "#!/bin/sh\nexit 1\n")
    assert machine.sh(search).code == 1
