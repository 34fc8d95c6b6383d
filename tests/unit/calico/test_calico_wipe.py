"""Calico's remains on a node, with real iptables and routes."""

from operations.step import step_script
from operations.wipe import WIPE_CALICO

OWN = '-A FORWARD -m comment --comment "before cali: mine" -j ACCEPT'
RULES = f"""*filter
:cali-FORWARD - [0:0]
:cali-inner - [0:0]
-A FORWARD -m comment --comment "cali:a" -j cali-FORWARD
{OWN}
-A FORWARD -m comment --comment "cali:b" -m comment --comment "Two words." -j ACCEPT
-A cali-FORWARD -m comment --comment "cali:c" -j cali-inner
COMMIT
"""


def test_only_calicos_rules_routes_and_files_go(machine):
    machine.does("iptables-restore", stdin=RULES)
    machine.does(
        "ip route add blackhole 10.244.0.0/26 proto 80; ip route add blackhole 10.9.0.0/26\n"
        "mkdir -p /etc/cni/net.d; cd /etc/cni/net.d; touch calico-kubeconfig 05-cilium.conflist"
    )
    for _ in range(2):  # as after a kill before the last command
        machine.does("mkdir -p /var/lib/calico")
        machine.does(step_script(WIPE_CALICO))
    assert machine.does("iptables -S | grep -v '^-P'").strip() == OWN
    assert machine.does("ip route show type blackhole").split() == ["blackhole", "10.9.0.0/26"]
    assert machine.does("ls /etc/cni/net.d").split() == ["05-cilium.conflist"]
    assert not machine.path("/var/lib/calico").exists()
