"""A control plane, cert-manager, two Pebbles and Knot, in a network of their own. Needs root."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from homelab.artefacts import starter
from homelab_tools.lab.paths import cache_root
from homelab_tools.lab.recipes import golang, manifests
from homelab_tools.lab.recipes.parts import CERT_MANAGER, Part, image_version
from homelab_tools.lab.shell import run
from tests.acme.world import World, install, unpack_servers
from tests.built.programs import real_program
from tests.built.test_starter_domain import edit
from tests.unit.operations.sandbox import Sandbox

VERSION = image_version("cert-manager-controller")
SOURCE = os.path.relpath(Path(__file__).with_name("cert-manager.go"), golang.SOURCES)
CONTROLLER = Part("acme", CERT_MANAGER, VERSION, {"cert-manager": ""}, 400, source=SOURCE)
PROGRAMS = ("etcd", "kubeadm", "kubectl", "kube-apiserver", "kube-controller-manager", "coredns")


def helm() -> Path:
    """From conda-forge, which saves a build: Debian has no package of it."""
    folder = cache_root() / "conda-helm"
    if not (folder / "bin/helm").exists():
        assert shutil.which("micromamba"), "this suite needs micromamba: mamba.readthedocs.io"
        source = ("--override-channels", "-c", "conda-forge", "kubernetes-helm")
        subprocess.run(["micromamba", "create", "-qy", "-p", folder, *source], check=True)
    return folder / "bin/helm"


@pytest.fixture(scope="session")
def pristine(tmp_path_factory) -> Path:
    """The starter, with cert-manager's manifests made from its chart as for a release."""
    top = shutil.copytree(starter.FOLDER, tmp_path_factory.mktemp("starter") / "rack")
    chart, name, *options = manifests.CHARTS[CERT_MANAGER]
    source = Path(golang.describe(CERT_MANAGER, VERSION)["Dir"]) / chart
    text = run([helm(), "template", name, source, *options])
    namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: cert-manager}}"
    (top / "cert-manager/upstream.yaml").write_text(f"{namespace}\n{text}")
    (url,) = (one for one in starter.urls() if "cert-manager" in one)
    edit(top / "cert-manager/kustomization.yaml", url, "upstream.yaml")
    return top


@pytest.fixture(scope="session")
def servers(pristine, tmp_path_factory):
    """All but cert-manager's program, which takes long to build."""
    folder = tmp_path_factory.mktemp("acme")
    programs = {name: real_program(name) for name in PROGRAMS}
    internet = unpack_servers(folder / "internet")
    with Sandbox(folder) as sandbox:
        yield World(sandbox, shutil.copytree(pristine, folder / "rack"), programs, internet)
    shutil.rmtree(internet)


@pytest.fixture(scope="session")
def world(servers):
    program = golang.built(CONTROLLER, VERSION) / "cert-manager"
    install(servers.pods["cert-manager"], "cert-manager", program)
    return servers
