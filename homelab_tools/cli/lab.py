"""`homelab lab`."""

from __future__ import annotations

from argparse import Namespace
from typing import Any

import click

from homelab_tools.cli.common import TYPED, Abbreviating, Decorator, Tool, options, value
from homelab_tools.cli.tools import PATH, cni_option
from homelab_tools.conformance.selections import SELECTIONS
from homelab_tools.lab import plan
from homelab_tools.lab.debian import SUITES
from homelab_tools.lab.options import ABOUT, FAULTS, FILES, LEG_FAULTS
from homelab_tools.lab.paths import default_name

EXAMPLE = """homelab lab
homelab lab demo
homelab lab kill cp1
homelab lab run -- homelab status
homelab lab down"""


class _Lab(Tool, click.Group):
    """The commands below only return their values."""

    abbreviates = True

    def given(self, ctx: click.Context) -> Namespace:
        """Options may precede or follow the command."""
        values = dict(ctx.params)
        for key, one in (click.Group.invoke(self, ctx) or {}).items():
            if one is not None or key not in values:
                values[key] = [*one] if isinstance(one, tuple) else one
        name = default_name() if values["name"] is None else values["name"]
        return Namespace(**values | {"name": name, "command": ctx.invoked_subcommand})

    def invoke(self, ctx: click.Context) -> int:
        given = self.given(ctx)
        from homelab_tools.lab.__main__ import start

        return start(given, ctx.meta[TYPED])


_name = value("--name", "TEXT", "The lab's name (or HOMELAB_LAB).")
_size = options(
    value("--control-planes", "N", f"Default {plan.CONTROL_PLANES}.", int),
    value("--workers", "N", f"Default {plan.WORKERS}.", int),
    value(
        "--daemon", ("own", "machine"), "The lab's own Docker daemon (default) or this machine's."
    ),
    value("--provider", plan.PROVIDERS, "Containers (docker, the default) or VMs (libvirt)."),
    cni_option,
    value("--runtime", ("containerd", "cri-o"), "Override the inventory's container runtime."),
    value("--files", "FOLDER", f"Y{FILES[1:]}."),
    value("--like", "INVENTORY", "Copy this inventory's cluster, with the same machine names."),
    value("--suite", SUITES, f"The VMs' Debian release; default: {SUITES[0]}."),
    click.option("--sealed/--no-sealed", default=None, help="Sealed nodes reach no registry."),
)


@click.group("lab", cls=_Lab, help=ABOUT, example=EXAMPLE, invoke_without_command=True)
@_name
@_size
def command(**_: Any) -> None:
    pass


def _add(name: str, text: str, *parameters: Decorator, more: str = "", **settings: bool) -> None:
    about = {"short_help": text, "help": f"{text}\n\n{more}", "context_settings": settings}
    declare = command.command(name, cls=Abbreviating, **about)
    declare(options(_name, *parameters)(lambda **values: values))


def _after_dashes(ctx: click.Context, _: click.Parameter, words: tuple[str, ...]) -> Any:
    """Click keeps a -- that follows the machine."""
    return words[1:] if words[:1] == ("--",) else words


_machine = click.argument("machine")
# fmt: off
_add("up", "create the missing machines", _size)
_add("deploy", "deploy the cluster", click.argument("options", nargs=-1, metavar="[-- OPTION...]"),
     more="OPTION: further options for pyinfra.")
_add("load", "copy your files to the nodes", click.argument("folder", required=False),
     more=f"FOLDER: {FILES}.")
_add("status", "machines, VIP, etcd, nodes, health")
_add("demo", "cut a node's power, and watch an application's requests")
_add("ssh", "a shell on a machine, or a command", _machine,
     click.argument("words", nargs=-1, metavar="[COMMAND]", callback=_after_dashes),
     allow_interspersed_args=False)
_add("logs", "copy all logs into one folder", click.argument("folder", required=False, type=PATH))
for _fault, _text in FAULTS.items():
    _add(_fault, _text, _machine)
for _fault, _text in LEG_FAULTS.items():
    _add(_fault, _text, _machine, click.argument("leg", type=int, metavar="NIC"),
         more="NIC: 1, 2 or 3.")
_add("set-clock", "change a VM's clock", _machine, click.argument("seconds", type=float),
     more="SECONDS: forward, or back if negative.", ignore_unknown_options=True)  # -60 is no option
_add("restart-switch", "cut the power of the VMs' switch for five seconds")
_add("loss", "drop packets to and from a machine", _machine, click.argument("percent", type=float))
_add("conformance", "run Kubernetes' own tests",
     value("--only", SELECTIONS, "A part of them.", default="all"),
     value("--focus", "REGEX", "Those with such a name.", default=""),
     value("--processes", "N", "Tests at a time, default 8.", click.IntRange(1, 64), default=8))
_add("run", "run a command in the lab's network",
     click.argument("words", nargs=-1, metavar="-- COMMAND"), allow_interspersed_args=False)
_add("down", "remove the lab completely")
# fmt: on
