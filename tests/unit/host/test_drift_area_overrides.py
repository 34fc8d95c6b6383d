"""Files with which somebody changes units of systemd or flags of kubelet."""

from __future__ import annotations

import subprocess
from dataclasses import replace
from pathlib import Path

from deploys.host.drift.overrides import KNOWN, findings
from facts.host import overrides as facts
from homelab.documents.document import Document, Layer
from tests.unit.drift.drift_views import view
from tests.unit.facts.fact_captures import capture

OURS = "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf"


def found(capture_name: str) -> list[tuple[str, str, str]]:
    read = facts.parse(capture(capture_name))
    lab = facts.parse(capture("overrides-lab"))
    paths = {f.path for f in (*(lab.files or ()), *(lab.starting or ()))}
    layer = Layer("kubelet", tuple(Document(path, "") for path in sorted(paths)))
    seen = view({"cp1": {"overrides": read}})
    observed = replace(seen.machine("cp1"), layers=(layer,))
    return [(f.rule, f.subject, f.actual) for f in findings(seen, observed)]


def test_the_deploys_files_are_declared() -> None:
    assert OURS in {f.path for f in facts.parse(capture("overrides-lab")).files or ()}
    assert found("overrides-lab") == []


def test_without_a_survey_no_file_counts_as_undeclared():
    """The deploy's own files are then unknown, and the fix would delete kubelet's unit."""
    seen = view({"cp1": {"survey": None, "overrides": facts.parse(capture("overrides-lab"))}})
    assert list(findings(seen, seen.machine("cp1"))) == []


def test_manual_overrides_are_reported() -> None:
    assert found("overrides-bad-day") == [
        ("host.unit-override", "/etc/systemd/system/containerd.service.d/mine.conf", "there"),
        ("access.starting", "/etc/cron.d/mine", "there"),
        ("access.preload", "/etc/ld.so.preload", "there"),
        ("image.registry", "/etc/containerd/certs.d/docker.io/hosts.toml", "there"),
        ("kubelet.extra-args", "/etc/default/kubelet", "--v=6"),
    ]


def test_files_of_packages_and_of_drifts_timer_are_accepted() -> None:
    """These files are not in the file list of any package."""
    paths = (*KNOWN, "/etc/cron.d/popularity")
    there = tuple(facts.UnitFile(path, 0.0) for path in paths)
    seen = view({"cp1": {"overrides": facts.Overrides(files=(), starting=there)}})
    assert [f.subject for f in findings(seen, seen.machine("cp1"))] == ["/etc/cron.d/popularity"]


def test_no_other_environment_variable_of_kubelet_leaves_the_machine(tmp_path: Path) -> None:
    file = tmp_path / "kubelet"
    file.write_text("HTTPS_PROXY=http://ann:s3cret@proxy.lan\nKUBELET_EXTRA_ARGS=--v=6\n")
    command = facts.UnitOverrides().command().replace(facts.DEFAULTS, str(file))
    done = subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=True)
    assert "s3cret" not in done.stdout
    assert facts.parse(done.stdout.splitlines()).kubelet_args == "--v=6"
