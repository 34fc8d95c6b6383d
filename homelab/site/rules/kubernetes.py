"""Kubernetes: its version, and components that need each other."""

from __future__ import annotations

import re
from collections.abc import Iterator

from homelab import versions
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules import text
from homelab.site.rules.rule import rule
from homelab.site.upstream import version as version_of

IMAGE = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:[0-9]{1,5})?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*")


@rule
def version_syntax(site: Site) -> Iterator[Fault]:
    """The version has three numbers, as ``kubeadm version -o short`` prints it after the v."""
    version = site.kubernetes.version
    if _numbers(version) is None:
        fix = f'write the three numbers, in quotes: "{_whole_version(site, version)}"'
        yield Fault("kubernetes.version", version, "is no Kubernetes version", fix)


def _whole_version(site: Site, given: str) -> str:
    """The version that is meant by a text that is none; the known one, unless it has another
    minor."""
    locked = site.lock.kubernetes  # without a lock file, this is the given text
    known = locked if _numbers(locked) else version_of("kubelet")
    found = re.search(r"1\.([1-9]\d)(\.(0|[1-9]\d{0,2}))?(?!\d)", given, re.ASCII)
    if found is None or int(found[1]) < versions.OLDEST_MINOR:
        return known
    if found[2]:
        return found[0]
    return known if known.startswith(f"{found[0]}.") else f"{found[0]}.0"


@rule
def version_unsupported(site: Site) -> Iterator[Fault]:
    """The version is not older than the oldest one that the toolkit supports."""
    version = site.kubernetes.version
    numbers = _numbers(version)
    if numbers and numbers[:2] < (1, versions.OLDEST_DECLARED):
        fix = f'choose 1.{versions.OLDEST_MAINTAINED} or later, e.g. "{version_of("kubelet")}"'
        yield Fault("kubernetes.version", version, "is no longer supported", fix)


@rule
def login_version(site: Site) -> Iterator[Fault]:
    """The API server can read the login's AuthenticationConfiguration, which is v1 from 1.34 on."""
    version = site.kubernetes.version
    numbers = _numbers(version)
    if site.login and numbers and numbers[1] < 34:
        fix = "leave login out until the cluster runs 1.34 or later"
        yield Fault("kubernetes.version", version, "is too old for login", fix)


@rule
def version_future(site: Site) -> Iterator[Fault]:
    """The version is not many years newer than this toolkit: 1.63.4 is a typing error."""
    version, newest = site.kubernetes.version, versions.TESTED_MINORS[-1]
    numbers = _numbers(version)
    if numbers and numbers[1] > newest + versions.MINORS_AHEAD:
        fix = f'write the version that you mean, e.g. "{version_of("kubelet")}"'
        yield Fault("kubernetes.version", version, "is no release of Kubernetes yet", fix)


@rule
def needs_cilium(site: Site) -> Iterator[Fault]:
    """A site without Cilium uses none of its parts: only Cilium can replace kube-proxy."""
    kubernetes = site.kubernetes
    used = {
        "kube_proxy=False": not kubernetes.kube_proxy,
        "hubble=True": kubernetes.hubble,
        "wireguard=True": kubernetes.wireguard,
        "mesh": site.mesh,
        "cilium_values": kubernetes.cilium_values,
        "network.old_pod_cidr": site.network.old_pod_cidr,
    }
    if kubernetes.cni != "cilium" and any(used.values()):
        settings = " and ".join(name for name, is_used in used.items() if is_used)
        fix = f'remove {settings}, or write cni="cilium"'
        yield Fault("kubernetes.cni", kubernetes.cni, f"does not support {settings}", fix)


@rule
def dns_domain(site: Site) -> Iterator[Fault]:
    """The domain of Services is a DNS name (kubeadm: ValidateNetworking)."""
    domain = site.kubernetes.dns_domain
    if text.looks_like_address(domain) or not text.is_domain(domain):
        yield Fault("kubernetes.dns_domain", domain, "is no DNS domain", "cluster.local is usual")


@rule
def image_repository(site: Site) -> Iterator[Fault]:
    """The image repository is a registry with an optional path, without scheme and tag."""
    repository = site.kubernetes.image_repository
    if repository is not None and not IMAGE.fullmatch(repository):
        fix = "write it like registry.lan:5000/k8s: no scheme, no slash at the end, no tag"
        yield Fault("kubernetes.image_repository", repository, "is no image repository", fix)


def _numbers(version: str) -> tuple[int, int, int] | None:
    try:
        numbers = versions.parse(version)
    except ValueError:
        return None
    return numbers if numbers[0] == 1 else None
