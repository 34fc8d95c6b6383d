"""Errors in packages, sysctls, modules and files."""

from __future__ import annotations

from homelab.site import Host, HostFile, HostMount
from tests.unit.site.cases.case import Case

OWN = "machines[1].host"
MOTD = HostFile(path="/etc/motd", content="x")
DISK = HostMount(path="/srv/disk", source="LABEL=My Disk")


def file(rule: str, field: str, **values: object) -> Case:
    return (
        f"host-file-{rule}",
        f"{OWN}.files[0]{field}",
        {OWN: Host(files=(MOTD.replace(**values),))},
    )


def mount(rule, field, **values):
    where = f"{OWN}.mounts[0].{field}"
    return (f"host-mount-{rule}", where, {OWN: Host(mounts=(DISK.replace(**values),))})


CASES: list[Case] = [
    *(
        mount("path", "path", path=path)
        for path in ("mnt/a", "/mnt/a/", "/mnt/../etc", "/mnt", "/var/lib/etcd", "/mnt/a b")
    ),
    *(
        mount("source", "source", source=source)
        for source in ("/dev/sdb1", 'UUID="0A1B-2C3D"', "//nas/media", "nas:media", "LABEL=a\nb")
    ),
    *(
        mount("option", "options[0]", options=(option,))
        for option in ("ro,noatime", "noauto", "x-systemd.automount", "bind", "ro 0 0")
    ),
    ("host-mount-overlap", "host.mounts[1].path", {"host.mounts": (DISK, DISK)}),
    (
        "host-mount-overlap",
        f"{OWN}.mounts[0].path",
        {"host.mounts": (DISK,), OWN: Host(mounts=(DISK.replace(path="/srv/disk/a"),))},
    ),
    (
        "host-mount-overlap",
        f"{OWN}.files[0].path",
        {"host.mounts": (DISK,), OWN: Host(files=(MOTD.replace(path="/srv/disk/a"),))},
    ),
    *(
        ("host-package", "host.packages[0]", {"host.packages": (name,)})
        for name in ("a b", "curl-", "curl=8", "chrony", "ufw")
    ),
    ("host-module", f"{OWN}.modules[0]", {f"{OWN}.modules": ("i915 enable_guc=2",)}),
    *(
        ("host-sysctl", f"host.sysctls[{name!r}]", {"host.sysctls": {name: value}})
        for name, value in (
            ("net/ipv4/ip_forward", "0"),
            ("net.//.x", "0"),
            ("net.ipv4.conf.all.forwarding", "0"),
            ("kernel.timer_migration", "1"),
            ("vm.swappiness", "1\nkernel.panic = 0"),
            ("vm.swappiness", " "),
        )
    ),
    *(
        file("path", ".path", path=path)
        for path in (
            *("etc/motd", "/etc/../usr/bin/sh", "/etc/a b", "/etc/ssl/", "/etc//hosts"),
            *("/run/x", "/etc/sysctl.d/99-own.conf", "/root/.ssh/authorized_keys"),
            *("/var/lib/local-path/pvc-1_a_b/config.yaml", "/var/lib/local-path/.homelab/lock"),
            *("/var/lib/rook/mon-a/keyring", "/var/lib/longhorn/replicas/a/volume.meta"),
            "/etc/systemd/system/kubelet.service.d/own.conf",
        )
    ),
    ("host-file-repeated", "host.files[1].path", {"host.files": (MOTD, MOTD)}),
    (
        "host-file-repeated",
        f"{OWN}.files[0].path",
        {"host.files": (MOTD,), f"{OWN}.files": (MOTD.replace(path="/etc/motd/a"),)},
    ),
    file("content", "", content=None),
    file("content", ".content", content="-----BEGIN PRIVATE KEY-----\nx"),
    file("content", ".content", content="\0"),
    file("secret", ".secret_file", content=None, secret_file="the password itself"),
    file("secret", ".secret_file", content=None, secret_file="/etc/passwd"),
    file("mode", ".mode", mode="666"),
    file("mode", ".mode", mode="4755"),
    file("restart", ".restart", restart="containerd.service"),
    file("restart", ".restart", restart="a; b"),
]
