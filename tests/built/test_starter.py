"""The starter of the Git repository, built by the kustomize in Kubernetes' own kubectl."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from deploys.backup.volumes.claims import CLASS
from deploys.backup.volumes.names import VOLUMES
from deploys.kubeadm.documents.apiserver import LOGIN
from deploys.platform import documents as platform
from homelab.artefacts import starter
from homelab.site import Login, Platform
from homelab_tools.lab.recipes import golang
from homelab_tools.lab.recipes.parts import ARGO_CD, image_version
from tests.built.programs import real_program
from tests.install_page import COPY
from tests.unit.documents.document_sites import lab

NAMESPACE = "{apiVersion: v1, kind: Namespace, metadata: {name: any}}"
URL = "https://git.example.org/me/platform.git"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A copy with Argo CD's manifests of the version that the lab builds. Other URLs
    become a namespace: chapter 12 of tests/e2e has their manifests."""
    copy = tmp_path / "platform"
    shutil.copytree(starter.FOLDER, copy)
    built, pin = image_version("argocd"), starter.manifests().version
    source = Path(golang.describe(ARGO_CD, built)["Dir"]) / "manifests/install.yaml"
    text = source.read_text().replace(f":v{built}\n", f":v{pin}\n")
    (copy / "argo-cd" / source.name).write_text(text)
    file = copy / "argo-cd/kustomization.yaml"
    file.write_text(file.read_text().replace(starter.url(), source.name))
    for file in copy.glob("*/kustomization.yaml"):
        lines = starter.URL.sub("namespace.yaml", file.read_text()).splitlines(keepends=True)
        file.write_text("".join(dict.fromkeys(lines) if file.parent.name == "ceph" else lines))
        if file.parent != copy / "argo-cd":
            (file.parent / "namespace.yaml").write_text(NAMESPACE)
    patched = (copy / "ceph/drivers.yaml").read_text()  # Rook's manifests have such objects
    (copy / "ceph/namespace.yaml").write_text(f"{NAMESPACE}\n---\n{patched}")
    return copy


def build(folder: Path) -> list[dict[str, Any]]:
    program = [str(real_program("kubectl")), "kustomize", str(folder)]
    done = subprocess.run(program, capture_output=True, text=True, check=True)
    return list(yaml.load_all(done.stdout, getattr(yaml, "CSafeLoader", yaml.SafeLoader)))


def test_argo_cd_uses_the_images_that_a_bundle_has(folder: Path) -> None:
    found = build(folder / "argo-cd")
    pods = [one["spec"]["template"]["spec"] for one in found if "template" in one.get("spec", {})]
    containers = [c for pod in pods for c in pod["containers"] + pod.get("initContainers", [])]
    known = {*starter.images_of_argo_cd(), *starter.images_of_others()}
    assert {c["image"] for c in containers} < known
    assert {c.get("imagePullPolicy", "IfNotPresent") for c in containers} == {"IfNotPresent"}
    assert not [one for one in found if "dex" in one["metadata"]["name"]]


def test_the_images_listed_beside_a_url_have_its_version() -> None:
    """The manifests are elsewhere, and a bundle needs their images, so comments list them."""
    checked = 0
    for file in starter.FOLDER.glob("*/kustomization.yaml"):
        text = file.read_text()
        for url in starter.URL.findall(text) if "image: " in text else ():
            assert re.search(rf"image: .*:v?{starter.version(url)}\n", text), file
            checked += 1
    assert checked == 10


def test_each_application_gets_the_sites_repository(folder: Path) -> None:
    """As Argo CD does it: it adds the root Application's patches to the file."""
    site = lab().replace(platform=Platform(repository=URL, revision="v1"))
    file = folder / "kustomization.yaml"
    patches = platform.source(site)["kustomize"]["patches"]
    file.write_text(f"{file.read_text().replace('#- ', '- ')}patches: {json.dumps(patches)}\n")
    found = build(folder)
    assert found
    for application in found:
        source = application["spec"]["source"]
        assert (source["repoURL"], source["targetRevision"]) == (URL, "v1")
        if "helm" in source:  # the suite `kubevirt` has the chart that it depends on
            assert (folder / source["path"] / "Chart.yaml").is_file()
        else:
            assert "plugin" in source or build(folder / source["path"])


def test_gateway_and_names_ask_for_the_addresses_in_git(folder: Path) -> None:
    file = folder / "gateway/addresses.yaml"
    file.write_text(file.read_text().replace('""', "192.0.2.1", 1).replace('""', "192.0.2.2"))
    found = {one["kind"]: one for one in build(file.parent)}
    gateway = found["EnvoyProxy"]["spec"]["provider"]["kubernetes"]["envoyService"]
    services = (found["Service"]["metadata"], gateway)
    asked = {one["name"]: one["annotations"]["lbipam.cilium.io/ips"] for one in services}
    assert asked == {"names": "192.0.2.1", "gateway": "192.0.2.2"}
    budget, pods = found["PodDisruptionBudget"]["spec"], found["Deployment"]["spec"]
    assert budget["selector"] == pods["selector"]


def test_the_starter_and_the_toolkit_use_the_same_names() -> None:
    def has(file: str, text: str) -> bool:
        return text in (starter.FOLDER / file).read_text()

    assert has("storage/local-path.yaml", f'"{VOLUMES}"')
    assert has("storage/local-path.yaml", f"name: {CLASS}\n")
    assert has("login/friends.yaml", f'name: "{LOGIN}friends"')
    assert has("login/home.json", f'"clientId": "{Login.client}"')


@pytest.mark.parametrize("name", ["example", "blog"])
def test_the_example_and_its_copy_fit_the_starter(tmp_path, name):
    top = shutil.copytree(starter.FOLDER, tmp_path / "rack")
    subprocess.run(" && ".join(COPY), shell=True, cwd=top, check=True)
    source = platform.source(lab().replace(platform=Platform(repository=URL, host_keys=("any",))))
    with (top / "kustomization.yaml").open("a") as file:
        file.write(f"patches: {json.dumps(source['kustomize']['patches'])}")
    specs = {one["metadata"]["name"]: one["spec"] for one in build(top)}
    assert specs["argo-cd"]["ignoreDifferences"] == platform.KEEP_HOST_KEYS
    assert "RespectIgnoreDifferences=true" in specs["argo-cd"]["syncPolicy"]["syncOptions"]
    assert specs[name]["source"]["repoURL"] == URL
    objects = {one["kind"]: one["spec"] for one in build(top / specs[name]["source"]["path"])}
    gateway = next(yaml.safe_load_all((top / "gateway/gateway.yaml").read_text()))
    assert objects["HTTPRoute"]["parentRefs"][0].items() > gateway["metadata"].items()
    assert objects["HTTPRoute"]["hostnames"] == [f"{name}.home.internal"]
    assert objects["Service"]["selector"] == objects["Deployment"]["template"]["metadata"]["labels"]
