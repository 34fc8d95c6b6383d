"""The service of a control plane that fences nodes by their power switches."""

from __future__ import annotations

import json
from dataclasses import asdict
from pathlib import Path

from deploys.fencing.programs.settings import Settings
from deploys.fencing.programs.switch import AGENTS, agent_package
from deploys.notify.documents import RECEIVER
from homelab import paths, shell
from homelab.documents.document import Document, Layer
from homelab.documents.job import UNITS
from homelab.documents.text import enable_unit, header, unit
from homelab.site import derived, power_switches
from homelab.site.model import Machine, Site
from operations import lock

LAYER, SERVICE = "fencing", "homelab-fencing.service"
COMMANDS = paths.COMMANDS
PROGRAM, NOTIFY = f"{COMMANDS}/fencing", f"{COMMANDS}/fencing-notify"
PACKAGE = f"{COMMANDS}/homelab_fencing"
PASSWORDS = "/etc/kubernetes/homelab/fencing-passwords.json"  # a reset deletes its folder
DUTY = "/var/lib/homelab/fencing-duty.json"  # only while a case is open
MODULES = (
    *("__init__", "api", "command", "cut", "decide", "etcd", "history", "messages", "power_on"),
    *("reach", "settings", "state", "switch", "taint", "votes", "watch"),
)
REMAINS = Layer(
    LAYER, (), absent=(PACKAGE, PASSWORDS)
)  # only read: operations.remove does the work

LAUNCHER = f"""\
import sys

sys.path.append("{COMMANDS}")
from homelab_fencing.command import main

main("{PACKAGE}/settings.json")
"""
# In system.slice, so that busy pods do not delay it.
UNIT = f"""
[Unit]
Description=Switch a silent node off, so that its pods can move
After=network-online.target
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
ExecStart={PROGRAM} watch
PrivateTmp=yes
Restart=always
RestartSec=5s

[Install]
WantedBy=multi-user.target
"""


def runs_on(site: Site, machine: Machine) -> bool:
    return bool(power_switches.declared(site)) and machine in derived.control_planes(site)


def agent_packages(site: Site, debian: str) -> list[str]:
    """Debian 13's fence-agents has all agents, and needs multipath-tools, powerman and sbd."""
    return sorted({"fence-agents" if debian == "12" else agent_package(a) for a in _agents(site)})


def _agents(site: Site) -> list[str]:
    declared = {power.agent for power in power_switches.declared(site).values()}
    return sorted(agent for agent in declared if agent.startswith("fence_"))


def fencing(site: Site, machine: Machine) -> Layer:
    source = Path(__file__).with_name("programs")
    files = [
        Document(f"{PACKAGE}/{name}.py", (source / f"{name}.py").read_text(encoding="utf-8"))
        for name in MODULES
    ]
    text = json.dumps(asdict(settings(site, machine)), indent=1)
    send = shell.script("deploys/notify/programs/send.sh", receiver=RECEIVER)
    send += shell.script("deploys/fencing/programs/notify.sh", site=site.name)
    files += [
        Document(f"{PACKAGE}/settings.json", f"{text}\n"),
        Document(PROGRAM, f"#!/usr/bin/python3 -IB\n{header(site, __name__)}{LAUNCHER}", 0o755),
        Document(NOTIFY, f"#!/bin/sh\n{header(site, __name__)}{send}", 0o755),
        Document(f"{UNITS}/{SERVICE}", unit(site, __name__, UNIT)),
    ]
    live = [f"[ -s {PASSWORDS} ] || {{ echo 'the file of passwords is missing'; exit 1; }}"]
    live += [f"[ -x {AGENTS}/{a} ] || {{ echo '{a} is missing'; exit 1; }}" for a in _agents(site)]
    return Layer(
        LAYER,
        tuple(files),
        activate=f"set -e\n{enable_unit(SERVICE)}systemctl restart {SERVICE}",
        units=(SERVICE,),
        live="\n".join(live),
    )


def passwords(site: Site) -> Layer:
    """Drift does not know their text, so this is no layer of the machine. Each use reads them."""
    switches = power_switches.declared(site)
    text = json.dumps({name: power_switches.read_password(one) for name, one in switches.items()})
    return Layer(f"{LAYER}-passwords", (Document(PASSWORDS, text, mode=0o600, secret=True),))


def settings(site: Site, machine: Machine) -> Settings:
    switches, nodes = power_switches.declared(site), derived.nodes(site)
    # kubelet renews its Lease four times within this time, whose default is 40 s.
    lease_s = site.kubernetes.kubelet_settings.get("nodeLeaseDurationSeconds") or 40
    return Settings(
        machine=machine.name,
        planes=[plane.name for plane in derived.control_planes(site)],
        addresses={node.name: node.address for node in nodes},
        balancers={one.name: one.address for one in site.machines if one not in nodes},
        switches={name: power_switches.arguments(one) for name, one in switches.items()},
        digests={node.name: power_switches.digest(node) for node in nodes if node.power},
        power_on=[name for name, one in switches.items() if one.power_on],
        renew_s=max(lease_s, 40) / 4,  # a shorter Lease must not make fencing hasty
        # A network trial outlasts a killed deploy, and its rollback interrupts the network again.
        quiet_s=site.timings.network_trial_s + 30,
        lock=lock.FILE,
        passwords=PASSWORDS,
        duty=DUTY,
        notify=[NOTIFY] if site.notify else [],
    )
