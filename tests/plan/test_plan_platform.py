"""The plan of a site with a platform, on bare machines and on a cluster that has it already."""

from __future__ import annotations

import base64
import json
import subprocess
from pathlib import Path

import pytest

from deploys.platform import credentials, example
from deploys.platform import documents as platform
from deploys.platform.flux import documents as flux_documents
from facts import flux
from facts.platform import INSTALLED, PlatformState
from homelab.documents import keep_data
from homelab.site import load_site
from homelab.site.model import Site
from tests.plan import answers
from tests.plan.cli import pyinfra, save_kubeconfig

URL = "https://git.example.org/me/platform.git"
KEEP = "Platform: no commit deletes data"
STEPS = [KEEP, "Platform: Argo CD", "Platform: the root Application", "Platform: the first sync"]
ONLY = "../tests/plan/only_platform"
TEMPLATE = """
from homelab.site import Platform, hosts, load_site

_site = load_site({rack!r}).replace(platform=Platform(repository={url!r}))

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""


@pytest.fixture
def file(tmp_path: Path, rack: Path) -> Path:
    """The rack's inventory with a platform, and its lock file."""
    path = tmp_path / "site.py"
    path.write_text(TEMPLATE.format(rack=str(rack), url=URL))
    path.with_suffix(".lock").write_text(rack.with_suffix(".lock").read_text())
    return path


def state(site: Site, policy: bool) -> str:
    """The API's answers about a platform that a deploy has installed."""
    (root,) = platform.root_application(site)
    namespace = {"metadata": {"annotations": {INSTALLED: "3.2.11"}}}
    found = {"namespace": namespace, "root": root}
    found |= {one["kind"]: one if policy else {} for one in keep_data.manifests()}
    return "\n".join(f"@@ask {n}\n{json.dumps(v)}\n@@answer 0 " for n, v in found.items())


def test_argo_cd_comes_last(tmp_path: Path, file: Path) -> None:
    ran = pyinfra(tmp_path, file, answers.bare(load_site(file)), "--dry", "--json")
    assert ran.code == 0, ran.err
    steps = [name for name, _ in ran.changes]
    assert [name for name in steps if name in STEPS] == STEPS
    assert steps.index("Health: health check of the cluster") < steps.index(STEPS[0])


@pytest.mark.parametrize("policy", [True, False])
def test_an_installed_platform_gets_only_the_policy(
    tmp_path: Path, file: Path, policy: bool
) -> None:
    """Also with a newer toolkit: then the Git repository names the versions."""
    site = load_site(file)
    found = answers.declared(site)
    for answer in found.values():
        answer.insert(0, (PlatformState().command(), state(site, policy)))
    save_kubeconfig(tmp_path, site.name)
    ran = pyinfra(tmp_path, file, found, "--dry", "--json")
    assert ran.code == 0, ran.err
    assert {*STEPS} & {name for name, _ in ran.changes} == (set() if policy else {KEEP})
    assert "can't check" not in ran.err  # the Git host is not asked


def test_a_repository_that_was_not_pushed_is_refused_first(tmp_path, file, monkeypatch):
    subprocess.run(["git", "init", "-q", "--bare", tmp_path / "empty"], check=True)
    settings = {"COUNT": "1", "KEY_0": f"url.{tmp_path}/empty.insteadOf", "VALUE_0": URL}
    for name, value in settings.items():
        monkeypatch.setenv(f"GIT_CONFIG_{name}", value)
    ran = pyinfra(tmp_path, file, answers.bare(load_site(file)), "-y")
    assert (ran.code != 0, ran.steps) == (True, [])
    assert f"{URL} has no branch main. Push it: git push -u origin main" in ran.errors


def test_an_ssh_url_without_a_key_is_only_a_warning(tmp_path, file):
    """Its owner may give Argo CD the key by hand."""
    file.write_text(file.read_text().replace(URL, "git@git.example.org:a/b"))
    ran = pyinfra(tmp_path, file, answers.bare(load_site(file)), "--dry", "--json", deploy=ONLY)
    assert ran.code == 0, ran.err
    assert ran.err.count("Argo CD has no key for git@git.example.org:a/b") == 1


def test_the_key_goes_by_standard_input_and_the_ca_comes_back(tmp_path, file):
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", tmp_path / "key"], check=True)
    file.write_text(file.read_text().replace(repr(URL), "'git@github.com:a/b', deploy_key='key'"))
    site = load_site(file)
    found = answers.declared(site)
    for answer in found.values():
        answer.insert(0, (PlatformState().command(), state(site, True)))
        answer.insert(0, (credentials.READ_KEY, ""))
        answer.append((example.script(), "marked,example.home.internal,192.0.2.9,Q0E="))
    save_kubeconfig(tmp_path, site.name)
    ran = pyinfra(tmp_path, file, found, "-y", "-vvv", deploy=ONLY)
    assert ran.code == 0, ran.err[-3000:]
    assert "Success" in dict(ran.steps)["Platform: deploy key"].values()
    key, seen = (tmp_path / "key").read_text(), ran.out + ran.err + json.dumps(ran.executed)
    assert key.splitlines()[4] not in seen
    assert base64.b64encode(key.encode()).decode() not in seen
    assert (tmp_path / ".homelab/homelab/home.crt").read_text() == "CA"


def flux_state(**marked):
    """The API's answers about a cluster that has only these namespaces."""
    namespace = {"metadata": {"annotations": {INSTALLED: "1.0.0"}}}
    found = {name: json.dumps(namespace if name in marked else {}) for name in flux.PATHS}
    return flux.FluxState().command(), "\n".join(
        f"@@ask {name}\n{text}\n@@answer 0 " for name, text in found.items()
    )


def with_flux(file):
    file.write_text(file.read_text().replace("repository=", "tool='flux', repository="))
    lock = json.loads(file.with_suffix(".lock").read_text())
    lock["versions"]["flux"] = "2.9.4"
    lock["files"]["github.com/fluxcd/flux2/releases/download/v2.9.4/install.yaml"] = "0" * 64
    file.with_suffix(".lock").write_text(json.dumps(lock))


def test_flux_takes_the_place_of_argo_cd(tmp_path, file):
    with_flux(file)
    file.write_text(file.read_text().replace(repr(URL), "None"))
    ran = pyinfra(tmp_path, file, answers.bare(load_site(file)), "--dry", "--json", deploy=ONLY)
    assert ran.code == 0, ran.err
    steps = [name for name, _ in ran.changes]
    assert steps == [
        KEEP,
        "Platform: Flux",
        "Platform: health check",
        "Platform: Flux's repository",
    ]


def running_flux(declared, from_git):
    """The API's answers about a Flux that a deploy has pointed at ``declared``."""
    found = {name: {} for name in flux.PATHS}
    found["namespace"] = {"metadata": {"annotations": {INSTALLED: "2.9.4"}}}
    for kind, spec in flux_documents.specs(declared).items():
        ids = [{"id": f"flux-system_flux-system_group_{one}"} for one in from_git]
        status = {"inventory": {"entries": ids}}
        found[kind] = {"items": [flux_documents.manifest(kind, spec) | {"status": status}]}
    return "\n".join(f"@@ask {n}\n{json.dumps(v)}\n@@answer 0 " for n, v in found.items())


@pytest.mark.parametrize(
    ("tool", "old", "words"),
    [
        ("flux", {}, ""),
        ("flux", {"revision": "live"}, "platform.revision from 'live' to 'main'"),
        ("flux", {"path": "clusters/home"}, "platform.path from './clusters/home' to './'"),
        ("flux", {"repository": f"{URL}2"}, f"platform.repository from '{URL}2' to '{URL}'"),
        ("flux, from Git", {"revision": "live"}, ""),
        ("argo-cd", {}, ""),
        ("argo-cd", {"revision": "live"}, "platform.revision from 'live' to 'main'"),
        ("argo-cd", {"repository": "https://me:s3cr3t@a.org/b"}, "from 'https://a.org/b' to"),
    ],
)
def test_the_plan_warns_of_another_source(tmp_path, file, monkeypatch, tool, old, words):
    git = ["git", "-C", tmp_path / "git", "-c", "user.name=a", "-c", "user.email=a@example.org"]
    subprocess.run(["git", "init", "-qb", "main", tmp_path / "git"], check=True)
    (tmp_path / "git/kustomization.yaml").write_text("resources: []\n")
    subprocess.run([*git, "add", "."], check=True)
    subprocess.run([*git, "commit", "-qm", "a"], check=True)
    settings = {"COUNT": "1", "KEY_0": f"url.{tmp_path}/git.insteadOf", "VALUE_0": URL}
    for name, value in settings.items():
        monkeypatch.setenv(f"GIT_CONFIG_{name}", value)
    if tool != "argo-cd":
        with_flux(file)
    site = load_site(file)
    before, found = site.platform.replace(**old), answers.declared(site)
    from_git = ["GitRepository"] * tool.endswith("Git")
    for answer in found.values():
        answer.insert(0, (flux.FluxState().command(), running_flux(before, from_git)))
        answer.insert(0, (PlatformState().command(), state(site.replace(platform=before), True)))
    ran = pyinfra(tmp_path, file, found, "--dry", "--json", deploy=ONLY)
    assert ran.code == 0, ran.err
    assert ran.err.count("then deletes all that the new source does not have") == bool(words)
    assert words in ran.err
    assert "s3cr3t" not in ran.err


@pytest.mark.parametrize(
    ("running", "url"), [("argo-cd", URL), ("flux", URL), ("flux", None)], ids=str
)
def test_the_tool_of_a_running_cluster_does_not_change(tmp_path, file, running, url):
    if running == "argo-cd":
        with_flux(file)
    file.write_text(file.read_text().replace(repr(URL), repr(url)))
    site = load_site(file)
    found = answers.declared(site)
    none = "\n".join(f"@@ask {name}\n\n@@answer 4 " for name in ("namespace", "root"))
    for answer in found.values():
        answer.insert(0, flux_state(**{running.replace("flux", "namespace"): True}))
        answer.insert(0, (PlatformState().command(), none))
    ran = pyinfra(tmp_path, file, found, "--dry", deploy=ONLY)
    assert ran.code != 0
    assert f'Write tool="{running}", or remove platform' in " ".join(ran.errors)
