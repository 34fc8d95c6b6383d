"""Power switches. The options are those of the agents' manual pages, such as fence_pve(8)."""

from __future__ import annotations

import re
import shlex
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from homelab.site.fault import Fault, show_value
from homelab.site.model import Machine, Site
from homelab.site.power import PowerSwitch
from homelab.site.power_switches import read_password
from homelab.site.rules import text
from homelab.site.rules.access import stat_file
from homelab.site.rules.rule import machines, repeated_keys, roles_are_known, rule, suggest_name
from homelab.site.text_file import TextFileError


class Agent(NamedTuple):
    port: int
    plugs: range = range(0)  # the first one is the default
    needs: tuple[str, ...] = ()
    options: tuple[str, ...] = ()  # none of them changes the action, or holds a secret


SMART_PLUGS = ("tasmota", "shelly")
LOGIN = ("username", "password_file")
AGENTS = {
    "tasmota": Agent(80, range(1, 33)),
    "shelly": Agent(80, range(32)),
    "fence_ipmilan": Agent(623, needs=LOGIN, options=("auth", "cipher", "lanplus", "privlvl")),
    "fence_redfish": Agent(443, needs=LOGIN, options=("ssl_insecure", "systems_uri")),
    "fence_amt": Agent(16994, needs=("password_file",)),
    "fence_pve": Agent(
        8006, range(100, 10**9), ("plug", *LOGIN), ("pve_node", "ssl_insecure", "vmtype")
    ),
}


def _switches(site: Site) -> Iterator[tuple[str, Machine, PowerSwitch]]:
    for path, machine in machines(site):
        if machine.power and hasattr(machine.power, "agent") and hasattr(machine.power, "address"):
            yield f"{path}.power", machine, machine.power


@rule
def power_address(site: Site) -> Iterator[Fault]:
    """A power switch has an IPv4 address that is no machine's. Only AMT shares its machine's."""
    for path, machine, power in _switches(site):
        others = (one for _, one in machines(site, "address"))
        taken = {one.address for one in others if one is not machine or power.agent != "fence_amt"}
        if text.address(power.address) is None:
            fix = _fix_for_address(power)
            yield Fault(f"{path}.address", power.address, "is not an IPv4 address", fix)
        elif power.address in (*taken, site.api.vip):
            problem = "is the address of a machine, or the VIP"
            yield Fault(f"{path}.address", power.address, problem, "write the switch's own")
        elif power.address == site.network.gateway and _is_on_web_port(power):
            problem = "is network.gateway too, which would get the plug's password"
            yield Fault(f"{path}.address", power.address, problem, "write the plug's own")
        if power.ipport is not None and not 0 < power.ipport < 2**16:
            yield Fault(f"{path}.ipport", power.ipport, "is not a port", "write 1 to 65535")


def _is_on_web_port(power: PowerSwitch) -> bool:
    return power.agent in SMART_PLUGS and power.ipport in (None, 80, 443)


def _fix_for_address(power: PowerSwitch) -> str:
    """For a URL, the settings that mean the same. Nothing of its login or query is quoted."""
    host = text.host(power.address)
    if not (meant := text.meant_address(host)):
        return "give the switch a fixed IPv4 address, and write that"
    fix = f'write address="{meant}"'
    port = re.search(rf"{re.escape(host)}:(\d{{1,5}})(?:[/?#][^@]*)?$", power.address)
    number = int(port[1]) if port else 443 if power.address.lower().startswith("https:") else 80
    # A smart plug gets TLS only on port 443. For other agents, a web port is the BMC's page.
    usual = (80,) if power.agent in SMART_PLUGS else (80, 443, AGENTS[power.agent].port)
    if number not in usual:
        fix += f", ipport={number}"
    if re.search("@|password=", power.address):
        fix += "; a password belongs into a file, which password_file names"
    return fix


@rule
def power_agent(site: Site) -> Iterator[Fault]:
    """A power switch has the settings that its agent needs, and no others."""
    for path, _, power in _switches(site):
        agent = AGENTS[power.agent]
        for name in (name for name in agent.needs if getattr(power, name) is None):
            yield Fault(f"{path}.{name}", None, f"is needed by {power.agent}", f"add {name}=…")
        if power.plug is not None and power.plug not in agent.plugs:
            fix = f"write {agent.plugs[0]} to {agent.plugs[-1]}" if agent.plugs else "remove it"
            yield Fault(f"{path}.plug", power.plug, f"is no plug of {power.agent}", fix)
        if power.username is not None and not re.fullmatch(r"[\w@.!-]+", power.username):
            fix = "write the name alone; the password belongs into password_file"
            yield Fault(f"{path}.username", "…", "is not a user name", fix)
        for name, value in power.options.items():
            field = f"{path}.options[{name!r}]"
            if name not in agent.options:
                problem = f"is no option of {power.agent} that can be set"
                fix = suggest_name(str(name), agent.options) if agent.options else "remove it"
                yield Fault(field, "…", problem, fix)
            elif name == "ssl_insecure" and value not in ("1", "true"):
                problem = "turns the certificate's check off with any value"
                yield Fault(field, value, problem, 'write "1", or remove it')
            elif not re.fullmatch(r"[\w./-]+", str(value)):
                yield Fault(field, value, "is not one word", f"see man {power.agent}")


@rule
def power_password(site: Site) -> Iterator[Fault]:
    """The password of a power switch is in a file that only its owner can read."""
    for path, machine, power in _switches(site):
        file, field = power.password_file, f"{path}.password_file"
        # load_site() puts its ``ssh_key`` in place of a file that only another controller has
        if file is None or file == machine.ssh_key:
            continue
        found = stat_file(file)
        # The fault hides its value, which may be the password itself.
        shown = f"{show_value(file)} " if found or file.startswith("~/") else ""
        if found is None or not stat.S_ISREG(found.st_mode):
            problem = f"{shown}{'is not a file' if found else 'does not exist'}"
            if found is None and not file.startswith(("/", "~")):
                problem += " in the current folder"
            fix = "write the password into a file with mode 600, and name that file"
            yield Fault(field, file, problem, fix)
        elif found.st_mode & 0o077:
            problem = f"can be read by others (mode {found.st_mode & 0o777:04o})"
            yield Fault(
                field, file, problem, f"run chmod 600 {shlex.quote(str(Path(file).expanduser()))}"
            )
        else:
            try:
                read_password(power)
            except TextFileError as error:
                yield Fault(field, file, f"{shown}{error.problem}", error.fix)
            except OSError as error:
                problem = f"{shown}can't be read ({error.strerror})"
                yield Fault(field, file, problem, "check its owner and mode")


@rule
def power_shared(site: Site) -> Iterator[Fault]:
    """No two machines have one power switch."""

    def outlet(power: PowerSwitch) -> str:
        """Without the agent and its usual port: a BMC has IPMI and Redfish."""
        agent = AGENTS[power.agent]
        port = None if power.ipport in (agent.port, 443) else power.ipport
        plug = 0 if power.plug is None else power.plug - agent.plugs.start
        system = str(power.options.get("systems_uri", "")).rstrip("/")
        return f"{power.address} {port} {plug} {system}"

    found = ((path, outlet(power), power.address) for path, _, power in _switches(site))
    for path, first, address in repeated_keys(found):
        problem = f"has the same plug as {first}, so fencing would switch off both machines"
        yield Fault(f"{path}.address", address, problem, "write this machine's own address or plug")


@rule
def power_cluster(site: Site) -> Iterator[Fault]:
    """Only nodes have power switches, in a cluster that can lose any one machine."""
    roles_are_known(site)
    planes = sum("control_plane" in machine.roles for _, machine in machines(site))
    balancers = sum("balancer" in machine.roles for _, machine in machines(site))
    for path, machine, power in _switches(site):
        if not {"control_plane", "worker"} & {*machine.roles}:
            yield Fault(path, power, "belongs to a machine that runs no pods", "remove it")
        elif planes < 3 or (site.api.balancers == "machines" and balancers < 2):
            needed = "three control planes" if planes < 3 else "two balancers"
            problem = f"needs {needed}, so that the cluster survives a wrong plug"
            yield Fault(path, power, problem, "remove it; `homelab fence` works without it")
