"""docs/start/install.md as it is printed, with the installed wheel and a Git server that demands
the deploy key. It needs blank machines, so it runs without chapter 1."""

import re
import shlex
import shutil

import pytest

from homelab.site.lock import OF_BUNDLE, beside
from homelab_tools.lab import lifecycle, plan
from homelab_tools.lab.recipes.bundle import Stack
from tests import git_server
from tests.e2e.support import repository
from tests.e2e.support.rig import OUTSIDE, in_network
from tests.e2e.support.waiting import Condition, wait_for
from tests.e2e.test_e_owner import GROUPS, Owner
from tests.install_page import COPY, MACHINES, URL, commands

pytestmark = pytest.mark.long

# The lab has no internet, so a bundle takes the place of upstream. Two cores need longer.
FOR_THE_LAB = f"""\
from homelab_tools.lab.twin import of_environment as _of_environment

_lab = _of_environment()
_site = _site.replace(
    kubernetes=_lab.kubernetes, artefacts=_lab.artefacts, disk_strict=False,
    network=_site.network.replace(admin_cidrs=("{plan.MANAGEMENT}",)),
    timings=_site.timings.replace(gate_s=1800),
)
"""
COMMIT = "git add . && git -c user.name=lab -c user.email=lab@localhost commit -qm change"
# The fixture `installed` stands for the first three.
*_, INIT, CD, PUSH, PREPARE, DEPLOY, CURL = commands()


@pytest.fixture(scope="module")
def server(rig):
    if not rig.installed:
        pytest.skip("needs blank machines and the wheel: ./nox -s release -- first-application")
    with in_network(OUTSIDE):
        tar = git_server.image()
    with git_server.serving(tar, str(plan.GATEWAY)) as server:
        yield server


@pytest.fixture(scope="module")
def owner(rig, server):
    with in_network(OUTSIDE):
        bundle, _ = lifecycle.artefacts(Stack(rig.site.kubernetes, rig.site.lock, platform=True))
    rig.changes["HOMELAB_BUNDLE"] = str(bundle.folder)
    one = rig.site.machines[0]
    logins = [f"{machine.ssh_user}@{machine.address}" for machine in rig.site.machines]
    options = ["--ssh-key", one.ssh_key, "--ssh-host-key", "ignore", "--no-lock"]
    line = INIT.replace(MACHINES, shlex.join([*logins, *options])).replace(URL, server.url)
    said = rig.installed.output(line)
    assert {f"  {CD}", f"  {PUSH}", f"  {DEPLOY}"} < {*said.splitlines()}

    owner = Owner(rig)
    (owner.key,) = re.findall(r"(?m)^ssh-ed25519 .*", said)
    owner.variables |= server.owner(rig.installed.folder)
    inventory = owner.folder / "inventory.py"
    inventory.write_text(inventory.read_text().replace(GROUPS, FOR_THE_LAB + GROUPS))
    shutil.copy(bundle.folder / OF_BUNDLE, beside(inventory))  # in place of `homelab lock`
    repository.replace_urls(owner.folder, bundle.folder)
    owner.run(f"sed -i '/prometheus/d; /metrics/d' kustomization.yaml && {COMMIT}")
    return owner


@pytest.mark.foundation
def test_the_page_leads_to_an_application_with_tls(rig, server, owner):
    assert owner.key.split()[1] in owner.run(f"{DEPLOY} -y", None)
    server.admit(owner.key)
    assert PUSH in owner.run(f"{DEPLOY} -y", None)
    for name in rig.nodes:
        rig.root(name, "! test -e /etc/kubernetes/kubelet.conf")

    owner.run(PUSH)
    owner.run(PREPARE)
    said = owner.run(f"{DEPLOY} -y")
    owner.curl = CURL.replace("192.168.10.239", str(plan.SUBNET[239]))
    assert f"Next: {owner.curl}" in said.splitlines()
    assert "Hello from example-" in owner.run(owner.curl)


def test_a_second_deploy_changes_nothing(owner):
    assert "No changes" in owner.run(f"{DEPLOY} -y")
    assert owner.run("git status --porcelain") == ""


def test_only_the_workstation_and_argo_cd_have_the_key(owner):
    secret = (owner.folder / ".homelab/homelab/deploy-key").read_text().splitlines()[4]
    files = [file for file in (*owner.folder.rglob("*"), owner.log) if file.is_file()]
    assert [file.name for file in files if secret.encode() in file.read_bytes()] == ["deploy-key"]


def test_a_copy_of_the_example_answers_by_its_own_name(owner):
    """By now Argo CD has synced its own folder, which must not remove the Git host's keys."""
    owner.run(" && ".join([*COPY, COMMIT, PUSH]))

    def silent():
        said = owner.run(f"sleep 10; {owner.curl.replace('example', 'blog')}", None)
        return "" if "Hello from blog-" in said else said

    wait_for([Condition("the copy answers", silent)], 900)
