"""Kubernetes' conformance tests on a lab: their programs, and a registry with their images."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from homelab.artefacts import images, table
from homelab.artefacts.errors import ArtefactError
from homelab.site import Site, derived
from homelab_tools.conformance import programs, results
from homelab_tools.conformance.run import Tests, rarely
from homelab_tools.conformance.selections import SELECTIONS
from homelab_tools.lab import cache, debian, deploy, registry, twin
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.paths import working_folder
from homelab_tools.lab.progress import say, step
from homelab_tools.lab.recipes import conformance as recipe
from homelab_tools.lab.shell import run

OF_TESTS = "e2e-test-images"
# The keys of KUBE_TEST_REPO_LIST: test/utils/image/manifest.go of Kubernetes
REGISTRIES = {
    "promoterE2eRegistry": f"{registry.ADDRESS}/{OF_TESTS}",
    "gcEtcdRegistry": registry.ADDRESS,
    "gcRegistry": registry.ADDRESS,
}


def conformance(lab: Lab, only: str, focus: str, processes: int) -> int:
    """Run a selection, and print its result. Returns the exit code."""
    os.environ.update(deploy.environment(lab))
    with prepared(lab, twin.of_environment()) as tests:
        result = tests.run(replace(SELECTIONS[only], focus=focus), processes, rarely(say))
    print("\n".join(results.lines(result)))
    return result.code


@contextmanager
def prepared(lab: Lab, site: Site) -> Iterator[Tests]:
    """The tests, while the lab's nodes can pull their images."""
    kubeconfig = working_folder() / derived.out_folder(site) / "admin.conf"
    _require_closed(lab)
    nodes = [machine.name for machine in derived.nodes(site)]
    for name in nodes:
        if (state := lab.state(name)) != "up":
            raise LabError(f"{name} is {state}", "the tests need every node", lab.command("status"))
        if not kubeconfig.exists() or lab.run_on(name, "test -e /etc/crictl.yaml").returncode:
            raise LabError(f"{name} is in no cluster", "", f"deploy: {lab.command('deploy')}")
    debian.install_needed(registry.PACKAGES)
    found = _programs(site)
    wanted = needed(run([found.tests, "--list-images"], env={"KUBE_TEST_REPO_LIST": ""}))
    layout = _images(site, wanted)
    listed = lab.paths.state / "test-registries.yaml"
    listed.write_text(json.dumps(REGISTRIES))
    with registry.serving(lab, site.kubernetes.runtime, nodes):
        with step("bring the tests' images to the nodes", usual=60):
            for image in wanted:
                registry.push(lab, f"oci:{layout}:{image}", image)
            for name in nodes:  # else the first tests would spend their time limits on that
                for image in (one for one in wanted if "/agnhost:" in one or "/busybox:" in one):
                    registry.pull(lab, name, image)
        yield Tests(site, found, kubeconfig, lab.nsenter([]), {"KUBE_TEST_REPO_LIST": str(listed)})


def _require_closed(lab: Lab) -> None:
    """Some tests name Docker Hub, or public addresses. None of that may leave the lab."""
    lab.machines()
    if lab.machines_own:
        what = "the conformance tests need a lab without a way out"
        raise LabError(what, "this one is in the machine's own Docker", "make another with --name")


def needed(listed: str) -> list[str]:
    """Of the output of --list-images, those of the conformance tests, without their registry."""
    names = {"etcd", "pause", *(f"{OF_TESTS}/{name}" for name in recipe.IMAGES)}
    short = {line.removeprefix(f"{images.REGISTRY}/") for line in listed.split()}
    found = sorted(image for image in short if image.partition(":")[0] in names)
    if not found:
        raise LabError("e2e.test lists none of the known images", " ".join(listed.split())[:200])
    return found


def _is_built(site: Site) -> bool:
    return not site.lock.files


def _programs(site: Site) -> programs.Programs:
    version = site.lock.kubernetes
    if _is_built(site):
        folder = recipe.programs(version)
        kubectl = Path(str(site.artefacts.base), table.path("kubectl", version))
        return programs.Programs(folder / "e2e.test", folder / "ginkgo", kubectl)
    try:
        return programs.downloaded(version)
    except ArtefactError as error:
        raise LabError(str(error)) from None


def _images(site: Site, wanted: list[str]) -> Path:
    """A folder in the cache, in the OCI layout. etcd and pause are the cluster's own."""
    version, own = site.lock.kubernetes, {}
    for one in images.needed_images(site):
        own[one.name.rpartition("/")[2]] = Path(str(site.artefacts.base), one.path)

    def build(folder: Path) -> None:
        with step("make the tests' images", usual=120):
            for image in wanted:
                name = image.partition(":")[0].rpartition("/")[2]
                if not image.startswith(OF_TESTS):
                    source = f"docker-archive:{own[name]}"
                elif _is_built(site):
                    source = f"docker-archive:{recipe.write(name, version, folder / 'work')}"
                else:
                    source = f"docker://{images.REGISTRY}/{image}"
                options = ("--retry-times=3", "--dest-oci-accept-uncompressed-layers")
                run(["skopeo", "copy", "--quiet", *options, source, f"oci:{folder}:{image}"])
        shutil.rmtree(folder / "work", ignore_errors=True)

    facts = {"version": version, "built": str(_is_built(site))}
    key = cache.key([Path(recipe.__file__)], facts)
    return cache.built(cache.place("conformance-images", key), build)
