"""The deploy's steps for Flux, and drift, with a real API server. Flux's controllers don't run, so
the test writes their status, and its manifests are Flux's kinds and one ConfigMap."""

import hashlib
import json
from types import SimpleNamespace

import pytest

from deploys.platform import tool
from deploys.platform.drift.flux import cluster_findings
from deploys.platform.flux import operations, steps
from facts.flux import NAME, READINESS, FluxState, parse_readiness
from facts.kubernetes.api import gets
from homelab.artefacts import table
from homelab.documents import keep_data
from homelab.site import Platform
from homelab.site.model import Lock
from operations import controller, objects, quiet
from operations.artefacts import Pinned
from tests.built.flux_api import DEFINITIONS, set_status
from tests.built.test_starter_rules import CLAIM, control_plane, made, stateful
from tests.unit.documents.document_sites import lab
from tests.unit.drift.drift_views import view
from tests.unit.operations.sandbox import Sandbox, wait_until

SECRET, KUBECTL = "s3cr3t", f"kubectl -n {NAME}"
MANIFESTS = f"""{DEFINITIONS}
---
{{apiVersion: v1, kind: Namespace, metadata: {{name: {NAME}}}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {{name: one, namespace: {NAME}}}
data: {{address: "source-controller.$(RUNTIME_NAMESPACE).svc.cluster.local."}}
"""


class Cluster:
    """Stands for pyinfra's host, and runs what an operation yields."""

    def __init__(self, plane, folder):
        self.plane, self.folder = plane, folder
        (folder / "key").write_text(f"{SECRET}\n")
        self.platform = Platform(
            tool="flux", repository="ssh://git@git.example.org:2222/a", path="clusters/home",
            deploy_key=str(folder / "key"), host_keys=("ssh-ed25519 AAAA",),
        )  # fmt: skip

    def get_fact(self, fact):
        output = self.plane.does(fact().command())
        assert SECRET not in output
        return fact().process(output.splitlines())

    def noop(self, _):
        pass

    def changes(self, operation, *words):
        commands = list(operation._inner(*words))
        for one in commands:
            if hasattr(one, "function"):
                assert one.function(None, SimpleNamespace(print_prefix=""), *one.args)
            else:
                self.plane.does(one.get_raw_value(), one.connector_arguments.get("_stdin", ""))
        return bool(commands)

    def converges(self, operation, *words):
        return self.changes(operation, *words) and not self.changes(operation, *words)

    def drift(self, platform):
        seen = view({"cp1": {"flux": self.get_fact(FluxState)}}, lab().replace(platform=platform))
        return [f"{f.subject.split('/')[1]} {f.actual}" for f in cluster_findings(seen)]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Sandbox(tmp_path_factory.mktemp("flux")) as sandbox, pytest.MonkeyPatch.context() as patch:
        cluster = Cluster(control_plane(sandbox), tmp_path_factory.mktemp("workstation"))
        for module in (operations, controller, objects):
            patch.setattr(module, "host", cluster)
        patch.setattr(quiet, "read_quietly", lambda _, command: cluster.plane.does(command))
        yield cluster


def test_flux_is_installed_once(cluster):
    plane, file = cluster.plane, cluster.folder / "install.yaml"
    file.write_text(MANIFESTS)
    digest = hashlib.sha256(MANIFESTS.encode()).hexdigest()
    pinned = Pinned(table.flux(Lock(versions={"flux": "2.9.4"})), digest, str(file))
    assert cluster.drift(cluster.platform) == ["namespace missing"]
    plane.does(f"kubectl create namespace {NAME}")
    assert "no deploy has made" in tool.conflict("flux", cluster.get_fact(FluxState))
    plane.does(f"kubectl annotate namespace {NAME} homelab/installed=begun")  # a killed run
    controller.place(pinned, cluster.folder)
    assert cluster.converges(operations.install, pinned, str(cluster.folder), "k.lan")
    address = plane.does(f"{KUBECTL} get configmap one -o jsonpath={{.data.address}}")
    assert address == "source-controller.$(RUNTIME_NAMESPACE).svc.k.lan."
    found = cluster.get_fact(FluxState)
    assert (found.mark, tool.conflict("flux", found)) == ("2.9.4", "")
    assert 'Write tool="flux"' in tool.conflict("argo-cd", found)


def test_it_gets_the_repository_and_the_deploy_waits_for_one_sync(cluster):
    plane, platform = cluster.plane, cluster.platform
    kinds = ("gitrepository", "kustomization", "secret")
    assert cluster.drift(platform) == [f"{kind} missing" for kind in kinds]
    assert cluster.converges(operations.share_deploy_key, platform)
    known = "[git.example.org]:2222 ssh-ed25519 AAAA\n"
    assert operations.stored_key(cluster) == (f"{SECRET}\n", known)
    assert cluster.converges(operations.set_repository, platform)
    assert cluster.drift(platform) == []

    def passes(status, generation=1):
        ready = {
            "type": "Ready",
            "status": status,
            "observedGeneration": generation,
            "reason": "Why",
            "message": "x",
            "lastTransitionTime": "2026-01-01T00:00:00Z",
        }
        set_status(plane, NAME, f"kustomization/{NAME}", conditions=[ready],
                   lastAppliedRevision="main@sha1:0")  # fmt: skip
        return plane.sh(steps.was_ready("Kustomization").probe).code == 0

    def readiness():
        output = plane.does(gets({"all": READINESS}))
        return parse_readiness(output.splitlines())[f"{NAME}/{NAME}"]

    assert plane.sh(steps.was_ready("GitRepository").probe).code == 1
    assert readiness() == "Unknown"
    assert [passes("False"), passes("True", 0), passes("True")] == [False, False, True]
    assert readiness() == ""
    assert cluster.converges(operations.record_sync)
    assert passes("False")
    assert readiness() == "Why"


def test_a_change_by_hand_is_found_and_undone_unless_git_has_the_object(cluster):
    plane, platform = cluster.plane, cluster.platform
    change = {"spec": {"ref": {"tag": "v1"}, "url": f"https://me:{SECRET}@git.example.org/b"}}
    patch = f"{KUBECTL} patch gitrepository {NAME} --type=merge -p '{json.dumps(change)}'"
    variables = json.dumps({"spec": {"postBuild": {"substitute": {"a": SECRET}}}})
    plane.does(f"{patch} && {KUBECTL} patch kustomization {NAME} --type=merge -p '{variables}'")
    assert cluster.drift(platform) == [
        'gitrepository spec.url: "https://git.example.org/b"',
        'gitrepository spec.ref: {"branch": "main", "tag": "v1"}',
    ]
    assert cluster.converges(operations.set_repository, platform)
    plane.does(patch)
    entry = {"id": f"{NAME}_{NAME}_source.toolkit.fluxcd.io_GitRepository", "v": "v1"}
    set_status(plane, NAME, f"kustomization/{NAME}", inventory={"entries": [entry]})
    assert cluster.drift(platform) == []
    assert not cluster.changes(operations.set_repository, platform)
    set_status(plane, NAME, f"kustomization/{NAME}", inventory={"entries": []})


def test_a_public_repository_does_not_name_the_deleted_key(cluster):
    private = cluster.platform
    public = private.replace(repository="https://git.example.org/a", deploy_key=None, host_keys=())
    for _ in range(2):  # the second time, a patch has written the reference
        assert cluster.converges(operations.set_repository, public)
        found = cluster.get_fact(FluxState)
        assert (found.has_key, found.specs["GitRepository"].get("secretRef")) == (False, None)
        assert cluster.converges(operations.share_deploy_key, private)
        assert cluster.converges(operations.set_repository, private)


def test_without_a_repository_its_objects_go_and_flux_stays(cluster):
    platform = Platform(tool="flux")
    assert len(cluster.drift(platform)) == 3
    assert cluster.converges(operations.set_repository, platform)
    left = f"{KUBECTL} get gitrepositories,kustomizations,secrets,configmaps -o name"
    assert cluster.plane.does(left).split() == ["configmap/one"]


def account(namespace, name):
    return f"kubectl --as=system:serviceaccount:{namespace}:{name}"


KUSTOMIZE, HELM = (account(NAME, f"{name}-controller") for name in ("kustomize", "helm"))
TENANT = account("photos", "default")  # which Flux impersonates after a lockdown
OF_GIT, OF_CHART = ({f"{name}.toolkit.fluxcd.io/name": "a"} for name in ("kustomize", "helm"))
OWNER = {"apiVersion": "v1", "kind": "ConfigMap", "name": "a", "uid": "1"}


def claim(**metadata):
    return made("PersistentVolumeClaim", metadata=metadata, **CLAIM)


@pytest.fixture(scope="module")
def guarded(cluster):
    plane = cluster.plane
    plane.does("kubectl create clusterrolebinding all --clusterrole=cluster-admin "
               "--group=system:serviceaccounts")  # fmt: skip
    plane.does("kubectl create -f -", claim(name="probe"))
    probe = f"{KUSTOMIZE} delete pvc probe --dry-run=server"
    wait_until(lambda: plane.sh(probe).code == 0, "without the policy, Flux deletes a PVC", 60)
    assert cluster.get_fact(FluxState).keeps_data is False
    manifests = keep_data.manifests("flux")
    assert cluster.converges(
        objects.set_objects, manifests, [], lambda: cluster.get_fact(FluxState).keeps_data
    )
    wait_until(lambda: plane.sh(probe).code != 0, "the policy is in force", 60)
    return plane


@pytest.mark.parametrize(
    ("who", "text"),
    [
        (KUSTOMIZE, claim(name="a")),
        (KUSTOMIZE, made("Namespace")),
        (KUSTOMIZE, made("Secret")),
        (HELM, claim(name="b")),
        (HELM, stateful(persistentVolumeClaimRetentionPolicy={"whenDeleted": "Delete"})),
        (TENANT, claim(name="c", labels=OF_GIT)),
        (TENANT, claim(name="d", labels=OF_CHART)),
    ],
    ids=["claim", "namespace", "secret", "chart", "owner of claims", "tenant", "tenant's chart"],
)
def test_flux_deletes_no_data_and_names_the_command_that_does(guarded, who, text):
    guarded.does("kubectl create -f -", text)
    said = guarded.sh(f"{who} delete --wait=false -f -", text)
    _, found, command = said.err.strip().partition("delete this yourself: ")
    assert found, said
    assert "deleted" in guarded.does(f"{command} --wait=false")


@pytest.mark.parametrize(
    ("who", "text"),
    [
        (KUSTOMIZE, made("ConfigMap")),
        (KUSTOMIZE, claim(name="e", annotations={"homelab/keep": "false"})),
        (KUSTOMIZE, made("Secret", metadata={"name": "settings-7h5c9m2t4k"})),
        (HELM, json.dumps(json.loads(made("Secret")) | {"type": "helm.sh/release.v1"})),
        (TENANT, claim(name="f")),
        (TENANT, claim(name="g", labels=OF_GIT, ownerReferences=[OWNER])),
        (account("kube-system", "namespace-controller"), claim(name="h", labels=OF_GIT)),
    ],
    ids=["settings", "marked", "generated", "history", "own", "operator", "deleted namespace"],
)
def test_the_rest_is_deleted(guarded, who, text):
    guarded.does("kubectl create -f -", text)
    assert "deleted" in guarded.does(f"{who} delete --wait=false -f -", text)
