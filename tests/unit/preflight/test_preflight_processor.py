"""Preflight warns of a processor on which many images don't start."""

from dataclasses import replace

import pytest

from deploys.preflight.conditions import problems
from tests.unit.documents.document_sites import lab
from tests.unit.preflight.patient import with_apt
from tests.unit.preflight.surveys import sound

KVM64 = "flags\t\t: fpu sse sse2 pni cx16 hypervisor lahf_lm"


@pytest.mark.parametrize(
    ("cpuinfo", "lacks"),
    [
        (KVM64, ["popcnt", "sse4_1", "sse4_2", "ssse3"]),
        (f"{KVM64} ssse3 sse4_1 sse4_2 popcnt", []),
        ("Features\t: fp asimd", []),
    ],
)
def test_the_survey_reads_the_flags(machine, cpuinfo, lacks):
    machine.write("/tmp/cpuinfo", f"processor\t: 0\n{cpuinfo}\n")
    machine.does("mount --bind /tmp/cpuinfo /proc/cpuinfo")
    assert with_apt(machine).survey().cpu_lacks == lacks


@pytest.mark.parametrize("is_vm", [True, False])
def test_the_warning_names_the_hypervisor_only_for_a_vm(is_vm):
    surveys = sound(lab())
    surveys["w1"] = replace(surveys["w1"], cpu_lacks=["popcnt"], is_vm=is_vm)
    (found,) = (one for one in problems(lab(), surveys) if one.condition == "processor")
    assert (found.machine, found.fatal) == ("w1", False)
    assert "x86-64-v2 (popcnt)" in str(found)
    assert ("type host" in str(found)) == is_vm
