"""Two runs of `lab load` at once share no temporary file."""

import subprocess
from types import SimpleNamespace

from homelab_tools.lab import load


def overlap(script):
    """A second run begins and ends when the first has just received its file."""
    tools = 'ctr() { test -s "$5"; }; '
    first = f'cat() {{ command cat; echo b | sh -ec "$0"; }}; {tools}{script}'
    subprocess.run(["sh", "-ec", first, tools + script], input=b"a", check=True)


def test_an_image(tmp_path, monkeypatch):
    monkeypatch.setattr(load, "ARCHIVE", str(tmp_path / "image.tar"))
    overlap(load.image_scripts(SimpleNamespace(name="a:1", id="sha256:0"), None)[1])
    assert not list(tmp_path.iterdir())


def test_a_program(tmp_path, monkeypatch):
    monkeypatch.setattr(load.table, "BIN", str(tmp_path))
    (tmp_path / "tool").touch()
    overlap(load.program_scripts(tmp_path / "tool")[1])
    assert [one.read_text() for one in tmp_path.iterdir()] == ["a"]
