"""The clients of a cluster's API, as probes. They need neither root nor a lab."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from homelab.site import derived
from homelab.site.model import Site
from homelab_tools.probe import figures, writes
from homelab_tools.probe.api import Api
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.running import command

# Each writer uses one connection and so one API server. With three writers, one of them uses the
# API server that hangs.
WRITERS = ("writes 1", "writes 2", "writes 3")
FIXED_RATE = "fixed-rate writes"
KINDS = ("vip", "reads", "writes", FIXED_RATE, "service", "dns", "ingress", "lan")


def of_api(
    site: Site, kubeconfig: Path, run: str, pace: Mapping[str, Sequence[str]]
) -> dict[str, list[str]]:
    """Their command lines. ``run`` labels what they write; ``pace`` has options by kind."""
    through = ["--address", site.api.vip]
    admin = [*through, "--kubeconfig", str(kubeconfig)]
    port = str(derived.balanced_port(site))
    return {
        "vip": command("vip", *through, "--port", port, *pace.get("vip", ())),
        "reads": command("reads", *admin, *pace.get("reads", ())),
        **{
            name: command("writes", *admin, "--run", f"{run}-{number}", *pace.get("writes", ()))
            for number, name in enumerate(WRITERS)
        },
    }


def at_fixed_rate(site: Site, kubeconfig: Path, run: str) -> list[str]:
    """The command line of a further writer, :data:`FIXED_RATE`."""
    admin = ("--address", site.api.vip, "--kubeconfig", str(kubeconfig))
    return command("fixed-rate", *admin, "--run", f"{run}-{len(WRITERS)}")


def judge_writers(api: Api, run: str, seen: Mapping[str, list[Attempt]]) -> list[writes.Verdict]:
    """Compare the confirmed writes of each writer with the stored data."""
    names = (*WRITERS, FIXED_RATE) if FIXED_RATE in seen else WRITERS
    return [
        writes.judge(seen[name], writes.read_stored(api, f"{run}-{number}"))
        for number, name in enumerate(names)
    ]


def by_kind(
    seen: Mapping[str, list[Attempt]], since: float, until: float
) -> dict[str, list[Attempt]]:
    """The attempts of each kind of client; of the writers, those of the one that waited longest."""

    def wait(name: str) -> float:
        return figures.longest_outage(seen[name], since, until).seconds

    found = {**seen, "writes": seen[max(WRITERS, key=wait)]}
    return {kind: found[kind] for kind in KINDS if kind in found}
