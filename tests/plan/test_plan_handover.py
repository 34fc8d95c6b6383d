"""A rolling change where the balancers are no control planes."""

import re

from facts.layer import APPLIED
from homelab.site import load_site
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig

ALSO_WORKERS = """_of_environment()
_site = _site.replace(machines=tuple(
    m.replace(roles=("balancer", "worker")) if "balancer" in m.roles else m for m in _site.machines
))
"""


def test_a_worker_keeps_the_vip_and_a_control_plane_only_checks_etcd(tmp_path, monkeypatch):
    monkeypatch.setenv("HOMELAB_BALANCERS", "machines")
    file = tmp_path / "inventory.py"
    file.write_text(plans.FILES["lab"].read_text().replace("_of_environment()\n", ALSO_WORKERS))
    site = load_site(file)
    found = {
        name: [
            (part, re.sub(rf"(R {APPLIED}/kubelet) \w+", r"\1 another", str(said)))
            for part, said in answered
        ]
        for name, answered in answers.declared(site).items()
    }
    save_kubeconfig(tmp_path, site.name)
    ran = pyinfra(tmp_path, file, found, *plans.DRY)
    assert ran.code == 0, ran.err
    assert [step for step, _ in ran.changes if step.startswith("Rolling: ")] == [
        *(
            f"Rolling: cp{number}{step}"
            for number in (1, 2, 3)
            for step in (" checks etcd's members", ", kubelet")
        ),
        "Rolling: w1, kubelet",
        "Rolling: w2, kubelet",
    ]
