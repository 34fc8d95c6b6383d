"""keepalived, which moves the VIP between the balancers.

A backup takes the VIP after it has missed ``advert_fall`` adverts in a row. If one packet of twenty
is lost, the three adverts of the RFC are missed every few minutes without a fault; six are missed
a few times a year. (A backup misses n in a row ``18000 * 0.95 * 0.05**n`` times in half an hour.)
The duration of each fault with the default interval of 100 ms:

- the holder's machine dead, frozen or cut off: 6 x 100 ms and the skew, then gratuitous ARP.
- keepalived dead (-9): systemd runs a script that deletes the address, and resigns in its place.
- HAProxy dead: systemd writes the state file, keepalived notices it by inotify and resigns
  (priority 0). A backup takes over after its skew, ``(256 - priority) / 256`` of an advert: 35 ms.
- HAProxy hung: two failed runs of the script, at most 1 + 1 + 0.5 s.
- keepalived stopped, machine rebooted or drained: it resigns, under 100 ms.
- A frozen holder that wakes up sends adverts again at once. For one advert there are two masters,
  then the one with the lower priority becomes a backup.

``nopreempt`` does not decide between two masters (vrrp.c, vrrp_state_master_rx). A balancer whose
port the switch still blocks would become master alone, and then win by its priority. So after a
boot or a lost link its check fails until it hears the router or another balancer.

Cilium reloads its programs, and compiles some again, whenever the VIP comes or goes, as after any
change of a device's addresses (its pkg/datapath/orchestrator). The VIP's scope can't prevent that.
"""

from __future__ import annotations

from deploys.balancer.documents.advert import resignation
from deploys.balancer.documents.balancer import STATE
from homelab.documents.document import Document, Layer, Rewrite
from homelab.documents.ports import interface
from homelab.documents.text import (
    enable_unit,
    has_loaded,
    header,
    mark_loaded,
    program,
    record_loaded,
    unit,
)
from homelab.documents.traits import Traits
from homelab.paths import VIP_CHECK
from homelab.site import derived
from homelab.site.model import Machine, Site

CONFIG = "/etc/keepalived/keepalived.conf"
SCRIPT = VIP_CHECK
RELEASE = "/usr/local/lib/homelab/release-vip"
ON_STOP = "/etc/systemd/system/keepalived.service.d/homelab-stop.conf"
# After a boot, LACP needs some seconds until adverts arrive. A keepalived that starts earlier
# misses them, and takes the VIP from its holder.
BOND_DELAY_S = 3
# Spanning tree blocks a new link for 30 s, and at most for 50 s, with the timers of IEEE 802.1D.
# A balancer that has heard nobody for longer is the only one left, and may take the VIP.
BLOCKED_S = 60
LINK = "/run/homelab/vip.link"


def keepalived(site: Site, machine: Machine, traits: Traits) -> Layer:
    """keepalived's layer on one balancer."""
    drop_in = DROP_IN.format(
        vip=site.api.vip,
        interface=interface(site, machine, traits),
        record=record_loaded("keepalived", CONFIG),
    )
    return Layer(
        name="keepalived",
        documents=(
            Document(CONFIG, config(site, machine, traits)),
            Document(RELEASE, release(site, machine, traits), mode=0o755),
            Document(SCRIPT, check(site, machine, traits), mode=0o755),
            Document(
                "/etc/systemd/system/keepalived.service.d/homelab.conf", unit(site, "vip", drop_in)
            ),
            Document(ON_STOP, unit(site, "vip", STOPPING)),
        ),
        # keepalived refuses a script that does not exist yet, or is in a folder like /tmp.
        # That of Debian 13 (2.3.3) also refuses /bin, which is a symbolic link, and a tracked
        # file whose folder is missing, as it is before HAProxy's first start.
        check=f'sed "s#{SCRIPT}#/usr/bin/true#; s#{STATE}#$STAGE/haproxy.down#" $STAGE{CONFIG}'
        " >$STAGE/keepalived.check"
        " && keepalived -t -f $STAGE/keepalived.check",
        activate=ACTIVATE,
        units=("keepalived.service",),
        live=has_loaded("keepalived"),
        rewrite=Rewrite(
            passive=(SCRIPT, RELEASE, ON_STOP),
            then=f"systemctl daemon-reload\n{mark_loaded('keepalived')}",
        ),
    )


def priority(site: Site, machine: Machine) -> int:
    """The balancer's priority, from 250 downwards in the order of declaration.

    They differ much, because the skew is a fraction of an advert that depends on the priority. If
    two skews differ by less than a scheduling delay, both balancers become master for a moment.
    """
    names = [m.name for m in derived.balancers(site)]
    return 250 - names.index(machine.name) * (200 // len(names))


def config(site: Site, machine: Machine, traits: Traits) -> str:
    """keepalived.conf for keepalived 2.2.7 (Debian 12) and later."""
    port = interface(site, machine, traits)
    peers = [m.address for m in derived.balancers(site) if m.name != machine.name]
    peer_lines = "\n".join(f"        {address}" for address in peers)
    # Unicast, because a switch or a CNI may filter multicast (calico #4956). A single balancer has
    # no peers, and keepalived refuses unicast without them.
    unicast = (
        f"    unicast_src_ip {machine.address}\n    unicast_peer {{\n{peer_lines}\n    }}\n"
        if peers
        else ""
    )
    delay = f"    vrrp_startup_delay {BOND_DELAY_S}\n" if machine.network == "networkd" else ""
    return (
        header(site, "vip")
        + f"""
global_defs {{
    router_id {machine.name}
    vrrp_version 3
    vrrp_down_timer_adverts {site.timings.advert_fall}
    # A busy machine must also send an advert every {site.timings.advert_ms} ms.
    vrrp_priority -20
    vrrp_no_swap
    enable_script_security
    script_user root
{delay}    # Send gratuitous ARP at once, a second later, and then every ten seconds.
    vrrp_garp_master_delay 1
    vrrp_garp_master_repeat 3
    vrrp_garp_master_refresh 10
    # After a moment with two masters (a frozen machine woke up), the one that stays repeats it.
    vrrp_garp_lower_prio_repeat 3
    vrrp_garp_lower_prio_delay 1
    vrrp_higher_prio_send_advert true
}}

# systemd writes this file when HAProxy starts or ends; keepalived notices it at once.
track_file haproxy_down {{
    file "{STATE}"
    weight 0
    init_file 1
}}

# A hung HAProxy still runs; only a request detects it.
vrrp_script check_haproxy {{
    script "{SCRIPT}"
    interval 1
    timeout {site.timings.check_timeout_ms // 1000 + 1}
    fall 2
    rise 1
    weight 0
}}

vrrp_instance api {{
    # nopreempt: a machine that comes back does not take the VIP again.
    state BACKUP
    nopreempt
    interface {port}
    virtual_router_id {site.api.vrrp_id}
    priority {priority(site, machine)}
    advert_int {site.timings.advert_ms / 1000:.2f}
{unicast}    # The scope "link" prevents the VIP from being a source address. With a wider scope
    # Cilium may take it for the machine's own address.
    virtual_ipaddress {{
        {site.api.vip}/32 dev {port} scope link
    }}
    # weight 0: a failure leads to the state FAULT, and a backup takes the VIP. Another weight would
    # only lower the priority, which a backup with nopreempt ignores.
    track_file {{
        haproxy_down weight 0
    }}
    track_script {{
        check_haproxy weight 0
    }}
}}
"""
    )


def check(site: Site, machine: Machine, traits: Traits | None = None) -> str:
    """The script that checks whether HAProxy answers, and whether it has a backend.

    A balancer without a backend gives up the VIP only if another balancer has one. Without a quorum
    none has a backend: the VIP stays, and clients are refused at once. If the VIP is the DMZ host,
    the same holds for the ingress. It exits with 2 while the switch may block the port.
    """
    peers = [m.address for m in derived.balancers(site) if m.name != machine.name]
    return program(
        site,
        "vip",
        "deploys/balancer/programs/vip_check.sh",
        port=derived.ALIVE_PORT,
        api_port=derived.balanced_port(site),
        peers=" ".join(peers),
        seconds=f"{site.timings.check_timeout_ms / 1000:g}",
        release=RELEASE,
        interface=interface(site, machine, traits or Traits()),
        neighbours=" ".join((*peers, site.network.gateway)),
        patience=BLOCKED_S,
        record=LINK,
    )


def release(site: Site, machine: Machine, traits: Traits) -> str:
    """The script that stops keepalived. A backup's skew is shorter than one advert."""
    advert_s = site.timings.advert_ms / 1000
    return program(
        site,
        "vip",
        "deploys/balancer/programs/vip_release.sh",
        vip=site.api.vip,
        interface=interface(site, machine, traits),
        address=machine.address,
        adverts=" ".join(
            f"{peer.address}:{resignation(site, machine, peer).hex()}"
            for peer in reversed(derived.balancers(site))  # the one that reacts first comes last
            if peer.name != machine.name
        ),
        resigned=f"{advert_s:g}",
        died=f"{advert_s * (site.timings.advert_fall + 1):g}",
    )


DROP_IN = """
[Unit]
After=haproxy.service
StartLimitIntervalSec=0

[Service]
Restart=always
RestartSec=1
ExecStartPost={record}
ExecReload={record}
# a killed keepalived can't delete the address itself
ExecStopPost=-/bin/sh -c '/usr/sbin/ip -4 address del {vip}/32 dev {interface} 2>/dev/null'
"""

# systemd skips ExecStop if the main process was killed (its service.c, service_enter_running).
# This file sorts before the other one, so the script still finds the address.
STOPPING = f"""
[Service]
ExecStop=-{RELEASE}
ExecStopPost=-{RELEASE}
"""

ACTIVATE = f"""set -e
{enable_unit("keepalived.service")}systemctl reload-or-restart keepalived.service"""
