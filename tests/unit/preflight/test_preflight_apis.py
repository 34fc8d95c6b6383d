"""An upgrade is refused if the new version lacks an API that is in use.

The metrics are those of a real API server 1.36.4.
"""

from __future__ import annotations

from dataclasses import replace

import pytest

from deploys.preflight.conditions import problems
from facts.preflight.listeners import Listener
from facts.preflight.survey import parse, script
from tests.unit.operations.sandbox import Machine
from tests.unit.preflight.surveys import sound
from tests.unit.preflight.test_preflight_upgrade import MEMBER, PLANES, declared

METRIC = "apiserver_requested_deprecated_apis"
METRICS = f"""\
# HELP {METRIC} [STABLE] Gauge of deprecated APIs that have been requested, broken out by API group.
# TYPE {METRIC} gauge
{METRIC}{{group="",removed_release="",resource="endpoints",subresource="",version="v1"}} 1
{METRIC}{{group="coordination.k8s.io",removed_release="1.39",resource="leasecandidates",\
subresource="",version="v1beta1"}} 1
{METRIC}{{group="networking.k8s.io",removed_release="1.37",resource="servicecidrs",\
subresource="",version="v1beta1"}} 1
{METRIC}{{group="networking.k8s.io",removed_release="1.37",resource="ipaddresses",\
subresource="",version="v1beta1"}} 1
apiserver_request_total{{code="200"}} 1
"""
REFUSED = "The connection to the server 127.0.0.1:6443 was refused"


def refused(
    machine: Machine, wanted: str, answer: str, listens: bool = True, other: str = "1.36.4"
) -> list[str]:
    """The problems of an upgrade from 1.36.4, with this answer of kubectl. ``other`` is the version
    of the other API server."""
    image = "    image: registry.k8s.io/kube-apiserver:v1.36.4\n"
    machine.write("/etc/kubernetes/manifests/kube-apiserver.yaml", image)
    machine.program("kubectl", f"#!/bin/sh\n{answer}\n")
    machine.program("ss", "#!/bin/sh\n[ -e /run/stopped ] || echo 'LISTEN 0 4096 *:6443 *:*'\n")
    site = declared(wanted)
    found = parse(machine.does(script("", int(wanted.split(".")[1]))).splitlines())
    surveys = {name: replace(sound(site)[name], claim=MEMBER, encrypts="5") for name in PLANES}
    surveys["cp1"].runs = found.runs
    surveys["cp1"].dropped, surveys["cp1"].no_metrics = found.dropped, found.no_metrics
    surveys["cp1"].listens += [Listener("tcp", "*", 6443, ("kube-apiserver",))] * listens
    surveys["cp2"].runs = {"kube-apiserver": other}
    return [str(p) for p in problems(site, surveys) if p.condition.startswith("API")]


def test_an_api_that_the_new_version_lacks(machine: Machine) -> None:
    assert refused(machine, "1.37.2", f"cat <<'END'\n{METRICS}END") == [
        f"cp1: API in use: networking.k8s.io/v1beta1 {resource}, which Kubernetes 1.37.2 does not "
        "have. Declare 1.36.4 again, switch this API off in runtime-config, and deploy that first."
        for resource in ("ipaddresses", "servicecidrs")
    ]


def test_an_upgrade_that_has_begun_goes_on(machine: Machine) -> None:
    assert refused(machine, "1.37.2", f"cat <<'END'\n{METRICS}END", other="1.37.2") == []


def test_a_patch_release_needs_no_answer(machine: Machine) -> None:
    assert refused(machine, "1.36.6", "exit 1") == []


@pytest.mark.parametrize("listens", [True, False], ids=["it hangs", "it does not run"])
def test_no_answer_counts_only_if_the_api_server_runs(machine: Machine, listens: bool) -> None:
    """One that does not run has forgotten all requests; the deploy starts it before the upgrade."""
    found = refused(machine, "1.37.2", f"echo '{REFUSED}' >&2; exit 1", listens)
    said = (
        f"cp1: APIs in use: this machine's API server did not name them: {REFUSED}. "
        "Run the same command again when it is ready."
    )
    assert found == [said] * listens


@pytest.mark.parametrize(("times", "said"), [(3, "API in use: networking"), (99, "(Forbidden)")])
def test_an_api_server_that_is_starting_is_asked_again(machine, times, said):
    machine.program("sleep", "#!/bin/sh\n")
    answer = f"""echo >>/run/calls
if [ $(wc -l </run/calls) -le {times} ]; then
    echo 'Error from server (Forbidden): forbidden: User "kubernetes-admin"' >&2; exit 1
fi
cat <<'END'
{METRICS}END"""
    assert said in refused(machine, "1.37.2", answer)[0]


def test_an_api_server_that_stops_during_the_survey_needs_no_answer(machine):
    assert refused(machine, "1.37.2", f"echo '{REFUSED}' >&2; : >/run/stopped; exit 1") == []
