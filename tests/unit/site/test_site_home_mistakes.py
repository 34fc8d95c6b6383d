"""Mistakes in host settings, mirrors, runtimes, Flux and BGP get a fix that works, and `check`
shows these settings."""

from pathlib import Path

import pytest
from rich.console import Console

from deploys.host import documents
from homelab.documents.traits import Traits
from homelab.site import (
    Bgp,
    Host,
    HostFile,
    Mirror,
    OpenPort,
    Platform,
    Runtime,
    SiteError,
    check,
    host_owners,
    load_site,
)
from homelab.site.rules.meant import value_meant
from homelab_tools.check import overview
from tests.unit.site.example_site import changed, example

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "B" * 43
URL = "ssh://git@github.com/me/home.git"
FLUX = {"tool": "flux", "repository": URL, "deploy_key": "./key", "host_keys": (KEY,)}
NAS = {"url": "https://nas.lan", "registries": ("docker.io",)}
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
    "changes", [NO_IPV6, flux(), flux(repository="ssh://git@nas.lan:2222/home.git")]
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
def test_a_refused_limit_names_the_value_of_the_deploy(name):
    value = host_owners.of_sysctl(example(), name).split()[-1]
    assert documents.sysctls(example(), example().machines[0], Traits())[name] == value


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
