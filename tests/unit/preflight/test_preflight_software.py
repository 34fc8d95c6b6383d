"""Other software is named, and the printed command ends the problem.

apt, dpkg, nft and systemctl are real; the packages have no files. tests/debian has real packages.
"""

from __future__ import annotations

import json
import re
from dataclasses import replace

import pytest

from deploys.balancer.documents import balancer
from deploys.firewall.documents import ruleset
from deploys.host.documents import host
from deploys.preflight.conditions import problems
from deploys.runtime.documents.cni_bridge import CONFLIST
from facts.preflight.survey import CLAIM
from homelab.documents.traits import Traits
from tests.unit.documents.document_sites import rack
from tests.unit.preflight.patient import with_apt
from tests.unit.preflight.surveys import sound

HARMLESS_RULES = """table ip6 none {
  chain input { type filter hook input priority 0; policy drop; }
}
table inet filter {
  chain input {
    type filter hook input priority 0; policy accept; # not policy drop
    ip saddr 192.0.2.1 jump blocked
  }
  chain blocked {
    counter drop
  }
}
"""
INSTALL = "\n[Install]\nWantedBy=multi-user.target\n"


@pytest.fixture
def patient(machine):
    return with_apt(machine)


def enable(machine, unit, text="[Service]\nExecStart=/bin/true"):
    machine.write(f"/etc/systemd/system/{unit}", text + INSTALL)
    machine.does(f"systemctl enable {unit}")


def stoppers(found):
    return [problem.condition for problem in found if problem.fatal]


def test_packages_also_held_ones(patient):
    for name in ("firewalld", "docker-ce", "containerd.io", "etcd-server", "chrony", "htop"):
        patient.has_package(name)
    patient.has_package("kubelet", "hold ok installed")
    found = patient.cure()
    assert stoppers(found) == ["another firewall", "Docker", *["Kubernetes from apt"] * 2]
    assert [p.condition for p in found if not p.fatal] == ["another time service"]
    assert list(patient.survey().packages) == ["htop"]


def test_a_service_that_is_switched_off_is_a_warning(patient, machine):
    patient.has_package("firewalld")
    machine.does("cat >/lib/systemd/system/firewalld.service", INSTALL)
    assert [p.fatal for p in patient.problems()] == [False]
    machine.does("systemctl enable firewalld")
    assert [p.fatal for p in patient.problems()] == [True]


def test_a_member_is_only_warned(patient, machine):
    patient.has_package("docker.io")
    machine.write(CLAIM, json.dumps({"site": patient.site.name, "phase": "member"}))
    assert [(p.condition, p.fatal) for p in patient.problems()] == [("Docker", False)]


def test_rules_that_are_loaded_at_boot(patient, machine):
    machine.write("/etc/nftables.conf", "type filter hook input priority 0; policy drop;\n")
    machine.write("/etc/iptables/rules.v4", "*filter\n-A INPUT -j REJECT\nCOMMIT\n")
    enable(machine, "nftables.service")
    enable(machine, "netfilter-persistent.service")
    assert stoppers(patient.cure()) == ["another firewall"] * 2


@pytest.mark.parametrize(
    "last",
    ["counter packets 12 bytes 720 drop", 'log prefix "Denied: " counter reject', "log drop"],
)
def test_a_last_rule_that_counts_or_logs_what_it_drops(patient, machine, last):
    rules = "chain input {{\n type filter hook input priority 0;\n {} {}\n}}\n"
    enable(machine, "nftables.service")
    machine.write("/etc/nftables.conf", rules.format("ct state invalid", last))
    assert patient.problems() == []
    machine.write("/etc/nftables.conf", rules.format("", last))
    assert stoppers(patient.cure()) == ["another firewall"]


@pytest.mark.parametrize(
    "line",
    [
        "[12:720] -A INPUT -j DROP",
        '-A INPUT -m comment --comment "the rest" -j DROP',
        "-P INPUT DROP",
    ],
)
def test_other_spellings_of_iptables(patient, machine, line):
    machine.write("/etc/iptables/rules.v4", f"*filter\n{line}\nCOMMIT\n")
    enable(machine, "netfilter-persistent.service")
    assert stoppers(patient.cure()) == ["another firewall"]


def test_rules_in_included_files(patient, machine):
    enable(machine, "nftables.service")
    machine.write("/etc/nftables.conf", 'include "/etc/nftables.d/*.nft"\ninclude "nftables.conf"')
    assert patient.problems() == []
    machine.write("/etc/nftables.d/a.nft", 'include "more.nft"')
    machine.write("/etc/more.nft", "type filter hook input priority 0; policy drop;")
    assert stoppers(patient.cure()) == ["another firewall"]


@pytest.mark.parametrize("last", ["drop", 'counter reject comment "the rest"'])
def test_a_loaded_rule_that_drops_the_rest(patient, machine, last):
    chain = "chain input { type filter hook input priority 0; ct state invalid drop; };"
    machine.does(f"nft 'table inet mine {{ {chain} chain banned {{ drop; }}; }}'")
    assert patient.problems() == []
    machine.does(f"nft 'add rule inet mine input {last}'")
    assert stoppers(patient.cure()) == ["another firewall"]
    assert "invalid drop" in machine.does("nft list ruleset")


def test_the_policy_that_docker_leaves(patient, machine):
    chain = "chain FORWARD { type filter hook forward priority 0; policy drop; };"
    machine.does(f"nft 'table ip filter {{ {chain} }}'")
    (problem,) = patient.cure()
    assert "ip filter FORWARD" in problem.value


def test_own_configurations_are_kept(patient, machine):
    files = {
        "/etc/haproxy/haproxy.cfg": "frontend photos\n  bind :8080\n",
        "/etc/keepalived/keepalived.conf": "vrrp_instance DNS {\n}\n",
        "/etc/cni/net.d/00-multus.conf": "{}",
    }
    for path, text in files.items():
        machine.write(path, text)
    assert stoppers(patient.cure()) == ["another pod network", *["own configuration"] * 2]
    assert {path: machine.read(f"{path}.before-homelab") for path in files} == files


def test_a_masked_service(patient, machine):
    machine.does("systemctl mask systemd-timesyncd")
    assert stoppers(patient.cure()) == ["masked service"]


def test_a_snap(patient, machine):
    """snap is a stand-in, because its store is on the internet."""
    machine.write("/var/snap/microk8s/current")
    machine.program("snap", '#!/bin/sh\n[ "$1" = remove ] && rm -r "/var/snap/$2"\n')
    assert stoppers(patient.cure()) == ["snap"]


def test_swap_that_comes_back(patient, machine):
    enable(machine, "swapfile.swap", "[Swap]\nWhat=/swapfile")
    enable(machine, "zram.service", "[Service]\nExecStart=/sbin/swapon -p 5 /dev/zram0")
    machine.write("/etc/rc.local", "swapon -a\nmine\n")
    machine.write("/etc/cron.d/my swap", "@reboot root swapon /swapfile\n")
    assert stoppers(patient.cure()) == ["swap at boot"] * 4
    assert machine.read("/etc/rc.local") == "# swapon -a\nmine\n"


def test_kernel_settings_of_a_hardening_guide(patient, machine):
    machine.write("/etc/sysctl.conf", "net.ipv4.ip_forward = 0\nnet/ipv4/conf/all/rp_filter=1\n")
    machine.does("mkdir /etc/sysctl.d; ln -s ../sysctl.conf /etc/sysctl.d/99-sysctl.conf")
    machine.write("/etc/modprobe.d/strict.conf", "install overlay /bin/false\n")
    assert stoppers(patient.cure()) == ["kernel setting"] * 3
    assert machine.read("/etc/sysctl.conf").count("# net") == 2


def test_a_module_that_systemd_would_not_load_at_boot(patient, machine):
    names = ("nouveau", "overlay", "br-netfilter", "nf_conntrack_h323")
    machine.write("/etc/modprobe.d/strict.conf", "".join(f"blacklist {name}\n" for name in names))
    assert stoppers(patient.cure()) == ["kernel setting"] * 2
    assert re.findall("# blacklist (.*)", machine.read("/etc/modprobe.d/strict.conf")) == [
        "overlay",
        "br-netfilter",
    ]


def test_our_own_files_and_harmless_ones_pass(patient, machine):
    site, declared = patient.site, patient.site.machines[0]
    for document in host(site, declared, Traits()).documents:
        machine.write(document.path, document.text)
    machine.write("/etc/protocols", "vrrp 112\n")
    machine.write("/tmp/rules", ruleset(site, declared))
    machine.does("nft -f /tmp/rules")
    for path, text in {
        balancer.CONFIG: balancer.config(site, declared),
        CONFLIST: "{}",
        "/etc/cni/net.d/87-podman-bridge.conflist": "{}",
        "/etc/nftables.conf": HARMLESS_RULES,
        "/etc/iptables/rules.v4": ":INPUT DROP [0:0]\n",  # nothing loads it
        "/etc/sysctl.d/10-early.conf": "net.ipv4.ip_forward=0\n",
        "/etc/sysctl.d/99-tailscale.conf": "net.ipv4.ip_forward = 1\n",
        "/etc/modprobe.d/strict.conf": "install cramfs /bin/false\n",
        "/etc/crontab": "# swapon -a\n@daily root swapon --show; swapon -s\n",
        "/var/snap/certbot/current": "",
    }.items():
        machine.write(path, text)
    enable(machine, "nftables.service")
    for name in ("containerd", "podman", "snapd", "kubectl", "zram-tools", "cloud-init"):
        patient.has_package(name)
    patient.has_package("ufw", "deinstall ok config-files")
    assert patient.problems() == []


def test_a_clone_gets_another_machine_id(patient, machine):
    surveys = sound(rack())
    for path in ("/etc/machine-id", "/var/lib/dbus/machine-id"):
        machine.write(path, surveys["x2"].machine_id + "\n")

    def found():
        own = replace(surveys["x1"], machine_id=patient.survey().machine_id)
        assert own.machine_id
        return problems(rack(), surveys | {"x1": own})

    patient.paste(found()[0])
    assert found() == []


def test_a_blacklist_with_a_comment(patient, machine):
    machine.write("/etc/modprobe.d/cis.conf", "blacklist overlay # CIS 1.1.1\n")
    assert stoppers(patient.cure()) == ["kernel setting"]
