"""The end-to-end tests: one lab, chapters in the order of their numbers.

nox -s e2e -- NAME          a fresh lab, and the tests that tests/suites/table.py names
nox -s e2e -- --lab lab     on a lab that is up already; it is left as it is
nox -s e2e -- --provider libvirt --all    the cluster's core on VMs, docs/lab/vms.md
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Literal

import pytest

from homelab_tools.lab import LabError, calico, crio, debian, footprint, given, lifecycle, plan
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.provider import PROVIDERS, open_lab
from homelab_tools.lab.vms.faults import Vms
from tests.e2e.support import logs, options
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.given import require_marked
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.platform import Platform, serving
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig, network_of
from tests.e2e.support.steal import Steal
from tests.installation import Installation, wheel

FRESH = "e2e"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("homelab")
    options.add(group)
    group.addoption(
        "--provider",
        choices=PROVIDERS,
        default="docker",
        help="what the fresh lab's machines are: containers (docker, the default) or VMs "
        "(libvirt: only tests marked on_vms, most others look into a container from the host)",
    )
    group.addoption(
        "--cni",
        choices=("cilium", "built-cilium", "calico", "bridge"),
        help="the fresh lab's pod network; default: the rack's, unless it would have to be built. "
        "built-cilium: skip all tests if it would have to be built",
    )
    group.addoption(
        "--runtime", choices=("containerd", "cri-o"), help="the fresh lab's; default: the rack's"
    )
    group.addoption(
        "--wheel", action="store_true", help="an installed wheel makes the lab and its cluster"
    )
    group.addoption("--minutes", type=float, default=30.0, help="of the test against flapping")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "long: runs with --all only")
    config.addinivalue_line("markers", "on_vms: also where the machines are VMs")
    config.addinivalue_line("markers", "only_vms: not on containers")
    config.addinivalue_line("markers", "given: needs files of HOMELAB_FILES")
    config.pluginmanager.register(logs)
    config.pluginmanager.register(Steal())
    # Other packages (kubernetes, websocket) leave sockets to the garbage collector, which causes
    # warnings. They do not matter here.
    config.addinivalue_line("filterwarnings", "default")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    def elsewhere(item: pytest.Item) -> bool:
        if on_vms(config):
            return not options.has(item, "on_vms")
        return options.has(item, "only_vms")

    options.leave_out(config, items, elsewhere)


def on_vms(config: pytest.Config) -> bool:
    name = config.getoption("--lab")
    if name:
        return isinstance(open_lab(name), Vms)
    return bool(config.getoption("--provider") == "libvirt")


def planned(config: pytest.Config) -> tuple[plan.Machine, ...]:
    """The lab's machines. With VMs there are three by default, because emulated ones are slow."""
    if name := config.getoption("--lab"):
        return open_lab(name).machines()
    return plan.from_environment(workers=0) if on_vms(config) else plan.from_environment()


def require_files(config: pytest.Config) -> None:
    """Ends the run with one line if HOMELAB_FILES is wrong, or CRI-O or Calico can't be had."""
    try:
        files = given.find()
        if config.getoption("--runtime") == "cri-o":
            crio.release(lifecycle.stack("", "bridge", None), files)
        if config.getoption("--cni") == "calico":
            calico.to_add(lifecycle.stack("", "calico", None), files)
    except LabError as error:
        pytest.exit(str(error), pytest.ExitCode.USAGE_ERROR)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """A test with the argument ``machine`` runs once for each machine, one with
    ``control_plane`` once for each control plane."""
    machines = planned(metafunc.config)
    planes = [machine.name for machine in machines if "control-plane" in machine.roles]
    if "machine" in metafunc.fixturenames:
        metafunc.parametrize("machine", [machine.name for machine in machines])
    if "control_plane" in metafunc.fixturenames:
        metafunc.parametrize("control_plane", planes)


@pytest.fixture(scope="session")
def installed(request: pytest.FixtureRequest) -> Iterator[Installation | None]:
    if not request.config.getoption("--wheel"):
        yield None
        return
    with TemporaryDirectory(dir="/var/tmp") as top:  # /tmp may be memory
        yield Installation(Path(top), wheel(Path(top)), "[lab]")


@pytest.fixture(scope="session")
def rig(request: pytest.FixtureRequest, installed, record_testsuite_property) -> Iterator[Rig]:
    """The lab: a new one, or the one of --lab."""
    require_marked(request.session.items)
    option = request.config.getoption
    attached = option("--lab")
    folder = REPO / ".homelab" / (attached or FRESH) / time.strftime("e2e-%Y%m%d-%H%M%S")
    folder.mkdir(parents=True)
    if attached:
        lab = open_lab(attached)
    else:
        require_files(request.config)
        lifecycle.down(FRESH)  # removes the lab of a crashed run
        debian.install_needed()  # the footprint needs nft
        host = footprint.take_footprint()
        asked = request.config.getoption("--provider")
        cni = request.config.getoption("--cni")
        if cni == "built-cilium":
            cni = "cilium"
            if minutes := lifecycle.build_of_cilium(lifecycle.stack("", cni, None)):
                pytest.skip(f"Cilium would have to be built for {minutes} minutes: --cni cilium")
        lab = logs.create_lab(
            request.config,
            FRESH,
            planned(request.config),
            asked,
            folder,
            cni=cni,
            installed=installed,
            runtime=option("--runtime"),
        )
    rig = Rig(lab, folder, installed=installed)
    request.session.stash[logs.RIG] = rig
    record_testsuite_property("cni", rig.site.kubernetes.cni)
    with network_of(lab):
        yield rig
        if attached or options.keeps(request.config, logs.FAILED in request.session.stash):
            print(f"\nthe lab {lab.name!r} is left up; logs and output: {folder}")
            return
    if installed:
        installed.output(f"cd / && homelab lab down --name {lab.name}")
        assert installed.changed_files() == set()
    else:
        lifecycle.down(lab.name)
    changed = footprint.compare_footprints(host, footprint.take_footprint())
    assert not changed, f"the host is not as it was before the lab: {changed}"


@pytest.fixture(scope="module")
def healthy(rig: Rig) -> None:
    """Waits until the cluster and the workload are healthy before a chapter begins."""
    wait_until_healthy(rig)


@pytest.fixture(scope="session")
def platform(rig: Rig) -> Iterator[Platform]:
    """A Git server with the starter repository, and an inventory that names it."""
    with serving(rig) as platform:
        yield platform


def _how_often(fixture_name: str, config: pytest.Config) -> Literal["function", "module"]:
    return "function" if config.getoption("--all") else "module"


@pytest.fixture(scope=_how_often)
def then_clean(rig: Rig) -> Iterator[None]:
    """Drift must find nothing after a chapter; with --all, after each of its tests."""
    yield
    # on an emulated lab, reading takes longer than a fault; tests/vms has its own tests of drift
    if not rig.emulated:
        wait_until_healthy(rig)
        assert until_clean(rig, SETTLED_S).ids == set()


@pytest.fixture
def cluster(rig: Rig) -> Iterator[Cluster]:
    """The kubernetes client, connected through the VIP."""
    with Cluster(rig) as cluster:
        yield cluster


def results_folder(config: pytest.Config) -> Path:
    return REPO / ("docs/results" if config.getoption("--all") else "docs/results/latest")


@pytest.fixture(scope="module")
def targets(request: pytest.FixtureRequest, rig: Rig) -> Report:
    """Collects the figures of a test file that have a target, and no table of their own."""
    subject = request.path.stem.split("_", 2)[2].replace("_", "-")
    return Report(rig, results_folder(request.config), f"targets-{subject}", f"Targets: {subject}")


@pytest.fixture(scope="session")
def report(request: pytest.FixtureRequest, rig: Rig) -> Report:
    """Collects the results. It writes them after each test, so that an aborted run keeps them."""
    folder = results_folder(request.config)
    if on_vms(request.config):
        return Report(rig, folder, "faults-vms", "Faults of VMs and what a client saw of them")
    if (cni := rig.site.kubernetes.cni) != "cilium":
        return Report(rig, folder, f"faults-{cni}", f"Faults with the pod network {cni}")
    return Report(rig, folder)


@pytest.fixture(scope="session")
def repeats(request: pytest.FixtureRequest) -> int:
    """The number of runs of each fault."""
    return options.repeats(request.config)
