"""Mistakes in host settings, mirrors, runtimes, Flux and BGP get a fix that works, and `check`
shows these settings."""

from pathlib import Path

import pytest
from rich.console import Console

from deploys.host import documents
from deploys.host_settings.documents import applicable
from homelab.documents.traits import Traits
from homelab.site import (
    Bgp,
    Host,
    HostFile,
    Mirror,
    OpenPort,
    Platform,
    PowerSwitch,
    Runtime,
    SiteError,
    check,
    host_owners,
    load_site,
)
from homelab.site.rules.meant import value_meant
from homelab.site.spellings import respell
from homelab_tools.check import conclusion, overview
from tests.unit.site.example_site import changed, example

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "B" * 43
URL = "ssh://git@github.com/me/home.git"
FLUX = {"tool": "flux", "repository": URL, "deploy_key": "./key", "host_keys": (KEY,)}
NAS = {"url": "https://nas.lan", "registries": ("docker.io",)}
WATCHES = "fs.inotify.max_user_watches"
NO_IPV6 = {"host.sysctls": {"net.ipv6.conf.all.disable_ipv6": "1"}}
BGP = {
    "kubernetes.kube_proxy": False,
    "network.load_balancer_range": "192.168.20.1-192.168.20.99",
    "network.bgp": Bgp(),
}


def file(**values):
    return {"host": Host(files=(HostFile(**{"path": "/etc/motd"} | values),))}


def mirror(**values):
    return {"kubernetes.mirrors": (Mirror(**NAS | values),)}


def runtime(**values):
    return {"kubernetes.runtimes": (Runtime(**{"name": "crun", "path": "/bin/crun"} | values),)}


def sysctl(name, value):
    return {"host.sysctls": {name: value}}


def plug(**values):
    given = {"agent": "shelly", "address": "192.168.10.9", "power_on": True}
    return {"machines[0].power": PowerSwitch(**given | values)}


def flux(**values):
    return {"platform": Platform(**FLUX | values)}


@pytest.mark.parametrize(
    ("changes", "end"),
    [
        (file(content="x", restart=True), 'must be text; write one name, like "iscsid"'),
        (file(content="x", restart="yes"), 'write one name, like "iscsid"'),
        (file(content="x", source="motd"), '.read_text(), or secret_file="FILE"'),
        (
            {"host": Host(files=("/etc/motd",))},
            'HostFile(path=…, secret_file=…); an empty file has content="\\n"',
        ),
        (
            file(path="/etc/containerd/certs.d/docker.io/hosts.toml", content="x"),
            "from kubernetes.mirrors; leave it out",
        ),
        (NO_IPV6 | {"network.ipv6_accept_ra": True}, "ipv6_accept_ra needs IPv6; leave it out"),
        (mirror(username="ann"), "USER:PASSWORD as login_file"),
        (mirror(password="hunter2"), "USER:PASSWORD as login_file"),
        (BGP | {"network.bgp": Bgp(password="hunter2")}, "the sessions have no password"),
        (file(content=Path("motd")), "must be the file's text; add .read_text() to it"),
        (mirror(ca=Path("ca.crt")), "must be the file's text; add .read_text() to it"),
        (flux(host_keys=KEY), 'must be a list; write ("…",), with the comma'),
        (mirror(skip_verify=True), "as ca, or use an http:// URL"),
        (runtime(path="/usr/bin/containerd-shim-runsc-v1"), 'of runc, like "/usr/bin/crun"'),
        (runtime(node_selector={"a": "b"}), "Machine(…) that has the runtime, or remove it"),
        (flux(repository="ssh://git@github.com:me/home.git"), f'write "{URL}"'),
        (flux(repository="git@github.com/me/home.git"), f'write "{URL}"'),
        (flux(repository="git@github.com:me/home.git"), f'write "{URL}"'),
        (flux(host_keys=("# github.com:22 SSH-2.0", KEY)), "comment of ssh-keyscan; remove it"),
        (
            flux(repository="https://github.com/me/home.git", host_keys=()),
            'like "ssh://git@git.example.org/me/rack.git"',
        ),
        (flux(path="clusters/home/kustomization.yaml"), 'write its folder, "clusters/home"'),
        (flux(path="apps.yml"), 'write its folder, "."'),
        (flux(repository="git@nas:2222/me/a.git"), 'write "ssh://git@nas:2222/me/a.git"'),
        (flux(repository="git@github.com:2222/a.git"), 'write "ssh://git@github.com/2222/a.git"'),
        *(
            (mirror(registries=(name,)), 'write "docker.io"')
            for name in ("Docker.io", "docker.io:443", "docker.com", "Index.docker.io:443")
        ),
        (mirror(registries=("GHCR.io",)), 'write "ghcr.io"'),
        (sysctl("vm.max_map_count", "262,144"), 'write "262144"'),
        (sysctl("net.ipv4.tcp_rmem", "4096 87,380 16.777.216"), 'write "4096 87380 16777216"'),
        (sysctl("net.core.rmem_max", "16M"), "write only digits, without a unit"),
        (sysctl("net.ipv4.tcp_sack", "true"), 'write "1"'),
        (sysctl(WATCHES, "65536"), 'write "524288" or more, or leave it out'),
        (sysctl(WATCHES, "many"), 'write "524288" or more, or leave it out'),
        (plug(address="https://192.168.10.9"), 'write address="192.168.10.9", ipport=443'),
        (plug(address="http://192.168.10.9/"), 'write address="192.168.10.9"'),
        (
            {"machines[0].address": "192.168.20.77"},
            "and a cluster can't span subnets; connect the machine to that subnet, and write its "
            'address there, like "192.168.10.77"',
        ),
        (flux(branch="prod"), "write it as revision"),
        ({"platform": Platform(url="https://a.example.org/b.git")}, "write it as repository"),
        (
            BGP | {"network.load_balancer_range": "192.168.20.0/24"},
            'like "192.168.20.1-192.168.20.254"',
        ),
    ],
)
def test_one_error_with_its_fix(changes, end):
    (line,) = map(str, check(changed(changes), "site.py"))
    assert line.endswith(end)
    assert "hunter2" not in line


def test_a_host_key_without_its_comma_is_one_entry():
    assert value_meant(KEY, tuple[str, ...]) == (KEY,)


@pytest.mark.parametrize(
    "changes",
    [
        NO_IPV6,
        flux(),
        flux(repository="ssh://git@nas.lan:2222/home.git"),
        flux(repository="ssh://ann.b-c@nas.lan/home.git"),
        mirror(registries=("NAS.lan:443", "registry.hub.docker.com")),
        sysctl("net.ipv4.ip_local_reserved_ports", "873,993"),
    ],
)
def test_what_stays_valid(changes):
    assert check(changed(changes), "site.py") == []


@pytest.mark.parametrize(
    ("text", "fix"),
    [
        ('_ca = Path("ca.crt").read_text()', "write from pathlib import Path"),
        ('from pathlib import Path\nPath("ca.crt").read_text()', "relative to the current folder"),
        ('from pathlib import Path\nPath("~/ca.crt").read_text()', ".expanduser()"),
    ],
)
def test_a_certificate_that_cannot_be_read(text, fix, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("inventory.py").write_text(text)
    with pytest.raises(SiteError) as raised:
        load_site("inventory.py")
    assert fix in raised.value.faults[0].fix


@pytest.mark.parametrize("name", ["fs.inotify.max_user_instances", "fs.inotify.max_user_watches"])
def test_a_higher_limit_replaces_the_deploys_own(name):
    site = changed(sysctl(name, "1048576"))
    machine = site.machines[0]
    assert check(site, "site.py") == []
    assert documents.sysctls(site, machine, Traits())[name] == "1048576"
    assert not applicable(site, machine, Traits()).sysctls
    assert documents.sysctls(example(), machine, Traits())[name] == str(host_owners.LIMITS[name])


@pytest.fixture
def secret(tmp_path):
    (path := tmp_path / "secret").touch(0o600)
    return path


def test_a_path_is_as_good_as_its_text(secret):
    secret.write_text("ann:hunter2\n")

    def declared(name):
        changes = plug(password_file=name) | file(secret_file=name) | mirror(login_file=name)
        return respell(changed(changes))

    assert declared(secret) == declared(str(secret))
    assert check(declared(secret), "site.py") == []


@pytest.mark.parametrize(("end", "count"), [("\r\n", 0), (" \n", 2)])
def test_check_warns_of_a_space_behind_a_password(secret, end, count):
    secret.write_text(f"ann:hunter2{end}")
    site = changed(plug(password_file=str(secret)) | mirror(login_file=str(secret)))
    verdict, _ = conclusion(site, "site.py")
    assert verdict.count("ends with a space") == count
    assert "hunter2" not in verdict


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        (runtime(path="/usr/local/bin/runsc"), "gVisor"),
        ({"platform": Platform(repository="git@nas:2222/a.git")}, '"ssh://git@nas:2222/a.git"'),
    ],
)
def test_check_warns_of_what_will_not_work(changes, said):
    assert said in conclusion(changed(changes), "site.py")[0]
    assert said not in conclusion(example(), "site.py")[0]


def summary(changes):
    console = Console(width=200)
    with console.capture() as captured:
        console.print(overview(changed(changes)))
    return " ".join(captured.get().split())


def test_check_shows_the_settings_without_their_values():
    shown = summary(
        file(content="hunter2")
        | mirror()
        | runtime()
        | {"machines[1].host": Host(packages=("nfs-common",)), "network.mdns": True}
    )
    assert "host settings packages: nfs-common files: /etc/motd" in shown
    assert "mirrors https://nas.lan for docker.io runtimes crun" in shown
    assert "mDNS accepted" in shown
    assert "hunter2" not in shown
    assert "Spegel" in summary({"kubernetes.spegel": True})


def test_check_shows_external_ranges_inside_and_outside_of_the_subnet():
    shown = summary(
        {"network.external_ranges": ("192.168.10.240-192.168.10.249", "10.9.0.1-10.9.0.9")}
    )
    assert "192.168.10.240-192.168.10.249 (external), 10.9.0.1-10.9.0.9 (external)" in shown


def test_check_names_the_ports_that_ipv6_exposes():
    ports = {
        "network.ports": (
            OpenPort(port="8123/tcp", sources=("world",)),
            OpenPort(port="9100/tcp", sources=("subnet",)),
        )
    }
    shown = summary(ports | {"network.ipv6_accept_ra": True})
    exposed = shown.partition("blocks it: ")[2].partition(" artefacts")[0]
    assert set(exposed.split(", ")) == {"80/tcp", "443/tcp", "8443/tcp", "8123/tcp"}
    assert "IPv6" not in summary(ports)


def test_a_field_that_is_not_set_is_not_taken_for_an_exchanged_value():
    given = {"network.load_balancer_range": "192.168.10.200-192.168.10.239"}
    site = changed(given | {"network.dhcp_range": None, "kubernetes.kube_proxy": True})
    assert [fault.rule for fault in check(site, Path("inventory.py"))] == ["range-needs"] * 2
