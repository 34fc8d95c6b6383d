"""Drift with systemd's timer: the generated units run on a worker that reads all machines."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
import sysconfig
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest

from homelab.artefacts import location
from homelab.site.lock import OF_BUNDLE
from homelab_tools.lab.paths import REPO, ssh_key
from tests.e2e.support import messages
from tests.e2e.support.drift import until_clean
from tests.e2e.support.drifts import DRIFTS
from tests.e2e.support.rig import INVENTORY, Rig
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = pytest.mark.long

SETTLED_S = 60.0
RUN_S = 300.0
BOOT_S = 330.0  # the timer waits until a machine has booted
HOME = "/home/vagrant"  # only this user may read this folder
TOOLKIT = f"{HOME}/my lab, 100%"
BUNDLE = f"{HOME}/bundle"
PYTHON = f"{HOME}/python"
STATE = "/var/lib/homelab-drift"
CODE = ("homelab", "facts", "operations", "deploys", "homelab_tools", "inventories")
# These packages are large and only needed for tests.
LEFT_OUT = {"playwright", "kubernetes", "mypy"}
# This runs in the same sandbox as the service, and reports what is visible and writable there.
LOOK = f"""cd "$STATE_DIRECTORY"
{{
    id -u
    ls -A {HOME}
    cat /etc/shadow /etc/kubernetes/kubelet.conf {HOME}/.ssh/drift
    for folder in /etc /usr/local/bin /opt /var/lib {HOME} {shlex.quote(TOOLKIT)}; do
        touch "$folder/drift-was-here" && echo "wrote into $folder"
    done
}} >seen 2>/dev/null
exit 0
"""


@pytest.fixture(scope="module")
def worker(rig: Rig) -> Iterator[str]:
    """A worker with the toolkit in a user's home folder, and with the units that were generated
    there."""
    name = rig.workers[0]
    try:
        place(rig, name)
        rig.root(name, install(rig, name))
        yield name
    finally:
        rig.root(
            name,
            f"""systemctl disable --now homelab-drift.timer
            systemctl stop homelab-drift.service; systemctl reset-failed homelab-drift.service
            cd {HOME} && rm -rf {shlex.quote(TOOLKIT)} units bundle .ssh/drift .ssh/known_hosts
            rm -rf {PYTHON}
            rm -rf /etc/systemd/system/homelab-drift.* {STATE} /var/lib/private/homelab-drift
            systemctl daemon-reload; rm -f {HOME}/notify""",
        )
        messages.stop(rig, name)


def place(rig: Rig, name: str) -> None:
    """Copies the code, this Python and its packages, the key and the host keys. Python lies in the
    user's home, where uv installs it, because Debian's is too old."""
    base, python = Path(sys.base_prefix), f"python{sysconfig.get_python_version()}"
    libraries = [f"lib/{file.name}" for file in base.glob("lib/*.so*")]
    copy(rig, name, base, [f"bin/{python}", f"lib/{python}", *libraries], PYTHON)
    packages = Path(sysconfig.get_path("purelib"))
    environment = f"{TOOLKIT}/.venv"
    copy(rig, name, REPO, CODE, TOOLKIT)
    run_as_user(
        rig, name, f"{PYTHON}/bin/{python} -m venv --without-pip {shlex.quote(environment)}"
    )
    wanted = [entry.name for entry in packages.iterdir() if entry.name not in LEFT_OUT]
    into = f"{environment}/lib/{python}/site-packages"
    copy(rig, name, packages, wanted, into)
    run_as_user(rig, name, f"install -m 600 /dev/stdin {HOME}/.ssh/drift", ssh_key().read_text())
    addresses = " ".join(rig.address(node) for node in rig.nodes)
    run_as_user(rig, name, f"ssh-keyscan -t ed25519 {addresses} >{HOME}/.ssh/known_hosts")
    bundle = location.folder(rig.site)
    assert bundle is not None
    # the parts of the bundle that drift reads
    copy(rig, name, bundle, ("manifest.json", OF_BUNDLE, "images"), BUNDLE)
    run_as_user(rig, name, f"cat >{shlex.quote(TOOLKIT)}/look.sh", LOOK)
    run_as_user(rig, name, f"cat >{HOME}/notify", messages.OPTIONS)
    messages.start(rig, name)


def copy(rig: Rig, name: str, folder: Path, parts: Sequence[str], into: str) -> None:
    """Copies parts of a folder with tar over SSH; all users can read them."""
    # With -C and the clone's path, a change of any file would void the suite's record.
    paths = [f"./{part}" for part in parts]
    tar = ["tar", "--mode=a+rX", "--exclude=__pycache__", "-cf", "-", *paths]
    there = shlex.quote(into)
    unpack = rig.lab.ssh_argv(name, f"mkdir -p {there} && tar -C {there} -xf -")
    with subprocess.Popen(tar, cwd=folder, stdout=subprocess.PIPE) as pack:
        subprocess.run(unpack, stdin=pack.stdout, check=True, timeout=RUN_S)
    assert pack.returncode == 0


def run_as_user(rig: Rig, name: str, script: str, stdin: str = "") -> str:
    done = rig.lab.ssh(name, f"set -e\n{script}", RUN_S, stdin)
    assert done.returncode == 0, done.stderr
    return done.stdout


def install(rig: Rig, name: str) -> str:
    """Generates the units on the machine as a user; returns the shell script with which root
    installs them.

    The lab's inventory reads its settings from environment variables, so the service needs them
    too.
    """
    wanted = {k: v for k, v in rig.environment.items() if k.startswith("HOMELAB_") and v}
    settings = {**wanted, "HOMELAB_BUNDLE": BUNDLE}
    del settings["HOMELAB_SSH_KEY"]
    given = " ".join(f"{key}={shlex.quote(value)}" for key, value in settings.items())
    run_as_user(
        rig, name,
        f"""cd {shlex.quote(TOOLKIT)}
        {given} .venv/bin/python -m deploys.drift {INVENTORY} --watch 15m --key {HOME}/.ssh/drift \
            --known-hosts {HOME}/.ssh/known_hosts --notify {HOME}/notify --timer {HOME}/units""",
    )  # fmt: skip
    lines = "\n".join(f'Environment="{key}={value}"' for key, value in settings.items())
    return f"""set -e
    install -m 644 {HOME}/units/homelab-drift.* /etc/systemd/system
    mkdir /etc/systemd/system/homelab-drift.service.d
    cd /etc/systemd/system/homelab-drift.service.d
    printf '%s\n' '[Service]' {shlex.quote(lines)} >lab.conf
    systemctl daemon-reload"""


def run_service(rig: Rig, name: str) -> str:
    """systemd's result of one run of the service. For a successful run, systemd does not keep
    the exit code."""
    rig.lab.run_on(name, "systemctl start homelab-drift.service", RUN_S)
    print(rig.root(name, "journalctl -u homelab-drift -n 60 --no-pager -o cat"))
    return rig.root(name, "systemctl show --value -p Result homelab-drift.service").strip()


def reports(rig: Rig, name: str) -> list[dict[str, Any]]:
    """The reports of all runs up to now, the oldest first; one line each."""
    text = rig.root(name, f"for file in {STATE}/drift-*.json; do jq -c . $file; done")
    return [json.loads(line) for line in text.splitlines()]


def others(report):
    """Its findings, without the two changes of this module: the drop-ins and the receiver."""
    own = ("/etc/systemd/system/homelab-drift.service.d", "receiver.service ")
    changes = [one for one in report["findings"] if one["subject"].startswith(own)]
    assert sorted(one["rule"] for one in changes) == ["change.file", "change.unit"]
    return [one for one in report["findings"] if one not in changes]


def test_the_service_reads_all_machines_and_writes_only_its_own_folder(
    rig: Rig, worker: str
) -> None:
    assert until_clean(rig, SETTLED_S).ids == set()
    rig.root(worker, "touch /run/before")
    assert run_service(rig, worker) == "success"
    (report,) = reports(rig, worker)
    assert others(report) == []
    assert [unit["name"] for unit in report["rack"]] == [m.name for m in rig.site.machines]
    elsewhere = "find /etc /home /opt /root /srv /usr -newer /run/before ! -type d"
    assert rig.root(worker, elsewhere).split() == []
    owned = rig.root(worker, "find /var/lib/private -type f -printf '%m %P\\n'").split()
    assert owned[0] == "600"
    assert owned[1].startswith("homelab-drift/drift-")
    assert len(owned) == 2


def test_a_run_with_findings_is_a_success_and_is_logged(rig: Rig, worker: str) -> None:
    (edited,) = [drift for drift in DRIFTS if drift.name == "hosts-edited"]
    drop_in = "/etc/systemd/system/homelab-drift.service.d/look.conf"
    after = r"[Service]\nExecStartPost=/bin/sh look.sh\n"
    rig.root(worker, f"printf '{after}' >{drop_in}; systemctl daemon-reload")
    rig.root(edited.machine, f"set -e\n{edited.inject}")
    try:
        assert run_service(rig, worker) == "success"
    finally:
        rig.root(edited.machine, f"set -e\n{edited.heal}")
    (finding,) = others(reports(rig, worker)[-1])
    assert (finding["id"], finding["status"]) == (edited.finding, "new")
    (message,) = messages.received(rig, worker)  # the two changes alone have sent none
    assert message.startswith(f"{rig.site.name}: 3 not as declared (1 medium, 2 low)")


def test_the_service_can_access_only_what_it_needs(rig: Rig, worker: str) -> None:
    """The output of LOOK in the run before: systemd.exec(5) has the range of such user IDs."""
    user, *seen = rig.root(worker, f"cat {STATE}/seen").splitlines()
    assert 61184 <= int(user) <= 65519
    assert sorted(seen) == sorted(Path(folder).name for folder in (BUNDLE, PYTHON, TOOLKIT))


def test_the_timer_starts_the_service(rig: Rig, worker: str) -> None:
    before = len(reports(rig, worker))
    rig.root(worker, "systemctl enable --now homelab-drift.timer")

    def unmet() -> str:
        return "" if len(reports(rig, worker)) > before else "no other report"

    wait_for([Condition("the timer's run", unmet)], BOOT_S + RUN_S)
    assert until_clean(rig, SETTLED_S).ids == set()
    assert others(reports(rig, worker)[-1]) == []
