"""HAProxy's configuration, tested with the real HAProxy."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from deploys.balancer.documents import readiness
from deploys.balancer.documents.balancer import CONFIG, SOCKET, haproxy
from homelab.site import derived
from homelab.site.model import Ingress, Machine, Site
from tests.unit.documents.document_sites import (
    lab,
    rack,
    run_check,
    text,
)

BALANCERS = [(site, m) for site in (lab(), rack()) for m in derived.balancers(site)]
NAMES = [m.name for _, m in BALANCERS]


@pytest.mark.parametrize(("site", "machine"), BALANCERS, ids=NAMES)
def test_haproxy_accepts_its_configuration(site: Site, machine: Machine, tmp_path: Path) -> None:
    assert run_check(haproxy(site, machine), tmp_path) == ""


def test_the_backends_are_the_control_planes() -> None:
    for site, port in ((lab(), 8443), (rack(), 6443)):
        machine = derived.balancers(site)[-1]
        config = text(haproxy(site, machine), CONFIG)
        assert f"\n    bind :{port}\n" in config
        backend = config.partition("\nbackend api\n")[2].partition("\n\n")[0]
        servers = re.findall(r"^    server (\S+) (\S+) ", backend, re.M)
        assert servers == [(m.name, f"{m.address}:6443") for m in derived.control_planes(site)]


def test_only_the_dmz_host_accepts_traffic_from_the_internet() -> None:
    for site in (lab(), rack()):
        for machine in derived.balancers(site):
            config = text(haproxy(site, machine), CONFIG)
            assert site.ingress
            assert ("bind :443\n" in config) == (machine.name == site.ingress.dmz)
            if "bind :443\n" in config:
                for node in derived.nodes(site):
                    assert f"server {node.name} {node.address}:30443 track " in config


@pytest.mark.parametrize("dmz", [None, lab().api.vip])
def test_each_balancer_can_be_the_dmz_host_and_prefers_its_own_node_port(dmz, tmp_path):
    site = lab().replace(ingress=Ingress(dmz=dmz))
    for machine in derived.balancers(site):
        layer = haproxy(site, machine)
        assert run_check(layer, tmp_path / machine.name) == ""
        servers = re.findall(r"server (\S+) \S+:30443 track ", text(layer, CONFIG))
        assert servers[0] == machine.name
        assert sorted(servers) == sorted(node.name for node in derived.nodes(site))


def test_only_a_gateway_that_expects_it_gets_the_clients_addresses() -> None:
    for site, backends in ((lab(), 0), (rack(), 4)):
        config = "".join(text(haproxy(site, m), CONFIG) for m in derived.balancers(site))
        assert config.count(" send-proxy-v2\n") == backends


def test_only_root_can_use_haproxys_admin_socket() -> None:
    config = text(haproxy(lab(), lab().machines[0]), CONFIG)
    assert f"stats socket {SOCKET} mode 600" in config
    assert re.findall(r"bind +([\d.]+)", config) == ["127.0.0.1"]
    assert "stats enable" not in config


def test_the_behaviour_without_quorum_depends_on_the_site() -> None:
    site = lab()
    assert readiness.readiness_path(site) == "/readyz"
    opened = site.replace(api=site.api.replace(without_quorum="open"))
    assert readiness.readiness_path(opened) == "/livez?exclude=etcd"
    config = text(haproxy(opened, opened.machines[0]), CONFIG)
    assert "uri /livez?exclude=etcd ver" in config
    assert "/readyz" not in config
    assert "self-etcd" not in config


def test_a_dead_backend_is_out_within_two_seconds_by_default() -> None:
    timing = lab().timings
    worst = timing.check_ms + timing.check_timeout_ms * 2 + timing.check_ms // 2
    assert timing.check_fall == 2
    assert worst < 2000


def test_only_a_silence_of_two_seconds_takes_a_backend_out() -> None:
    timing = lab().timings
    lost = 1 - 0.95**2  # one packet in twenty, in either direction
    tries = 1800_000 / timing.reach_ms * 6  # the tries of three balancers in half an hour
    assert lost**timing.reach_fall * tries < 0.01
    worst = timing.reach_ms + timing.reach_fall * timing.reach_ms
    assert worst + (timing.reach_fall - 1) * timing.reach_ms // 3 < 2000
    adverts = 1800_000 / timing.advert_ms * 2
    assert 0.05**timing.advert_fall * adverts < 0.01
    assert timing.advert_fall * timing.advert_ms + timing.advert_ms < 1000
