"""The ports, the kubeconfig and the demo of a lab, without machines."""

import asyncio
import gc
import json
import socket
from functools import partial

import pytest

from homelab.artefacts import table
from homelab.site import load_site
from homelab_tools.lab import LabError, demo, deploy, hello, plan, ports, stored, workstation
from homelab_tools.lab import __main__ as command
from homelab_tools.lab.access import Settings
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.provider import open_lab
from homelab_tools.lab.shell import run
from homelab_tools.lab.twin import RACK
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.figures import BadRequests
from tests.unit.lab.test_lab_commands import no_lab  # noqa: F401


def lab_of(planes, workers, **more):
    settings = Settings("image", plan.machines(planes, workers), "bundle", **more)
    settings.write(Paths("lab").machines_file, {})
    return open_lab()


def pulls(words):
    return command.wants_pulls(command.parser().parse_args(words.split()))


def test_only_a_new_plain_lab_pulls():
    assert [pulls(""), pulls("up")] == [True, True]
    for words in (
        "--sealed",
        "up --sealed",
        "--sealed up",
        f"up --like {RACK}",
        "--daemon machine",
    ):
        assert not pulls(words), words


@pytest.mark.parametrize("before", [True, False])
def test_an_existing_lab_keeps_its_choice(before):
    lab_of(1, 1, pulls=before)
    assert (pulls("up"), pulls("up --sealed"), pulls("up --no-sealed")) == (before, False, True)


def test_a_port_is_on_loopback_and_stays_unless_it_is_taken():
    with ports.listen(0) as first:
        address, port = first.getsockname()
        with ports.listen(port) as second:
            assert second.getsockname()[1] != port
    with ports.listen(port) as again:
        assert again.getsockname() == (address, port) == ("127.0.0.1", port)


def test_an_answer_arrives_after_the_client_has_closed_its_half():
    async def answer(reader, writer):
        asked = await reader.read()
        gc.collect()
        writer.write(asked.upper())
        writer.close()

    async def ask():
        target, port = ports.listen(0), ports.listen(0)
        forward = partial(ports.forward, target.getsockname())
        async with (
            await asyncio.start_server(answer, sock=target),
            await asyncio.start_server(forward, sock=port),
        ):
            reader, writer = await asyncio.open_connection(*port.getsockname())
            writer.write(b"x" * 300_000)
            writer.write_eof()
            try:
                return await asyncio.wait_for(reader.read(), 60)
            finally:
                writer.close()

    assert asyncio.run(ask()) == b"X" * 300_000


def test_a_target_that_refuses_ends_the_clients_connection():
    async def ask(closed):
        port = ports.listen(0)
        async with await asyncio.start_server(partial(ports.forward, closed), sock=port):
            reader, writer = await asyncio.open_connection(*port.getsockname())
            try:
                return await asyncio.wait_for(reader.read(), 60)
            finally:
                writer.close()

    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        assert asyncio.run(ask(unused.getsockname())) == b""


def test_the_kubeconfig_is_private_and_follows_no_link(monkeypatch, tmp_path):
    lab = lab_of(1, 1)
    stored.write(lab.paths.state / ports.FILE, {"ports": {"api": 4711}})
    config = {"clusters": [{"cluster": {"server": "https://api.lab:8443"}}]}
    monkeypatch.setattr(deploy, "kubectl", lambda *_: json.dumps(config))
    monkeypatch.setattr("os.chown", lambda *_: None)
    monkeypatch.setattr("os.fchown", lambda *_: None)
    file = workstation.kubeconfig(lab)
    file.parent.mkdir()
    file.symlink_to(tmp_path / "other")
    workstation._write_kubeconfig(lab)
    assert not (tmp_path / "other").exists()
    assert file.stat().st_mode & 0o777 == 0o600
    assert (
        json.loads(file.read_text())["clusters"][0]["cluster"]["server"] == "https://127.0.0.1:4711"
    )
    assert workstation.summary(lab) == [f"kubectl: export KUBECONFIG={file}; kubectl get nodes"]


def test_a_workstation_without_kubectl_gets_that_of_the_bundle(tmp_path):
    site, bundle = load_site(RACK), tmp_path / "a bundle"
    source = bundle / table.path("kubectl", site.kubernetes.version)
    source.parent.mkdir(parents=True)
    source.write_text('#!/bin/sh\necho "$KUBECONFIG $*"')
    Settings("image", plan.machines(1, 1), str(bundle)).write(Paths("lab").machines_file, {})
    lab = open_lab()
    workstation._copy_kubectl(lab, site)
    said = run(["/bin/sh", "-c", workstation._kubectl_line(lab)], env={"PATH": "/nowhere"})
    assert said == f"{workstation.kubeconfig(lab)} get nodes\n"


def test_the_page_leaves_port_80_of_the_vip_free():
    site = load_site(RACK)
    site = site.replace(network=site.network.replace(load_balancer_range="10.0.0.5 - 10.0.0.9"))
    assert hello.address(site) == ("10.0.0.9", 80)
    assert hello.manifests(site)[-1]["spec"]["allocateLoadBalancerNodePorts"] is False
    plain = site.replace(network=site.network.replace(load_balancer_range=None))
    assert hello.address(plain) == (site.api.vip, 443)
    assert hello.manifests(plain)[-1]["spec"]["ports"][0]["nodePort"] == 30443


@pytest.mark.parametrize(
    ("size", "nodes", "victim"), [((3, 2), ["w2", "w1"], "w2"), ((3, 0), ["cp1", "cp3"], "cp3")]
)
def test_the_demo_cuts_a_node_with_a_replica(size, nodes, victim):
    assert demo.choose_victim(lab_of(*size), nodes) == victim


@pytest.mark.parametrize(("size", "nodes"), [((3, 1), ["w1"]), ((2, 0), ["cp1", "cp2"])])
def test_the_demo_spares_the_last_replica_and_the_quorum(size, nodes):
    with pytest.raises(LabError, match="needs two workers"):
        demo.choose_victim(lab_of(*size), nodes)


def test_the_demo_names_the_command_for_a_machine_that_is_off(monkeypatch):
    lab = lab_of(3, 2)
    monkeypatch.setattr(lab, "state", lambda name: "off" if name == "w2" else "up")
    with pytest.raises(LabError, match=r"w2 is off; \./nox -s lab -- start w2$"):
        demo.demo(lab)


def test_a_slow_answer_is_shown_as_bad():
    seen = [
        Attempt(0.2, 1.3, True, "", "w2"),
        Attempt(0.1, 0.2, True, "", "w1"),
        Attempt(0.3, 1, False),
    ]
    assert demo.line(7, seen) == "   7 s  w1  ✗   ✗"


def test_an_application_that_has_not_recovered_gets_no_figure():
    assert "first bad request to the last: 1.4 s" in demo.verdict("w2", BadRequests(200, 7, 1.4))
    assert "to the last" not in demo.verdict("w2", BadRequests(200, 7, 1.4, over=False))


def test_the_folder_of_a_labs_reports_is_private_and_the_users(monkeypatch, tmp_path):
    lab, given = lab_of(1, 1), []
    monkeypatch.setattr(deploy, "working_folder", lambda: tmp_path)
    monkeypatch.setenv("SUDO_UID", "1000")
    monkeypatch.setattr("os.geteuid", lambda: 0)
    monkeypatch.setattr("os.chown", lambda folder, *_, **__: given.append(folder))
    deploy.make_folder(lab)
    assert tmp_path / ".homelab/lab" in given
    assert (tmp_path / ".homelab/lab").stat().st_mode & 0o777 == 0o700
