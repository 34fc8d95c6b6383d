"""`lab demo`: cut the power of a node with one of two replicas, and show what a client sees."""

import os
import signal
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from homelab.site.model import Site
from homelab_tools.lab import clients, create_containers, deploy, hello, workstation
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.progress import step
from homelab_tools.probe import figures
from homelab_tools.probe.attempt import SLOW_S, Attempt
from homelab_tools.probe.running import ProbeError, Running, command

PROBE = "page"
BEFORE_S = 4
OFF_S = 20  # at least; and until the requests are good again
LONGEST_S = 120
BAD = "✗"


def demo(lab: Lab) -> int:
    """Run the demonstration. Return 1 if the application has not recovered."""
    site = require_whole(lab)
    with _ending_orderly(), _application(lab, site):
        victim = choose_victim(lab, _nodes_of_replicas(lab))
        address, port = hello.address(site)
        url = f"http://{address}:{port}/node"
        probe = command("service", url, "--every", "0.1", "--timeout", f"{SLOW_S:g}")
        probes = {PROBE: clients.with_own_share(lab, lab.nsenter(probe))}
        print(f"\nTen requests a second, each with the node that answered, or {BAD} if it is bad:")
        try:
            with Running(probes, lab.paths.state / "demo") as running:
                seen = _cut_power(lab, victim, running)
        except ProbeError as error:
            raise LabError("the page does not answer", str(error), lab.command("status")) from None
    print(f"\n{verdict(victim, seen)}")
    return 0 if seen.over else 1


def require_whole(lab: Lab) -> Site:
    """Return the lab's site, or raise LabError unless the lab has the page and all machines."""
    for machine in lab.machines():
        if (state := lab.state(machine.name)) != "up":
            repair = {"off": "start", "frozen": "thaw", "cut": "heal"}.get(state)
            then = lab.command(f"{repair} {machine.name}" if repair else "up")
            raise LabError("the demo needs every machine", f"{machine.name} is {state}", then)
    if not workstation.has_page(lab):
        then = f"use a drill: {lab.command('run')} -- homelab drill"
        raise LabError("the demo does not run in a copy of your cluster", "", then)
    return deploy.declare(lab)


def choose_victim(lab: Lab, nodes: Sequence[str]) -> str:
    """Return one of the replicas' nodes whose death leaves the other replica and etcd's quorum."""
    planes = [machine.name for machine in lab.machines() if "control-plane" in machine.roles]
    spare = [name for name in sorted(nodes) if name not in planes or len(planes) >= 3]
    if len({*nodes}) < 2 or not spare:
        then = f"{lab.command('--workers 2')} adds the missing ones"
        raise LabError("the demo needs two workers, or three control plane nodes", "", then)
    return spare[-1]


def line(second: int, attempts: Sequence[Attempt]) -> str:
    """Return the screen's line for the requests that began in one second."""
    ordered = sorted(attempts, key=lambda one: one.start)
    answers = (BAD if figures.is_bad(one) else one.answer for one in ordered)
    return f"{second:4} s  " + " ".join(f"{answer:3}" for answer in answers).rstrip()


def verdict(victim: str, seen: figures.BadRequests) -> str:
    """Return the last lines, with the figure of docs/project/figures.md."""
    count = f"{seen.bad} of {seen.attempts} requests"
    text = f"While {victim} was off, {count} failed or took over a second."
    if not seen.over:
        return f"{text}\nThey were still bad after {LONGEST_S} s."
    return (
        f"{text}\nFrom the first bad request to the last: {seen.seconds:.1f} s. "
        "Stock Kubernetes needs most of a minute."
    )


def _cut_power(lab: Lab, victim: str, running: Running) -> figures.BadRequests:
    """Show the requests before and after the cut. The machine is on again at the end."""
    shown = _Screen(running)
    for second in range(-BEFORE_S, 0):
        shown.show(second)
    try:
        began = lab.kill(victim)
        shown.announce(began, f"{victim} has lost power")
        for second in range(LONGEST_S):
            until = shown.show(second)
            seen = figures.bad_requests(running.attempts(PROBE), began, until)
            if second >= OFF_S and seen.over:
                break
    finally:
        with step(f"switch {victim} on again"):
            lab.start(victim)
            create_containers.wait_for_ssh(lab, victim)
    with step("wait for its replica"):
        hello.wait_until_ready(lab)
    return seen


class _Screen:
    """Prints one line for each second, when all requests of that second have ended."""

    def __init__(self, running: Running) -> None:
        self.running = running
        self.zero = time.monotonic() + BEFORE_S

    def announce(self, at: float, text: str) -> None:
        """Print an event, and count the seconds from it."""
        self.zero = at
        print(f"        --- {text} ---", flush=True)

    def show(self, second: int) -> float:
        """Print this second's line, and return the time at which that second ended."""
        end = self.zero + second + 1
        time.sleep(max(0.0, end + SLOW_S + 0.1 - time.monotonic()))
        self.running.check()
        within = [one for one in self.running.attempts(PROBE) if end - 1 <= one.start < end]
        print(line(second, within), flush=True)
        return end


def _nodes_of_replicas(lab: Lab) -> list[str]:
    words = f"-n {hello.NAMESPACE} get pods --field-selector=status.phase=Running"
    nodes = f"{words} -o 'jsonpath={{.items[*].spec.nodeName}}'"
    return deploy.kubectl(lab, nodes, "the cluster does not answer").split()


@contextmanager
def _application(lab: Lab, site: Site) -> Iterator[None]:
    """Run the example page, and delete it afterwards if it was not there before."""
    was_there = hello.exists(lab)
    try:
        with step("start the example page"):
            hello.start(lab, site)
        yield
    finally:
        if not was_there:
            with step("delete the example page"):
                hello.remove(lab)


@contextmanager
def _ending_orderly() -> Iterator[None]:
    """Treat a closed terminal and `kill` as Ctrl-C, so that the machine is switched on again."""
    numbers = (signal.SIGINT, signal.SIGHUP, signal.SIGTERM)

    def interrupt(received: int, _frame: object) -> None:
        for number in numbers:  # sudo and the terminal may each send one
            signal.signal(number, signal.SIG_IGN)
        if received == signal.SIGHUP:  # each further line of output would fail
            for stream in (1, 2):
                os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
        raise KeyboardInterrupt

    before = {number: signal.signal(number, interrupt) for number in numbers}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
