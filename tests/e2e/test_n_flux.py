"""docs/applications/flux.md with Flux's controllers. The tests build on each other."""

import hashlib
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import urlsplit

import pytest

from deploys.platform.flux import documents
from facts.flux import NAME, VERSIONS
from homelab.artefacts import images, manifest, table
from homelab.site import Platform, lock
from homelab_tools.lab import plan
from homelab_tools.lab.paths import cache_root
from homelab_tools.lab.shell import run
from tests import git_server
from tests.e2e.support import given, privileged, sites
from tests.e2e.support.drift import converge, drift
from tests.e2e.support.privileged import NAMESPACE, kubectl
from tests.e2e.support.pyinfra import changes, deploy, without_gates
from tests.e2e.support.rig import OUTSIDE, in_network

INSTALL = "manifests/flux/install.yaml"
EXPORT = "flux install --export --components=source-controller,kustomize-controller"
NEEDS = given.Needs(files=((INSTALL, f"{EXPORT}; also save each of its images in images/"),))
pytestmark = [pytest.mark.long, NEEDS.mark, pytest.mark.usefixtures("healthy")]


@pytest.fixture(scope="module")
def upstream():
    return NEEDS.require().folder / INSTALL


@pytest.fixture(scope="module")
def bundle(rig, upstream):
    """The lab's bundle with Flux, in place of `homelab lock` and `homelab bundle`."""
    text = upstream.read_text()
    version = re.search(r"Flux Version: v(\S+)", text)[1]
    names = tuple(re.findall(r"image: (ghcr\S+)", text))
    files = {
        images.image(one.name).path: one.archive for one in given.Needs(names).require().images
    }
    files[path := table.path("flux", version)] = upstream
    with TemporaryDirectory(dir=cache_root()) as top:
        folder = Path(top, "bundle")
        run(["cp", "-al", Path(rig.site.artefacts.base).resolve(), folder])
        entries, old = dict(manifest.read(folder).entries), rig.site.lock
        for name, file in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            content = shutil.copyfile(file, folder / name).read_bytes()
            entries[name] = manifest.Entry(hashlib.sha256(content).hexdigest(), len(content))
        new = old.replace(
            versions={**old.versions, "flux": version},
            files={**old.files, path: entries[path].sha256},
            images={**old.images, **dict(name.split(":") for name in names)},
        )
        for linked in (manifest.NAME, lock.OF_BUNDLE):
            (folder / linked).unlink()
        manifest.write(folder, manifest.Manifest(entries))
        (folder / lock.OF_BUNDLE).write_text(lock.text(new))
        yield folder


class Home:
    """The owner's clone of the repository, and the inventory that names it."""

    def __init__(self, rig, bundle, server, folder):
        self.rig, self.bundle, self.clone = rig, bundle, folder / "home"
        self.variables = os.environ | server.owner(folder)
        self.key, url = folder / "deploy-key", urlsplit(server.url)
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key])
        server.admit(self.key.with_suffix(".pub").read_text())
        scanned = run(["ssh-keyscan", "-p", str(url.port), url.hostname])
        self.platform = Platform(
            tool="flux", repository=server.url, path="clusters/home", deploy_key=str(self.key),
            host_keys=tuple(re.findall(r"(?m)^\[\S+ (.*)", scanned)),
        )  # fmt: skip
        run(["git", "init", "-qb", "main", self.clone])
        self.inventory = self.declaring("flux", self.platform)

    def declaring(self, name, platform):
        artefacts = f"artefacts=_lab.artefacts.replace(base={str(self.bundle)!r})"
        return str(sites.changed(self.rig, name, f"{artefacts}, platform={platform!r}"))

    def push(self, **files):
        (folder := self.clone / self.platform.path).mkdir(parents=True, exist_ok=True)
        for name, text in files.items():
            (folder / f"{name}.yaml").write_text(text)
        commit = "git -c user.name=lab -c user.email=lab@localhost commit -qm change"
        script = f"git add . && {commit} && git push -q {self.platform.repository} main"
        subprocess.run(script, shell=True, check=True, cwd=self.clone, env=self.variables)

    def wait_for_sync(self):
        head = run(["git", "-C", self.clone, "rev-parse", "HEAD"]).strip()
        applied = f"--for=jsonpath={{.status.lastAppliedRevision}}=main@sha1:{head}"
        kubectl(self.rig, f"wait kustomization/{NAME} {applied} --timeout=300s", NAME)


@pytest.fixture(scope="module")
def home(rig, bundle, tmp_path_factory):
    with in_network(OUTSIDE):
        tar = git_server.image()
    with git_server.serving(tar, str(plan.GATEWAY)) as server:
        home = Home(rig, bundle, server, tmp_path_factory.mktemp("flux"))
        home.push(
            namespace=f"apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {NAMESPACE}\n",
            agent=privileged.objects(rig, "agent"),
        )
        yield home


@pytest.mark.foundation
def test_the_deploy_installs_flux_and_waits_for_the_first_sync(rig, home):
    said = converge(rig, "flux", inventory=home.inventory)
    assert home.key.read_text().splitlines()[4] not in said
    assert kubectl(rig, "get daemonsets -o name").split() == ["daemonset.apps/agent"]


def test_fluxs_record_counts_and_its_labels_do_not(rig, home):
    label = {"kustomize.toolkit.fluxcd.io/name": NAME}
    # The record is in Flux's namespace, so it still counts for the ClusterRoleBinding.
    with_tenant = {one for one in privileged.ids("agent") if one.startswith("pod.")}
    privileged.assert_only_the_record_counts(rig, label, with_tenant, inventory=home.inventory)


def test_without_the_repository_the_applications_stay(rig, home):
    ask = "get daemonset/agent -o jsonpath={.metadata.uid}{.metadata.deletionTimestamp}"
    before = kubectl(rig, ask)
    done = deploy(rig, "flux-alone", inventory=home.declaring("alone", Platform(tool="flux")))
    assert done.returncode == 0, done.output[-3000:]
    assert kubectl(rig, "get gitrepositories,kustomizations,secrets -o name", NAME) == ""
    assert kubectl(rig, ask) == before


def test_a_repository_of_flux_bootstrap_manages_flux_itself(rig, home, upstream):
    specs = documents.specs(home.platform)
    del specs["Kustomization"]["deletionPolicy"]
    sync = [
        {"apiVersion": VERSIONS[kind], "kind": kind, "metadata": {"name": NAME, "namespace": NAME},
         "spec": spec | {"interval": "10s" if kind == "GitRepository" else "10m"}}
        for kind, spec in specs.items()
    ]  # fmt: skip
    home.push(components=upstream.read_text(), sync="\n---\n".join(map(json.dumps, sync)))
    converge(rig, "bootstrapped", inventory=home.inventory)
    home.wait_for_sync()
    assert kubectl(rig, "get gitrepositories -o jsonpath={..spec.interval}", NAME) == "10s"


def test_a_flux_that_the_inventory_does_not_declare_is_no_finding(rig):
    assert drift(rig).findings == ()


def test_a_faulty_commit_does_not_fail_a_deploy(rig, home):
    home.push(faulty="apiVersion: v1\nkind: Nothing\nmetadata:\n  name: faulty\n")
    kubectl(rig, f"wait kustomization/{NAME} --for=condition=Ready=False --timeout=300s", NAME)
    done = deploy(rig, "faulty", "--json", inventory=home.inventory)
    assert done.returncode == 0, done.stderr[-3000:]
    assert without_gates(changes(done).made) == set()
