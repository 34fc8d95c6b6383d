"""Kubernetes' own conformance tests, on the cluster as the chapters before have left it."""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from homelab.installation import python
from homelab_tools.conformance import results
from homelab_tools.conformance.selections import HARMLESS, SELECTIONS
from homelab_tools.lab import conformance
from tests.e2e.support import balancers, looking
from tests.e2e.support.rig import OUTSIDE, in_network

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
KINDS = f"{KUBECTL} api-resources --namespaced=false --verbs=create,list -o name"
PASSING = "-e ^namespaces -e ^ipaddresses -e ^certificatesigning -e cilium.io"
OF_THE_CLUSTER = f"{KUBECTL} get -o name $({KINDS} | grep -v {PASSING} | paste -sd,)"


@pytest.fixture
def tests(rig):
    with ExitStack() as stack:
        with in_network(OUTSIDE):  # the lab's own network has no access to the sources
            prepared = stack.enter_context(conformance.prepared(rig.lab, rig.site))
        yield prepared


def test_verify_passes_and_leaves_nothing(then_clean, rig, cluster, tests, tmp_path):
    def objects():
        spaces = cluster.core.list_namespace().items
        lasting = {one.metadata.name for one in spaces if one.status.phase == "Active"}
        return lasting | {*rig.root(rig.control_planes[0], OF_THE_CLUSTER).split()}

    before = objects()
    for program in vars(tests.programs).values():
        (tmp_path / program.name).symlink_to(program)
    with rig.setting(**tests.environment):
        found = json.loads(looking.homelab(rig, "verify", "--json", "--programs", tmp_path))
    assert found["passed"]
    assert [test["state"] != "skipped" for test in found["tests"]] == [True] * len(HARMLESS)
    assert objects() == before


@pytest.mark.parametrize("only", ["parallel", "serial"])
def test_the_labs_command_passes(then_clean, rig, only):
    words = [*python("homelab_tools.lab"), "conformance", "--name", rig.lab.name, "--only", only]
    slow, out = balancers.taken_out(rig, "self-"), balancers.taken_out(rig, "api/")
    with in_network(OUTSIDE), (rig.folder / f"conformance-{only}.txt").open("w") as progress:
        done = subprocess.run(words, stdout=subprocess.PIPE, stderr=progress, text=True)
        progress.write(done.stdout)
    slow, out = balancers.taken_out(rig, "self-") - slow, balancers.taken_out(rig, "api/") - out
    print(f"\n{done.stdout}API servers were slow {slow} times, and taken out {out} times")
    assert done.returncode == 0, done.stdout or Path(progress.name).read_text()[-1000:]
    assert "skipped: " not in done.stdout
    assert out == 0, "HAProxy has cut the requests of a busy API server"


def test_the_network_tests_pass(tests):
    result = tests.run(SELECTIONS["network"], 8, lambda progress: None)
    assert (result.code, result.count("skipped")) == (0, 0), "\n".join(results.lines(result))
