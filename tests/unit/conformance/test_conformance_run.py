"""What is started, on a rack and in a lab."""

import json
import re
import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from homelab.installation import PACKAGES
from homelab.site.inventory import load_inventory
from homelab_tools import kubeconfig
from homelab_tools.cli.verify import command
from homelab_tools.conformance import run
from homelab_tools.conformance.programs import Programs
from homelab_tools.conformance.selections import HARMLESS, SELECTIONS, Selection
from homelab_tools.lab import LabError, conformance

CAPTURES = Path(__file__).with_name("captures")
RACK = PACKAGES / "inventories/homelab.py"


def test_a_harmless_name_selects_no_longer_name():
    options = SELECTIONS["harmless"].options()
    focus = re.compile("|".join(one.removeprefix("--focus=") for one in options[1:]))
    assert all(focus.search(f"suite {name} [Conformance]") for name in HARMLESS)
    assert not any(focus.search(f"suite {name} and more [Conformance]") for name in HARMLESS)


def test_a_machine_with_a_declared_taint_does_not_hold_up_the_tests():
    site = load_inventory(RACK)
    last = site.machines[-1].replace(taints=("gpu=yes:NoSchedule", "a.example/b:NoExecute"))
    site = site.replace(machines=(*site.machines[:-1], last))
    tests = run.Tests(site, Programs(Path("t"), Path("g"), Path("k")), Path("admin.conf"))
    words = tests.command(Selection(), 4, Path("out"))
    assert f"--non-blocking-taints=a.example/b,gpu,{run.CONTROL_PLANE}" in words


def test_verify_fails_if_ginkgo_ran_other_tests_than_it_asked_for(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOMELAB_INVENTORY_IN_USE", "")
    monkeypatch.setattr(kubeconfig, "fetch", lambda site: tmp_path / ".homelab/rack/admin.conf")
    shutil.copy(CAPTURES / "good.json", tmp_path)
    for name in ("e2e.test", "ginkgo", "kubectl"):
        Path(name).touch(0o755)
    script = 'for a; do case $a in --output-dir=*) cp good.json "${a#*=}/report.json";; esac; done'
    Path("ginkgo").write_text(f'#!/bin/sh\necho "$@"\n{script}\n')
    words = ["-i", str(RACK), "--json", "--programs", "."]
    done = CliRunner().invoke(command, words, standalone_mode=False, catch_exceptions=False)
    found = json.loads(done.stdout)
    assert (done.return_value, found["passed"]) == (1, False)
    assert HARMLESS[0] in found["trouble"]
    assert Path(found["log"]).read_text().count("--focus=") == len(HARMLESS)


def test_the_lab_takes_only_the_images_that_it_has_a_recipe_for():
    listed = """registry.k8s.io/e2e-test-images/perl:5.26
        gcr.io/k8s-authenticated-test/agnhost:2.6
        registry.k8s.io/pause:3.10.2
        registry.k8s.io/e2e-test-images/agnhost:2.55
    """
    assert conformance.needed(listed) == ["e2e-test-images/agnhost:2.55", "pause:3.10.2"]
    with pytest.raises(LabError, match="lists none"):
        conformance.needed("unknown flag")


def test_a_lab_with_a_way_out_is_refused():
    lab = SimpleNamespace(machines=tuple, machines_own=True)
    with pytest.raises(LabError, match="way out"), conformance.prepared(lab, load_inventory(RACK)):
        pass
