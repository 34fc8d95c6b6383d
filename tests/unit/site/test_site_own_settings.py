"""The site's own upstream settings and ports: which are refused, the messages, and which are
accepted."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from homelab.site import OpenPort, Site, check
from homelab.site.lock import beside, read
from homelab.site.ports import addresses, ports
from homelab_tools import router
from homelab_tools.lab.paths import REPO
from tests.unit.site.cases import own_ports, own_settings
from tests.unit.site.cases.case import Case
from tests.unit.site.cases.own_settings import API, CILIUM, KUBELET, MANAGER, SCHEDULER
from tests.unit.site.example_site import changed

LOCK = read(beside(REPO / "inventories/homelab.py"))


def site(changes: dict[str, Any]) -> Site:
    return changed({"lock": LOCK, **changes})


def error_lines(changes: dict[str, Any]) -> list[str]:
    return [str(fault) for fault in check(site(changes), "site.py")]


@pytest.mark.parametrize("case", [*own_settings.CASES, *own_ports.CASES])
def test_each_mistake_is_one_error(case: Case) -> None:
    rule, field, changes = case
    assert [(f.rule, f.field) for f in check(site(changes), "")] == [(rule, field)]


SAID: list[tuple[str, str, Any, str]] = [
    (MANAGER, "node-monitor-grace-period", "1m",
     "is set by timings.node_grace_s; change that, and leave this out"),
    (API, "tls-cert-file", "/x",
     "is set by the toolkit: kubeadm sets it, and the cluster depends on it; leave it out"),
    (API, "--v", "2", "is no flag's name; write {\"v\": \"value\"}"),
    (API, "oidcIssuerUrl", "x", 'is no flag\'s name; write {"oidc-issuer-url": "value"}'),
    (API, "oidc-issuer", "x",
     'kube-apiserver 1.36.8 has no such setting; did you mean "oidc-issuer-url"?'),
    (API, "zzz", "x", "kube-apiserver 1.36.8 has no such setting; https://kubernetes.io/docs/reference/"
     "command-line-tools-reference/kube-apiserver/ has them all"),
    (API, "event-ttl", "1d", 'is not a duration; write it like "1h30m"'),
    (API, "max-requests-inflight", "many", 'is not a whole number; write it like "10"'),
    (KUBELET, "maxPods", "200", "is not a whole number; write it like 10"),
    (KUBELET, "imageGCHighThresholdPercent", 70, "does not fit: kubelet deletes images from "
     "70 % of the disk down to 80 %; set both, the low one below the high one, from 0 to 100"),
    (CILIUM, "debug.enabled", True, 'cilium 1.20.5 has no such setting; '
     'write {"debug": {"enabled": …}}'),
    (KUBELET, "evictionHard.memory.available", "5%", 'kubelet 1.36.8 has no such setting; '
     'write {"evictionHard": {"memory.available": …}}'),
    (CILIUM, "identityManagementMode", "x",
     'is not one of agent, operator, both; write it like "agent"'),
    (API, "enable-admission-plugins", "A,B", "leaves out NodeRestriction, which prevents kubelets "
     'from changing other nodes; write "NodeRestriction,A,B"'),
]  # fmt: skip


@pytest.mark.parametrize(("field", "name", "value", "said"), SAID)
def test_an_error_says_how_to_fix_it(field: str, name: str, value: Any, said: str) -> None:
    assert error_lines({field: {name: value}}) == [
        f"site.py: {field}[{name!r}] = {value!r}: {said}"
    ]


def test_cilium_settings_are_called_values_as_in_its_chart() -> None:
    """The name is probable, because there is ``kubelet_settings``."""
    (fault,) = error_lines({"kubernetes.cilium_settings": {"debug": {"enabled": True}}})
    assert fault.endswith('Kubernetes has no such key; did you mean "cilium_values"?')


def test_ssh_cannot_be_opened_to_the_world() -> None:
    (fault,) = error_lines({own_ports.PORTS: (OpenPort(port="22/tcp", sources=("world",)),)})
    assert "is sshd's port on n1; write the networks that may log in" in fault


GOOD: list[dict[str, Any]] = [
    {API: {"enable-admission-plugins": "PodNodeSelector,NodeRestriction", "v": "2"}},
    {API: {"enable-admission-plugins": "NodeRestriction,EventRateLimit",
           "admission-control-config-file": "/etc/kubernetes/pki/admission.yaml"}},
    {API: {"audit-log-maxage": "90"}, "kubernetes.audit_log": False},
    {API: {"encryption-provider-config": "/etc/kubernetes/pki/x"},
     "kubernetes.encrypt_secrets": False},
    {MANAGER: {"bind-address": "0.0.0.0"}, SCHEDULER: {"bind-address": "0.0.0.0"}},
    {KUBELET: {"containerLogMaxSize": "50Mi", "maxPods": 200}},
    {KUBELET: {"evictionHard": {"pid.available": "5%"}}},
    {KUBELET: {"systemReserved": {"cpu": "500m", "memory": "1.5Gi", "ephemeral-storage": "1e9"}}},
    {KUBELET: {"evictionSoft": {"memory.available": "1Gi"},
               "evictionSoftGracePeriod": {"memory.available": "1m30s"}}},
    {KUBELET: {"imageGCHighThresholdPercent": 70, "imageGCLowThresholdPercent": 60}},
    {KUBELET: {"cpuManagerPolicy": "static", "kubeReserved": {"cpu": "500m"}}},
    {KUBELET: {"evictionHard": {"nodefs.available": "0%", "memory.available": "0.5Gi"}}},
    {API: {"oidc-ca-file": "/etc/ssl/certs/x.pem", "disable-admission-plugins": "A,B"}},
    {KUBELET: {"reservedMemory": ({"numaNode": 0, "limits": {"memory": "1Gi"}},)}},
    {CILIUM: {"image": {"repository": "x"}, "nodeSelector": {"any/label": "x"}, "socketLB": None}},
    # the chart has no default for this value, so its schema does not contain it
    {CILIUM: {"loadBalancer": {"mode": "dsr"}}},
    {CILIUM: {"affinity": {"podAntiAffinity": None}, "extraConfig": {"anything": "x"}}},
    # the names of other minor versions are unknown here
    {API: {"of-tomorrow": "x"}, "kubernetes.version": "1.37.0",
     "lock": LOCK.replace(kubernetes="1.37.0")},
    {CILIUM: {"ofTomorrow": 1}, "lock": LOCK.replace(versions={"cilium": "1.21.0"})},
]  # fmt: skip


@pytest.mark.parametrize("changes", GOOD)
def test_valid_upstream_settings_are_accepted(changes: dict[str, Any]) -> None:
    assert error_lines(changes) == []


def test_types_are_checked_in_every_version() -> None:
    later = {"kubernetes.version": "1.37.0", "lock": LOCK.replace(kubernetes="1.37.0")}
    (fault,) = error_lines({KUBELET: {"maxPods": "200"}, **later})
    assert "is not a whole number" in fault


VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text() | st.integers(), inner),
    max_leaves=8,
)
NAMES = (
    st.sampled_from(
        ["hubble", "bpf", "evictionHard", "evictionSoft", "authentication", "v", "image"]
    )
    | st.text()
)


@given(st.sampled_from([API, KUBELET, CILIUM]), st.dictionaries(NAMES, VALUES))
def test_any_value_causes_errors_and_no_exception(field: str, values: Any) -> None:
    """Every error is a single line."""
    assert not any("\n" in fault for fault in error_lines({field: values}))


def test_an_open_port_is_in_the_table_of_its_machines() -> None:
    item = OpenPort(port="5000-5010/udp", sources=("subnet", "pods"), machines=("n2", "n4"))
    with_it = site({own_ports.PORTS: (item,)})
    on = {
        m.name: [p for p in ports(with_it, m) if p.span == (5000, 5010)] for m in with_it.machines
    }
    assert {name for name, found in on.items() if found} == {"n2", "n4"}
    (port,) = on["n2"]
    assert str(port) == "5000-5010/udp"
    assert port.sources == {"subnet", "pods"}
    assert addresses(with_it, "subnet") == ("192.168.10.0/24",)


def test_a_port_that_only_the_machine_uses_may_be_opened() -> None:
    """kube-scheduler's metrics, with a changed bind-address."""
    item = OpenPort(port="10259/tcp", sources=("pods",))
    assert error_lines({own_ports.PORTS: (item,), SCHEDULER: {"bind-address": "0.0.0.0"}}) == []


def test_a_port_that_is_open_to_the_world_is_reached_through_the_dmz_host() -> None:
    item = OpenPort(port="5000-5010/tcp", sources=("world",))
    with_it = site({own_ports.PORTS: (item,)})
    assert {5000, 5010} <= router.open_to_world(with_it).keys()
    assert not {5000, 5010} & router.closed_to_world(with_it).keys()
