"""Values as people copy them from a switch, a router or a terminal, in the toolkit's spelling.

Only a value with one possible meaning is changed. All others stay as they are, for the rules.
"""

from __future__ import annotations

import os.path
import re
import unicodedata
from collections.abc import Callable
from contextlib import suppress
from ipaddress import IPv4Interface, IPv4Network
from pathlib import PurePath
from typing import Any

from homelab.site import derived
from homelab.site.declared import Declared, fields
from homelab.site.model import Api, Site
from homelab.site.rules import text
from homelab.site.rules.hints import choices_of, read_hint

BLANK = " \t\r\n\u00a0\u200b\u200e\u202f\u3000\ufeff"  # web pages add the invisible ones
DASH = r"[-~\u2010-\u2015\u2212\u223c\u301c]"
# What input methods for Korean, Japanese and Chinese type in place of ASCII.
FULL_WIDTH = {code + 0xFEE0: code for code in range(0x21, 0x7F)} | {0x3002: ord(".")}
PATHS = (
    "ssh_key",
    "volumes_ssh_key",
    "base",
    "notify",
    "health_check",
    "secret_file",
    "password_file",
    "login_file",
)
SETS = ("dns", "ntp", "admin_cidrs")  # a router may show one server as first and second
ADDRESSES = ("address", "first_address", "vip", "gateway", "dns", "ntp", "arp_targets")


def respell(site: Site) -> Site:
    """The site, which may contain any values, with each text in the toolkit's spelling."""
    given = getattr(site.network, "subnet", None)
    subnet = _interface(plain(given)) if isinstance(given, str) else None
    found: Site = _value(site, "", Site, subnet.network if subnet else None)
    if isinstance(found.api, Api) and isinstance(found.api.name, str):
        name = found.api.name.lower().removesuffix(".")
        if text.is_domain(name):
            found = found.replace(api=found.api.replace(name=name))
    given = getattr(found.network, "gateway", None)
    gateway = text.address(given) if isinstance(given, str) else None
    if subnet and gateway and gateway in subnet.network:  # `ip address` shows a host's address
        found = found.replace(network=found.network.replace(subnet=str(subnet.network)))
    return found


def _value(value: Any, name: str, hint: Any, subnet: IPv4Network | None) -> Any:
    """The same object if nothing changes: the rules know a default by its identity."""
    hint, origin, parts, _ = read_hint(hint)
    new = value
    if isinstance(value, Declared):
        own = {n: _value(getattr(value, n), n, h, subnet) for n, h in fields(type(value)).items()}
        changes = {n: item for n, item in own.items() if item is not getattr(value, n)}
        return value.replace(**changes) if changes else value
    if origin is tuple and isinstance(value, tuple):
        new = tuple(_value(item, name, parts[0], subnet) for item in value)
        if name in SETS and all(isinstance(item, str) for item in new):
            new = tuple(dict.fromkeys(new))
    elif isinstance(value, str) and hint is str:
        new = _text(value, name, subnet)
    elif isinstance(value, PurePath) and hint is str and name in (*PATHS, "deploy_key", "deploys"):
        new = str(value)
    elif isinstance(value, str):
        new = choice(value, hint)
    return value if new is value or new == value else new


def choice(given: Any, hint: Any) -> Any:
    """The choice of ``hint`` that differs only in capitals and dashes; else what is given."""
    return next((c for c in choices_of(hint) if _letters(c) == _letters(str(given))), given)


def _letters(given: str) -> str:
    return re.sub("[-_ ]", "", given.strip(BLANK).lower())


def _text(given: str, name: str, subnet: IPv4Network | None) -> str:
    if name in ("authority", "content") or (name in PATHS and _exists(given)):
        return given
    is_number = name in ADDRESSES or (name in BY_FIELD and name != "port")  # or a switch's name
    bare = (plain(given) if is_number else given.strip(BLANK)) or given
    return _address(bare, name, subnet) if name in ADDRESSES else BY_FIELD.get(name, str)(bare)


def plain(given: str) -> str:
    """As it looks: without invisible characters, and with ASCII's digits, signs and spaces."""
    visible = "".join(c for c in given if unicodedata.category(c) != "Cf")
    return " ".join(visible.translate(FULL_WIDTH).split())


def _exists(path: str) -> bool:
    return "\0" not in path and os.path.lexists(os.path.expanduser(path))  # noqa: PTH111 (never raises)


def _interface(given: str) -> IPv4Interface | None:
    """An address with a prefix length or a netmask. VRP writes a space for the slash."""
    found = re.fullmatch(r"([0-9.]+)(?: ?/ ?| | netmask | mask )([0-9]{1,2}|255\.[0-9.]+)", given)
    with suppress(ValueError):
        return IPv4Interface(f"{found[1]}/{found[2]}") if found else None
    return None


def _address(given: str, name: str, subnet: IPv4Network | None) -> str:
    """Without its prefix, unless that contradicts the node subnet."""
    found = _interface(given)
    if found is None or subnet is None:
        return given
    is_single = found.network.prefixlen == 32
    if found.ip == found.network.network_address and not is_single:
        return given
    is_elsewhere = found.ip not in subnet or name == "first_address"
    return str(found.ip) if found.network == subnet or is_single or is_elsewhere else given


def bare_address(given: str) -> str:
    """Without its prefix, where no subnet is known that it could contradict."""
    found = _interface(plain(given))
    return _address(plain(given), "", found.network if found else None)


def _network(given: str) -> str:
    return str(_interface(given) or given)


def _range(given: str) -> str:
    """Also ``192.168.0.100 ~ 199``, as routers show it."""
    found = re.fullmatch(rf"(([0-9.]+\.)[0-9]+)\s*(?:{DASH}|to)\s*([0-9.]+\.)?([0-9]+)", given)
    whole = f"{found[1]}-{found[3] or found[2]}{found[4]}" if found else ""
    return whole if text.address_range(whole) else given


def _mac(given: str) -> str:
    return derived.mac(given) if text.mac(re.sub(rf"{DASH}|\s", "-", given)) else given


BY_FIELD: dict[str, Callable[[str], str]] = {
    "mac": _mac,
    "version": lambda given: re.sub(r"^[vV](?=\d+\.\d+\.\d+$)", "", given),
    "port": lambda given: re.sub(r"/(TCP|UDP)$", lambda found: found[0].lower(), given),
    **dict.fromkeys(("dhcp_range", "load_balancer_range", "external_ranges"), _range),
    **dict.fromkeys(
        ("subnet", "pod_cidr", "old_pod_cidr", "service_cidr", "admin_cidrs"), _network
    ),
}
