"""`homelab fence`: check that a machine is off, ask the owner, and take its node out of service."""

from __future__ import annotations

import sys

from click import ClickException

from deploys.fencing import by_hand as scripts
from homelab.hints import hint
from homelab.site import Machine, Site, derived
from homelab_tools import ssh
from homelab_tools.fence import witnesses
from homelab_tools.planes import require_member
from homelab_tools.screens.terminal import Terminal
from homelab_tools.wording import few

SCRIPT_S = 120


def fence(site: Site, name: str, terminal: Terminal, yes: bool, dry: bool) -> None:
    """ClickException if it is refused or fails."""
    machine = _node(site, name)
    terminal.say(f"Asking the other machines whether they reach {name}.", "dim")
    planes = _require_silence(site, name, terminal)
    terminal.prose(
        "",
        f"No machine reaches {name}. Its pods will be deleted at once, and start on other nodes. "
        "If it only lost its network, two copies of an application can write to the same volume "
        "and destroy its data.",
    )
    if dry:
        terminal.say("Nothing was changed.")
        return
    if not yes:
        _confirm(name, terminal)
        planes = _require_silence(site, name, terminal)  # the question may have waited for hours
    logins = ssh.on_all(ssh.login_of, planes)
    install = require_member(site) + scripts.unfence_script()
    replies = ssh.on_all(lambda login: ssh.run(login, install, SCRIPT_S), logins)
    for plane, reply in zip(planes, replies, strict=True):
        if reply.failure:
            raise ClickException(f"{name} was not fenced. {plane.name}: {reply.failure}")
    failures = []
    for plane, login in zip(planes, logins, strict=True):
        reply = ssh.run(login, scripts.fence_script(machine), SCRIPT_S)
        if not reply.failure:
            deleted = few(reply.output.split(), 20) or "none"
            terminal.say(f"{name} is fenced. Deleted pods: {deleted}")
            terminal.say(f"When {name} has restarted, it gets pods again without a command.")
            return
        failures.append(f"  {plane.name}: {reply.failure}")
        if "the API does not answer" not in reply.failure:
            break
    lines = [f"fencing {name} has failed", *failures, f"See more: {hint('status')}"]
    raise ClickException("\n".join(lines))


def _node(site: Site, name: str) -> Machine:
    nodes = {machine.name: machine for machine in derived.nodes(site)}
    if name not in nodes:
        raise ClickException(f"{name!r} is no node of {site.name}. Name one of {few(nodes, 8)}")
    return nodes[name]


def _require_silence(site: Site, name: str, terminal: Terminal) -> list[Machine]:
    """Returns the control planes that have answered."""
    seen, planes = witnesses.ask(site), derived.control_planes(site)
    if doubt := seen.doubt(name):
        raise ClickException(
            f"{doubt}, so nothing was changed. Only a machine that is off may be fenced. "
            f"To move the pods of one that runs: kubectl drain {name} --ignore-daemonsets"
        )
    asked = [plane for plane in planes if plane.name in seen.reached]
    if 2 * len(asked) <= len(planes):
        why = (f"  {m.name}: {seen.failures[m.name]}" for m in planes if m not in asked)
        head = (
            f"{len(asked)} of {len(planes)} control planes answer. No pod moves without a quorum."
        )
        raise ClickException("\n".join([head, *why, f"See more: {hint('status')}"]))
    if others := [other for other in seen.failures if other != name]:
        terminal.say(
            f"Also silent: {few(others)}. Check the network switch and the cables.", "bold"
        )
    return asked


def _confirm(name: str, terminal: Terminal) -> None:
    if not (sys.stdin and sys.stdin.isatty()):
        again = hint("fence", name, "-y")
        raise ClickException(f"there is no terminal to ask. If {name} is off: {again}")
    if not terminal.confirm(f"Have you made sure that {name} is off?"):
        raise ClickException("nothing was changed")
