"""Interfaces that Cilium would not find are named before the deploy."""

import json
from dataclasses import replace

import pytest

from deploys.preflight.cilium_device import cilium_device
from deploys.preflight.view import View
from tests.unit.documents.document_sites import rack
from tests.unit.preflight.patient import Patient
from tests.unit.preflight.surveys import sound

OWN = rack().machines[0]
MEMBER = {"site": "rack", "phase": "member"}


def found(site, survey):
    surveys = sound(site) | {OWN.name: survey}
    return list(cilium_device(View(site, site.machines[0], survey, surveys)))


def test_a_foreign_bridge_needs_the_printed_devices(machine):
    machine.does(f"ip link add br7 type bridge; ip address add {OWN.address}/24 dev br7")
    site = rack().replace(machines=(OWN.replace(network="foreign"), *rack().machines[1:]))
    survey = Patient(machine).survey()
    (problem,) = found(site, survey)
    assert problem.fatal
    assert [one.fatal for one in found(site, replace(survey, claim=MEMBER))] == [False]
    values = json.loads(f"{{{problem.fix.partition(': ')[2].rstrip('.')}}}")
    assert values == {"devices": ["bond0", "br7"]}
    assert not found(site.replace(kubernetes=site.kubernetes.replace(cilium_values=values)), survey)


@pytest.mark.parametrize(("change", "port"), [({"vlan": 7}, "bond0.7"), ({"bridge": "br0"}, "br0")])
def test_a_member_whose_address_moves_gets_a_warning(change, port):
    site = rack(network=rack().network.replace(**change))
    new = replace(sound(site)[OWN.name], addresses={OWN.address: "bond0"}, below={"bond0": ["a"]})
    member = replace(new, claim=MEMBER)
    assert found(site, new) == found(rack(), member) == []
    (problem,) = found(site, member)
    assert (problem.value, problem.fatal) == (f"its address moves from bond0 to {port}", False)


def on_a_foreign_bridge(**kubernetes):
    site = rack().replace(
        machines=(OWN.replace(network="foreign"), *rack().machines[1:]),
        kubernetes=rack().kubernetes.replace(**kubernetes),
    )
    return site, replace(sound(site)[OWN.name], addresses={OWN.address: "br7"}, bridges=("br7",))


@pytest.mark.parametrize(
    ("devices", "warned"),
    [
        (["bond0"], True),
        (["br"], True),
        (["!br7", "br+"], True),
        (["br+", "!br7"], False),
        ("bond0 br7", False),
        ("bond0,br7", False),
    ],
)
def test_the_owners_list_must_select_the_interface(devices, warned):
    problems = found(*on_a_foreign_bridge(cilium_values={"devices": devices}))
    assert [('"br7"' in one.fix, one.fatal) for one in problems] == [(True, False)] * warned


def test_beside_kube_proxy_only_some_features_need_a_device():
    assert not found(*on_a_foreign_bridge(kube_proxy=True))
    assert found(*on_a_foreign_bridge(kube_proxy=True, wireguard=True))


def test_a_member_keeps_kube_proxy_until_its_bridge_is_listed():
    site, survey = on_a_foreign_bridge()
    (problem,) = found(site, replace(survey, claim=MEMBER, kube_proxy=True))
    assert problem.fatal
