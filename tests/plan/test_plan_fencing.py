"""The fencing service: installed if a machine has a power switch, removed if none has."""

import json
import re

import pytest

from deploys.fencing.documents import PACKAGE, fencing
from deploys.fencing.operations import remove_script
from deploys.membership.switches import READ, switched
from homelab.site import load_site
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig
from tests.plan.test_plan_backup import shown

PASSWORDS = ("echo L fencing-passwords", "L fencing-passwords")
SITE = f"""
from homelab.site import PowerSwitch, hosts, load_site

_lab = load_site({str(plans.FILES["lab"])!r})
_power = PowerSwitch(agent="fence_amt", address="10.77.0.51", password_file=__file__ + ".pw")
_site = _lab.replace(machines=(*_lab.machines[:-1], _lab.machines[-1].replace(power=_power)))

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""


def differing(site, line):
    found = answers.declared(load_site(site))
    found["cp2"] = [
        (part, re.sub("^L fencing$", rf"\g<0>\n{line}", str(said), flags=re.M))
        for part, said in found["cp2"]
    ]
    return found


def test_only_control_planes_get_the_password_and_no_command_shows_it(tmp_path):
    (site := tmp_path / "site.py").write_text(SITE)
    (password := tmp_path / "site.py.pw").write_text("geheim\n")
    password.chmod(0o600)
    save_kubeconfig(tmp_path, "lab")
    found = differing(site, "N stopped")
    for name in found:
        found[name].insert(0, PASSWORDS)
    ran = pyinfra(tmp_path, site, found, "-y", "-vvv")
    assert ran.code == 0, ran.err

    def got(words):
        return sorted(name for name, sent in ran.executed.items() if words in str(sent))

    assert got("install_file /etc/kubernetes/homelab/fencing-pass") == ["cp1", "cp2", "cp3"]
    assert got("systemctl restart homelab-fencing.service") == ["cp2"]
    assert got(" fence-agents") == ["cp1", "cp2", "cp3"]
    assert "geheim" not in ran.out + ran.err + str(ran.executed)


def test_a_restore_forgets_the_verified_switches(tmp_path, monkeypatch):
    monkeypatch.setenv("HOMELAB_BACKUP", "sftp:vagrant@10.77.0.22:/home/vagrant/backup")
    (site := tmp_path / "site.py").write_text(SITE)
    (password := tmp_path / "site.py.pw").write_text("geheim\n")
    password.chmod(0o600)
    found = answers.bare(load_site(site))
    for answer in found.values():
        answer[:0] = [shown(), PASSWORDS, *answers.NO_FILES]
    flags = (*plans.DRY, "--data", "snapshot=latest")
    ran = pyinfra(tmp_path, site, found, *flags, deploy="restore")
    assert ran.code == 0, ran.err
    assert ("Fencing: forget the verified switches of the backup", ["cp1"]) in ran.changes


def test_without_a_switch_the_service_is_removed_only_by_the_flag(tmp_path):
    save_kubeconfig(tmp_path, "lab")
    found = differing(plans.FILES["lab"], f"U {PACKAGE}")
    part, survey = found["cp2"][0]
    found["cp2"][0] = part, f"{survey}\n@path {PACKAGE}"
    ran = pyinfra(tmp_path, plans.FILES["lab"], found, "-y")
    assert (ran.code, ran.steps) == (1, [])
    assert "--data disable=fencing" in " ".join(ran.errors)
    ran = pyinfra(tmp_path, plans.FILES["lab"], found, "-y", "--data", "disable=fencing")
    assert ran.code == 0, ran.err
    assert [name for name, sent in ran.executed.items() if remove_script(True) in sent] == ["cp2"]


@pytest.mark.parametrize(
    ("had", "disable", "flag"),
    [
        (["cp3"], "", "disable=fencing"),
        (["cp3"], "notify", "disable=fencing,notify"),
        (["cp3"], "fencing", None),
        (["removed"], "", None),
    ],
)
def test_one_machine_loses_its_switch_only_by_the_flag(tmp_path, had, disable, flag):
    (site := tmp_path / "site.py").write_text(SITE)
    (password := tmp_path / "site.py.pw").write_text("geheim\n")
    password.chmod(0o600)
    save_kubeconfig(tmp_path, "lab")
    found = differing(site, "N stopped")
    switches = {key: {"agent": "shelly"} for key in [*had, load_site(site).machines[-1].name]}
    for answer in found.values():
        answer[:0] = [PASSWORDS, (READ, json.dumps({"switches": switches}))]
    ran = pyinfra(tmp_path, site, found, *plans.DRY, "--data", f"disable={disable}")
    assert ran.code == bool(flag), ran.err
    if flag:
        (problem,) = (line for line in ran.errors if "lost protection" in line)
        assert problem.startswith("cp3: ")
        assert problem.endswith(f"--data {flag}")


def test_the_switches_are_read_from_the_services_own_settings(tmp_path):
    (file := tmp_path / "site.py").write_text(SITE)
    (tmp_path / "site.py.pw").touch(0o600)
    (tmp_path / "site.py.pw").write_text("geheim\n")
    site = load_site(file)
    (text,) = (one.text for one in fencing(site, site.machines[0]).documents if one.path in READ)
    assert switched(text) == {site.machines[-1].name}
    assert switched("") == switched("[]") == set()
