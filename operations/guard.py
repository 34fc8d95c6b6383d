"""The quorum guard: before a disruptive step, a machine hands over the VIP, etcd's leadership and
the clients of its API server.

One machine at a time: the next one follows when this one has passed its gate.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence
from functools import partial
from shlex import quote

from pyinfra.api import FunctionCommand, StringCommand, operation

from homelab import shell
from homelab.paths import COME_BACK, HAPROXY_SOCKET, OWN_BACKEND
from operations.condition import Condition
from operations.etcd import all_sound, etcdctl, is_leader, next_leader
from operations.gate import wait_script
from operations.step import step_script
from operations.takeover import Takeover, require_successor

TIMER = COME_BACK
DISARM = f"systemctl stop {TIMER}.timer 2>/dev/null || :"
IS_BALANCER = "systemctl is-enabled -q keepalived 2>/dev/null"
# HAProxy tells the other balancers whether they may use this machine's API server. Without an API
# server there is no such backend.
HAPROXY = f"socat - UNIX-CONNECT:{HAPROXY_SOCKET} 2>/dev/null"
SERVE = f"echo 'enable server {OWN_BACKEND}/self' | {HAPROXY} || :"
_fragment = partial(
    shell.fragment, "operations/guard.sh", is_balancer=IS_BALANCER, disarm=DISARM, serve=SERVE
)
_DISABLE = _fragment("disable_server", haproxy=HAPROXY, backend=OWN_BACKEND)
STOP_SERVING = f"{_DISABLE}; sleep 1"
# Longer than a gate. An upgrade may take longer. If the VIP then comes back, this does no harm:
# HAProxy uses the other API servers.
ALONE_S = 900
# A busy member may miss one question, and a refusal ends a run that has many turns.
PATIENCE_S = 60
# kubelet reads its manifests every 20 s, and gives an old pod 30 s to end.
RESTART_S = 60


def leave_script(
    address: str,
    others: Sequence[str],
    patience_s: int = 0,
    *,
    keep_vip: bool = False,
    keep_leadership: bool = False,
) -> str:
    """Shell that hands over leadership and VIP, if all other etcd members are healthy and vote.

    It checks every member on etcd's list, also those that this run does not know. This machine's
    own member may be unhealthy: then the interruption costs no vote, and may repair the member.
    For ``patience_s`` it asks again before it refuses. ``keep_vip``: as for :func:`stop_serving`.
    ``keep_leadership`` is for a step that leaves etcd running, or uses :func:`move_leader` itself.
    """
    healthy = all_sound([address, *others], [address])
    return step_script(
        _fragment("leave", patience_s=patience_s, all_sound=healthy),
        *([] if keep_leadership else [move_leader(address, others)]),
        *stop_serving(keep_vip=keep_vip),
    )


def move_leader(address: str, others: Sequence[str] = ()) -> str:
    """Shell that makes another voter etcd's leader, if this member is the leader.

    etcd drops the writes that arrive during the transfer, and their clients may wait for a
    time-out: ``stepLeader`` in https://github.com/etcd-io/raft/blob/v3.6.0/raft.go
    """
    own, successor = etcdctl([address]), next_leader(etcdctl([address, *others]), address)
    return _fragment("move_leader", own=own, is_leader=is_leader(own), next_leader=successor)


def stop_serving(*, keep_vip: bool = False) -> list[str]:
    """Shell that hands over the VIP and the clients of this machine's API server. If this run dies,
    a timer on the machine does the same as :func:`serve_again`.

    ``keep_vip`` is for a step that leaves HAProxy and the network alone. A move of the VIP cuts the
    connections of all clients and visitors, and they all connect again at the same time.
    """
    # when it stops, it sends priority 0: another machine takes the VIP within 100 ms
    resign = "" if keep_vip else "systemctl stop keepalived"
    # IS_BALANCER again: by then a reset may have disabled keepalived
    # No ";": systemd 252 saves it with a backslash, and passes that on to the shell.
    later = quote(f"({SERVE}) && {IS_BALANCER} && systemctl start keepalived")
    script = _fragment(
        "stop_serving", timer=TIMER, alone_s=ALONE_S, come_back=later, resign=resign,
        disable=_DISABLE,
    )  # fmt: skip
    return [line for line in script.splitlines() if line.strip()]


def serve_again() -> list[str]:
    """Shell after which the machine may hold the VIP and get clients again."""
    return _fragment("serve_again").splitlines()


@operation()
def give_leadership_away(
    address: str,
    others: Sequence[str],
    keep_vip: bool = False,
    keep_leadership: bool = False,
    takeover: Takeover | None = None,
) -> Generator[FunctionCommand | StringCommand]:
    """Hand over VIP and leadership before a disruptive step; :func:`come_back` follows the step."""
    script = leave_script(
        address, others, PATIENCE_S, keep_vip=keep_vip, keep_leadership=keep_leadership
    )
    yield from require_successor(takeover)
    yield StringCommand(script)


@operation()
def step_aside(
    takeover: Takeover | None = None,
) -> Generator[FunctionCommand | StringCommand]:
    """As :func:`give_leadership_away`, for a machine without etcd: hand over the VIP."""
    yield from require_successor(takeover)
    yield StringCommand(step_script(*stop_serving()))


@operation()
def take_clients(restarted: Sequence[Condition]) -> Generator[StringCommand]:
    """As :func:`come_back`, for a control plane that has kept the VIP.

    It first waits for ``restarted``, because the old etcd and API server pass HAProxy's checks
    until kubelet ends them. It never fails: a gate follows, which may fail for another machine.
    """
    wait = quote(wait_script("restart", restarted, RESTART_S))
    yield StringCommand(step_script(f"sh -c {wait} 2>/dev/null || :", *serve_again()))


@operation()
def come_back() -> Generator[StringCommand]:
    """Start keepalived: the machine may hold the VIP again."""
    yield StringCommand(step_script(*serve_again()))
