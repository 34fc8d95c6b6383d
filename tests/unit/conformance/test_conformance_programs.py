"""The download of the tests' programs, from a local server in upstream's layout."""

import hashlib
import io
import os
import tarfile

import pytest

from homelab.artefacts import fetch
from homelab.artefacts.errors import ArtefactError
from homelab_tools.conformance import programs
from tests.unit.artefacts.mirror import serving

RELEASE = "dl.k8s.io/release/v1.36.8"
ARCHIVE = f"{RELEASE}/kubernetes-test-linux-amd64.tar.gz"


def publish(folder, names=("e2e.test", "ginkgo", "go-runner")):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        for name in names:
            info = tarfile.TarInfo(f"kubernetes/test/bin/{name}")
            info.size = len(name)
            tar.addfile(info, io.BytesIO(name.encode()))
    files = {ARCHIVE: packed.getvalue(), f"{RELEASE}/bin/linux/amd64/kubectl": b"kubectl"}
    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content)
        (folder / f"{path}.sha256").write_text(hashlib.sha256(content).hexdigest())


@pytest.fixture
def upstream(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    monkeypatch.setattr(programs.platform, "machine", lambda: "x86_64")
    monkeypatch.setattr(fetch, "PAUSES", ())
    publish(tmp_path)
    with serving(tmp_path) as server:
        yield server


def test_the_programs_are_downloaded_once(upstream):
    found = programs.downloaded("1.36.8", upstream.base)
    assert [path.read_text() for path in vars(found).values()] == list(programs.NAMES)
    assert all(os.access(path, os.X_OK) for path in vars(found).values())
    assert {path.name for path in found.tests.parent.iterdir()} == {".lock", *programs.NAMES}
    upstream.asked.clear()
    assert programs.downloaded("1.36.8", upstream.base) == found
    assert upstream.asked == []


def test_a_damaged_archive_is_refused_and_the_next_run_works(upstream, tmp_path):
    upstream.trouble[ARCHIVE] = ["flip"]
    with pytest.raises(ArtefactError, match="SHA-256"):
        programs.downloaded("1.36.8", upstream.base)
    assert not list(tmp_path.glob("cache/**/e2e.test"))
    assert programs.downloaded("1.36.8", upstream.base).tests.read_text() == "e2e.test"


def test_what_upstream_lacks_is_named(upstream, tmp_path):
    with pytest.raises(ArtefactError, match=r"upstream has no .*v1\.36\.99"):
        programs.downloaded("1.36.99", upstream.base)
    publish(tmp_path, ["ginkgo"])
    with pytest.raises(ArtefactError, match=r"has no kubernetes/test/bin/e2e\.test"):
        programs.downloaded("1.36.8", upstream.base)


def test_only_kubectl_may_come_from_the_path(tmp_path, monkeypatch):
    for name in programs.NAMES:
        (tmp_path / name).touch(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    (folder := tmp_path / "mine").mkdir()
    with pytest.raises(ArtefactError, match=r"has no executable e2e\.test, ginkgo;"):
        programs.in_folder(folder)
    for name in ("e2e.test", "ginkgo"):
        (folder / name).touch(0o755)
    assert programs.in_folder(folder).kubectl == tmp_path / "kubectl"
