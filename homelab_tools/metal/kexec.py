"""`homelab metal kexec`: start the live system on a machine that runs, without its firmware."""

from __future__ import annotations

import base64
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from io import BufferedIOBase
from ipaddress import IPv4Network
from pathlib import Path
from typing import cast

import click

from deploys.provisioning.programs.survey import CARRIED
from facts.preflight.survey import CLAIM
from homelab import shell
from homelab.hints import hint
from homelab.site import Machine, Site
from homelab_tools import ssh
from homelab_tools.metal import MetalError, find, interface, live, members

FOLDER = "/var/lib/homelab-kexec"
SECONDS = 600
# initramfs-tools runs this file, and moves /run into the live system.
TAKE_OVER = f"mkdir -p {CARRIED}; cp /network/* {CARRIED} 2>/dev/null || :\n"


def prepare(site: Site, machine: Machine) -> dict[str, bytes]:
    """The files of the machine's network. MetalError unless it may be stopped."""
    # What the installation would refuse, when the machine has stopped already
    find.require_plain_network(site)
    interface.choose(None, IPv4Network(site.network.subnet))
    if why := members.backup_refusal(site, machine):
        raise MetalError(f"{machine.name}: {why}")
    script = shell.script("homelab_tools/metal/kexec.sh", claim=CLAIM, folder=FOLDER)
    reply = ssh.run(ssh.login_of(machine), script, SECONDS)
    if reply.failure:
        raise MetalError(f"{machine.name}: {reply.failure}")
    is_member = reply.output.startswith("member")
    if why := members.refusal(machine, (), [machine.name] if is_member else members.nodes(site)):
        raise MetalError(f"{machine.name}: {why}")
    files = re.findall(r"^file ([\w.@:-]+) (\S*)$", reply.output, re.MULTILINE)
    return {name: base64.b64decode(content) for name, content in files}


def start(machine: Machine, network: dict[str, bytes], image: Path, arguments: str) -> None:
    """With its network's files, the live system works in an LACP group."""
    login = ssh.login_of(machine)

    def kernel(out: BufferedIOBase) -> None:
        with (image / live.KERNEL).open("rb") as file:
            shutil.copyfileobj(file, out)

    def initrd(out: BufferedIOBase) -> None:
        live.write_embedded(image, out)
        out.write(live.entry("conf/param.conf", TAKE_OVER.encode()) + live.entry("network"))
        out.writelines(live.entry(f"network/{name}", text) for name, text in network.items())

    click.echo(f"Sending the live system to {machine.name}")
    _send(login, live.KERNEL, kernel)
    _send(login, live.INITRD, initrd)
    load = [
        "kexec",
        "--load",
        "--kexec-syscall-auto",
        live.KERNEL,
        f"--initrd={live.INITRD}",
        f"--append={arguments}",
    ]
    later = "systemd-run --on-active=2 --timer-property=AccuracySec=1 systemctl kexec"
    script = f"set -e; cd {FOLDER}; trap 'rm -r {FOLDER}' EXIT; {shlex.join(load)}; {later}"
    if failure := ssh.run(login, script, SECONDS).failure:
        raise MetalError(f"{machine.name} runs as before: {failure}")
    end = time.monotonic() + SECONDS
    while find.answers(machine):  # an installation would take it for finished
        if time.monotonic() > end:
            raise MetalError(f"{machine.name} does not stop. See why there: systemctl list-jobs")
        time.sleep(2)
    click.echo(
        f"{machine.name} starts it: leave it on. Next: {hint('metal install', machine.name)}"
    )


def _send(login: ssh.Login, name: str, write: Callable[[BufferedIOBase], None]) -> None:
    sudo = "" if login.user == "root" else "sudo -n "
    words = ["ssh", *ssh.UNATTENDED, *login.words(), f"{sudo}dd of={FOLDER}/{name} status=none"]
    sender = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    with suppress(BrokenPipeError), cast(BufferedIOBase, sender.stdin) as out:
        write(out)
    if sender.wait():
        raise MetalError(f"{login}: {name} was not sent; the reason is above")
