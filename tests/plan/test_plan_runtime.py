"""A lock file with another container runtime, and the same Kubernetes."""

import re

import pytest

from facts.layer import APPLIED
from homelab.site import load_site
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig

NODES = ("x99-1", "x99-2", "x99-3", "x99-4")


def plan(folder, runtime, runs, line="", another=""):
    """The plan for the rack, whose machines run this version; {0} and {1} are of the locked one."""
    file = folder / "inventory.py"
    rack = plans.FILES["rack"]
    file.write_text(rack.read_text().replace('runtime="containerd"', f"runtime={runtime!r}"))
    file.with_suffix(".lock").write_text(rack.with_suffix(".lock").read_text())
    site = load_site(file)
    runs = runs.format(*site.lock.versions[runtime].split("."))

    def changed(said):
        said = re.sub(r"^(@runtime \w+) .*", rf"\1 {runs}", str(said), flags=re.M)
        return re.sub(line, another, said, flags=re.M) if line else said

    found = answers.declared(site)
    found = {name: [(part, changed(said)) for part, said in found[name]] for name in found}
    save_kubeconfig(folder, site.name)
    ran = pyinfra(folder, file, found, *plans.DRY)
    assert ran.code == 0, ran.err
    return ran


def hosts(ran, part):
    return [hosts for step, hosts in ran.changes if part in step]


@pytest.mark.parametrize(("runtime", "handed"), [("containerd", "clients"), ("cri-o", "VIP")])
def test_an_upgrade_moves_the_vip_only_if_the_new_runtime_ends_all_pods(tmp_path, runtime, handed):
    ran = plan(tmp_path, runtime, "1.35.0", r"^(@runs .*) 1\.36\.\d+$", r"\1 1.35.9")
    assert [step for step, _ in ran.changes if "hands over" in step] == [
        f"Upgrade: {node} hands over {handed} and leadership" for node in NODES[:3]
    ]


@pytest.mark.parametrize(
    ("runtime", "runs", "drains"),
    [("containerd", "{0}.{1}.99", False), ("containerd", "1.7.0", False),
     ("cri-o", "{0}.{1}.99", False), ("cri-o", "1.35.0", True)],
)  # fmt: skip
def test_the_runtime_restarts_on_one_machine_at_a_time(tmp_path, runtime, runs, drains):
    ran = plan(tmp_path, runtime, runs)
    assert hosts(ran, f"{runtime} restarts with") == [[node] for node in NODES]
    handed = "VIP" if drains else "clients"
    assert hosts(ran, f"hands over {handed} and leadership") == [[node] for node in NODES[:3]]
    assert hosts(ran, "move away") == [[node] for node in NODES] * drains
    assert hosts(ran, "takes pods again") == [[node] for node in NODES] * drains


def test_a_changed_layer_is_the_only_restart(tmp_path):
    ran = plan(tmp_path, "cri-o", "1.35.0", rf"^(R {APPLIED}/runtime) \w+", r"\1 another")
    assert hosts(ran, "restarts with") == []
    steps = [step for step, _ in ran.changes]
    assert steps.index("CRI-O: pods of x99-4 move away") < steps.index("Rolling: x99-4, runtime")


def test_etcds_leadership_moves_before_a_runtime_gets_new_settings(tmp_path):
    locked = plans.site("rack").lock.versions["containerd"]
    ran = plan(tmp_path, "containerd", locked, rf"^(R {APPLIED}/runtime) \w+", r"\1 another")
    assert hosts(ran, "hands over clients and leadership") == [[node] for node in NODES[:3]]


def test_an_upgrade_is_the_only_restart(tmp_path):
    ran = plan(tmp_path, "containerd", "1.7.0", r"^(@runs \S+ 1\.\d+)\.\d+", r"\1.0")
    assert hosts(ran, "container runtime restart") == [[node] for node in NODES]
    assert hosts(ran, "restarts with") == []


@pytest.mark.parametrize("runtime", ["containerd", "cri-o"])
def test_the_locked_version_gets_no_turn(tmp_path, runtime):
    assert hosts(plan(tmp_path, runtime, "{0}.{1}.{2}"), "Rolling") == []


def test_a_machine_that_was_reset_joins_with_the_locked_version(tmp_path):
    site, found = plans.site("lab"), answers.declared(plans.site("lab"))
    left = r"^@(claim|runs) .*\n"
    found["w2"] = [
        (part, re.sub(r"(@runtime \w+) .*", r"\1 1.7.0", re.sub(left, "", str(said), flags=re.M)))
        for part, said in found["w2"]
    ]
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    assert hosts(ran, "restarts with") == [["w2"]]
