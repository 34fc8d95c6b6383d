"""The failover service: a deploy installs and removes it, and changes nothing else for that."""

import re

import pytest

from deploys.failover.documents import MODULES, REMAINS, failover
from homelab.site import load_site
from operations.layer import apply_script
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig

PLANES = ["cp1", "cp2", "cp3"]
OFF = f"""
from homelab.site import hosts, load_site

_lab = load_site({str(plans.FILES["lab"])!r})
_site = _lab.replace(kubernetes=_lab.kubernetes.replace(fast_failover=False))

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""


def test_a_running_cluster_gets_it_in_one_step(tmp_path):
    save_kubeconfig(tmp_path, "lab")
    site = load_site(plans.FILES["lab"])
    found = answers.declared(site)
    for machine in site.machines:
        there, name = answers.layer_in_force(failover(site, machine)), machine.name
        found[name] = [(part, str(said).replace(there, "L failover")) for part, said in found[name]]
    ran = pyinfra(tmp_path, plans.FILES["lab"], found, *plans.DRY)
    assert (ran.code, ran.changes) == (0, [("Failover: service", PLANES)]), ran.err


def test_a_new_cluster_gets_it_after_the_health_gate(tmp_path):
    found = answers.bare(load_site(plans.FILES["lab"]))
    steps = dict(pyinfra(tmp_path, plans.FILES["lab"], found, *plans.DRY).changes)
    assert steps["Failover: service"] == PLANES
    assert "Failover: no service" not in steps
    order = [*steps].index
    assert order("Health: health check of the cluster") < order("Failover: service")


@pytest.mark.parametrize(("is_on", "name"), [(False, "cp2"), (True, "w1")])
def test_it_is_removed_without_a_flag_where_it_does_not_belong(tmp_path, is_on, name):
    save_kubeconfig(tmp_path, "lab")
    (off := tmp_path / "site.py").write_text(OFF)
    file = plans.FILES["lab"] if is_on else off
    found = answers.declared(load_site(file))
    found[name] = [
        (part, re.sub("^L failover$", rf"\g<0>\nU {MODULES}", str(said), flags=re.M))
        for part, said in found[name]
    ]
    assert pyinfra(tmp_path, file, found, *plans.DRY).changes == [("Failover: no service", [name])]
    ran = pyinfra(tmp_path, file, found, "-y")
    assert ran.code == 0, ran.err
    assert [one for one, sent in ran.executed.items() if apply_script(REMAINS) in sent] == [name]
