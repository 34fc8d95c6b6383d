"""Errors in power switches."""

from __future__ import annotations

from homelab.site import PowerSwitch
from tests.unit.site.cases.case import BALANCERS, MACHINES, ON_MACHINES, Case
from tests.unit.site.cases.ranges import both

PLUG = PowerSwitch(agent="tasmota", address="192.168.10.51")
OWN, OTHER = "machines[0].power", "machines[1].power"


def _with(rule: str, field: str, **changes: object) -> Case:
    return rule, f"{OWN}.{field}", {OWN: PLUG.replace(**changes)}


CASES: list[Case] = [
    _with("power-address", "address", address="plug.lan"),
    _with("power-address", "address", address=MACHINES[1].address),
    _with("power-address", "address", address="192.168.10.1"),
    _with("power-address", "address", address="192.168.10.1", ipport=443),
    _with("power-address", "ipport", ipport=0),
    *(
        _with("address-special", "address", address=address)
        for address in ("192.168.10.255", "127.0.0.1", "0.0.0.0")
    ),
    _with("address-public", "address", address="192.186.10.51"),
    _with("address-in-cluster", "address", address="10.96.0.5"),
    (
        "range-taken",
        "network.load_balancer_range",
        {OWN: PLUG, **both("192.168.10.50-192.168.10.59")},
    ),
    (
        "power-shared",
        f"{OTHER}.address",
        {OWN: PLUG.replace(plug=2), OTHER: PLUG.replace(agent="shelly", plug=1)},
    ),
    _with("power-agent", "plug", plug=0),
    _with("power-agent", "password_file", agent="fence_amt"),
    _with("power-agent", "username", username="admin:geheim"),
    _with("power-agent", "options['action']", options={"action": "reboot"}),
    *(_with("power-password", "password_file", password_file=f) for f in ("/tmp", "/etc/passwd")),
    *(
        ("power-shared", f"{OTHER}.address", {OWN: PLUG, OTHER: PLUG.replace(**same)})
        for same in (
            {},
            {"plug": 1},
            {"ipport": 80},
            {"ipport": 443},
            {"agent": "shelly", "plug": 0},
        )
    ),
    (
        "power-cluster",
        OWN,
        {"machines": (MACHINES[0].replace(power=PLUG),), "allow_no_ha": True},
    ),
    (
        "power-cluster",
        f"machines[{len(MACHINES)}].power",
        {**ON_MACHINES, "machines": (*MACHINES, BALANCERS[0].replace(power=PLUG), BALANCERS[1])},
    ),
]
