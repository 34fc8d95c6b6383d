"""What `homelab init` asks and says. Questions go to standard error, because of --print."""

from __future__ import annotations

import shlex
import subprocess
import textwrap
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

import click

from homelab.hints import DEFAULT_INVENTORY, hint
from homelab.site import Site, derived
from homelab_tools import ssh
from homelab_tools.init import InitError, answers, read
from homelab_tools.init.found import Box
from homelab_tools.init.propose import Proposal, Wishes, propose
from homelab_tools.wording import few, table
from operations.login import is_refusal

ROUNDS = 10  # of looking for free addresses
SHOWN = 10  # machines


def read_boxes(logins: Sequence[ssh.Login], copy_key: bool | None) -> list[Box]:
    """All machines, or an InitError with each one that fails. ``copy_key`` None: ask."""
    click.echo(f"Reading {few(logins, 2)}", err=True)
    replies = dict(zip(logins, ssh.on_all(read.ask, logins), strict=True))
    refused = [one for one in logins if replies[one].key_refused and not one.needs_agent()]
    question = f"Your SSH key does not open {few(refused, 1)}. Copy it there?"
    if refused and (click.confirm(question, True, err=True) if copy_key is None else copy_key):
        for login in refused:
            subprocess.run(["ssh-copy-id", *login.words()], stdout=subprocess.DEVNULL)
            replies[login] = read.ask(login)
    boxes, failures = [], []
    for login, reply in replies.items():
        try:
            if is_refusal(reply.failure):
                raise InitError(reply.failure)
            if reply.failure:
                raise InitError(f"{reply.failure.rstrip('.')}. Try: {login.typed('ssh')}")
            boxes.append(read.parse(reply.output))
        except InitError as error:
            failures.append(f"  {login}: {error}")
    if failures:
        raise InitError("\n".join(["not all machines can be read; nothing was written", *failures]))
    return boxes


def with_login_note(
    proposal: Proposal, logins: Sequence[ssh.Login], boxes: Sequence[Box]
) -> Proposal:
    """Add a note if ~/.ssh/config has served these logins, but not the inventory's addresses."""
    lost: dict[str, None] = {}
    hosts: dict[str, None] = {}
    machines = {one.first_address or one.address: one for one in proposal.site.machines}
    for login, box in zip(logins, boxes, strict=True):
        one = machines.get(str(box.address.ip))
        used = _way(login)
        for address in filter(None, (one.first_address, one.address) if one else ()):
            later = _way(replace(login, host=address))
            if names := [name for name, value in used.items() if value and value != later[name]]:
                lost |= dict.fromkeys(names)
                hosts[address] = None
    if not hosts:
        return proposal
    note = (
        f"Other commands log in by address. Give ~/.ssh/config a section `Host {' '.join(hosts)}` "
        f"with the {' and '.join(lost)} that this login has used."
    )
    return replace(proposal, notes=(note, *proposal.notes))


def _way(login: ssh.Login) -> dict[str, str]:
    """The settings of a login that an inventory does not hold."""
    settings = login.settings()
    names = ("IdentityFile", "IdentityAgent", "ProxyJump", "ProxyCommand")
    return {name: settings[name.lower()] for name in names} if settings else {}


class Proposer:
    """Proposes until no device answers at a new address. ``look`` is like :func:`read.in_use`."""

    def __init__(
        self,
        boxes: Sequence[Box],
        look: Callable[[Iterable[IPv4Address]], frozenset[IPv4Address] | None],
    ) -> None:
        self.boxes, self.look = boxes, look
        self.tried = self.in_use = frozenset[IPv4Address]()

    def __call__(self, wishes: Wishes) -> Proposal:
        proposal = propose(self.boxes, wishes, self.in_use)
        for _ in range(ROUNDS):
            if not (untried := proposal.new_addresses - self.tried):
                return proposal
            if (found := self.look(untried)) is None:
                break
            self.tried, self.in_use = self.tried | untried, self.in_use | found
            proposal = propose(self.boxes, wishes, self.in_use)
        note = "It is not known whether the new addresses are free. Look them up in the router."
        return replace(proposal, notes=(note, *proposal.notes))


def _bond(site: Site) -> str | None:
    has_bond = any(nic.bond for machine in site.machines for nic in machine.nics)
    return site.network.bonds[0].mode if has_bond else None


def _planes(site: Site) -> str | None:
    return ",".join(m.name for m in derived.control_planes(site)) if site.machines[1:] else None


# A field of Wishes: its question, and the proposed answer; None if there is nothing to choose.
QUESTIONS: dict[str, tuple[str, Callable[[Site], str | None]]] = {
    "dhcp_range": ("DHCP range, as your router shows it", lambda site: "unknown"),
    "control_planes": ("Control planes", _planes),
    "bond": ("Bond: 802.3ad (switch with LACP), active-backup (any switch), none", _bond),
    "vip": ("VIP, the address of the API", lambda site: site.api.vip),
    "load_balancer_range": ("LoadBalancer range", lambda site: site.network.load_balancer_range),
}


def decide(proposer: Callable[[Wishes], Proposal], wishes: Wishes, asks: bool) -> Proposal:
    """The proposal to write. InitError if it needs an answer, and there are no questions."""
    proposal = ask(proposer, wishes) if asks else proposer(wishes)
    if proposal.doubt:
        raise InitError(f"{proposal.doubt} Then name it with --dhcp-range. Nothing was written")
    return proposal


def ask(proposer: Callable[[Wishes], Proposal], wishes: Wishes) -> Proposal:
    """Ask what no option has answered. A wrong answer is asked again."""
    proposal = proposer(wishes)
    click.echo(f"\n{_machines(proposal.site)}\n", err=True)
    if proposal.doubt:
        click.echo(textwrap.fill(proposal.doubt, 79, break_on_hyphens=False), err=True)
    for field, (question, proposed) in QUESTIONS.items():
        while not getattr(wishes, field) and (default := proposed(proposal.site)):
            offered = None if proposal.doubt else default  # the first question ends the doubt
            if (given := click.prompt(question, offered, err=True)) == offered:
                break
            try:
                changed = replace(wishes, **{field: answers.wish(field, given)})
                proposal, wishes = proposer(changed), changed
            except InitError as error:
                click.echo(error, err=True)
    return proposal


def summary(proposal: Proposal) -> Iterator[str]:
    site, network = proposal.site, proposal.site.network
    yield f"\n{_machines(site)}\n"
    yield f"subnet {network.subnet}, gateway {network.gateway}, DNS {', '.join(network.dns)}"
    yield f"VIP {site.api.vip}, LoadBalancer range {network.load_balancer_range or 'none'}"
    yield f"DHCP {network.dhcp_range or 'unknown'}\n"
    for note in proposal.notes:
        yield textwrap.fill(f"- {note}", 79, subsequent_indent="  ", break_on_hyphens=False)


def next_commands(folder: Path, commands: Sequence[str], git: Sequence[str] = ()) -> Iterator[str]:
    if folder.resolve() != Path.cwd():
        yield f"  cd {shlex.quote(str(folder))}"
    yield from (f"  {command}" for command in git)
    yield from (f"  {hint(command, inventory=DEFAULT_INVENTORY)}" for command in commands)


def _machines(site: Site) -> str:
    rows = [("machine", "address", "at present", "roles", "NICs")]
    for one in site.machines[:SHOWN]:
        ports = str(len(one.nics) or "")
        rows.append((one.name, one.address, one.first_address or "", ", ".join(one.roles), ports))
    more = len(site.machines) - SHOWN
    return table(rows) + (f"\nand {more} more" if more > 0 else "")
