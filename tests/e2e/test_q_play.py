"""What a user's own tools get from a lab: docs/lab/local-cluster.md.

The workstation and the internet are two namespaces of this test. On a lab of yours, `lab up` starts
the relays again afterwards.
"""

import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack

import pytest

from homelab.site import derived
from homelab_tools.lab import hello, netns, ports, pulls, relay
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.shell import run
from tests.e2e.support.fencing import until
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.power import boots
from tests.e2e.support.pyinfra import DEPLOY_S
from tests.e2e.support.rig import OnMachineError
from tests.registries import IMAGE, Registry

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

HOME, INTERNET = "homelab-play-home", "homelab-play-net"
NAME, PUBLIC, ROUTER, OWN = "registry.test", "11.0.0.1", "192.168.9.1", "192.168.9.2"
NETWORK = f"""
ip -n {HOME} link add lan type veth peer name lan netns {INTERNET}
ip -n {HOME} address add {OWN}/24 dev lan; ip -n {HOME} link set lan up
ip -n {INTERNET} address add {ROUTER}/24 dev lan; ip -n {INTERNET} address add {PUBLIC} dev lan
ip -n {INTERNET} link set lan up; ip -n {HOME} route add default via {ROUTER}
"""
NOBODY = 65534
TRUSTED = "/etc/ssl/certs/e2e-play.pem"


@pytest.fixture(scope="module")
def home(rig):
    """The beginning of a command line that runs on the workstation."""

    def remove():
        for module in (ports.MODULE, pulls.MODULE):
            relay.stop(module, rig.lab.paths)
        for name in (HOME, INTERNET):
            netns.remove(name)

    remove()
    for name in (HOME, INTERNET):
        netns.create(name)
    run(["sh", "-ec", NETWORK])
    yield netns.prefix(HOME)
    remove()


def lab(rig, home, *words, codes=(0,)):
    """Run a command as `./nox -s lab` does for the user nobody."""
    user = {"SUDO_UID": str(NOBODY), "SUDO_GID": str(NOBODY), "PYTHONPATH": str(REPO)}
    done = subprocess.run(
        [*home, sys.executable, "-m", "homelab_tools.lab", "--name", rig.lab.name, *words],
        env=os.environ | user, stdin=subprocess.DEVNULL, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEPLOY_S,
    )  # fmt: skip
    print(done.stdout)
    assert done.returncode in codes
    return done.stdout


def as_user(home, line):
    """Return the output of a line that the user pastes, or "" if it fails."""
    nobody = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups")
    argv = [
        *home,
        *nobody,
        "env",
        "-u",
        "KUBECONFIG",
        "HOME=/nonexistent",
        "timeout",
        "10",
        "sh",
        "-c",
        line,
    ]
    done = subprocess.run(argv, capture_output=True, text=True, cwd="/")
    return "" if done.returncode else done.stdout


@pytest.fixture(scope="module")
def screen(rig, home):
    yield lab(rig, home, "deploy").splitlines()
    hello.remove(rig.lab)


def test_the_deploy_is_short_and_ends_with_lines_that_work(rig, home, screen):
    kubectl, page, demo = (line.strip() for line in screen[-5::2])
    assert len(screen) < 40
    assert as_user(home, kubectl).count(" Ready ") == len(rig.nodes)
    assert as_user(home, f"{kubectl} && kubectl config set-context --current --namespace default")
    assert "<h1>Hello from the lab" in as_user(home, f"curl -f {page}")
    assert " demo" in demo
    assert page in lab(rig, home, "status")


def test_the_ports_are_on_loopback_and_belong_to_nobody(home, screen):
    listening = run([*home, "ss", "-Hltnp"])
    assert [line.split()[3].partition(":")[0] for line in listening.splitlines()] == [
        "127.0.0.1"
    ] * 3
    (pid,) = {*re.findall(r"pid=(\d+)", listening)}
    assert run(["ps", "-o", "uid=", pid]).strip() == str(NOBODY)


def test_kubectl_and_the_page_outlast_the_vips_holder(rig, home, screen):
    holder = next(n for n in rig.control_planes if f" {rig.vip}/" in rig.lab.addresses(n))
    rig.lab.kill(holder)
    try:
        until("kubectl works", lambda: as_user(home, screen[-5]), 20)
        until("the page loads", lambda: as_user(home, f"curl -fm 2 {screen[-3]}"), 20)
    finally:
        rig.lab.start(holder)


@pytest.mark.parametrize("has_page", [True, False])
def test_the_demo_ends_with_the_figure_and_puts_everything_back(
    rig, home, screen, targets, has_page
):
    if not has_page:
        hello.remove(rig.lab)
    said = lab(rig, home, "demo")
    before, _, after = said.partition(" has lost power")
    victim = before.split()[-1]
    assert victim in before.rpartition("---")[0].rpartition("second")[2]
    assert victim not in re.search(r"(?m)^ +19 s .*", after)[0]
    targets.compare("the demo's figure", float(re.search(r"to the last: ([\d.]+) s", said)[1]), 10)
    assert rig.lab.state(victim) == "up"
    assert hello.exists(rig.lab) == has_page


def test_a_drill_reboots_a_container(rig, home, screen):
    lab(rig, home, "deploy")  # the last test has removed the page
    page = "http://{}:{}".format(*hello.address(rig.site)).removesuffix(":80")
    before, node = boots(rig), rig.workers[-1]
    drill = ("homelab", "drill", "reboot", "--machine", node, "--url", page, "-y")
    assert page in lab(rig, home, "run", "--", *drill, codes=(0, 2))  # 2: a target is missed
    assert boots(rig)[node] != before[node]


def test_a_container_that_is_switched_off_stays_off(rig, home):
    node = rig.workers[-1]
    rig.root(node, "systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl poweroff")
    try:
        until("it is off", lambda: rig.lab.state(node) == "off", 180)
        lab(rig, home, "run", "--", "sleep", "3")
        assert rig.lab.state(node) == "off"
    finally:
        rig.lab.start(node)
    wait_until_healthy(rig)


def test_a_node_pulls_from_the_internet_and_reaches_nothing_else(rig, home, tmp_path):
    node, service = rig.workers[-1], derived.runtime_service(rig.site)
    image = f"{NAME}/{IMAGE}"
    registry = Registry(tmp_path / "registry", PUBLIC, 443, name=NAME)
    (tmp_path / "hosts").write_text(f"{PUBLIC} {NAME}\n{ROUTER} router.test\n{OWN} self.test\n")
    trust = f"echo '{registry.certificate.read_text()}' | install -D -m 644 /dev/stdin {TRUSTED}"
    rig.root(node, f"{trust} && systemctl restart {service}")

    def fails(script):
        began = time.monotonic()
        with pytest.raises(OnMachineError) as error:
            rig.root(node, script, timeout=120)
        print(f"\n{time.monotonic() - began:.1f} s: {error.value}")
        return str(error.value)

    with ExitStack() as stack, registry.log.open("w") as out:
        stack.callback(rig.root, node, f"rm {TRUSTED}")
        argv = netns.inside(
            INTERNET, ["setpriv", "--pdeathsig=KILL", "docker-registry", *registry.argv]
        )
        server = stack.enter_context(subprocess.Popen(argv, stdout=out, stderr=out))
        stack.callback(server.kill)
        until("the registry listens", registry.listens, 30)
        run([*home, *registry.push(IMAGE)])
        assert "connection refused" in fails(f"crictl pull {image}")  # a suite's lab is sealed

        start = (
            "from homelab_tools.lab import paths, pulls, relay\n"
            f"relay.start(pulls.MODULE, paths.Paths({rig.lab.name!r}))"
        )
        own_hosts = 'mount --bind "$0" /etc/hosts && exec "$@"'
        run([*home, "unshare", "--mount", "sh", "-c", own_hosts, tmp_path / "hosts", sys.executable,
             "-c", start], env={"SSL_CERT_FILE": str(registry.certificate)}, cwd=REPO)  # fmt: skip
        assert "FROM=registry" in rig.root(node, f"crictl pull {image} && crictl inspecti {image}")
        rig.root(node, f"crictl rmi {image}")
        for name in ("router.test", "self.test", "localhost.", "unknown.test"):
            assert "unrecognized name" in fails(f"curl -sSk https://{name}/")
        assert "router.test: 192.168.9.1 is a" in (rig.lab.paths.logs / "pulls.log").read_text()
        fails(f"ping -c 1 -W 1 {OWN}")

        run([*home, "ip", "route", "delete", "default"])
        assert "unrecognized name" in fails(f"crictl pull {image}")
