"""The project's commands: `./nox -l` lists them, `./nox` runs the tests of CI."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory

import nox

nox.options.default_venv_backend = "uv"
nox.options.error_on_missing_interpreters = True
# Otherwise a second command would delete the environment of one that still runs.
nox.options.reuse_venv = "yes"

REPO = Path(__file__).parent
CODE = (
    *("homelab", "facts", "operations", "deploys", "homelab_tools"),
    *("inventories", "bench", "tests"),
    *("noxfile.py", "config.py"),
)
# Programs for the unit tests: they check the project's documents, and run etcd and QEMU.
CHECKERS = (
    *("haproxy", "keepalived", "nftables", "udev", "openssl", "busybox-static", "ethtool"),
    *(
        "etcd-server",
        "etcd-client",
        "systemd",
        "sudo",
        "iputils-ping",
        "dbus-daemon",
        "dnsmasq-base",
        "qemu-system-x86",
        "restic",
        "iptables",
        "fdisk",
        "dosfstools",
        "e2fsprogs",
        "python3",
        "kmod",
    ),
)
CHROMIUM = "chromium-headless-shell"  # it needs no display


def install(session: nox.Session, *groups: str) -> None:
    """Install the project's dependencies and those of ``groups``, with the versions in uv.lock.

    uv replaces an environment whose Python is not that of .python-version, and downloads that
    Python if the workstation lacks it.
    """
    session.run_install(
        *("uv", "sync", "--frozen", "--quiet", "--no-default-groups", "--inexact"),
        *("--no-install-project", *(f"--group={group}" for group in groups)),
        env={"UV_PROJECT_ENVIRONMENT": session.virtualenv.location, "UV_PYTHON": None},
        external=True,
    )


def run_as_root(session: nox.Session, *words: str) -> None:
    """Run Python as root, with sudo if necessary: the lab needs it for namespaces and mounts."""
    passed = ("HOMELAB_", "XDG_CACHE_", "CI")
    kept = [f"{k}={v}" for k, v in os.environ.items() if k.startswith(passed)]
    path = f"PATH={os.environ['PATH']}:/usr/local/sbin:/usr/sbin:/sbin"  # a user's has no sbin
    token = ["--preserve-env=GITHUB_TOKEN"] if "GITHUB_TOKEN" in os.environ else []  # not in argv
    sudo = [] if os.geteuid() == 0 else ["sudo", *token, "env", path, *kept]
    python = str(Path(session.virtualenv.bin) / "python")
    env = {"PYTHONPATH": str(REPO)}
    session.run(*sudo, python, *words, external=True, env=env, log=False, interrupt_timeout=None)


def run_python(session: nox.Session, *words: str) -> None:
    # After Ctrl-C, nox would kill it within half a second, while a drill still undoes its fault.
    session.run("python", *words, env={"PYTHONPATH": str(REPO)}, interrupt_timeout=None)


def run_with_exit_code(
    session: nox.Session, module: str, failed: int = 0, run: Callable[..., None] = run_python
) -> None:
    """Run a module. If it fails, exit with ``failed`` or its code: docs/reference/commands.md."""
    install(session)
    try:
        run(session, "-m", module, *session.posargs)
    except nox.command.CommandFailed as failure:
        raise SystemExit(failed or failure.return_code or 1) from None


@nox.session
def lint(session: nox.Session) -> None:
    """Check style and common errors with ruff and shellcheck, and whether uv.lock is up to date."""
    install(session, "lint")
    session.run("ruff", "check", *CODE)
    session.run("ruff", "format", "--check", *CODE)
    scripts = [str(file) for folder in CODE for file in sorted((REPO / folder).rglob("*.sh"))]
    session.run("shellcheck", "nox", ".ci/run", *scripts)
    session.run("uv", "lock", "--check", "--quiet", external=True)


@nox.session
def types(session: nox.Session) -> None:
    """Check the types of the source with mypy; tests need no annotations."""
    install(session, "types")
    session.run("mypy")
    patterns = nox.project.load_toml()["tool"]["ruff"]["per-file-target-version"]
    found = (file.relative_to(REPO) for pattern in patterns for file in REPO.glob(pattern))
    programs = sorted(str(file) for file in found if file.parts[0] != "tests")
    as_machines = ("--python-version=3.11", "--follow-imports=skip")
    session.log(f"mypy {' '.join(as_machines)}, on the programs for machines")
    session.run("mypy", *as_machines, *programs, log=False)


@nox.session
def unit(session: nox.Session) -> None:
    """Run the unit tests, also of the generated configuration files and of pyinfra's plans."""
    install(session, "test", "e2e")
    run_as_root(
        session, "-W", "ignore::RuntimeWarning", "-m", "homelab_tools.lab.debian", *CHECKERS
    )
    # More workers than two cores have, because many tests wait for a real program's timer.
    workers = ("-n", "4", "--dist=worksteal")
    with TemporaryDirectory() as empty:  # no test may need what an earlier lab has cached
        session.run("pytest", *workers, *session.posargs, env={"XDG_CACHE_HOME": empty})


@nox.session(default=False)
def simulation(session: nox.Session) -> None:
    """Replay a seed of fencing's simulation, or try further ones: -- SEED [--minutes 60]."""
    install(session, "test")
    run_python(session, "-m", "tests.simulation", *session.posargs)


@nox.session(default=False)
def portable(session: nox.Session) -> None:
    """Run the unit tests of the workstation's code that need no Linux; also on macOS."""
    install(session, "test")
    # The other tests run the machines' scripts, or use namespaces, /proc or Debian's programs.
    session.run("pytest", "@tests/portable.txt", *session.posargs)


@nox.session
def browser(session: nox.Session) -> None:
    """Test drift's HTML report in Chromium; -- --pictures: update the pictures in docs/."""
    install(session, "test", "browser")
    run_as_root(session, "-W", "ignore::RuntimeWarning", "-m", "homelab_tools.lab.debian", CHROMIUM)
    session.run("pytest", "tests/browser", *session.posargs)


@nox.session
def e2e(session: nox.Session) -> None:
    """Test a cluster in the lab; other suites: -- NAME|--all|--list|--stale
    (docs/project/testing.md)."""
    install(session, "test", "e2e", "lab")
    run = run_python if {"--list", "--stale", "--help", "-h"} & {*session.posargs} else run_as_root
    run(session, "-m", "tests.suites", *session.posargs)


@nox.session(default=False)
def release(session: nox.Session) -> None:
    """Test each promise of the README in parts: -- [PART…] [--all|--list|--stale]."""
    session.posargs.insert(0, "--release")
    e2e(session)


@nox.session(default=False)
def homelab(session: nox.Session) -> None:
    """Run the command `homelab` from this clone: -- status -i inventories/homelab.py."""
    if {"lab", "rehearse"} & {*session.posargs[:1]}:
        install(session, "lab")
    session.env["HOMELAB_COMMAND"] = "./nox -s homelab --"
    run_with_exit_code(session, "homelab_tools.cli")


@nox.session(default=False)
def metal(session: nox.Session) -> None:
    """Boot blank boxes, and install Debian: -- discover FOLDER|burn-in|install|kexec|image."""
    session.posargs.insert(0, "metal")
    homelab(session)


@nox.session(default=False)
def lab(session: nox.Session) -> None:
    """Create a lab and deploy; -- demo|up|deploy|status|ssh|logs|kill|start|cut|heal|down …"""
    install(session, "lab")
    run_as_root(session, "-m", "homelab_tools.lab", *session.posargs)


@nox.session(default=False)
def conformance(session: nox.Session) -> None:
    """Run Kubernetes' conformance tests on the lab: -- [--only network] [--focus REGEX]."""
    session.posargs.insert(0, "conformance")
    lab(session)


@nox.session(default=False)
def rehearse(session: nox.Session) -> None:
    """Upgrade the site's twin under load, print the gaps: -- INVENTORY --kubernetes 1.37.2."""
    install(session, "lab")
    run_as_root(session, "-m", "homelab_tools.lab.rehearse", *session.posargs)


@nox.session(default=False)
def check(session: nox.Session) -> None:
    """Validate a site and show it: -- inventories/homelab.py [--all]."""
    run_with_exit_code(session, "homelab_tools.check", 2)


@nox.session(default=False)
def switch(session: nox.Session) -> None:
    """Compare the switch with the site, or change it: -- INVENTORY [--apply|--cables]."""
    run_with_exit_code(session, "homelab_tools.switch")


@nox.session(default=False)
def router(session: nox.Session) -> None:
    """Show the settings for the router: -- INVENTORY; test them from outside: --probe ADDRESS."""
    run = run_as_root if "--probe" in session.posargs else run_python  # it needs raw sockets
    run_with_exit_code(session, "homelab_tools.router", 2, run)


@nox.session(default=False)
def network(session: nox.Session) -> None:
    """Check the bonds of all machines: -- inventories/homelab.py."""
    run_with_exit_code(session, "homelab_tools.report")


@nox.session(default=False)
def drift(session: nox.Session) -> None:
    """Report what differs from the declaration: -- inventories/homelab.py [--html FILE …]."""
    run_with_exit_code(session, "homelab_tools.drift")


@nox.session(default=False)
def prepare(session: nox.Session) -> None:
    """Give the SSH user sudo without a password: -- INVENTORY [MACHINE…]."""
    run_with_exit_code(session, "homelab_tools.prepare")


@nox.session(default=False)
def controller(session: nox.Session) -> None:
    """Get the inventory and its files from the backup: -- REPOSITORY RESTIC.ENV [--ssh-key F]."""
    run_with_exit_code(session, "homelab_tools.new_controller")


@nox.session(default=False)
def wake(session: nox.Session) -> None:
    """Switch all machines on and wait until the cluster works: -- inventories/homelab.py."""
    run_with_exit_code(session, "homelab_tools.wake", 2)


@nox.session(default=False)
def lock(session: nox.Session) -> None:
    """Look up the versions and checksums for a site's Kubernetes: -- INVENTORY [--check]."""
    run_with_exit_code(session, "homelab_tools.relock")


@nox.session(default=False)
def bundle(session: nox.Session) -> None:
    """Collect all artefacts of a site into a folder: -- INVENTORY [--into FOLDER]."""
    install(session)
    run_python(session, "-m", "homelab_tools.bundle", *session.posargs)


@nox.session(default=False)
def bench(session: nox.Session) -> None:
    """Measure the time of the lab, the deploy, a bare script, a second deploy, and drift."""
    install(session, "lab", "bench")
    run_as_root(session, "-m", "bench", *session.posargs)


@nox.session(default=False)
def pictures(session: nox.Session) -> None:
    """Make the README's pictures again; -- --lab NAME: on that lab, and without the failover."""
    install(session, "lab")
    run_as_root(session, "-m", "bench.pictures", *session.posargs)
    if {"-h", "--help"} & {*session.posargs}:
        return
    session.notify("browser", ["--pictures", "-k", "test_browser_pictures"])
    if not session.posargs:  # the timeline is recorded with the figures that it shows
        session.notify("e2e", ["faults", "-k", "test_1_deploy or off]"])


@nox.session(default=False)
def wheels(session: nox.Session) -> None:
    """Check that every locked dependency has a wheel for the supported Python."""
    install(session)
    locked = Path(session.create_tmp()) / "locked.txt"
    export = ("uv", "export", "--frozen", "--quiet", "--all-groups", "--no-emit-project")
    session.run(*export, "--no-hashes", "-o", str(locked), external=True)
    resolve = ("uv", "pip", "compile", "--quiet", "--only-binary", ":all:")
    session.run(*resolve, str(locked), "-o", os.devnull, external=True)
