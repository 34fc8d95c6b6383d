"""Upgrade the twin of a site under load, and print how long its clients waited.

    ./nox -s rehearse -- inventories/homelab.py --kubernetes 1.37.2

The twin is a lab of its own, with the present version of the site. After a failure it stays.
"""

import json
import sys
import time
from argparse import Namespace
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from homelab.hints import hint
from homelab.site import SiteError, load_site
from homelab.site.model import Site
from homelab.versions import parse
from homelab_tools import exits, options
from homelab_tools.lab import (
    clients,
    create_containers,
    deploy,
    extra,
    lifecycle,
    provider,
    system,
    twin,
    workload,
)
from homelab_tools.lab.access import Settings
from homelab_tools.lab.bundles import Runtime
from homelab_tools.lab.deploy import declare
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.newer import newer_bundle
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.progress import say
from homelab_tools.probe import figures, writes
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.running import ProbeError, Running

RUNTIME: Runtime = "containerd"  # the newer bundle has no CRI-O
NAME = "rehearse"
USUAL = 4  # minutes to upgrade one machine, on two cores
AFTER_S = 2.0  # the probes go on for this time, so that a last outage has an end
KINDS = {
    "reads": "API, reads",
    "writes": "API, writes",
    "service": "a Service, from a node",
    "dns": "cluster DNS, from a node",
    "ingress": "a Service, from outside",
}


parser = options.rehearse


def check_version(now: str, wanted: str) -> None:
    """LabError if no upgrade leads from one version to the other."""
    what = f"--kubernetes {wanted}"
    try:
        old, new = parse(now), parse(wanted)
    except ValueError as error:
        raise LabError(what, str(error)) from None
    if new <= old:
        raise LabError(what, f"the site has {now} already", "name a later version")
    if new[:2] > (old[0], old[1] + 1):
        why = f"the site has {now}, and an upgrade can't skip a minor version"
        raise LabError(what, why, f"name one of 1.{old[1] + 1}")


def rehearse(site: Site, inventory: str, wanted: str, cni: str | None) -> bool:
    """Create the twin, upgrade it, and print the table. Returns whether the upgrade worked."""
    machines = twin.machines(site)
    present, _ = lifecycle.artefacts(lifecycle.stack(inventory, cni, None, RUNTIME))
    newer = newer_bundle(present.site, wanted)
    lab = lifecycle.up(NAME, machines, asked="docker", like=inventory, cni=cni, runtime=RUNTIME)
    deploy.deploy(lab)
    old = declare(lab)
    service = start_workload(lab, old)
    assert lab.settings
    # also for a later `lab deploy`, which would refuse to go back
    create_containers.describe(lab.paths, replace(lab.settings, bundle=str(newer.folder)))
    lab = provider.open_lab(NAME)
    new = declare(lab).kubernetes.version
    title = f"upgrade from Kubernetes {old.kubernetes.version} to {new}"
    run = f"{NAME}-{int(time.time())}"
    with Running(clients.probes(lab, old, run, service), lab.paths.state / "probes") as running:
        began, failure = time.monotonic(), ""
        try:
            deploy.deploy(lab, takes=f"{title}: about {USUAL * len(machines)} minutes")
        except LabError as error:
            failure = str(error)
        ended = time.monotonic()
        time.sleep(AFTER_S)
        running.check()
        seen = running.all_attempts()
    minutes = f"{(ended - began) / 60:.0f} minutes"
    print(f"\n{title}: {'FAILED' if failure else 'it worked'}, {minutes}\n")
    print(table(seen, began, ended))
    if failure:
        print(f"\n{failure}")
    return not failure


def start_workload(lab: Lab, site: Site) -> str:
    """Create what the probes use: a Service, and a namespace to write to. Returns its address."""
    names = (workload.NAMESPACE, writes.NAMESPACE)
    namespaces = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": n}} for n in names]
    items = [*namespaces, workload.pods(site), workload.service(site)]
    wanted = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    of, failure = f"-n {workload.NAMESPACE}", "the Service for the probes does not start"
    deploy.kubectl(lab, "apply -f -", failure, wanted)
    ready = f"{of} rollout status daemonset/{workload.NAME} --timeout=120s"
    deploy.kubectl(lab, ready, failure, timeout=150)
    address = f"{of} get service {workload.NAME} -o 'jsonpath={{.spec.clusterIP}}'"
    return deploy.kubectl(lab, address, failure)


def table(seen: Mapping[str, list[Attempt]], began: float, ended: float) -> str:
    """The longest time without an answer and the share of failed requests, by kind of client."""
    lines = [f"{'requests':26}{'longest gap':>12}{'failed':>10}"]
    for kind, attempts in clients.by_kind(seen, began, ended).items():
        if kind in KINDS:
            gap = figures.longest_outage(attempts, began, ended)
            failed = figures.tally(attempts, began, ended).percent
            end = "" if gap.over else "  until the end"
            lines.append(f"{KINDS[kind]:26}{gap.seconds:10.2f} s{failed:8.1f} %{end}")
    return "\n".join(lines)


def main(argv: list[str] | None = None) -> int:
    return start(parser().parse_args(argv))


def start(args: Namespace) -> int:
    """0: the upgrade worked; 1: it failed; 2: the site or an option is wrong, and no lab exists."""
    inventory = str(Path(args.inventory).resolve())
    try:
        site = load_site(inventory)
        check_version(site.kubernetes.version, args.kubernetes)
        extra.require()
        system.prepare()
        if Settings.read(Paths(NAME).machines_file):
            then = f"remove it: {hint('lab', 'down', '--name', NAME)}"
            raise LabError(f"there is a lab {NAME!r} of an earlier run", "", then)
    except (SiteError, LabError) as error:
        print(error if isinstance(error, SiteError) else f"rehearse: {error}", file=sys.stderr)
        return exits.refused()
    try:
        worked = rehearse(site, inventory, args.kubernetes, args.cni)
    except (LabError, ProbeError, KeyboardInterrupt) as error:
        print(f"rehearse: {str(error) or 'interrupted'}", file=sys.stderr)
        worked = False
    if worked and not args.keep:
        lifecycle.down(NAME)
    else:
        say(f"the lab stays; to remove it: {hint('lab', 'down', '--name', NAME)}")
    return 0 if worked else 1


if __name__ == "__main__":
    sys.exit(main())
