"""The first plan after an update, for machines with the files and records of a release's code."""

import base64
import json
import os
import subprocess
import sys

import pytest

from deploys.cilium.documents.cilium import values_yaml
from deploys.runtime import room
from deploys.subjects import SUBJECTS
from deploys.update.reading import MARK
from facts.layer import APPLIED
from homelab.site import load_site
from tests import releases
from tests.plan import answers, plans
from tests.plan.cli import REPO, pyinfra, save_kubeconfig
from tests.unit.runtime.test_room import described

EVERYBODY = ["x99-1", "x99-2", "x99-3", "x99-4"]
STEP = "Update: files with the same settings"
ROUND = [
    f"Rolling: {name}, {layer}"
    for name in EVERYBODY
    for layer in ("kubelet", "worker" if name == "x99-4" else "control-plane")
]
# Runs with the code of either release.
PRINT_LAYERS = """
import json, pathlib, sys
import homelab.site
from deploys import layers
from tests.plan import answers
site = (getattr(homelab.site, "load_site", None) or homelab.site.load)(pathlib.Path(sys.argv[1]))
run = answers._run(site, {m.name: answers.member_lines(site, m) for m in site.machines})
of = getattr(layers, "machine_layers", None) or layers.of
print(json.dumps({
    m.name: {one.name: (one.record, {d.path: d.text for d in one.documents}) for one in of(run, m)}
    for m in site.machines
}))
"""


@pytest.fixture(scope="module")
def released(request, tmp_path_factory):
    """A release's inventory, and by machine and layer the record and the texts that it writes."""
    folder = tmp_path_factory.mktemp("released")
    code, file = releases.unpack(request.param, folder / "code"), folder / "rack.py"
    kept = REPO / f"tests/unit/site/released/{request.param}.py.txt"
    file.write_text((kept if kept.exists() else code / "inventories/homelab.py").read_text())
    if request.param != "222942a":
        lock = json.loads((code / "inventories/homelab.lock").read_text())
        lock["files"] = {path: digest or "0" * 64 for path, digest in lock["files"].items()}
        file.with_suffix(".lock").write_text(json.dumps(lock))
    environment = os.environ | {"PYTHONPATH": str(code)}
    argv = [sys.executable, "-c", PRINT_LAYERS, file]
    return file, json.loads(subprocess.check_output(argv, cwd=code, env=environment))


def as_released(run, machine, written):
    def state(layer):
        record, _ = written.get(layer.name, ("", {}))
        lines = [f"R {APPLIED}/{layer.name} {line}" for line in record.splitlines()]
        for digest, mode, owner, group, path in map(str.split, record.splitlines()[1:]):
            lines += [f"H {digest}  {path}", f"S {mode} {owner} {group} 1 {path}"]
        return "\n".join([*lines, f"L {layer.name}", *(f"F {d.path}" for d in layer.documents)])

    said = [f"may {name}" for name in written]
    for _, texts in written.values():
        said += [f"text {base64.b64encode(t.encode()).decode()} {p}" for p, t in texts.items()]
    return [(MARK, "\n".join(said)), *answers._layers(SUBJECTS.layers_to_read(run, machine), state)]


def plan(folder, file, written, *flags, deploy="cluster", nodes="", code=0):
    site = load_site(file)
    run = answers._run(site, {m.name: answers.member_lines(site, m) for m in site.machines})
    found = answers.declared(site)
    for machine in site.machines:
        old = as_released(run, machine, written[machine.name])
        found[machine.name] = [old[0], *found[machine.name], *old[1:]]  # the last answer counts
        found[machine.name].append((room.DESCRIBE, nodes))
    save_kubeconfig(folder, site.name)
    ran = pyinfra(folder, file, found, *(flags or plans.DRY), deploy=deploy)
    assert ran.code == code, ran.err
    return ran


def activated(ran):
    ends = ("with rollback", "new login", "HAProxy", "keepalived", "runtime", "kubelet", ", worker",
            "control-plane")  # fmt: skip
    return [step for step, _ in ran.changes if step.endswith(ends)]


def beside_firewall(steps):
    return [step for step in steps if not step.startswith("Host: firewall")]


@pytest.mark.parametrize("released", ["3d8a122b"], indirect=True)
def test_from_3d8a122b_flags_and_reservations_take_one_turn_of_each_machine(tmp_path, released):
    ran = plan(tmp_path, *released)
    steps = [entry["name"] for entry in ran.plan if entry["name"].startswith("Rolling: ")]
    plane = (" hands over clients", ", kubelet", ", control-plane",
             " takes clients again", ", health check")  # fmt: skip
    worker = (", kubelet", ", worker", ", health check")
    # The worker is last, because it reads its settings from what the control planes have uploaded.
    turns = zip(EVERYBODY, (plane, plane, plane, worker), strict=True)
    assert steps == [f"Rolling: {name}{step}" for name, turn in turns for step in turn]
    assert all(len(machines) == 1 for step, machines in ran.changes if step in steps)
    assert beside_firewall(activated(ran)) == ROUND


@pytest.mark.parametrize("released", ["3d8a122b"], indirect=True)
def test_a_node_too_full_for_the_reservation_stops_the_run_before_any_step(tmp_path, released):
    ran = plan(tmp_path, *released, "-y", nodes=described("x99-4", memory="15Gi"), code=1)
    assert "x99-4: its pods request 15Gi of memory" in ran.err
    assert ran.steps == []


@pytest.mark.parametrize("released", ["33e5448"], indirect=True)
class TestFrom33e5448:
    """HAProxy's checks are not those of the release."""

    def test_haproxy_is_reloaded_before_the_round_and_no_old_text_is_shown(
        self, tmp_path, released
    ):
        ran = plan(tmp_path, *released, *plans.DRY, "-vvv")
        assert (STEP, EVERYBODY) in ran.changes
        assert beside_firewall(activated(ran)) == ["Balancers: HAProxy", *ROUND]
        assert [entry for entry in ran.plan if "hands over VIP" in entry["name"]] == []
        for secret in (answers.KEY, base64.b64encode(b"# Written by").decode()):
            assert secret not in ran.out + ran.err

    def test_helm_gets_the_same_text_for_cilium(self, released):
        file, _ = released
        program = (
            "import sys; from homelab.site import load_site; from homelab.documents import cilium\n"
            "sys.stdout.write(cilium.values_yaml(load_site(sys.argv[1])))"
        )
        argv = [sys.executable, "-c", program, file]
        old = subprocess.check_output(argv, cwd=file.with_name("code"), text=True)
        no_ipv6 = "    frontend:\n      server:\n        ipv6:\n          enabled: false\n"
        new = values_yaml(load_site(file))
        assert no_ipv6 in new  # of Hubble's page; no other pod restarts
        assert new.replace(no_ipv6, "") == old

    def test_the_network_alone_needs_no_trial(self, tmp_path, released):
        ran = plan(tmp_path, *released, deploy="network")
        assert (STEP, EVERYBODY) in ran.changes
        assert activated(ran) == []
        assert "no restart: network\n" in ran.err

    def test_systemd_reads_the_rewritten_units(self, tmp_path, released):
        ran = plan(tmp_path, *released, "-y", "--parallel=1", deploy="network")
        for commands in map(ran.executed.get, EVERYBODY):
            (place,) = (n for n, command in enumerate(commands) if "durable=1" in command)
            assert commands[place + 1].endswith("systemctl daemon-reload")

    def test_a_setting_that_changes_with_the_update_is_activated(self, tmp_path, released):
        file, written = released
        other = tmp_path / "rack.py"
        other.write_text(file.read_text().replace("vrrp_id=51", "vrrp_id=52"))
        other.with_suffix(".lock").write_text(file.with_suffix(".lock").read_text())
        ran = plan(tmp_path, other, written)
        balancers = ["Balancers: HAProxy", "Balancers: keepalived"]
        assert beside_firewall(activated(ran)) == [*balancers, *ROUND]


@pytest.mark.parametrize("released", ["222942a"], indirect=True)
def test_from_222942a_only_the_layers_with_other_settings_are_activated(tmp_path, released):
    ran = plan(tmp_path, *released)
    assert (STEP, EVERYBODY) in ran.changes
    assert {step.split()[-1] for step in activated(ran)} == {
        "login", "HAProxy", "keepalived", "runtime", "kubelet", "control-plane", "worker",
    }  # fmt: skip
