"""The router page, and the evaluation of the ports that answer at the router's outer address."""

from __future__ import annotations

import json
import socket
from pathlib import Path

import pytest

from homelab.site import OpenPort
from homelab_tools import router
from tests.unit.site.example_site import changed, example

OPEN = [80, 443, 8443]


def test_open_ports_follow_from_the_port_table() -> None:
    assert router.open_to_world(example()) == {
        80: "haproxy",
        443: "haproxy",
        8443: "the API, on the VIP",
    }
    closed = router.closed_to_world(example())
    assert {22, 2379, 2380, 6443, 8404, 10250, 30080, 30443} <= closed.keys()
    assert not {*OPEN} & closed.keys()


def test_without_ingress_all_ports_are_closed() -> None:
    site = changed({"ingress": None})
    assert router.open_to_world(site) == {}
    assert 8443 in router.closed_to_world(site)
    assert "No DMZ host and no forwarded port" in router.page(site)


def test_the_page_keeps_dhcp_out_of_the_range_of_services() -> None:
    site = changed({"network.load_balancer_range": "192.168.10.200-192.168.10.239"})
    assert "leave out `192.168.10.200-192.168.10.239`" in router.page(site)
    site = changed({"network.external_ranges": ("192.168.10.240-192.168.10.249",)})
    assert "leave out `192.168.10.240-192.168.10.249`" in router.page(site)


def test_the_vip_as_dmz_host_needs_no_forwarded_port() -> None:
    said = router.page(changed({"ingress.dmz": None}))
    assert '- DMZ host ("exposed host"): `192.168.10.10` (the VIP).' in said
    assert "One forwarded port" not in said


def test_a_port_of_only_one_holder_may_be_open_or_closed() -> None:
    game = OpenPort(port="25565/tcp", sources=("world",), machines=("n2",))
    site = changed({"ingress.dmz": None, "network.ports": (game,)})
    assert router.judge_ports(site, OPEN) == router.judge_ports(site, [*OPEN, 25565]) == []


def test_the_page_lists_open_and_closed_ports() -> None:
    said = router.page(example())
    assert '- DMZ host ("exposed host"): `192.168.10.11` (n1).' in said
    assert "outer TCP `8443` to `192.168.10.10`, port `8443`" in said
    assert "  - `2379/tcp` etcd" in said
    assert "`192.168.10.14` (n4)" in said


@pytest.mark.parametrize(
    ("answered", "said"),
    [
        (OPEN, []),
        ([80, 443], ["8443/tcp (the API, on the VIP) does not answer"]),
        ([*OPEN, 22, 10250], ["22/tcp (sshd) answers, but must not", "10250/tcp (kubelet)"]),
    ],
)
def test_answering_ports_are_compared_with_the_site(answered: list[int], said: list[str]) -> None:
    found = router.judge_ports(example(), answered)
    assert len(found) == len(said)
    assert all(want in have for want, have in zip(said, found, strict=True))


def test_a_probe_from_inside_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert router.probe_router(example(), "192.168.10.1") == 2
    assert "192.168.10.1 is inside the node subnet" in capsys.readouterr().err


def test_a_probe_from_outside(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    asked: list[tuple[str, list[int]]] = []

    def answers(address: str, ports: list[int]) -> list[int]:
        asked.append((address, ports))
        return OPEN

    monkeypatch.setattr(router, "open_ports", answers)
    monkeypatch.setattr(router, "_source", lambda _: "203.0.113.9")
    file = "inventories/homelab.py"
    assert router.main([file, "--probe", "127.0.0.1"]) == 0
    ((address, ports),) = asked
    assert address == "127.0.0.1"
    assert {*OPEN, 22, 2379} <= {*ports}
    assert "443/tcp answers (haproxy)" in capsys.readouterr().out
    monkeypatch.setattr(router, "open_ports", lambda *_: [*OPEN, 2379])
    assert router.main([file, "--probe", "127.0.0.1"]) == 2
    assert "2379/tcp (etcd) answers, but must not" in capsys.readouterr().err
    assert router.main([file, "--probe", "127.0.0.1", "--json"]) == 2
    said = json.loads(capsys.readouterr().out)
    assert (said["dmz"], said["forwards"], said["open"]) == ("192.168.10.10", [], OPEN)
    assert (said["answered"], len(said["problems"])) == ([*OPEN, 2379], 1)


def test_exit_codes_and_output_of_the_command(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert router.main(["inventories/homelab.py"]) == 0
    assert capsys.readouterr().out.startswith("# The router of homelab")
    assert router.main(["inventories/none.py"]) == 2

    def unknown(_: str) -> str:
        raise socket.gaierror("no such name")

    monkeypatch.setattr(socket, "gethostbyname", unknown)
    assert router.main(["inventories/homelab.py", "--probe", "home.invalid"]) == 2
    assert "can't scan home.invalid" in capsys.readouterr().err
