"""The failover service's files: who gets them, that they run alone, and their removal."""

import json
from dataclasses import replace

import pytest

from deploys.failover.documents import (
    MODULES,
    PROGRAM,
    REMAINS,
    SERVICE,
    SETTINGS,
    failover,
    runs_on,
    settings,
)
from deploys.failover.programs.settings import Settings
from deploys.subjects import SUBJECTS
from facts.layer import Layers, differences, parse
from homelab.documents.job import UNITS
from homelab_tools.drift.layer_files import findings
from operations.layer import apply_script, pack_documents
from tests.unit.deploys.test_deploys_layers import run_of
from tests.unit.documents.document_sites import lab, rack
from tests.unit.drift.drift_views import view

ON = lab()
OFF = ON.replace(kubernetes=ON.kubernetes.replace(fast_failover=False))
PLANE, WORKER = ON.machines[0], ON.machines[-1]
LAYER = failover(ON, PLANE)
WATCH = f"{MODULES}/deploys/failover/programs/watch.py"
LINK = f"{UNITS}/multi-user.target.wants/{SERVICE}"
# The service's state is in /state. The file /killed ends a run when it stops the service.
SYSTEMCTL = f"""#!/bin/sh
state=$(cat /state 2>/dev/null || echo inactive)
case "$*" in
*"enable --no-reload"*) mkdir -p $(dirname {LINK}); ln -sf {UNITS}/{SERVICE} {LINK} ;;
restart*) echo active >/state ;;
stop*) [ -e /killed ] || rm -f /state ;;
is-active*) echo $state ;;
show*) printf 'Id={SERVICE}\\nActiveState=%s\\nUnitFileState=enabled\\n' $state ;;
esac
"""


@pytest.fixture
def installed(machine):
    machine.program("systemctl", SYSTEMCTL)
    machine.does(apply_script(LAYER), pack_documents(LAYER.documents))
    return machine


def state_of(machine, layer):
    return parse(machine.does(Layers().command([layer])).splitlines())[layer.name]


def drift(machine, site):
    (layer,) = (
        one for one in SUBJECTS.machine_layers(run_of(site), PLANE) if one.name == "failover"
    )
    seen = view({"cp1": {"layers": {"failover": state_of(machine, layer)}}})
    observed = replace(seen.machine("cp1"), layers=(layer,))
    return {(one.rule, one.subject) for one in findings(seen, observed)}


@pytest.mark.parametrize(
    ("site", "names"),
    [
        (ON, ["cp1", "cp2", "cp3"]),
        (OFF, []),
        (ON.replace(machines=(PLANE, WORKER)), ["cp1"]),
        (ON.replace(machines=(PLANE,)), []),
        (ON.replace(machines=(PLANE, WORKER.replace(roles=("balancer",)))), []),
    ],
)
def test_control_planes_with_another_node_get_the_service_and_python(site, names):
    assert [one.name for one in site.machines if failover(site, one) != REMAINS] == names
    for one in site.machines:
        assert ("python3" in SUBJECTS.needed_packages(site, one, True)) == runs_on(site, one)


@pytest.mark.parametrize(("reach_ms", "pace_s"), [(20, 0.1), (150, 0.15), (500, 0.5)])
def test_the_settings_name_separate_balancers_and_limit_the_pace(reach_ms, pace_s):
    site = rack().replace(timings=rack().timings.replace(reach_ms=reach_ms))
    found = settings(site, site.machines[1])
    assert ("balancer",) in [one.roles for one in site.machines]
    assert found.addresses == {one.name: one.address for one in site.machines}
    assert (found.machine, found.pace_s) == (site.machines[1].name, pace_s)
    assert found.planes == [one.name for one in site.machines[:3]]


def test_the_installed_program_runs_without_the_repository(installed):
    assert Settings(**json.loads(installed.does(f"cat {SETTINGS}"))) == settings(ON, PLANE)
    installed.does(f"echo 'Watch.run = lambda w: print(w.settings.machine)' >>{WATCH}")
    assert installed.does(PROGRAM) == "cp1\n"
    assert installed.does(f"find {MODULES} -name __pycache__") == ""


def test_a_missing_module_is_refused_before_any_file_is_installed(machine):
    machine.program("systemctl", SYSTEMCTL)
    files = tuple(one for one in LAYER.documents if not one.path.endswith("/votes.py"))
    said = machine.sh(apply_script(replace(LAYER, documents=files)), pack_documents(files))
    assert "No module named 'deploys.fencing.programs.votes'" in said.err
    assert (said.code, machine.sh(f"test -e {MODULES}").code) == (1, 1)


def test_drift_reports_a_stopped_service_and_an_edited_module(installed):
    assert drift(installed, ON) == set()
    installed.does(f"systemctl stop {SERVICE}; echo '# mine' >>{WATCH}")
    assert drift(installed, ON) == {("failover.unit", SERVICE), ("failover.file", WATCH)}


def test_drift_reports_the_remains_until_a_deploy_has_removed_them(installed):
    paths = (LINK, f"{UNITS}/{SERVICE}", PROGRAM, MODULES)
    files = {("failover.remains", path) for path in paths}
    assert drift(installed, OFF) == {*files, ("failover.live", "failover")}
    installed.does(apply_script(REMAINS), pack_documents(()))
    assert drift(installed, OFF) == set()
    assert (
        installed.does(f"find /usr/local/lib {UNITS} ! -type d; systemctl is-active")
        == "inactive\n"
    )


@pytest.mark.parametrize("state", ["active", "activating"])
def test_a_removal_that_has_left_the_service_running_is_repeated(installed, state):
    installed.does(f"touch /killed; echo {state} >/state")
    assert installed.sh(apply_script(REMAINS), pack_documents(())).code == 1
    assert differences(REMAINS, state_of(installed, REMAINS))
    installed.does("rm /killed")
    installed.does(apply_script(REMAINS), pack_documents(()))
    assert not differences(REMAINS, state_of(installed, REMAINS))
