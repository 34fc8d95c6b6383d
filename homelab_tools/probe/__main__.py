"""``python -m homelab_tools.probe NAME …``: run one probe until SIGTERM; it prints JSON lines."""

from __future__ import annotations

import asyncio
import ctypes
import json
import os
import signal
import sys
import threading
import time
from pathlib import Path

import click

from homelab import tls
from homelab_tools.cli.common import Abbreviating, Decorator, ending, options
from homelab_tools.probe import holders, keep_alive, writes
from homelab_tools.probe.access import from_kubeconfig
from homelab_tools.probe.api import Api
from homelab_tools.probe.connections import connect, get, resolve, trusting, visit
from homelab_tools.probe.pace import Try, keep_trying
from homelab_tools.probe.scan import open_ports


@click.group(context_settings={"help_option_names": ["-h", "--help"]})
def _probes() -> None:
    """Run one probe until SIGTERM; it prints JSON lines."""
    sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
    _end_with_parent()


def main(argv: list[str] | None = None) -> int:
    """Run the probe that ``argv`` names. Each line is written immediately."""
    words = [*(sys.argv[1:] if argv is None else argv)]
    with ending(refused=2):
        _probes.invoke(_probes.make_context("python -m homelab_tools.probe", words))
    return 0


def _end_with_parent() -> None:
    """End this process if its parent is killed: prctl(2), PR_SET_PDEATHSIG."""
    if prctl := getattr(ctypes.CDLL(None), "prctl", None):
        prctl(1, signal.SIGTERM)
    else:  # only Linux has it
        threading.Thread(target=_watch_parent, args=(os.getppid(),), daemon=True).start()


def _watch_parent(parent: int) -> None:
    while os.getppid() == parent:
        time.sleep(0.5)
    os.kill(os.getpid(), signal.SIGTERM)


def _probe(name: str, *parameters: Decorator) -> Decorator:
    return options(_probes.command(name, cls=Abbreviating), *parameters)


def _pace(every: float, timeout: float) -> Decorator:
    return options(
        click.option("--every", default=every, help="Seconds between starts."),
        click.option("--timeout", default=timeout, help="Seconds per attempt."),
    )


_address = click.option("--address", required=True, help="The VIP.")
_kubeconfig = click.option("--kubeconfig", type=Path, metavar="FILE", required=True)
_run = click.option("--run", required=True, help="Label of the objects that this run writes.")


@_probe("vip", _address, click.option("--port", type=int, required=True), _pace(0.05, 0.5))
def _vip(address: str, port: int, **pace: float) -> None:
    """Open a TCP connection to the VIP."""
    _keep_trying({f"{address}:{port}": connect(address, port)}, **pace)


@_probe("reads", _address, _kubeconfig, _pace(0.1, 1.0))
def _reads(address: str, kubeconfig: Path, **pace: float) -> None:
    """GET /readyz through the VIP, each on a new connection."""
    access = from_kubeconfig(kubeconfig)
    url = f"https://{access.name}:{access.port}/readyz"
    _keep_trying({url: get(url, address=address, context=access.server())}, **pace)


@_probe("service", click.argument("urls", nargs=-1, required=True), _pace(0.1, 0.5))
@click.option("--any-page", is_flag=True, help="Accept each status below 500.")
@click.option("--address", help="Connect to it, in place of the URL's host.")
@click.option("--ca", metavar="FILE", help="Trust the certificates of this file only.")
@click.option("--keep", type=click.IntRange(1), metavar="N", help="Keep N connections per URL.")
def _service(
    urls: tuple[str, ...],
    any_page: bool,
    address: str | None,
    ca: str | None,
    keep: int | None,
    **pace: float,
) -> None:
    """GET each URL, each on a new connection unless --keep is given."""
    context = tls.client_context(cafile=ca) if ca else None
    if keep:
        clients = [
            keep_alive.Client(
                url, pace["timeout"], address=address, context=context, any_page=any_page
            )
            for url in urls * keep
        ]
        keep_alive.keep_asking(clients, pace["every"], sys.stdout)
        return
    tries = {url: get(url, address=address, context=context, any_page=any_page) for url in urls}
    _keep_trying(tries, **pace)


@_probe("application", click.argument("variable"), _pace(0.1, 1.1))
@click.option("--address", required=True, help="Connect to it, in place of the URL's host.")
@click.option("--ca", type=Path, metavar="FILE", help="Also trust the certificates of this file.")
def _application(variable: str, address: str, ca: Path | None, **pace: float) -> None:
    """GET the URL in an environment variable, each on a new connection; record only the status."""
    if variable not in os.environ:
        raise click.UsageError(f"{variable} is not set: set it to the URL")
    _keep_trying({variable: visit(os.environ[variable], address, trusting(ca))}, **pace)


@_probe("dns", click.argument("server", metavar="ADDRESS"), click.argument("name"), _pace(0.1, 0.5))
def _dns(server: str, name: str, **pace: float) -> None:
    """Ask a name server for a name, each from a new port."""
    _keep_trying({name: resolve(server, name)}, **pace)


@_probe("writes", _address, _kubeconfig, _pace(0.1, 1.0))
@_run
def _writes(address: str, kubeconfig: Path, run: str, every: float, timeout: float) -> None:
    """Write through the VIP, and record what was acknowledged."""
    api = Api(from_kubeconfig(kubeconfig), address, timeout=timeout)
    writes.keep_writing(api, run, every, sys.stdout)


@_probe("fixed-rate", _address, _kubeconfig, _pace(0.1, 3.0))
@_run
def _fixed_rate(address: str, kubeconfig: Path, run: str, every: float, timeout: float) -> None:
    """Write like `writes`, but without waiting for earlier writes."""
    access = from_kubeconfig(kubeconfig)
    writes.keep_sending(lambda: Api(access, address, timeout=timeout), run, every, sys.stdout)


@_probe("holders", _address, click.option("--every", default=0.05, help="Seconds between rounds."))
def _holders(address: str, every: float) -> None:
    """Find the machines that answer for the VIP (needs root)."""
    holders.keep_asking(address, every, sys.stdout)


@_probe("scan", click.argument("addresses", nargs=-1, required=True))
def _scan(addresses: tuple[str, ...]) -> None:
    """Find all open TCP ports of each address, once, as JSON (needs root)."""
    print(json.dumps({address: open_ports(address) for address in addresses}))


def _keep_trying(tries: dict[str, Try], every: float, timeout: float) -> None:
    asyncio.run(keep_trying(tries, every, timeout, sys.stdout))


if __name__ == "__main__":
    sys.exit(main())
