"""Chapter 3: the nodes' runtime, with a program and an image from the user's folder."""

from __future__ import annotations

import io
import json
import re
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from homelab import paths
from homelab.artefacts.images import HEALTH, locked_image
from homelab.site import derived
from homelab_tools.lab.shell import run
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import SETTLED_S, drift, until_clean
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.rig import Rig
from tests.upstream import servers

pytestmark = pytest.mark.usefixtures("healthy")

KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
DELETE = f"{KUBECTL} delete pod mine --ignore-not-found --now"
IMAGE, PROGRAM = "homelab-e2e/mine:1", "homelab-e2e-mine"
COPY = ("skopeo", "copy", "--dest-tls-verify=false")
SHORT = {"nginx": "library/nginx", "traefik/whoami": "traefik/whoami"}


def write_image(rig: Rig, dest: Path, word: str) -> None:
    """The bundle's busybox as another image, IMAGE, whose variable WORD has this value."""
    source = Path(rig.environment["HOMELAB_BUNDLE"], locked_image(rig.site, HEALTH).path)
    with tarfile.open(source) as old, tarfile.open(dest, "w") as new:

        def read(name: str) -> bytes:
            file = old.extractfile(name)
            assert file
            return file.read()

        (listed,) = json.loads(read("manifest.json"))
        config = json.loads(read(listed["Config"]))
        config["config"]["Env"] = ["PATH=/bin", f"WORD={word}"]
        listed = {"Config": "config.json", "RepoTags": [IMAGE], "Layers": listed["Layers"]}
        members = {name: read(name) for name in listed["Layers"]}
        members["config.json"] = json.dumps(config).encode()
        members["manifest.json"] = json.dumps([listed]).encode()
        for name, content in members.items():
            info = tarfile.TarInfo(name)
            info.size = len(content)
            new.addfile(info, io.BytesIO(content))


def load(rig: Rig, folder: Path) -> str:
    words = [sys.executable, "-m", "homelab_tools.lab", "load", "--name", rig.lab.name, str(folder)]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stderr


@pytest.fixture
def folder(rig: Rig, tmp_path: Path) -> Iterator[Path]:
    (tmp_path / "bin").mkdir()
    (tmp_path / "images").mkdir()
    (tmp_path / "bin" / PROGRAM).write_text("#!/bin/sh\nhostname\n")
    yield tmp_path
    rig.root(rig.control_planes[0], DELETE)
    for node in rig.nodes:
        rig.root(node, f"rm -f /usr/local/bin/{PROGRAM}; crictl rmi docker.io/{IMAGE} || true")


def test_every_node_has_the_declared_runtime(rig: Rig, cluster: Cluster) -> None:
    runtime = rig.site.kubernetes.runtime
    nodes = cluster.core.list_node().items
    found = {node.status.node_info.container_runtime_version for node in nodes}
    assert found == {f"{runtime}://{rig.site.lock.versions[runtime]}"}


def test_a_runtime_of_another_version_is_restarted_with_the_locked_one(rig: Rig) -> None:
    """As after a deploy that was killed between the new program and the machine's turn."""
    node, service = rig.workers[-1], derived.runtime_service(rig.site)
    locked = rig.site.lock.versions[rig.site.kubernetes.runtime]
    other = locked[:-1] + str((int(locked[-1]) + 1) % 10)
    pods = "crictl pods -q --state ready | sort"
    before = rig.root(node, pods)
    rig.root(
        node,
        f"set -e; cd /usr/local/bin; LC_ALL=C sed 's/{re.escape(locked)}/{other}/g' {service} "
        f">/var/tmp/other; chmod 755 /var/tmp/other; mount --bind /var/tmp/other {service}; "
        f"systemctl restart {service}; umount -l {service}; rm /var/tmp/other",
    )
    (finding,) = drift(rig).findings
    assert (finding["machine"], finding["actual"]) == (node, f"installed, but {other} still runs")
    done = deploy(rig, "old-runtime", "--json")
    assert done.returncode == 0, done.stderr[-3000:]
    assert {machine for step, machine in changes(done).made if "restarts with" in step} == {node}
    assert rig.root(node, pods) == before
    assert until_clean(rig, SETTLED_S).ids == set()


def test_a_short_image_name_is_pulled_from_docker_hub(rig: Rig, folder: Path) -> None:
    """A registry in the lab stands in for Docker Hub, and for no other one."""
    node, server = rig.workers[-1], f"{rig.site.network.gateway}:{servers.REGISTRY}"
    if rig.site.kubernetes.runtime == "cri-o":
        file, reload = f"{paths.CRIO_REGISTRIES}/99-e2e.conf", "systemctl restart crio"
        text = f'[[registry]]\nprefix = "docker.io"\nlocation = "{server}"\ninsecure = true\n'
    else:
        file, reload = f"{paths.CERTS}/docker.io/hosts.toml", ":"
        text = f'server = "https://{server}"\nskip_verify = true\n'
    write_image(rig, archive := folder / "short.tar", "short")
    try:
        with servers.registry(folder, *servers.make_certificate(folder)):
            rig.root(node, f"echo '{text}' | install -D -m 644 /dev/stdin {file}; {reload}")
            for short, whole in SHORT.items():
                target = f"docker://127.0.0.1:{servers.REGISTRY}/{whole}"
                run([*COPY, f"docker-archive:{archive}", target])
                said = rig.root(node, f"crictl pull {short} && crictl inspecti docker.io/{whole}")
                assert f'"docker.io/{whole}:latest"' in said
                rig.root(node, f"crictl rmi docker.io/{whole}")
    finally:
        rig.root(node, f"rm -rf {file} {paths.CERTS}/docker.io; {reload}")


def test_a_privileged_pod_runs_an_image_of_the_users_folder(rig: Rig, folder: Path) -> None:
    write_image(rig, folder / "images/mine.tar", "old")
    assert f"; {2 * len(rig.nodes)} were copied" in load(rig, folder)
    assert "; 0 were copied" in load(rig, folder)
    write_image(rig, folder / "images/mine.tar", "new")
    assert f"; {len(rig.nodes)} were copied" in load(rig, folder)
    assert [rig.root(node, PROGRAM).strip() for node in rig.nodes] == rig.nodes

    said = rig.root(
        rig.control_planes[0],
        f"set -e; {KUBECTL} run mine --image {IMAGE} --privileged --command -- sleep 600; "
        f"{KUBECTL} wait pod/mine --for condition=Ready --timeout 90s; "
        f"{KUBECTL} exec mine -- sh -c 'echo $WORD'",
        timeout=150,
    )
    assert said.splitlines()[-1] == "new"
    rig.root(rig.control_planes[0], DELETE)  # drift would report a privileged pod
    assert until_clean(rig, SETTLED_S).ids == set()
