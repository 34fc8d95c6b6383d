"""`homelab metal install`: show each disk, ask, run deploys/metal.py, and wait for the boots."""

from __future__ import annotations

import re
import subprocess
import sys
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from deploys.provisioning import choice, documents
from deploys.provisioning.programs.install import Job
from deploys.provisioning.programs.survey import Hardware
from homelab.escape import make_visible
from homelab.hints import hint
from homelab.private_folder import make_folder_of
from homelab.site import Machine, Site, derived
from homelab_tools import pyinfra_process, ssh
from homelab_tools.metal import MetalError, backup_server, find, live, members, read
from homelab_tools.wording import few

# What pyinfra prints around a cause
NO_CAUSE = re.compile(r"^\s*$|^-->|(Success|Connected|Ready|executed \d+ commands)$")
PACE_S = 3
NOT_RESET = (
    "WAS NOT RESET. Its disk still has a node of your cluster. What it has of volumes and of etcd "
    "may be newer than any backup."
)


def install(
    site: Site, names: Sequence[str], boot: find.Boot, erase: Collection[str], yes: bool, dry: bool
) -> None:
    machines = find.chosen(site, names)
    if strange := sorted({*erase} - {machine.name for machine in machines}):
        raise MetalError(f"--erase {strange[0]}: this run has only {few(m.name for m in machines)}")
    find.require_plain_network(site)
    logins, running = find.live_systems(site, machines, boot, waits=not dry)
    for machine in machines:
        if machine.name not in logins:
            state = "runs from its disk" if machine in running else "not found; would wait for it"
            click.echo(f"{machine.name}: {state}")
    blank = [machine for machine in machines if machine.name in logins]
    if not blank:
        click.echo("Nothing to install" + " yet" * (len(running) < len(machines)) + ".")
        return
    jobs = _plan(site, blank, logins)
    if not dry:
        _confirm(jobs, erase, yes)
    _deploy(site, jobs, logins, dry)
    if not dry:
        _wait_for_boots(blank, boot.wait)
        click.echo(f"Debian runs on {few(jobs)}. Next: {hint('deploy')}")


def _plan(
    site: Site, machines: Sequence[Machine], logins: Mapping[str, ssh.Login]
) -> dict[str, Job]:
    """Prints each disk. MetalError with the problems of all boxes."""

    def survey(machine: Machine) -> Hardware | MetalError:
        try:
            return read.hardware(logins[machine.name], machine.address)
        except MetalError as error:
            return error

    surveys = ssh.on_all(survey, machines)
    nodes = _members(site, machines, surveys)
    jobs, problems = {}, []
    for machine, hardware in zip(machines, surveys, strict=True):
        if isinstance(hardware, MetalError):
            problems.append(f"  {machine.name}: {hardware}")
            continue
        disk, port = (
            choice.declared(machine, hardware),
            documents.first_port(machine, hardware.links),
        )
        member = members.refusal(machine, [one.host_name for one in hardware.disks], nodes)
        keeper = ""
        if disk and disk.holds:
            keeper = members.backup_refusal(site, machine) or backup_server.refusal(
                site, machine, logins[machine.name].host
            )
        refusals = [*choice.refusals(site, machine, hardware), *filter(None, [member, keeper])]
        problems += [f"  {machine.name}: {refusal}" for refusal in refusals]
        if disk and port and not refusals:
            key = live.public_key(machine.ssh_key, machine.address)
            jobs[machine.name] = documents.job(site, machine, disk, port, key)
            others = f" Other disks: {len(hardware.disks) - 1}, not changed." * bool(
                hardware.disks[1:]
            )
            about = f"Debian 13 on {machine.disk}, {choice.describe(disk)}.{others}"
            click.echo(make_visible(f"{machine.name}: {about}"))
            if warning := choice.warning(machine, disk):
                click.echo(f"{machine.name}: Warning: {warning}")
            if choice.own_apis(site) & {*disk.apis}:  # a reset deletes the files that name them
                click.echo(f"{machine.name}: {NOT_RESET}")
    if problems:
        raise MetalError("no disk was changed, because", *problems)
    return jobs


def _members(
    site: Site, machines: Sequence[Machine], surveys: Sequence[Hardware | MetalError]
) -> set[str]:
    """The cluster's nodes. Any disk with data may have one of them, for example in LVM."""
    boxes = [
        (m, one) for m, one in zip(machines, surveys, strict=True) if isinstance(one, Hardware)
    ]
    disks = [disk for _, box in boxes for disk in box.disks]
    if not any(disk.holds for disk in disks):
        return set()
    try:
        return members.nodes(site, [api for _, box in boxes for api in box.running])
    except MetalError:
        erases = any((disk := choice.declared(m, box)) and disk.holds for m, box in boxes)
        if erases or any(disk.host_name for disk in disks):
            raise
        return set()  # a USB stick must not keep a new disk from a broken cluster


def _confirm(jobs: Mapping[str, Job], erase: Collection[str], yes: bool) -> None:
    """-y agrees to blank disks only."""
    asks = not yes and sys.stdin.isatty()
    with_data = [name for name, job in jobs.items() if job.holds]
    for name in (name for name in with_data if name not in erase):
        question = f"The disk of {name} holds data. To erase it for ever, type {name}"
        if not asks or click.prompt(question, "", show_default=False).strip() != name:
            again = hint("metal install", *jobs, *["-y"] * yes, erase=",".join(with_data))
            raise MetalError(f"{name}: its disk holds data; no disk was changed. To erase: {again}")
    if not yes and not (asks and click.confirm(f"Install Debian on {few(jobs, 8)}?")):
        without = "" if asks else ". Without a terminal, add -y"
        raise MetalError(f"no disk was changed{without}")


def _deploy(
    site: Site, jobs: Mapping[str, Job], logins: Mapping[str, ssh.Login], dry: bool
) -> None:
    hosts = [(name, _host_data(site, job, logins[name])) for name, job in jobs.items()]
    log = derived.out_folder(site) / "metal.log"
    make_folder_of(log)
    with TemporaryDirectory() as folder, log.open("w") as file:
        inventory = Path(folder, "live_systems.py")
        inventory.write_text(f"boxes = {hosts!a}\n")
        # With -y, pyinfra's --dry would list no step.
        words = pyinfra_process.command(inventory, "deploys/metal.py", "--dry" if dry else "-y")
        environment = pyinfra_process.environment() | {"PYINFRA_PROGRESS": "off"}
        step, errors = "the login", list[str]()
        with subprocess.Popen(
            words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env=environment, text=True, errors="replace",
        ) as pyinfra:  # fmt: skip
            for line in pyinfra.stdout or ():
                print(line, end="", file=file, flush=True)
                if begins := re.match(r"--> Starting operation: (.*\S)", line):
                    step, errors = begins[1], []
                    click.echo(f"  {step}")
                elif dry and (planned := re.match(r" +(\w.*?)  +\d+ \(", line)):
                    click.echo(f"  would: {planned[1]}")
                elif "pyinfra error" in line or not NO_CAUSE.search(line.rstrip()):
                    errors.append(line.rstrip())
    if pyinfra.returncode:
        then = f"All is in {log}. Run the same command again: it installs unfinished boxes anew"
        raise MetalError(f"failed in the step {step!r}:", *errors[-8:], then)


def _host_data(site: Site, job: Job, login: ssh.Login) -> dict[str, object]:
    return {
        "ssh_hostname": login.host,
        "ssh_user": login.user,
        "ssh_port": login.port,
        "ssh_strict_host_key_checking": "no",
        "ssh_known_hosts_file": "/dev/null",
        **({"ssh_key": str(Path(login.key).expanduser())} if login.key else {}),
        "job": asdict(job),
        "port": derived.machine(site, job.name).ssh_port,
    }


def _wait_for_boots(machines: Sequence[Machine], minutes: float) -> None:
    click.echo("  Wait for the first boot")
    end, late = time.monotonic() + minutes * 60, dict.fromkeys(machines, ssh.NO_ANSWER)
    while late and time.monotonic() < end:
        time.sleep(PACE_S)
        # Debian 13 drops the connections after a few refusals: PerSourcePenalties, sshd_config(5).
        refused = {machine: why for machine, why in late.items() if find.refusals({machine: why})}
        late = {m: refused.get(m, why) for m, why in find.without_login([*late]).items()}
    if late:
        raise MetalError(
            f"{few(machine.name for machine in late)}: installed, but no login after {minutes:g} "
            "minutes. Take the USB stick out, or let the firmware boot this disk first, by UEFI "
            f"if it can. Then: {hint('metal install')}",
            *find.refusals(late),
        )
