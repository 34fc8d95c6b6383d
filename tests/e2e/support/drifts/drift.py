"""One change that drift must find: how to make it, the expected finding, and how to undo it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
PKI = "/etc/kubernetes/pki"
ETCDCTL = (
    f"etcdctl --endpoints=https://127.0.0.1:2379 --cacert={PKI}/etcd/ca.crt "
    f"--cert={PKI}/etcd/server.crt --key={PKI}/etcd/server.key"
)
MANIFESTS = "/etc/kubernetes/manifests"
PRINTED = ""  # in place of ``heal``: the fix that the report prints, as a person would paste it


@dataclass(frozen=True)
class Drift:
    """``inject``, ``heal`` (or :data:`PRINTED`) and ``remains`` are shell, as root on ``machine``;
    ``remains`` deletes what a printed fix leaves, e.g. a copy. ``finding`` is "rule/machine/…" as
    far as it is known beforehand. ``beside`` are rules of what must follow from it; ``core`` ones
    need no --all; ``patience`` is how many seconds the machines may take to show it, or to be well;
    ``cni`` is the only pod network with which the case is possible."""

    name: str
    machine: str
    inject: str
    heal: str
    finding: str
    beside: frozenset[str] = field(default_factory=frozenset)
    core: bool = False
    patience: float = 0.0
    kind: str = "drift"
    remains: str = ""
    cni: str = ""


def make_drift(
    name: str, machine: str, inject: str, heal: str, finding: str, *,
    beside: Sequence[str] = (), core: bool = False, patience: float = 0.0, kind: str = "drift",
    remains: str = "", cni: str = "",
) -> Drift:  # fmt: skip
    return Drift(
        name, machine, inject, heal, finding, frozenset(beside), core, patience, kind, remains, cni
    )


def printed_command(fix: str) -> tuple[str, str] | None:
    """Machine and command of a fix; None if it is a deploy or an instruction
    (homelab/drift/rule.py). kubectl runs on a control plane."""
    where, colon, command = fix.partition(": ")
    if fix.startswith("kubectl "):
        where, command = "on a control plane", fix
    elif not colon or not where.startswith("on "):
        return None
    machine = where.removeprefix("on ").replace("a control plane", "cp1")
    return machine, command.partition(", ")[0]


def edited(path: str, line: str, restart: str = "") -> tuple[str, str]:
    """Adds a line to the end of a file; restores the file with its time stamps."""
    keep = f"/root/drift-kept{path}"
    inject = f"mkdir -p $(dirname {keep}); cp -p {path} {keep}; printf '%s\\n' '{line}' >> {path}"
    heal = f"cat {keep} > {path}; touch -r {keep} {path}; rm {keep}"
    return inject + restart, heal + restart


def loaded(path: str, service: str) -> tuple[str, str]:
    """The service reads an edited file; then the file is restored with its time stamps.

    After a reload, a service may read its file a moment later than systemctl returns.
    """
    load = f"systemctl reload-or-restart {service}"
    edit, restore = edited(path, "# mine")
    return f"{edit}; {load}; sleep 3; {restore}", load


def gone(path: str) -> tuple[str, str]:
    keep = f"/root/drift-kept{path}"
    return f"mkdir -p $(dirname {keep}); mv {path} {keep}", f"mv {keep} {path}"


def mode(path: str, wrong: str, right: str) -> tuple[str, str]:
    return f"chmod {wrong} {path}", f"chmod {right} {path}"


def replaced(path: str, old: str, new: str) -> tuple[str, str]:
    """Replaces a word in place, because the folder of manifests must never contain a second
    copy."""
    keep = f"/root/drift-kept{path}"
    inject = (
        f"mkdir -p $(dirname {keep}); cp -p {path} {keep}; "
        f"sed 's#{old}#{new}#' {keep} > {keep}.new; ! cmp -s {keep} {keep}.new || exit 1; "
        f"cat {keep}.new > {path}; rm {keep}.new"
    )
    return inject, f"cat {keep} > {path}; touch -r {keep} {path}; rm {keep}"


def fake_package(name: str, broken: bool = False) -> tuple[str, str]:
    """Installs an empty package with this name; ``broken``: its first configuration fails."""
    root = f"/root/drift-{name}"
    control = f"Package: {name}\\nVersion: 0.1\\nArchitecture: all\\nMaintainer: x <x@x>\\nDescription: x\\n"
    script = f"printf '#!/bin/sh\\n[ ! -e {root} ] || ! rm -r {root}\\n' > {root}/DEBIAN/postinst; chmod 755 {root}/DEBIAN/postinst; "
    inject = (
        f"mkdir -p {root}/DEBIAN; printf '{control}' > {root}/DEBIAN/control; "
        f"{script if broken else ''}dpkg-deb -b {root} {root}.deb >/dev/null; "
        f"dpkg -i {root}.deb >/dev/null 2>&1 || {str(broken).lower()}"
    )
    return inject, f"dpkg --purge --force-all {name} >/dev/null 2>&1; rm -rf {root} {root}.deb"


def signed(path: str, days: str, ca: str) -> tuple[str, str]:
    """Signs the certificate at ``path`` again, with the same key and subject, by ``ca`` and for
    these days.

    Only ``openssl ca`` can sign for days in the past. The files of the folder are restored later.
    """
    stem, work = path.removesuffix(".crt"), "/root/drift-ca"
    config = (
        "[ca]\\ndefault_ca=d\\n[d]\\ndatabase=index\\nserial=serial\\nnew_certs_dir=.\\n"
        "default_md=sha256\\npolicy=p\\nunique_subject=no\\ncopy_extensions=copy\\n[p]\\n"
        "commonName=supplied\\norganizationName=optional\\n"
    )
    inject = (
        f"mkdir -p {work}; cd {work}; cp -p {path} kept.crt; printf '{config}' > c; : > index; "
        f"echo 77 > serial; openssl x509 -x509toreq -in {path} -signkey {stem}.key -out r 2>/dev/null; "
        f"openssl ca -batch -config c -in r -out new -cert {ca}.crt -keyfile {ca}.key {days} "
        f"-notext 2>/dev/null; cat new > {path}"
    )
    return inject, f"cat {work}/kept.crt > {path}; touch -r {work}/kept.crt {path}; rm -rf {work}"


def days(first: str, last: str) -> str:
    """The dates in the format of GNU date."""
    return " ".join(
        f"-{name} $(date -u -d '{when}' +%y%m%d%H%M%SZ)"
        for name, when in (("startdate", first), ("enddate", last))
    )
