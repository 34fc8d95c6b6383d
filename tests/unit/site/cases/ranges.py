"""Errors in the ranges of addresses."""

from __future__ import annotations

from typing import Any

from tests.unit.site.cases.case import Case, one

SERVICES, DHCP = "network.load_balancer_range", "network.dhcp_range"
EXTERNAL = "network.external_ranges"
FREE = "192.168.10.200-192.168.10.239"
REPLACED = {"kubernetes.kube_proxy": False}


def both(services: str, dhcp: str = "192.168.10.100-192.168.10.199") -> dict[str, Any]:
    return {SERVICES: services, DHCP: dhcp, **REPLACED}


CASES: list[Case] = [
    *one("range-syntax", DHCP, "192.168.10.100", "192.168.10.199-192.168.10.100", "100-199"),
    ("range-syntax", SERVICES, both("192.168.10.200/29")),
    ("range-outside-subnet", SERVICES, both("192.168.11.200-192.168.11.239")),
    ("range-outside-subnet", SERVICES, both("192.168.10.200-192.168.10.255")),
    ("range-taken", SERVICES, both("192.168.10.9-192.168.10.10")),
    ("range-taken", SERVICES, both("192.168.10.190-192.168.10.239")),
    ("range-taken", SERVICES, both("192.168.10.1-192.168.10.1")),
    *(
        ("range-syntax", f"{EXTERNAL}[0]", {EXTERNAL: (given,)})
        for given in ("192.168.10.240/29", "192.168.10.240", "pool")
    ),
    *(
        ("range-taken", f"{EXTERNAL}[0]", both(FREE) | {EXTERNAL: (given,)})
        for given in (
            "192.168.10.11-192.168.10.11",
            "192.168.10.190-192.168.10.199",
            "192.168.10.239-192.168.10.249",
            "10.96.0.10-10.96.0.10",
            "10.243.0.1-10.245.0.1",
        )
    ),
    ("range-of-dhcp", "api.vip", {DHCP: "192.168.10.5-192.168.10.10"}),
    ("range-of-dhcp", "api.vip", {DHCP: "192.168.10.10-192.168.10.14"}),
    ("range-needs", SERVICES, both(FREE) | {"kubernetes.kube_proxy": True}),
    ("range-needs", DHCP, {SERVICES: FREE, **REPLACED}),
]
