"""Severity, reason and fix for each of this subject's findings."""

from __future__ import annotations

from deploys.balancer import conflicts
from homelab.drift.rule import (
    CLUSTER,
    C,
    H,
    Kind,
    Rule,
)

LAYERS = {
    "haproxy": Kind("balancer", H, "with another configuration, HAProxy may use dead API servers",
                    "HAProxy: a minute later, clients connect again"),
    "keepalived": Kind("balancer", H, "with another configuration, two machines or none may hold "
                       "the VIP", "keepalived: the VIP moves"),
}  # fmt: skip

RULES = {
    "balancer.backend": Rule("balancer", H, "this balancer does not use that API server",
                             "repair the API server on {subject}; the balancer then uses it again"),
    "balancer.disabled": Rule("balancer", H, "somebody has disabled this API server in HAProxy",
                              "on {machine}: systemctl reload haproxy"),
    "balancer.undeclared": Rule("balancer", C, "HAProxy sends clients to an undeclared server",
                                f"run {CLUSTER}", CLUSTER, "HAProxy"),
    "vip.none": Rule("balancer", C, "without the VIP, clients cannot reach the API",
                     "restart keepalived on the balancers, and see its messages if that does not "
                     "help: `journalctl -u keepalived`"),
    "vip.elsewhere": Rule("balancer", C, "the VIP is on a machine that is not a load balancer",
                          "on {machine}: ip addr flush to {subject}"),
    "vip.neighbour": Rule("balancer", H, "this machine keeps sending to the old hardware address "
                          "when the address moves",
                          "on {machine}: ip neigh del {address} dev {interface}"),
    "vip.proxy": Rule("balancer", H, "this machine may answer ARP requests for another one",
                      "on {machine}: ip neigh del proxy {address} dev {interface}"),
    "vip.arp-off": Rule("balancer", H, "without ARP, this machine neither finds the VIP nor is "
                        "found", "on {machine}: ip link set dev {subject} arp on"),
    "vip.arp-setting": Rule("balancer", H, "with this setting, ARP does not lead to the VIP's new "
                            "holder", "on {machine}: sysctl -w {subject}=0, and remove it from "
                            "/etc/sysctl.d"),
    "vip.route": Rule("balancer", H, "packets to the VIP or to another machine take a detour, or "
                      "are lost", "remove the rule or the route on {machine}: `ip rule` and "
                      "`ip route show table all` list them"),
    "vip.static": Rule("balancer", C, "this machine keeps the VIP when another one takes it",
                       "on {machine}: ip addr del {address} dev {interface}, and remove it from "
                       "the network's configuration"),
    "vip.two": Rule("balancer", C, "two devices share the VIP or a machine's address, so "
                    "connections fail at random",
                    "remove what drops VRRP (IP protocol 112) between them: a packet rule that "
                    "this report names, or a filter of the switch; if nothing does, restart "
                    "keepalived on both", fix_undeclared=conflicts.FIX),
}  # fmt: skip
