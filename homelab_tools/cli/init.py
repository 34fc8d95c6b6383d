"""`homelab init`."""

from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Any

import click

from homelab.escape import make_visible
from homelab.hints import hint
from homelab_tools.cli.common import Command, flag, options, value
from homelab_tools.init import InitError

EXAMPLE = """\
homelab init my-cluster homelab@192.168.10.{11..14} --git git@github.com:me/my-cluster.git
homelab init my-cluster --user homelab x99-1 x99-2 x99-3 --dhcp-range 192.168.10.100-199 -y"""
site_options = options(
    value("--git", "URL", "An empty repository for Argo CD; SSH if private."),
    value("--name", "NAME", "The cluster's name. Default: homelab."),
    value("--dhcp-range", "FIRST-LAST", "As your router shows it."),
    flag("--keep-addresses", "Move no machine out of the DHCP range."),
    value("--control-planes", "A,B,C", "Names or addresses."),
    value("--bond", "MODE", "802.3ad, active-backup, or none for one NIC."),
    value("--vip", "ADDRESS", "A free address for the API."),
    value("--load-balancer-range", "FIRST-LAST", "For LoadBalancer Services."),
    value("--gateway", "ADDRESS", "Default: that of the machines."),
    value("--dns", "A,B", "Default: the machines' DNS servers."),
    flag("--no-starter", "Leave out the applications for Argo CD."),
    flag("-y --yes", "Ask nothing, as without a terminal."),
)


@click.command("init", cls=Command, example=EXAMPLE)
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path), default=".")
@click.argument("addresses", nargs=-1, metavar="[[USER@]HOST[:PORT]]...")
@value("--user", "USER", "For addresses without one. Default: as ssh.")
@click.option("--ssh-key", metavar="FILE", help="The private key. Default: as ssh.")
@value("--ssh-host-key", ["known", "accept-new", "ignore"],
       "Which host keys to trust. Default: accept-new.", default="accept-new")  # fmt: skip
@click.option("--copy-key/--no-copy-key", default=None, help="Run ssh-copy-id where it is needed.")
@site_options
@flag("--no-lock", "With --git: do not run `homelab lock`.")
@flag("--print only_print", "Print the inventory; write no file.")
def command(**given: Any) -> None:
    """Make a folder with an inventory of your machines.

    It reads their NICs and network over SSH, without sudo, and proposes the rest. Without
    addresses, the inventory is an example. No file is replaced. With --git, it also makes the
    deploy key, pins the versions and commits the folder.
    """
    try:
        _init(**given)
    except InitError as error:
        raise click.ClickException(make_visible(str(error), lines=True)) from None


def _init(
    *,
    folder: Path,
    addresses: tuple[str, ...],
    user: str | None,
    copy_key: bool | None,
    git: str | None,
    no_lock: bool,
    no_starter: bool,
    only_print: bool,
    yes: bool,
    **given: Any,
) -> None:
    from homelab.site import lock
    from homelab_tools.init import answers, dialogue, finish, gitops, read
    from homelab_tools.init import folder as files
    from homelab_tools.init.propose import Wishes, example, propose
    from homelab_tools.init.render import render

    if only_print and not folder.is_dir():  # it needs no folder
        addresses = (str(folder), *addresses)
    elif re.fullmatch(r"[^/]+@[^/]+|\d+(\.\d+){3}(:\d+)?", str(folder)):
        raise InitError(
            f"name the folder first: {hint('init', 'my-cluster', str(folder), *addresses)}"
        )
    if not only_print:
        files.require_new(folder)
    wishes = Wishes(lock.read(files.LOCK).kubernetes, **answers.wishes(given))
    asks = not yes and sys.stdin.isatty()
    platform = None
    if git is not None:
        platform = gitops.declare(git, wishes.ssh_host_key, asks, not no_starter)
    if asks and not addresses:
        click.echo("Name all machines as USER@HOST on one line, or none for an example.", err=True)
        addresses = answers.words(click.prompt("Machines", "", show_default=False, err=True))
    if logins := [answers.login(address, user, wishes) for address in answers.expand(addresses)]:
        boxes = dialogue.read_boxes(logins, copy_key if asks else bool(copy_key))
        proposer = dialogue.Proposer(boxes, lambda new: read.in_use(logins[0], new))
        proposal = gitops.add_to(dialogue.decide(proposer, wishes, asks), platform)
        proposal = dialogue.with_login_note(proposal, logins, boxes)
        click.echo("\n".join(dialogue.summary(proposal)).rstrip() + "\n", err=only_print)
        needs_sudo = not all(box.has_sudo for box in boxes)
        advice, commands = "Read it, and then:", ["lock", *["prepare"] * needs_sudo]
        commands.append("deploy" if platform else "plan")
    else:
        proposal = gitops.add_to(propose(example(wishes.gateway, user), wishes), platform)
        advice, commands = "It is an example: write your machines into it, and then:", ["check"]
    if only_print:
        click.echo(render(proposal), nl=False)
        return
    locks = bool(platform and logins and not no_lock)
    finish.write(folder, proposal, not no_starter, wishes.ssh_key, locks, advice, commands)
