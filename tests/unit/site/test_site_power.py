"""What `check` advises for the usual mistakes in a power switch."""

import shlex
import subprocess

import pytest

from homelab.site import PowerSwitch, check, power_switches
from tests.unit.site.example_site import changed

PLUG = {"agent": "shelly", "address": "192.168.10.54"}
ADDRESS = 'write address="192.168.10.54"'
LOGIN = "; a password belongs into a file, which password_file names"


def faults(**settings):
    return check(changed({"machines[0].power": PowerSwitch(**PLUG | settings)}), "site.py")


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    (found := tmp_path / "my plug").touch(0o600)
    return found


@pytest.mark.parametrize(
    ("given", "fix"),
    [
        ("http://192.168.10.54/", ADDRESS),
        ("https://192.168.10.54:443", f"{ADDRESS}, ipport=443"),
        ("192.168.10.054", ADDRESS),
        ("192.168.10.54:8080", f"{ADDRESS}, ipport=8080"),
        ("http://admin:geheim@192.168.10.54:81/relay/0", f"{ADDRESS}, ipport=81{LOGIN}"),
        ("http://192.168.10.54/cm?user=admin&password=geheim", f"{ADDRESS}{LOGIN}"),
        ("shelly.local", "give the switch a fixed IPv4 address, and write that"),
    ],
)
def test_a_url_gets_the_settings_that_mean_the_same(given, fix):
    (fault,) = faults(address=given)
    assert fault.fix == fix
    assert "geheim" not in str(fault)


@pytest.mark.parametrize(
    ("settings", "fix"),
    [
        ({"agent": "ipmi"}, 'did you mean "fence_ipmilan"?'),
        ({"agent": "proxmox"}, "write 'fence_pve'"),
        ({"agent": "tapo"}, "choose one of them"),
        ({"relay": 1}, 'did you mean "plug"?'),
        ({"channel": 1}, 'did you mean "plug"?'),
        ({"password": "geheim"}, "name that in password_file"),
        ({"options": {"timer": "1"}}, "remove it"),
    ],
)
def test_the_advice_keeps_the_device_and_its_relay(settings, fix):
    assert faults(**settings)[0].fix.endswith(fix)


def test_another_network_at_home_and_a_forwarded_port_are_valid():
    assert faults(address="192.168.30.54") == []
    assert faults(address="192.168.10.1", ipport=8054) == []


def test_a_smart_plug_may_use_https():
    assert faults(ipport=443) == []


def test_the_advice_for_ssl_insecure_is_valid(file):
    file.write_text("geheim")
    bmc = {"agent": "fence_redfish", "username": "admin", "password_file": str(file)}
    (fault,) = faults(**bmc, options={"ssl_insecure": True})
    assert fault.fix == "write 'true'"
    assert faults(**bmc, options={"ssl_insecure": "true"}) == []


@pytest.mark.parametrize(
    ("name", "problem"),
    [
        ("~/plug", "'~/plug' does not exist"),
        ("~/my plug", "'~/my plug' is empty"),
        ("geheim", "does not exist in the current folder"),
        ("/geheim", "does not exist"),
    ],
)
def test_a_file_is_named_unless_its_name_may_be_the_password(file, name, problem):
    (fault,) = faults(password_file=name)
    assert fault.problem == problem
    assert "geheim" not in str(fault)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_works_after_the_printed_command(file, encoding):
    file.write_bytes("geheim\r\n".encode(encoding))
    file.chmod(0o644)
    (fault,) = faults(password_file="~/my plug")
    subprocess.run(shlex.split(fault.fix.removeprefix("run ")), check=True)
    assert faults(password_file="~/my plug") == []
    assert power_switches.read_password(PowerSwitch(**PLUG, password_file=str(file))) == "geheim"


def test_a_small_cluster_is_told_only_what_it_lacks():
    site = changed({"machines[0].power": PowerSwitch(**PLUG), "allow_no_ha": True})
    (fault,) = check(site.replace(machines=site.machines[:1]), "site.py")
    assert fault.problem.startswith("needs three control planes, so")
