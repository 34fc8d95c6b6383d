"""Installed programs: a changed file is reported, a file that was only copied is not."""

from __future__ import annotations

from dataclasses import replace

import pytest

from deploys.runtime.drift.artefacts import findings
from facts.runtime.artefacts import ArtefactFile, Artefacts
from homelab.artefacts.artefact import Artefact, Install
from homelab.drift.finding import Finding
from homelab_tools.drift.catalogue import RULES
from tests.unit.drift.drift_views import member, view

SHA, OTHER = "a" * 64, "b" * 64
BIN, PLUGIN = "/usr/local/bin/kubelet", "/opt/cni/bin/bridge"
KUBELET = Artefact("kubelet", "1.0", "x/kubelet", "binary", install=(Install("", BIN),))
PLUGINS = Artefact("cni", "1.1", "x/cni.tgz", "archive", install=(Install("", "/opt/cni/bin"),))
CRICTL = Artefact("crictl", "1.2", "x/c.tgz", "archive", install=(Install("crictl", "/c"),))
AT = "1795500000.123456789"


def stat(path: str, inode: int = 7, at: str = AT) -> str:
    return f"{path} {inode} 100 {at} {at}"


def file(path: str, **changes: object) -> ArtefactFile:
    return replace(ArtefactFile(path, stat(path), 0o755, "root", "root"), **changes)  # type: ignore[arg-type]


STAMPS = {
    "kubelet": (SHA, stat(BIN)),
    "cni": (SHA, stat(PLUGIN)),
    "crictl": (SHA, stat("/c")),
    "kubelet.new": (OTHER[:9],),  # the remains of a killed deploy
}
FILES = {path: file(path) for path in (BIN, PLUGIN, "/c")}
WELL = Artefacts(files=FILES, stamps=STAMPS)


def found(read: Artefacts | None) -> list[Finding]:
    seen = view({"w1": {"artefacts": read}})
    observed = replace(
        seen.machine("w1"), artefacts=tuple((a, SHA) for a in (KUBELET, PLUGINS, CRICTL))
    )
    result = list(findings(seen, observed))
    assert {finding.rule for finding in result} <= set(RULES)
    return result


def with_file(path: str, **changes: object) -> Artefacts:
    return replace(WELL, files={**FILES, path: file(path, **changes)})


def with_stamp(name: str, *lines: str) -> Artefacts:
    return replace(WELL, stamps={**STAMPS, name: lines})


def without(path: str) -> Artefacts:
    return replace(WELL, files={p: f for p, f in FILES.items() if p != path})


NEW = {"stat": stat(BIN, 8, "1795500099.5")}
CASES: list[tuple[str, Artefacts | None, list[tuple[str, str, str]]]] = [
    ("as it was put there", WELL, []),
    ("a copy of the same bytes", with_file(BIN, **NEW, sha256=SHA), []),
    ("other bytes", with_file(BIN, **NEW, sha256=OTHER), [("artefact.content", BIN, "drift")]),
    ("gone", without(BIN), [("artefact.missing", BIN, "drift")]),
    ("a plugin that was written to", with_file(PLUGIN, stat=stat(PLUGIN, 9), sha256=OTHER),
     [("artefact.content", PLUGIN, "drift")]),
    ("a plugin that is gone", without(PLUGIN), [("artefact.missing", PLUGIN, "drift")]),
    ("a member that is gone", without("/c"), [("artefact.missing", "/c", "drift")]),
    ("others may write", with_file(BIN, mode=0o777), [("access.mode", BIN, "drift")]),
    ("another's", with_file("/c", owner="games"), [("access.mode", "/c", "drift")]),
    ("the site declares another version", with_stamp("kubelet", OTHER, stat(BIN)),
     [("artefact.version", "kubelet", "not-yet-applied")]),
    ("never put there", replace(without(BIN), stamps={**STAMPS, "kubelet": ()}),
     [("artefact.version", "kubelet", "not-yet-applied")]),
    ("no record of the same bytes",
     replace(with_file(BIN, **NEW, sha256=SHA), stamps={**STAMPS, "kubelet": ()}), []),
    ("an archive whose files were not recorded yet", with_stamp("cni", SHA),
     [("artefact.version", "cni", "not-yet-applied")]),
    ("nothing was read", Artefacts(unread={"artefacts": "it broke"}), []),
    ("nobody asked", None, []),
]  # fmt: skip


@pytest.mark.parametrize(("read", "expected"), [c[1:] for c in CASES], ids=[c[0] for c in CASES])
def test_findings_for_programs(
    read: Artefacts | None, expected: list[tuple[str, str, str]]
) -> None:
    assert [(f.rule, f.subject, f.kind) for f in found(read)] == expected


def test_the_time_of_the_change_is_the_ctime() -> None:
    (finding,) = found(with_file(BIN, **NEW, sha256=OTHER))
    assert finding.since is not None
    assert finding.since.timestamp() == 1795500099.5
    assert (finding.expected, finding.actual) == (f"sha256 {SHA[:12]}", f"sha256 {OTHER[:12]}")


@pytest.mark.parametrize("stamp", [SHA, OTHER])
def test_a_runtime_that_runs_its_old_program_is_one_finding(stamp) -> None:
    site = view().site
    locked = site.lock.versions["containerd"]
    runtime = Artefact("containerd", locked, "x/c.tgz", "archive", install=(Install("c", "/c"),))

    def actual(runs):
        survey, read = member(site, runtimes=runs), with_stamp("containerd", stamp, stat("/c"))
        seen = view({"w1": {"artefacts": read, "survey": survey}})
        observed = replace(seen.machine("w1"), artefacts=((runtime, SHA),))
        return [finding.actual for finding in findings(seen, observed)]

    pending = ["another version"] * (stamp != SHA)
    assert actual({"containerd": "1.7.0"}) == (pending or ["installed, but 1.7.0 still runs"])
    assert actual({"containerd": locked}) == actual({}) == pending


@pytest.mark.parametrize("name", ["cri-o", "crio"], ids=["archive", "built"])
def test_an_old_cri_o_is_found_by_either_name(name) -> None:
    site = view().site
    site = site.replace(kubernetes=site.kubernetes.replace(runtime="cri-o"))
    runtime = Artefact(name, "1.36.3", "x/c.tgz", "archive", install=(Install("c", "/c"),))
    survey, read = member(site, runtimes={"crio": "1.35.0"}), with_stamp(name, SHA, stat("/c"))
    seen = view({"w1": {"artefacts": read, "survey": survey}}, site)
    (finding,) = findings(seen, replace(seen.machine("w1"), artefacts=((runtime, SHA),)))
    assert finding.actual == "installed, but 1.35.0 still runs"
