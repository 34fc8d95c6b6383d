"""Argo CD with the starter's folders whose programs the lab can't build.

Their pods do not start. The suites `rook-lab` and `kubevirt` run the programs.
"""

import json
import shutil

import pytest

from facts.access.rbac import RbacState
from tests.e2e.support import given
from tests.e2e.support.platform import INGRESS_AND_METRICS, SYNCED_S, install
from tests.e2e.support.waiting import Condition, wait_for

CHART, PULL = given.chart("vcluster")
NEEDS = given.Needs(folders=("ceph", "kubevirt"), files=((CHART, PULL),))
APPLICATIONS = {"ceph": "ceph", "kubevirt": "kubevirt", "vcluster": "vcluster-friend"}
REFRESH = "argocd.argoproj.io/refresh"  # Argo CD removes this annotation when it is done
OWNERS = {
    "CephCluster/rook-ceph/rook-ceph",
    "Driver/rook-ceph/rook-ceph.cephfs.csi.ceph.com",
    "Driver/rook-ceph/rook-ceph.rbd.csi.ceph.com",
    "KubeVirt/kubevirt/kubevirt",
}

pytestmark = [NEEDS.mark, pytest.mark.long]


@pytest.fixture(scope="module", autouse=True)
def switched_on(healthy, platform):
    install(platform, without=INGRESS_AND_METRICS)
    top = platform.repository.folder
    NEEDS.replace_urls(top)
    (top / "vcluster/charts").mkdir()
    shutil.copyfile(NEEDS.require().folder / CHART, top / "vcluster" / CHART)
    for folder in APPLICATIONS:
        platform.replace("kustomization.yaml", f"#- {folder}/", f"- {folder}/")
    platform.push("switch them on")


def application(platform, name):
    return json.loads(platform.kubectl(f"-n argocd get application {name} -o json"))


def until(name, unmet):
    wait_for([Condition(name, lambda: str(unmet() or ""))], SYNCED_S)


def differences(platform, name):
    """The objects that are not as in Git, or the reason why no sync has succeeded."""
    status = application(platform, name)["status"]
    last = status.get("operationState", {})
    if last.get("phase") != "Succeeded":
        return status.get("conditions") or last.get("message") or "no sync"
    others = (one for one in status["resources"] if one.get("status") != "Synced")
    return [f"{one['kind']}/{one['name']}" for one in others]


def uids(platform, name):
    """A function that reads the ids of the objects that this Application has at present."""
    found = application(platform, name)["status"]["resources"]
    listed = "\n".join(
        json.dumps(
            {
                "apiVersion": f"{one.get('group', '')}/{one['version']}".lstrip("/"),
                "kind": one["kind"],
                "metadata": {"name": one["name"], "namespace": one.get("namespace")},
            }
        )
        for one in found
    )
    columns = "custom-columns=:.kind,:.metadata.name,:.metadata.uid,:.metadata.deletionTimestamp"
    get = f"get --ignore-not-found --no-headers -o {columns} -f - <<'END'\n{listed}\nEND"
    return lambda: {tuple(line.split()) for line in platform.kubectl(get, 200).splitlines()}


@pytest.mark.parametrize("name", APPLICATIONS.values())
def test_one_line_installs_it_and_argo_cd_then_has_nothing_to_do(platform, name):
    until(f"{name} is as in Git", lambda: differences(platform, name))
    before = application(platform, name)["status"]["operationState"]
    platform.kubectl(f"-n argocd annotate --overwrite application {name} {REFRESH}=hard")
    get = f"-n argocd get application {name} -o jsonpath={{.metadata.annotations}}"
    until("the refresh", lambda: REFRESH in platform.kubectl(get))
    assert differences(platform, name) == []
    assert application(platform, name)["status"]["operationState"] == before


def from_git(rig):
    fact = RbacState()
    return {*fact.process(rig.root(rig.control_planes[0], fact.command()).splitlines()).from_git}


def test_drift_knows_the_owners_of_the_privileged_pods_also_after_a_broken_commit(rig, platform):
    assert from_git(rig) > OWNERS
    platform.replace("kubevirt/kustomization.yaml", "- kubevirt.yaml", "- missing.yaml")
    platform.push("break it")
    listed = "-n argocd get application kubevirt -o jsonpath={.status.resources}"
    wait_for([platform.prints(listed, '"requiresPruning":true')], SYNCED_S)
    assert from_git(rig) > OWNERS
    platform.replace("kubevirt/kustomization.yaml", "- missing.yaml", "- kubevirt.yaml")
    platform.push("repair it")
    until("the repair", lambda: differences(platform, "kubevirt"))


def test_drift_does_not_take_a_copy_for_an_object_of_git(rig, platform):
    copy = json.loads(platform.kubectl("get clusterrolebinding kubevirt-operator -o json"))
    copy["metadata"] = {"name": "a-copy", "annotations": copy["metadata"]["annotations"]}
    platform.apply(json.dumps(copy))
    platform.kubectl(f"-n argocd annotate --overwrite application kubevirt {REFRESH}=normal")
    listed = "-n argocd get application kubevirt -o jsonpath={.status.resources[*].name}"
    wait_for([platform.prints(listed, "a-copy")], SYNCED_S)
    found = from_git(rig)
    platform.kubectl("delete clusterrolebinding a-copy")
    assert "ClusterRoleBinding/kubevirt-operator" in found
    assert "ClusterRoleBinding/a-copy" not in found


def test_a_commit_deletes_no_pool_of_ceph(platform):
    read = uids(platform, "ceph")
    before = read()
    for file in ("block", "files", "buckets"):
        platform.replace("ceph/kustomization.yaml", f"  - {file}.yaml\n", "")
    platform.push("remove all pools")
    until("the commit", lambda: platform.kubectl("get storageclass -o name | grep ceph || :"))
    assert {kind for kind, *_ in before - read()} == {"StorageClass"}


def test_without_its_line_everything_stays(platform):
    reads = [uids(platform, name) for name in APPLICATIONS.values()]
    before = [read() for read in reads]
    for folder in APPLICATIONS:
        platform.replace("kustomization.yaml", f"- {folder}/", f"#- {folder}/")
    platform.push("switch them off")
    get = f"-n argocd get applications --ignore-not-found {' '.join(APPLICATIONS.values())}"
    until("their Applications are gone", lambda: platform.kubectl(get))
    assert all(before)
    assert [read() for read in reads] == before
