"""The relay for pulls reaches the internet, and neither the workstation nor its LAN."""

import json
import sys

import pytest

from homelab_tools.lab.paths import REPO
from homelab_tools.lab.shell import run
from tests.unit.lab import pulls_in_sandbox
from tests.unit.operations.sandbox import Sandbox, tool

REFUSED = "TLSV1_UNRECOGNIZED_NAME"


@pytest.fixture(scope="module")
def seen(tmp_path_factory):
    """The answer for each name, and the relay's log. Only the router's certificate is wrong."""
    folder, hosts = tmp_path_factory.mktemp("pulls"), pulls_in_sandbox.HOSTS
    names = ",".join(f"DNS:{name}" for name in hosts if name != "router.test")
    run([tool("openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
         "-nodes", "-subj", "/CN=test", "-addext", f"subjectAltName={names}",
         "-out", "tls.crt", "-keyout", "tls.key"], cwd=folder)  # fmt: skip
    (folder / "hosts").write_text(
        "".join(f"{address} {name}\n" for name in hosts for address in hosts[name].split())
    )
    with Sandbox(folder / "sandbox") as sandbox:
        said = sandbox.run(
            "env",
            "-C",
            str(folder),
            f"PYTHONPATH={REPO}",
            sys.executable,
            pulls_in_sandbox.__file__,
        )
    assert said.code == 0, said.err
    *log, answers = said.out.splitlines()
    return json.loads(answers), dict(line.split(": ", 1) for line in log)


def test_a_public_server_is_reached(seen):
    assert seen[0]["registry.test"] == 60_001


def test_the_next_address_of_a_name_is_tried(seen):
    assert seen[0]["two.test"] == 60_001


@pytest.mark.parametrize(
    ("name", "why"),
    [("neighbour", "route 12.0.0.0/24"), ("self", "has the route"), ("vpn", "route 13.0.0.0/8"),
     ("private", "a private address"), ("loopback", "a private address")],
)  # fmt: skip
def test_the_workstation_and_its_networks_are_refused(seen, name, why):
    answers, log = seen
    assert answers[f"{name}.test"] == REFUSED
    assert why in log[f"{name}.test"]


def test_the_routers_page_at_its_public_address_is_refused(seen):
    answers, log = seen
    assert answers["router.test"] == REFUSED
    assert "certificate verify failed" in log["router.test"]


@pytest.mark.parametrize("name", ["unknown.test", "offline", "", "a\nb"])
def test_each_other_failure_gets_the_same_alert(seen, name):
    assert seen[0][name] == REFUSED
