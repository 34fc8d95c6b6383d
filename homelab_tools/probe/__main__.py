"""``python -m homelab_tools.probe NAME …``: run one probe until SIGTERM; it prints JSON lines."""

from __future__ import annotations

import argparse
import asyncio
import ctypes
import json
import signal
import ssl
import sys
from argparse import Namespace
from pathlib import Path

from homelab_tools.probe import holders, writes
from homelab_tools.probe.access import from_kubeconfig
from homelab_tools.probe.api import Api
from homelab_tools.probe.connections import connect, get, resolve
from homelab_tools.probe.pace import Try, keep_trying
from homelab_tools.probe.scan import open_ports


def main(argv: list[str] | None = None) -> int:
    """Run the probe that ``argv`` names. Each line is written immediately."""
    arguments = _parser().parse_args(argv)
    sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
    _end_with_parent()
    arguments.run_probe(arguments)
    return 0


def _end_with_parent() -> None:
    """End this process if its parent is killed: prctl(2), PR_SET_PDEATHSIG."""
    ctypes.CDLL(None).prctl(1, signal.SIGTERM)


def _vip(given: Namespace) -> None:
    _keep_trying(given, {f"{given.address}:{given.port}": connect(given.address, given.port)})


def _reads(given: Namespace) -> None:
    access = from_kubeconfig(given.kubeconfig)
    url = f"https://{access.name}:{access.port}/readyz"
    _keep_trying(given, {url: get(url, address=given.address, context=access.server())})


def _service(given: Namespace) -> None:
    context = ssl.create_default_context(cafile=given.ca) if given.ca else None
    tries = {
        url: get(url, address=given.address, context=context, any_page=given.any_page)
        for url in given.urls
    }
    _keep_trying(given, tries)


def _dns(given: Namespace) -> None:
    _keep_trying(given, {given.name: resolve(given.server, given.name)})


def _writes(given: Namespace) -> None:
    api = Api(from_kubeconfig(given.kubeconfig), given.address, timeout=given.timeout)
    writes.keep_writing(api, given.run, given.every, sys.stdout)


def _holders(given: Namespace) -> None:
    holders.keep_asking(given.address, given.every, sys.stdout)


def _scan(given: Namespace) -> None:
    print(json.dumps({address: open_ports(address) for address in given.addresses}))


def _keep_trying(given: Namespace, tries: dict[str, Try]) -> None:
    asyncio.run(keep_trying(tries, given.every, given.timeout, sys.stdout))


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m homelab_tools.probe", description=__doc__)
    probes = parser.add_subparsers(required=True, metavar="PROBE")
    # Options of several probes.
    address = argparse.ArgumentParser(add_help=False)
    address.add_argument("--address", required=True, help="the VIP")
    kubeconfig = argparse.ArgumentParser(add_help=False)
    kubeconfig.add_argument("--kubeconfig", type=Path, required=True)

    vip = probes.add_parser("vip", parents=[address], help="open a TCP connection to the VIP")
    vip.set_defaults(run_probe=_vip)
    vip.add_argument("--port", type=int, required=True)
    _pace(vip, every=0.05, timeout=0.5)

    text = "GET /readyz through the VIP, each on a new connection"
    reads = probes.add_parser("reads", parents=[address, kubeconfig], help=text)
    reads.set_defaults(run_probe=_reads)
    _pace(reads, every=0.1, timeout=1.0)

    text = "write through the VIP, and record what was acknowledged"
    written = probes.add_parser("writes", parents=[address, kubeconfig], help=text)
    written.set_defaults(run_probe=_writes)
    written.add_argument("--run", required=True, help="label of the objects that this run writes")
    _pace(written, every=0.1, timeout=1.0)

    service = probes.add_parser("service", help="GET each URL, each on a new connection")
    service.set_defaults(run_probe=_service)
    service.add_argument("urls", nargs="+", metavar="URL")
    service.add_argument("--any-page", action="store_true", help="accept each status below 500")
    service.add_argument("--address", help="connect to it, in place of the URL's host")
    service.add_argument("--ca", type=Path, help="trust the certificates of this file only")
    _pace(service, every=0.1, timeout=0.5)

    dns = probes.add_parser("dns", help="ask a name server for a name, each from a new port")
    dns.set_defaults(run_probe=_dns)
    dns.add_argument("server", metavar="ADDRESS")
    dns.add_argument("name", metavar="NAME")
    _pace(dns, every=0.1, timeout=0.5)

    text = "find the machines that answer for the VIP (needs root)"
    holder = probes.add_parser("holders", parents=[address], help=text)
    holder.set_defaults(run_probe=_holders)
    holder.add_argument("--every", type=float, default=0.05, help="seconds between rounds")

    text = "find all open TCP ports of each address, once, as JSON (needs root)"
    scan = probes.add_parser("scan", help=text)
    scan.set_defaults(run_probe=_scan)
    scan.add_argument("addresses", nargs="+", metavar="ADDRESS")
    return parser


def _pace(probe: argparse.ArgumentParser, every: float, timeout: float) -> None:
    probe.add_argument("--every", type=float, default=every, help="seconds between starts")
    probe.add_argument("--timeout", type=float, default=timeout, help="seconds per attempt")


if __name__ == "__main__":
    sys.exit(main())
