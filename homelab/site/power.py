"""A machine's power switch. Each field's comment is its text in docs/reference/settings.md."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Literal

from homelab.site.declared import Declared


class PowerSwitch(Declared):
    """With it, the control planes fence a silent node: docs/operate/fencing.md."""

    # a smart plug, or one of Debian's fence agents
    agent: Literal["tasmota", "shelly", "fence_ipmilan", "fence_redfish", "fence_amt", "fence_pve"]
    address: str  # IPv4, of the power switch
    ipport: int | None = None  # None: its usual port
    # the relay (Shelly counts from 0, Tasmota from 1), or the ID of a Proxmox VM; None: the first
    plug: int | None = None
    username: str | None = None  # None: "admin" for a smart plug
    password_file: str | None = None  # on the workstation
    options: Mapping[str, str] = MappingProxyType({})  # of the fence agent: {"ssl_insecure": "1"}
    power_on: bool = False  # switch the machine on again after fencing
