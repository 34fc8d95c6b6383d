"""A suite names all that it misses in the user's folder."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from homelab.artefacts import starter
from homelab_tools.lab.given import VARIABLE
from homelab_tools.lab.recipes import archive
from tests.e2e.support.given import Needs, require_marked

NEEDS = Needs(("web:1",), ("argo-cd",), (("charts/a.tgz", "helm pull a"),))
LINES = {
    "images/web.tar": "images/: docker save docker.io/library/web:1",
    "charts/a.tgz": "charts/a.tgz: helm pull a",
    "manifests/argo-cd/install.yaml": f"manifests/argo-cd/install.yaml: {starter.url()}",
}


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for path in LINES:
        (tmp_path / path).parent.mkdir(parents=True)
        (tmp_path / path).write_text(path)
    for name in ("web", "other"):
        archive.image(tmp_path / "charts", tmp_path / f"images/{name}.tar", f"{name}:1", "", {})
    monkeypatch.setenv(VARIABLE, str(tmp_path))
    return tmp_path


def missing(where: str) -> list[str]:
    with pytest.raises(pytest.exit.Exception, match=where) as stop:
        NEEDS.require()
    return stop.value.msg.split("\n  ")[1:]


def test_without_a_folder_all_is_missing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv(VARIABLE, raising=False)
    assert missing(VARIABLE) == [*LINES.values()]


def marked(*needs):
    return SimpleNamespace(iter_markers=lambda _: [SimpleNamespace(args=[one]) for one in needs])


def test_the_needs_of_all_tests_are_named_together_and_once(monkeypatch):
    monkeypatch.delenv(VARIABLE, raising=False)
    require_marked([marked()])
    first, more = Needs(NEEDS.images), Needs(NEEDS.images, NEEDS.folders)
    with pytest.raises(pytest.exit.Exception) as stop:
        require_marked([marked(), marked(first), marked(Needs(files=NEEDS.files))], more)
    assert stop.value.msg.split("\n  ")[1:] == [*LINES.values()]


@pytest.mark.parametrize("path", LINES)
def test_only_the_missing_file_is_named(folder: Path, path: str) -> None:
    (folder / path).unlink()
    assert missing(str(folder)) == [LINES[path]]


def test_a_suite_gets_its_images_and_a_starter_without_their_urls(folder: Path) -> None:
    assert [image.archive.name for image in NEEDS.require().images] == ["web.tar"]
    copy = NEEDS.copy_starter(folder / "git") / "argo-cd"
    assert "  - upstream-install.yaml\n" in (copy / "kustomization.yaml").read_text()
    assert (copy / "upstream-install.yaml").read_text() == "manifests/argo-cd/install.yaml"
