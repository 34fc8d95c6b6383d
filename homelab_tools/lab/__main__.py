"""The lab's commands: `python -m homelab_tools.lab` or `nox -s lab --`. Default: up, then
deploy."""

import argparse
import os
import subprocess
import sys
from pathlib import Path

from homelab import hints, installation
from homelab.site import SiteError, load_site
from homelab_tools import exits, sudo
from homelab_tools.lab import (
    conformance,
    demo,
    deploy,
    extra,
    given,
    lifecycle,
    load,
    options,
    plan,
    provider,
    reboots,
    status,
    system,
    twin,
    workstation,
)
from homelab_tools.lab.access import Settings
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.options import LEG_FAULTS, parser
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.progress import say

FAULTS, KEPT = options.FAULTS, sudo.KEPT  # released names


def wanted_machines(args: argparse.Namespace) -> tuple[tuple[plan.Machine, ...], bool]:
    """The machines to create, and whether in this machine's own Docker daemon.

    Their number comes from the options, else from the existing lab, else from the environment or
    the defaults.
    """
    settings = Settings.read(Paths(args.name).machines_file)
    if like := twin_inventory(args):
        return twin.machines(load_site(like)), args.daemon == "machine"
    current = settings.machines if settings else plan.from_environment()
    planes = sum("control-plane" in machine.roles for machine in current)
    workers = len(current) - planes
    own = args.daemon == "machine" if args.daemon else bool(settings and settings.machines_own)
    return plan.machines(
        planes if args.control_planes is None else args.control_planes,
        workers if args.workers is None else args.workers,
    ), own


def twin_inventory(args: argparse.Namespace) -> str:
    """The absolute path of the inventory whose twin the lab is or will be; "" if none."""
    settings = Settings.read(Paths(args.name).machines_file)
    if args.like and settings and settings.like != str(Path(args.like).resolve()):
        what = f"the lab {args.name!r} is not the twin of {args.like}"
        raise LabError(what, "", lifecycle.remove_first())
    return str(Path(args.like).resolve()) if args.like else settings.like if settings else ""


def wants_pulls(args: argparse.Namespace) -> bool:
    """Whether the nodes pull through the workstation. An existing lab keeps its choice."""
    if twin_inventory(args) or wanted_machines(args)[1]:
        return False
    if args.sealed is not None:
        return not args.sealed
    settings = Settings.read(Paths(args.name).machines_file)
    return settings.pulls if settings else True


def run_command(args: argparse.Namespace) -> int:
    """Run one command; return the exit code."""
    command = args.command
    if command == "down":
        lifecycle.down(args.name)
        return 0
    if command in (None, "up"):
        lab = lifecycle.up(
            args.name,
            *wanted_machines(args),
            asked=args.provider,
            suite=args.suite,
            like=twin_inventory(args),
            cni=args.cni,
            runtime=args.runtime,
            folder=args.files,
            with_pulls=wants_pulls(args),
        )
        if command is None:
            deploy_and_load(lab, args.files)
        else:
            workstation.reopen(lab)
        return 0
    return run_lab_command(provider.open_lab(args.name), args)


def deploy_and_load(lab: Lab, folder: str | None, *options: str) -> None:
    """Deploy, then copy the user's files: images need a runtime."""
    files = given.find(folder, lab.paths)
    deploy.deploy(lab, *options)
    if deploy.DRY in options:
        return
    if files:
        load.load(lab, files)
    workstation.welcome(lab)


def run_lab_command(lab: Lab, args: argparse.Namespace) -> int:
    """Run one command on an existing lab; return the exit code."""
    command = args.command
    if command == "deploy":
        deploy_and_load(lab, args.files, *args.options)
    elif command == "load":
        if not (files := given.find(args.folder or args.files, lab.paths)):
            raise LabError("no folder is named", "", f"name one: {lab.command('load FOLDER')}")
        load.load(lab, files)
    elif command == "status":
        text, code = status.read(lab)
        print("\n".join([text, *workstation.summary(lab)]))
        return code
    elif command == "demo":
        try:
            return demo.demo(lab)
        except KeyboardInterrupt:  # it has switched its machine on again
            say("the demo is stopped")
            return 130
    elif command == "ssh":
        return subprocess.run(lab.ssh_argv(args.machine, *args.words), check=False).returncode
    elif command == "logs":
        lab.logs(args.folder or lab.paths.seen_by_vagrant / "logs")
    elif command == "conformance":
        return conformance.conformance(lab, args.only, args.focus, args.processes)
    elif command == "run":
        return run_inside(lab, args.words[1:] if args.words[:1] == ["--"] else args.words)
    else:
        cause_fault(lab, args)
    return 0


def run_inside(lab: Lab, words: list[str]) -> int:
    """Run a command in the lab's network, and return its exit code."""
    env = {**os.environ, **lab.environment(), **deploy.environment(lab)}
    deploy.make_folder(lab)
    if words[:1] == ["homelab"]:  # root's PATH may not have it
        words = [*installation.python("homelab_tools.cli"), *words[1:]]
        env.setdefault(hints.COMMAND_VARIABLE, f"{lab.command('run')} -- homelab")
    with reboots.finishing(lab):
        return subprocess.run(lab.nsenter(words), env=env, check=False).returncode


def cause_fault(lab: Lab, args: argparse.Namespace) -> None:
    """Inject the fault and print the new state."""
    command = args.command
    if command == "restart-switch":
        lab.restart_switch()
        say("the switch is on again")
    elif command == "loss":
        lab.loss(args.machine, args.percent)
        say(f"{args.machine}: {args.percent:g} % of its packets are dropped")
    elif command == "set-clock":
        lab.set_clock(args.machine, args.seconds)
        say(f"{args.machine}: its clock was changed by {args.seconds:g} s")
    elif command in LEG_FAULTS:
        getattr(lab, command.replace("-", "_"))(args.machine, args.leg)
        say(f"{args.machine}: {command} {args.leg}")
    else:
        getattr(lab, command.replace("-", "_"))(args.machine)
        say(f"{args.machine}: {lab.state(args.machine)}")


def as_root(argv: list[str]) -> None:
    """Restart the command with sudo if it does not run as root, which most commands need."""
    sudo.become_root("homelab_tools.lab", argv)


def main(argv: list[str] | None = None) -> int:
    words = sys.argv[1:] if argv is None else argv
    return start(parser().parse_args(words), words)


def start(args: argparse.Namespace, words: list[str]) -> int:
    """Run one command; print a failure as one line. ``words``: its command line, for sudo."""
    try:
        system.prepare()
        if args.command in (None, "up"):
            system.require_x86()
            extra.require()
        as_root(words)
        return run_command(args)
    except LabError as error:
        print(f"lab: {error}", file=sys.stderr)
        return 1
    except SiteError as error:
        print(error, file=sys.stderr)
        return exits.refused()
    except KeyboardInterrupt:
        print("lab: interrupted; the next command removes what is incomplete", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main())
