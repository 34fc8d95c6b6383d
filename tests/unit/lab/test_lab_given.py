"""The user's folder with programs and images for a lab."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from homelab.artefacts import images, manifest, table
from homelab.artefacts.image_id import image_id
from homelab_tools.lab import LabError, given, load
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.recipes import archive


def add_program(folder: Path, name: str) -> Path:
    (folder / "bin").mkdir(parents=True, exist_ok=True)
    (folder / "bin" / name).write_text(name)
    return folder / "bin" / name


def add_image(folder: Path, file: str, name: str) -> Path:
    (folder / "images").mkdir(parents=True, exist_ok=True)
    archive.image(folder / "empty", folder / "images" / file, name, "amd64", {"Cmd": [file]})
    return folder / "images" / file


def test_programs_and_images_are_found(tmp_path: Path) -> None:
    program, tar = add_program(tmp_path, "runsc"), add_image(tmp_path, "a.tar", "nginx:1")
    add_program(tmp_path, ".gitkeep")
    found = given.read(tmp_path)
    assert found.programs == {"runsc": program}
    assert found.images == (given.Image(tar, "docker.io/library/nginx:1", image_id(tar)),)


def test_only_the_folder_of_the_suites_may_have_nothing_but_manifests(tmp_path, monkeypatch):
    (tmp_path / "manifests/ceph").mkdir(parents=True)
    monkeypatch.setenv(given.VARIABLE, str(tmp_path))
    assert given.find() == given.Given(tmp_path, {}, ())
    with pytest.raises(LabError, match="there are none"):
        given.find(str(tmp_path))


@pytest.mark.parametrize(
    ("name", "front"),
    [("a/b:1", "docker.io/"), ("r.lan/b:1", ""), ("r:5000/b:1", ""), ("localhost/b:1", "")],
)
def test_only_a_name_without_a_server_gets_one(name: str, front: str) -> None:
    assert given.full_name(name) == front + name


def test_a_wrong_folder_gets_one_clear_error(tmp_path: Path) -> None:
    def refused(why: str, folder: Path = tmp_path) -> None:
        with pytest.raises(LabError, match=why):
            given.read(folder)

    refused("there is no such folder; name another with --files", tmp_path / "missing")
    refused("there are none; put programs into its bin/")
    first, second = add_image(tmp_path, "a.tar", "x:1"), add_image(tmp_path, "b.tar", "x:1")
    refused("a.tar and b.tar both have docker.io/library/x:1")
    second.write_bytes(first.read_bytes()[:2000])
    refused("b.tar is not an archive of images; write it with: docker save")
    add_program(tmp_path, "a b")
    refused("bin/a b is not a file with a name of letters")


def test_the_option_wins_then_the_variable_then_the_labs_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HOMELAB_STATE_DIR", str(tmp_path))
    monkeypatch.delenv(given.VARIABLE, raising=False)
    monkeypatch.chdir(tmp_path)
    lab = Paths("lab")
    lab.state.mkdir()
    own, variable, option = (given.read(add_program(tmp_path / n, n).parents[1]) for n in "abc")
    assert given.find(None, lab) is None
    given.remember(lab, own)
    assert given.find(None, lab) == own
    monkeypatch.setenv(given.VARIABLE, "b")
    assert (given.find(None, lab), given.find("c", lab)) == (variable, option)
    monkeypatch.delenv(given.VARIABLE)
    own.folder.rename(tmp_path / "moved")
    assert given.find(None, lab) is None


def test_what_the_deploy_installs_is_refused(tmp_path: Path) -> None:
    entries = {images.file("r.lan/pause", "3"): manifest.Entry("0" * 64, 1)}
    manifest.write(tmp_path, manifest.Manifest(entries))
    add_program(tmp_path, "crio")
    add_image(tmp_path, "a.tar", "r.lan/pause:4")
    load.refuse_clusters_own(given.read(tmp_path), tmp_path)
    add_program(tmp_path, "kubelet")
    add_image(tmp_path, "b.tar", "r.lan/pause:3")
    with pytest.raises(LabError, match=r"its own bin/kubelet, r\.lan/pause:3 in images/b\.tar;"):
        load.refuse_clusters_own(given.read(tmp_path), tmp_path)


def test_a_program_is_copied_if_it_is_missing_or_differs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(table, "BIN", str(tmp_path))
    program = add_program(tmp_path, "mine")
    for text in ("one", "two"):
        program.write_text(text)
        has, put = load.program_scripts(program)
        assert subprocess.run(["sh", "-c", has], capture_output=True, check=False).returncode
        subprocess.run(["sh", "-ec", put], input=text, text=True, check=True)
        subprocess.run(["sh", "-c", has], check=True)
        assert (tmp_path / "mine").stat().st_mode & 0o777 == 0o755
