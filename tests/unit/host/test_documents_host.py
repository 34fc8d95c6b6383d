"""The base configuration of a machine."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest

from deploys.host.documents import host, sysctls
from deploys.kubeadm.documents.components import SHUTDOWN_GRACE_S
from homelab.documents.traits import Traits
from homelab.site import doubts
from tests.unit.documents.document_sites import BARE, lab, rack, shell, stage, text, tool

BLACKLISTED = ("containerd.io", "haproxy", "containerdXio")


def test_swap_lines_in_fstab_become_comments_once() -> None:
    line = next(
        x for x in host(rack(), rack().machines[0], BARE).activate.splitlines() if "fstab" in x
    )
    command = line.removesuffix(" /etc/fstab").replace("sed -ri", "sed -r")
    fstab = (
        "UUID=a / ext4 defaults 0 1\n/dev/sda2  none\tswap sw 0 0\n# /dev/sdb none swap sw 0 0\n"
    )
    once = shell(f"printf %s {shlex.quote(fstab)} | {command}")
    assert once == fstab.replace("/dev/sda2", "# homelab: /dev/sda2")
    assert shell(f"printf %s {shlex.quote(once)} | {command}") == once


def test_the_check_of_running_sysctls_detects_other_values(tmp_path: Path) -> None:
    site = lab()
    layer = host(site, site.machines[0], BARE)
    check = layer.live.split(" && ")[1]
    conf = tmp_path / "sysctl.conf"
    stand_in = f'sysctl() {{ shift; for n; do grep "^$n = " {conf} | cut -d= -f2; done; }}\n'
    conf.write_text(text(layer, "/etc/sysctl.d/90-homelab.conf"))
    shell(stand_in + check)
    conf.write_text(conf.read_text().replace("ip_forward = 1", "ip_forward = 0"))
    shell(f"{stand_in}! ( {check} )")


def test_only_machines_with_pods_forward_packets() -> None:
    site = rack()
    assert sysctls(site, site.machines[0], BARE)["net.ipv4.ip_forward"] == "1"
    assert sysctls(site, site.machines[3], BARE)["net.ipv4.ip_forward"] == "0"


def test_the_reverse_path_filter_is_never_strict() -> None:
    for site in (lab(), rack()):
        values = sysctls(site, site.machines[0], BARE)
        assert {v for k, v in values.items() if "rp_filter" in k} <= {"0", "2"}
    assert sysctls(rack(), rack().machines[0], BARE)["net.ipv4.conf.all.rp_filter"] == "0"


def test_logind_waits_as_long_as_kubelet() -> None:
    path = "/etc/systemd/logind.conf.d/zz-homelab.conf"
    layer = host(rack(), rack().machines[0], BARE)
    assert f"InhibitDelayMaxSec={SHUTDOWN_GRACE_S}\n" in text(layer, path)


def test_apt_reads_the_pins_and_the_blacklist(tmp_path: Path) -> None:
    tool("apt-config")
    folder = stage(host(rack(), rack().machines[0], BARE), tmp_path)
    blacklist = folder / "etc/apt/apt.conf.d/60homelab-unattended"
    shown = shell("apt-config dump", APT_CONFIG=str(blacklist))
    assert 'Unattended-Upgrade::Package-Blacklist:: "^haproxy$";' in shown
    # unattended-upgrades passes these patterns to re.match(), once for each package
    listed = re.findall(r'Package-Blacklist:: "(.*)";', shown)
    assert [any(re.match(p, name) for p in listed) for name in BLACKLISTED] == [True, True, False]
    assert 'Unattended-Upgrade::Automatic-Reboot "false";' in shown
    pins = folder / "etc/apt/preferences.d/homelab"
    # fails if apt cannot parse the file
    shell(f"apt-cache -o Dir::Etc::Preferences={pins} policy kubelet")


def test_needrestart_does_not_restart_the_clusters_services() -> None:
    conf = text(host(rack(), rack().machines[0], BARE), "/etc/needrestart/conf.d/homelab.conf")
    probe = (
        "foreach (keys %{$nrconf{override_rc}}) { print 'haproxy.service' =~ $_ ? 'kept' : 'lost' }"
    )
    assert shell('perl -e "$CODE"', CODE=f"our %nrconf;\n{conf}\n{probe}") == "kept"


def test_only_a_machine_with_its_own_kernel_has_a_watchdog() -> None:
    """In a container it would be the host's, which would reset when the container ends."""
    site = rack()
    own = text(host(site, site.machines[0], BARE), "/etc/systemd/system.conf.d/homelab.conf")
    assert own.endswith("\n[Manager]\nRuntimeWatchdogSec=120\n")
    shared = host(site, site.machines[0], Traits(container=True))
    assert "watchdog" not in "".join([shared.activate, *(d.text for d in shared.documents)]).lower()


@pytest.mark.parametrize(
    ("data_disks", "ntp", "servers"),
    [
        ((), (), [f"{n}.debian.pool.ntp.org" for n in range(4)]),
        (("S1",), (), ["time.cloudflare.com"]),
        (("S1",), ("192.168.0.1",), ["192.168.0.1"]),
    ],
)
def test_with_ceph_all_machines_ask_one_time_server(data_disks, ntp, servers) -> None:
    first, *others = rack().machines
    site = rack().replace(
        machines=(first.replace(data_disks=data_disks), *others),
        network=rack().network.replace(ntp=ntp),
    )
    for machine in site.machines:
        conf = text(host(site, machine, BARE), "/etc/systemd/timesyncd.conf.d/homelab.conf")
        found = dict(line.split("=") for line in conf.splitlines() if "=" in line)
        assert found.get("NTP", found["FallbackNTP"]).split() == servers
        assert found.get("PollIntervalMaxSec") == ("256" if data_disks else None)


@pytest.mark.parametrize(
    ("data_disks", "ntp", "warns"),
    [
        (("S1",), ("192.168.0.1", "192.168.0.2"), True),
        (("S1",), ("0.debian.pool.ntp.org",), True),
        (("S1",), ("pool.ntp.org",), True),
        (("S1",), ("192.168.0.1",), False),
        (("S1",), (), False),
        ((), ("0.debian.pool.ntp.org", "1.debian.pool.ntp.org"), False),
    ],
)
def test_check_warns_if_cephs_machines_may_follow_different_clocks(data_disks, ntp, warns):
    first, *others = rack().machines
    site = rack().replace(
        machines=(first.replace(data_disks=data_disks), *others),
        network=rack().network.replace(ntp=ntp),
    )
    assert any("name a single server" in text for text in doubts.warnings(site)) == warns
