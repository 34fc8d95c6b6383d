"""The images of a bundle are imported once and pinned; those of an earlier bundle are unpinned.

The clients of the container runtimes are fakes that record their calls.
"""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import Any

import pytest
from pyinfra.api import FileUploadCommand

from homelab.artefacts import images
from operations import artefacts
from operations.artefacts import FETCHED, Images, Pinned, load_images
from tests.unit.operations.sandbox import Machine

ETCD, PAUSE = "registry.k8s.io/etcd:3.6.11-0", "registry.k8s.io/pause:3.10.2"
OLD = "registry.k8s.io/etcd:3.6.8-0"
OURS = {"homelab.pinned=pinned", "io.cri-containerd.pinned=pinned"}
CTR = Path(__file__).with_name("fake_ctr.sh").read_text()
SKOPEO = """#!/bin/sh
[ "$1 $2 $3" = "copy --quiet docker-archive:${3#docker-archive:}" ] || exit 9
[ "containers-storage:$(cat "${3#docker-archive:}")" = "$4" ] && touch "/run/images/$(
    echo "${4#containers-storage:}" | tr / +)"
"""
CRICTL = """#!/bin/sh
[ "$*" = "images -o json" ] || exit 9
printf '{\\n  "images": ['
for image in $(ls /run/images); do
    printf '%s\\n    {"id": "sha256:0", "repoTags": ["%s"]}' "$comma" "$(echo "$image" | tr + /)"
    comma=,
done
printf '\\n  ]\\n}\\n'
"""


class Deploy:
    """Runs the operation on a machine as pyinfra does."""

    def __init__(self, machine: Machine, folder: Path, runtime: str) -> None:
        self.machine, self.folder, self.runtime = machine, folder, runtime
        machine.does("mkdir -p /run/images")

    def get_fact(self, fact: Any, **asked: str) -> Any:
        said = self.machine.does(fact().command(**asked))
        return fact().process(said.splitlines())

    def load(self, *references: str) -> int:
        """Loads these images and returns the number of commands. The tar of an image contains
        only its name."""
        wanted = []
        for reference in references:
            tar = self.folder / hashlib.sha256(reference.encode()).hexdigest()
            tar.write_text(reference)
            wanted.append(Pinned(images.image(reference), tar.name, str(tar)))
        count = 0
        for command in load_images._inner(wanted=wanted, runtime=self.runtime):
            count += 1
            if isinstance(command, FileUploadCommand):
                self.machine.write(str(command.dest), Path(str(command.src)).read_text())
            else:
                self.machine.does(command.get_raw_value())
        assert self.machine.files(FETCHED) == set()
        return count

    def labels(self) -> dict[str, set[str]]:
        folder = self.machine.path("/run/images")
        return {f.name.replace("+", "/"): {*f.read_text().split()} for f in folder.iterdir()}


@pytest.fixture
def deploy(machine: Machine, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Deploy:
    machine.program("ctr", CTR)
    made = Deploy(machine, tmp_path, "containerd")
    monkeypatch.setattr(artefacts, "host", made)
    return made


def test_missing_images_are_imported_and_pinned_once(
    deploy: Deploy,
) -> None:
    assert deploy.load(ETCD, PAUSE) > 0
    assert deploy.labels() == {ETCD: OURS, PAUSE: OURS}
    assert deploy.load(ETCD, PAUSE) == 0


def test_a_stopped_containerd_is_started_for_a_missing_image(deploy):
    systemctl = '[ "$*" != "start containerd" ] || touch /run/started; [ -e /run/started ]'
    deploy.machine.program("systemctl", f"#!/bin/sh\n{systemctl}\n")
    deploy.machine.program("ctr", f"#!/bin/sh\n[ -e /run/started ] || exit 1\n{CTR}")
    deploy.load(ETCD)
    assert deploy.labels() == {ETCD: OURS}


def test_an_existing_image_is_only_pinned(deploy: Deploy) -> None:
    """This includes the sandbox image, which containerd pins only while its configuration names
    it."""
    managed, pinned = "io.cri-containerd.image=managed", "io.cri-containerd.pinned=pinned"
    deploy.machine.write(f"/run/images/{ETCD.replace('/', '+')}", f"{managed}\n")
    deploy.machine.write(f"/run/images/{PAUSE.replace('/', '+')}", f"{managed}\n{pinned}\n")
    assert deploy.load(ETCD, PAUSE) == 1
    assert deploy.labels() == {ETCD: OURS | {managed}, PAUSE: OURS | {managed}}


def test_only_images_of_an_earlier_bundle_are_unpinned(deploy: Deploy) -> None:
    own = "example.org/app:1"
    deploy.machine.write(f"/run/images/{own.replace('/', '+')}", "io.cri-containerd.pinned=pinned")
    deploy.load(OLD, PAUSE)
    deploy.load(ETCD, PAUSE)
    assert deploy.labels() == {
        OLD: set(), ETCD: OURS, PAUSE: OURS, own: {"io.cri-containerd.pinned=pinned"},
    }  # fmt: skip
    assert deploy.load(ETCD, PAUSE) == 0


@pytest.mark.parametrize("runtime", ["containerd", "cri-o"])
def test_a_tar_with_another_hash_is_not_imported(deploy: Deploy, runtime: str) -> None:
    """The same file is imported if its hash is the pinned one, so only the hash matters."""
    deploy.machine.program("skopeo", SKOPEO)
    good = hashlib.sha256(ETCD.encode()).hexdigest()
    for sha256, there in (("0" * 64, {}), (good, {ETCD: set[str]()})):
        item = Pinned(images.image(ETCD), sha256, "x.tar")
        deploy.machine.write(item.fetched, ETCD)
        said = deploy.machine.sh(artefacts.import_script(item, runtime))
        assert deploy.labels() == there
        assert deploy.machine.files(FETCHED) == set()
        assert (said.code == 0) == bool(there), said.err
        assert there or f"x.tar does not have the pinned SHA-256 {sha256}" in said.err


def test_crio_images_are_copied_by_skopeo_and_pinned_by_configuration(deploy: Deploy) -> None:
    deploy.runtime = "cri-o"
    for name, text in (("ctr", "exit 1"), ("skopeo", SKOPEO), ("crictl", CRICTL)):
        deploy.machine.program(name, text)
    deploy.load(ETCD)
    assert deploy.load(ETCD, PAUSE) == 3
    assert deploy.labels() == {ETCD: set(), PAUSE: set()}
    assert deploy.load(ETCD, PAUSE) == 0


def test_images_are_found_while_containerd_does_not_run(machine: Machine) -> None:
    """A first ``--dry`` reads containerd's database, which also contains other bytes."""
    database = machine.path("/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db")
    asked = Images().command(runtime="containerd")
    assert Images().process(machine.does(asked).splitlines()) == {}
    database.parent.mkdir(parents=True)
    database.write_bytes(f"\0\x1fimages\0{ETCD}\0\xff\0{PAUSE}\0".encode("latin-1"))
    assert Images().process(machine.does(asked).splitlines()) == {ETCD: False, PAUSE: False}
