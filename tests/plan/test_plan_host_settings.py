"""``Host`` in a deploy: which machines get which steps, and that a secret stays hidden."""

import hashlib

import pytest

from deploys.host_settings import documents, mounts
from homelab.site import load_site
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig

SITE = """
from homelab.site import Host, HostFile, hosts, load_site

_site = load_site({file!r})
_own = Host(
    packages=("nfs-common",),
    sysctls={{"vm.swappiness": "7"}},
    files=(HostFile(path="/etc/chap", secret_file={secret!r}),),
)
_machines = [m.replace(host=_own) if m in _site.machines[:2] else m for m in _site.machines]
_site = _site.replace(machines=tuple(_machines))

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""
SECRET = "correct horse"
DIGEST = hashlib.sha256(SECRET.encode()).hexdigest()
COPY = documents.secret_copy("/etc/chap")
APPLY = "Host settings: sysctls, modules and files"
REMOVE = "Host settings: put back sysctls and files"


def inventory(folder, name):
    """Only the lab's can really run: it downloads nothing. Only the rack's has own kernels."""
    secret, file = folder / "chap", folder / "site.py"
    secret.touch(0o600)
    secret.write_text(SECRET)
    file.write_text(SITE.format(file=str(plans.FILES[name]), secret=str(secret)))
    save_kubeconfig(folder, plans.site(name).name)
    return file


def edit(found, machine, old, new):
    found[machine] = [(part, said.replace(old, new)) for part, said in found[machine]]


def test_a_new_secret_and_a_removed_host_change_only_their_machines(tmp_path):
    site = inventory(tmp_path, "lab")
    found = answers.declared(load_site(site))
    found["cp1"].insert(0, (f"sha256sum {COPY}", f"{DIGEST}  {COPY}"))
    found["cp2"].insert(0, (f"sha256sum {COPY}", f"{'0' * 64}  {COPY}"))
    edit(found, "cp3", "L host-settings", f"L host-settings\nU {documents.STATE}")
    run = pyinfra(tmp_path, site, found, "-y", "-vvv")
    assert run.code == 0, run.err[-3000:]
    for script, machine in (("systemctl try-restart", ["cp2", "cp3"]), ("$saved/unit", ["cp2"])):
        own = {
            name
            for name, commands in run.executed.items()
            if any(script in one and documents.STATE in one for one in commands)
        }
        assert sorted(own) == machine
    assert {APPLY, REMOVE} <= dict(run.steps).keys()
    everything = run.out + run.err + str(run.executed)
    assert SECRET not in everything
    assert DIGEST not in everything


def test_a_newly_installed_machine_gets_all_of_it_before_it_joins(tmp_path):
    site = inventory(tmp_path, "rack")
    run = pyinfra(tmp_path, site, answers.bare(load_site(site)), *plans.DRY)
    steps = dict(run.changes)
    assert steps[APPLY] == steps["Host settings: packages are installed"] == ["x99-1", "x99-2"]
    assert REMOVE not in steps
    assert [*steps].index("Host: packages") < [*steps].index(APPLY)


def test_an_unknown_sysctl_stops_the_run_before_any_change(tmp_path):
    site = inventory(tmp_path, "rack")
    found = answers.declared(load_site(site))
    edit(found, "x99-1", "L host-settings", "L host-settings\nN vm.swappiness is missing")
    found["x99-1"].insert(0, ('echo "unloaded $module"', "sysctl vm.swappiness"))
    run = pyinfra(tmp_path, site, found, *plans.DRY)
    assert run.errors[1].startswith("x99-1: host.sysctls: its kernel has no vm.swappiness")
    assert run.code == 1


@pytest.mark.parametrize("flags", [plans.DRY, ("-y",)], ids=["plan", "deploy"])
def test_each_path_that_is_no_longer_declared_is_named_once(tmp_path, flags):
    site = inventory(tmp_path, "lab")
    found = answers.declared(load_site(site))
    found["cp1"].insert(0, (f"sha256sum {COPY}", f"{DIGEST}  {COPY}"))
    edit(found, "cp3", "L host-settings", f"L host-settings\nU {documents.STATE}")
    for name, said in (("cp2", "delete /etc/motd"), ("cp3", "leave /srv/notes")):
        found[name].insert(0, ('echo "${action?} $path"', said))
    run = pyinfra(tmp_path, site, found, *flags)
    assert run.code == 0, run.err[-3000:]
    assert run.err.count("cp2: /etc/motd is no longer declared: the deploy deletes it") == 1
    assert run.err.count("cp3: /srv/notes is no longer declared: the deploy leaves it") == 1


def test_mounts_are_checked_first_and_removed_where_none_is_declared(tmp_path):
    site = inventory(tmp_path, "rack")
    mount = 'mounts=(HostMount(path="/mnt/a", source="LABEL=a"),),'
    text = site.read_text().replace("HostFile,", "HostFile, HostMount,")
    site.write_text(text.replace("packages=", f"{mount}packages="))
    found = answers.declared(load_site(site))
    edit(found, "x99-1", "L host-mounts", "L host-mounts\nN /mnt/a is not mounted")
    edit(found, "x99-3", "L host-mounts", f"L host-mounts\nU {mounts.PROGRAM}")
    found["x99-3"].insert(0, ("def _obstacle", "notice /mnt/a is no longer declared"))
    run = pyinfra(tmp_path, site, found, *plans.DRY)
    steps = dict(run.changes)
    assert steps["Host settings: mounts"] == ["x99-1"]
    assert steps["Host settings: unmount disks and shares"] == ["x99-3"]
    assert run.err.count("x99-3: host.mounts: /mnt/a is no longer declared") == 1
    found["x99-1"].insert(0, ("def _obstacle", "mount /mnt/a: no disk has LABEL=a"))
    run = pyinfra(tmp_path, site, found, *plans.DRY)
    assert (run.code, run.errors[1]) == (1, "x99-1: host.mounts: /mnt/a: no disk has LABEL=a")
