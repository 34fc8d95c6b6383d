"""Calico in a lab that can't download it."""

from dataclasses import replace

import pytest

from homelab.artefacts import calico as pinned
from homelab.artefacts import table
from homelab.artefacts.verified import sha256
from homelab.artefacts.verify import verify
from homelab_tools.lab import LabError, bundles, calico, given, load
from homelab_tools.lab.recipes import archive
from homelab_tools.lab.recipes.bundle import Stack
from tests.unit.lab.test_lab_crio import base
from tests.unit.lab.test_lab_upstream import BRIDGE, upstream, whole

__all__ = ["base", "upstream", "whole"]  # fixtures


@pytest.fixture
def stack(base, monkeypatch):
    monkeypatch.setenv("HOMELAB_BUILD", "1")
    return Stack(BRIDGE.replace(cni="calico"), base.site.lock)


@pytest.fixture
def files(tmp_path):
    folder = tmp_path / "mine"
    text = folder / calico.MANIFESTS
    text.parent.mkdir(parents=True)
    text.write_text("kind: List")
    (folder / "images").mkdir()
    for number, name in enumerate(pinned.IMAGES):
        archive.image(text.parent, folder / f"images/{number}.tar", name, "amd64", {})
    return given.read(folder)


def test_the_error_names_what_is_missing_or_changed(stack, files):
    with pytest.raises(LabError, match=f"docker save {pinned.CNI}"):
        calico.to_add(stack, None)
    with pytest.raises(LabError, match=r"calico-vxlan\.yaml, unchanged") as error:
        calico.to_add(stack, files)
    assert "docker save" not in str(error.value)


def test_the_users_files_make_a_second_bundle(base, stack, files, monkeypatch):
    own = replace(pinned.MANIFESTS, sha256=sha256(files.folder / calico.MANIFESTS))
    monkeypatch.setattr(pinned, "MANIFESTS", own)
    added = calico.to_add(stack, files)
    made = calico.add(base, added)
    for one, cni in ((made, "calico"), (base, "bridge")):
        assert verify(one.folder, table.everything(one.site)) == []
        assert bundles.cni_of(one.folder, one.site.lock) == one.site.kubernetes.cni == cni
    assert calico.add(made, added) == made
    load.refuse_clusters_own(files, made.folder)
