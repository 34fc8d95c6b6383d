"""The base settings of a machine: names, kernel settings, time, logs, swap, and apt's limits."""

from __future__ import annotations

from urllib.parse import urlsplit

from homelab import paths
from homelab.documents.document import Document, Layer
from homelab.documents.text import header
from homelab.documents.traits import Traits
from homelab.site import derived, host_owners, host_settings
from homelab.site.model import Machine, Site

SYSCTL_CONF = "/etc/sysctl.d/90-homelab.conf"
SHUTDOWN_GRACE_S = 60  # kubelet's graceful shutdown, which logind must allow
MODULES = paths.KERNEL_MODULES

# Programs that come as artefacts, never by apt; and programs that apt must neither upgrade nor
# restart, because that needs the quorum guard.
NOT_FROM_APT = ("kubelet", "kubeadm", "kubectl", "cri-o", "cri-tools", "kubernetes-cni")
GUARDED = ("containerd", "containerd.io", "runc", "crun", "haproxy", "keepalived")

# The default is 100, and kubelet gives all pods together about 40 for each core. With that, HAProxy
# and keepalived answered too late when every core was busy, and the VIP moved without need.
# On the lab's two cores, a restart of Cilium moved it nine times with 100, and twice with 1000.
SYSTEM_CPU_WEIGHT = 1000

# The board resets a machine whose systemd has not run for this long. Unlike Ubuntu, Debian does not
# blacklist the drivers, so udev loads X99's iTCO_wdt; systemd opens the device when it appears.
WATCHDOG_S = 120

POOL = tuple(f"{n}.debian.pool.ntp.org" for n in range(4))
# Ceph's monitors warn if their clocks differ by 50 ms. timesyncd believes a single server, and the
# pool gives each machine another one. This name leads all of them to the nearest data centre:
# https://developers.cloudflare.com/time-services/ntp/
ANYCAST = "time.cloudflare.com"

# zram-tools, dphys-swapfile, swapspace and zram-generator would switch swap on again at boot.
SWAP_UNITS = (
    "swap.target",
    "zramswap.service",
    "dphys-swapfile.service",
    "swapspace.service",
    "systemd-zram-setup@zram0.service",
)

# A pipe, or "[ ]" alone, would take a failure of swapon for "no swap".
NO_SWAP = 'on=$(swapon --noheadings --show=NAME) && echo ${on:-none} && [ -z "$on" ]'


def host(site: Site, machine: Machine, traits: Traits) -> Layer:
    """The layer of all base settings; in a container without those that belong to its host."""
    documents = [
        Document("/etc/hostname", machine.name + "\n"),
        Document("/etc/hosts", hosts(site)),
        # cloud-init would write both again at a boot. Its user data overrides any setting in
        # /etc/cloud, but not this file (cloud-init.target).
        Document("/etc/cloud/cloud-init.disabled", header(site, "host")),
        Document(SYSCTL_CONF, sysctl_conf(site, machine, traits)),
        Document("/etc/systemd/journald.conf.d/homelab.conf", journald(site)),
        Document("/etc/systemd/system/system.slice.d/homelab.conf", system_slice(site)),
        *apt(site),
    ]
    activate = [
        f'[ "$(hostname)" = {machine.name} ] || hostname {machine.name}',
        "systemctl restart systemd-journald.service",
        "systemctl daemon-reload",  # system.slice's weight, and the watchdog
    ]
    weight = f'[ "$(systemctl show -P CPUWeight system.slice)" = {SYSTEM_CPU_WEIGHT} ]'
    live = [f'[ "$(hostname)" = {machine.name} ]', _sysctl_live(site, machine, traits), weight]
    units: tuple[str, ...] = ()
    if not traits.container:
        documents += own_kernel(site)
        activate += [
            f"modprobe -a {' '.join(MODULES)}",
            "systemctl restart systemd-timesyncd.service",
            "timedatectl set-ntp true",
            "systemctl kill --signal=HUP systemd-logind.service",  # reads logind.conf again
            # --now fails for a unit that does not exist, but all units are masked
            f"systemctl mask --now {' '.join(SWAP_UNITS)} 2>/dev/null || :",
            "swapoff --all",
            # [^#]: lines that are comments stay unchanged
            r"sed -ri 's/^([^#[:space:]]+[[:space:]]+[^[:space:]]+[[:space:]]+swap[[:space:]])"
            r"/# homelab: \1/' /etc/fstab",
        ]
        live.append(NO_SWAP)
        units = ("systemd-timesyncd.service",)
    activate.append(f"sysctl --quiet --load {SYSCTL_CONF}")
    return Layer(
        name="host",
        documents=tuple(documents),
        activate="set -e\n" + "\n".join(activate),
        units=units,
        live=" && ".join(live),
    )


def hosts(site: Site) -> str:
    """/etc/hosts with every machine and the API's name, so that the cluster needs no DNS server."""
    lines = ["127.0.0.1 localhost", "::1 localhost ip6-localhost ip6-loopback"]
    lines += [f"{m.address} {m.name}" for m in site.machines]
    lines.append(f"{site.api.vip} {site.api.name}")
    if site.login and site.login.address:
        lines.append(f"{site.login.address} {urlsplit(site.login.issuer).hostname}")
    return header(site, "host") + "\n".join(lines) + "\n"


def sysctls(site: Site, machine: Machine, traits: Traits) -> dict[str, str]:
    """Kernel settings by name; in a container only those of its own network namespace."""
    # Cilium does not use the main routing table, so even the loose check (2) can drop its packets
    # (docs.cilium.io, system requirements). Of "all" and the interface's value the larger counts.
    reverse_path = "0" if site.kubernetes.cni == "cilium" else "2"
    values = {
        "net.ipv4.ip_forward": "1" if machine in derived.nodes(site) else "0",
        "net.ipv4.ip_nonlocal_bind": "1",  # processes can bind the VIP on machines without it
        "net.ipv4.conf.all.rp_filter": reverse_path,
        "net.ipv4.conf.default.rp_filter": reverse_path,
        "net.ipv4.conf.all.accept_redirects": "0",
        "net.ipv4.conf.all.send_redirects": "0",
        "net.ipv4.conf.default.send_redirects": "0",
    }
    if traits.container:
        return values
    own = host_settings.of_machine(site, machine).sysctls
    return values | {
        "net.bridge.bridge-nf-call-iptables": "1",  # for Services between pods of one bridge
        "net.bridge.bridge-nf-call-ip6tables": "1",
        **{name: own.get(name, str(least)) for name, least in host_owners.LIMITS.items()},
        # kubelet would set these three by itself (protectKernelDefaults)
        "vm.overcommit_memory": "1",
        "kernel.panic": "10",
        "kernel.panic_on_oops": "1",
    }


def sysctl_conf(site: Site, machine: Machine, traits: Traits) -> str:
    lines = [f"{name} = {value}" for name, value in sysctls(site, machine, traits).items()]
    return header(site, "host") + "\n".join(lines) + "\n"


def _sysctl_live(site: Site, machine: Machine, traits: Traits) -> str:
    values = sysctls(site, machine, traits)
    expected = " ".join(values.values())
    return f'[ "$(echo $(sysctl -n {" ".join(values)}))" = "{expected}" ]'


def journald(site: Site) -> str:
    """journald's limits: logs survive a reboot, and never fill the disk under etcd."""
    return header(site, "host") + (
        "[Journal]\nStorage=persistent\nSystemMaxUse=1G\nSystemKeepFree=2G\nRuntimeMaxUse=200M\n"
    )


def system_slice(site: Site) -> str:
    """Give system services, such as HAProxy and keepalived, CPU time before pods."""
    return header(site, "host") + f"[Slice]\nCPUWeight={SYSTEM_CPU_WEIGHT}\n"


def own_kernel(site: Site) -> list[Document]:
    """Kernel modules, time sync, watchdog, logind and sleep: not for containers."""
    # Debian's unattended-upgrades-logind-maxdelay.conf (30 s) sorts after kubelet's 99-kubelet.conf
    # and overrides it; then kubelet refuses graceful shutdown. "zz" sorts after both.
    logind = header(site, "host") + f"[Login]\nInhibitDelayMaxSec={SHUTDOWN_GRACE_S}\n"
    return [
        Document(
            "/etc/modules-load.d/homelab.conf", header(site, "host") + "\n".join(MODULES) + "\n"
        ),
        Document("/etc/systemd/timesyncd.conf.d/homelab.conf", timesyncd(site)),
        Document(
            "/etc/systemd/system.conf.d/homelab.conf",
            header(site, "host") + f"[Manager]\nRuntimeWatchdogSec={WATCHDOG_S}\n",
        ),
        # a file without settings switches zram-generator off (man zram-generator.conf)
        Document("/etc/systemd/zram-generator.conf", header(site, "host")),
        Document("/etc/systemd/logind.conf.d/zz-homelab.conf", logind),
        # A desktop's login screen suspends an idle machine, and so does a laptop's lid.
        Document(
            "/etc/systemd/sleep.conf.d/zz-homelab.conf",
            header(site, "host") + "[Sleep]\nAllowSuspend=no\nAllowHibernation=no\n",
        ),
    ]


def timesyncd(site: Site) -> str:
    declared = f"NTP={' '.join(site.network.ntp)}\n" if site.network.ntp else ""
    if derived.has_ceph(site):
        # No second name: timesyncd stays with it after one failure, as at a boot before the router.
        # With the default of 2048 s between requests, 25 ppm of drift are 50 ms.
        rest = f"FallbackNTP={ANYCAST}\nPollIntervalMaxSec=256\n"
    else:
        rest = f"FallbackNTP={' '.join(POOL)}\n"
    return header(site, "host") + f"[Time]\n{declared}{rest}"


def apt(site: Site) -> list[Document]:
    """Prevent upgrades and restarts that the deploy does not know of.

    apt can't install programs that come as artefacts. Unattended upgrades and needrestart leave the
    others to the deploy, because their restart is a disruptive step that needs the quorum guard.
    """
    pin = (
        f"Explanation: installed by deploys/cluster.py, never by apt\n"
        f"Package: {' '.join(NOT_FROM_APT)}\nPin: release *\nPin-Priority: -1\n"
    )
    names = "".join(f'    "^{name}$";\n' for name in (*NOT_FROM_APT, *GUARDED))
    blacklist = (
        "Unattended-Upgrade::Package-Blacklist {\n"
        + names.replace(".", r"\.")  # apt passes the backslash on unchanged
        + "};\n"
        + 'Unattended-Upgrade::Automatic-Reboot "false";\n'
    )
    guarded = "containerd|crio|kubelet|haproxy|keepalived"
    needrestart = f"$nrconf{{override_rc}}->{{qr(^({guarded})\\.service$)}} = 0;\n"
    return [
        Document("/etc/apt/preferences.d/homelab", header(site, "host") + pin),
        Document(
            "/etc/apt/apt.conf.d/60homelab-unattended", header(site, "host", "//") + blacklist
        ),
        Document("/etc/needrestart/conf.d/homelab.conf", header(site, "host") + needrestart),
    ]
