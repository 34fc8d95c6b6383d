"""A file that can't be looked at is not taken for a missing one."""

import pytest

from homelab import presence


@pytest.mark.parametrize(
    ("name", "answers"),
    [
        ("file", (True, True)),
        (".", (True, False)),
        ("missing", (False, False)),
        ("file/below", (False, False)),
        ("a\0b", (False, False)),
    ],
)
def test_what_is_there(name, answers, tmp_path):
    (tmp_path / "file").touch()
    assert (presence.exists(tmp_path / name), presence.is_file(tmp_path / name)) == answers


@pytest.mark.parametrize("ask", [presence.exists, presence.is_file])
def test_no_answer_is_an_error(ask, tmp_path):
    (tmp_path / "loop").symlink_to("loop")  # it also stops root, which a mode would not
    with pytest.raises(OSError, match="loop/key"):
        ask(tmp_path / "loop/key")
