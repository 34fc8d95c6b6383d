"""Settings that are valid, but probably don't do what the owner means. `check` warns of them."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from contextlib import suppress

from homelab.site import derived, runtimes
from homelab.site.git_remote import long_form, ssh_server
from homelab.site.model import Site
from homelab.site.power_switches import read_password
from homelab.site.text_file import TextFileError


def warnings(site: Site) -> Iterator[str]:
    for field, password in _passwords(site):
        if password != password.strip():
            yield (
                f"the password in {field} begins or ends with a space; remove it from that file "
                "unless it belongs to the password"
            )
    for one in site.kubernetes.runtimes:
        if one.path.endswith("/runsc") and site.kubernetes.runtime == "containerd":
            yield f"the runtime {one.name} is gVisor, which needs its own shim and is not supported"
    url = (site.platform.repository if site.platform else None) or ""
    if "://" not in url and (meant := long_form(url)) and ssh_server(meant) != ssh_server(url):
        yield f'the number in platform.repository is read as a folder; for a port, write "{meant}"'
    servers = site.network.ntp
    if derived.has_ceph(site) and (len(servers) > 1 or any(map(_is_pool, servers))):
        yield (
            f"with network.ntp={servers!r}, machines may follow different time servers, but Ceph "
            "needs their clocks within 50 ms; remove that setting, or name a single server"
        )


def _is_pool(server: str) -> bool:
    """Whether each lookup of this name may give another server: https://www.ntppool.org/use.html"""
    return f".{server}".lower().rstrip(".").endswith(".pool.ntp.org")


def _passwords(site: Site) -> Iterator[tuple[str, str]]:
    """Yield each with its setting. The rules report a file that can't be read."""
    for machine in site.machines:
        if machine.power:
            with suppress(OSError, TextFileError):
                yield f"the password_file of {machine.name}", read_password(machine.power)
    for mirror in site.kubernetes.mirrors:
        if mirror.login_file:
            with suppress(OSError, TextFileError):
                login = base64.b64decode(runtimes.read_login(mirror.login_file)).decode()
                yield f"the login_file of {mirror.url}", login.partition(":")[2]
