"""Drifts of the network and the balancers."""

from __future__ import annotations

from tests.e2e.support.drifts.drift import PRINTED, edited, loaded, make_drift

VIP = "10.77.0.10"
LINK = f"$(ip -o route get {VIP} | cut -d' ' -f3)"
SOCKET = (
    "python3 -c 'import socket,sys; s=socket.socket(socket.AF_UNIX); "
    's.connect("/run/haproxy/admin.sock"); s.sendall(sys.argv[1].encode()+b"\\n"); s.recv(9)\' '
)

NETWORK = (
    make_drift(
        "rule-by-hand",
        "w1",
        "nft insert rule inet homelab input tcp dport 9999 accept",
        "systemctl restart homelab-firewall",
        "firewall.live/w1",
    ),
    make_drift(
        "second-way-out",
        "w1",
        "ip route add default via 10.77.0.12 metric 500",
        PRINTED,
        "network.second-route/w1",
        kind="undeclared",
    ),
    make_drift(
        "another-name-server",
        "w2",
        *edited("/etc/resolv.conf", "nameserver 10.77.0.99"),
        "network.name-servers/w2",
    ),
    make_drift(
        "firewall-gone",
        "w1",
        # the service is frozen; otherwise it would restore the table within seconds
        "systemctl kill -s STOP homelab-firewall-watch; nft delete table inet homelab",
        "systemctl kill -s CONT homelab-firewall-watch; systemctl restart homelab-firewall",
        "firewall.live/w1",
        core=True,
    ),
    make_drift(
        "one-more-address",
        "w1",
        "ip addr add 10.77.0.99/24 dev eth0",
        PRINTED,
        "network.address/w1",
        kind="undeclared",
    ),
    make_drift(
        "mtu-of-a-tunnel",
        "w1",
        "ip link set eth0 mtu 1400",
        "ip link set eth0 mtu 1500",
        "network.mtu/w1/eth0",
    ),
    make_drift(
        "stranger-listens",
        "w1",
        "systemd-run -q --collect --unit=drift-listens socat TCP-LISTEN:8000,fork /dev/null; sleep 1",
        "systemctl stop drift-listens",
        "network.listener/w1/8000-tcp-socat",
        core=True,
        kind="undeclared",
    ),
    make_drift(
        "another-gateway",
        "w2",
        "ip route replace default via 10.77.0.12",
        "ip route replace default via 10.77.0.1",
        "network.default-route/w2",
    ),
    make_drift(
        "cni-edited",
        "w2",
        *edited("/etc/cni/net.d/10-homelab.conflist", " "),
        "cni-bridge.file/w2",
        cni="bridge",
    ),
    make_drift(
        "pod-route-gone",
        "w2",
        "ip route show proto static > /root/r; ip route | grep -m1 ' via 10.77.0.1[12]' > /root/r; ip route del $(cat /root/r)",
        "ip route add $(cat /root/r)",
        "pod-routes.live/w2",
        cni="bridge",
    ),
)
BALANCER = (
    make_drift(
        "haproxy-runs-another-file",
        "cp1",
        *loaded("/etc/haproxy/haproxy.cfg", "haproxy"),
        "haproxy.live/cp1",
        core=True,
    ),
    make_drift(
        "haproxy-edited",
        "cp1",
        *edited("/etc/haproxy/haproxy.cfg", "# mine"),
        "haproxy.file/cp1",
        core=True,
    ),
    make_drift(
        "backend-disabled",
        "cp1",
        f"{SOCKET} 'disable server api/cp2'",
        PRINTED,
        "balancer.disabled/cp1/cp2",
        patience=20,
    ),
    make_drift(
        "backend-drained",
        "cp2",
        f"{SOCKET} 'set server api/cp3 state drain'",
        f"{SOCKET} 'set server api/cp3 state ready'",
        "balancer.disabled/cp2/cp3",
        patience=20,
    ),
    make_drift(
        "haproxy-stopped",
        "cp3",
        "systemctl stop haproxy",
        "systemctl start haproxy",
        "haproxy.unit/cp3/haproxy.service",
        # haproxy.unit: homelab-idle.socket is PartOf the service, so systemd stops it too.
        beside=("haproxy.unit", "read.fact", "balancer.backend", "vip.none"),
        patience=30,
    ),
    make_drift(
        "keepalived-edited",
        "cp2",
        *edited("/etc/keepalived/keepalived.conf", "# mine"),
        "keepalived.file/cp2",
    ),
    make_drift(
        "keepalived-runs-another-file",
        "cp2",
        *loaded("/etc/keepalived/keepalived.conf", "keepalived"),
        "keepalived.live/cp2",
    ),
    make_drift(
        "keepalived-stopped",
        "cp3",
        "systemctl stop keepalived",
        "systemctl start keepalived",
        "keepalived.unit/cp3",
        patience=30,
    ),
    make_drift(
        "keepalived-disabled",
        "cp3",
        "systemctl disable -q keepalived",
        "systemctl enable -q keepalived",
        "keepalived.unit/cp3",
    ),
    make_drift(
        "failover-stopped",
        "cp2",
        "systemctl stop homelab-failover",
        "systemctl start homelab-failover",
        "failover.unit/cp2",
    ),
    make_drift(
        "failover-edited",
        "cp2",
        *edited("/usr/local/lib/homelab/failover", "# mine"),
        "failover.file/cp2",
    ),
    make_drift(
        "fixed-neighbour",
        "w1",
        # the present holder's, so that the machine works until the VIP moves
        f"ip neigh replace {VIP} dev {LINK} nud permanent "
        f"lladdr $(ip neigh show {VIP} | grep -o '..:..:..:..:..:..')",
        PRINTED,
        f"vip.neighbour/w1/{VIP}",
        core=True,
        kind="undeclared",
    ),
    make_drift(
        "answers-for-the-vip",
        "w1",
        f"ip neigh add proxy {VIP} dev lo",
        PRINTED,
        f"vip.proxy/w1/{VIP}",
        kind="undeclared",
    ),
    make_drift(
        "deaf-to-a-move",
        "w2",
        "sysctl -qw net.ipv4.conf.all.drop_gratuitous_arp=1",
        PRINTED,
        "vip.arp-setting/w2",
    ),
    make_drift(
        "rule-for-a-peer",
        "w1",
        "ip rule add to 10.77.0.13 prohibit",
        "ip rule del to 10.77.0.13 prohibit",
        "vip.route/w1/10.77.0.13",
        beside=("read.fact",),
    ),
    make_drift(
        "vip-on-a-worker",
        "w1",
        "ip addr add 10.77.0.10/32 dev lo",
        PRINTED,
        "vip.elsewhere/w1",
        # Its kubelet cannot ask the API who may read /configz, once the cached answer has expired.
        beside=("read.fact",),
        kind="undeclared",
    ),
)
