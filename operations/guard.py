"""The quorum guard: before a disruptive step, a machine hands over the VIP, etcd's leadership and
the clients of its API server.

One machine at a time: the next one follows when this one has passed its gate.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence
from shlex import quote

from pyinfra.api import StringCommand, operation

from homelab.paths import COME_BACK, HAPROXY_SOCKET, OWN_BACKEND
from operations.condition import Condition
from operations.etcd import all_sound, etcdctl, is_leader, next_leader
from operations.gate import wait_script
from operations.step import step_script

TIMER = COME_BACK
DISARM = f"systemctl stop {TIMER}.timer 2>/dev/null || :"
IS_BALANCER = "systemctl is-enabled -q keepalived 2>/dev/null"
# HAProxy tells the other balancers whether they may use this machine's API server. Without an API
# server there is no such backend.
HAPROXY = f"socat - UNIX-CONNECT:{HAPROXY_SOCKET} 2>/dev/null"
SERVE = f"echo 'enable server {OWN_BACKEND}/self' | {HAPROXY} || :"
# Only if another one works: one line of the statistics is for the backend, the others for servers.
STOP_SERVING = (
    f"[ $(echo 'show stat' | {HAPROXY} | grep -c '^api,.*,UP') -le 2 ] || "
    f"{{ echo 'disable server {OWN_BACKEND}/self' | {HAPROXY} || :; sleep 1; }}"
)
# Longer than a gate. An upgrade may take longer. If the VIP then comes back, this does no harm:
# HAProxy uses the other API servers.
ALONE_S = 900
# A busy member may miss one question, and a refusal ends a run that has many turns.
PATIENCE_S = 60
# kubelet reads its manifests every 20 s, and gives an old pod 30 s to end.
RESTART_S = 60


def leave_script(
    address: str, others: Sequence[str], patience_s: int = 0, *, keep_vip: bool = False
) -> str:
    """Shell that hands over leadership and VIP, if all other etcd members are healthy and vote.

    It checks every member on etcd's list, also those that this run does not know. This machine's
    own member may be unhealthy: then the interruption costs no vote, and may repair the member.
    For ``patience_s`` it asks again before it refuses. ``keep_vip``: as for :func:`stop_serving`.
    """
    ctl = etcdctl([address, *others])
    own = etcdctl([address])
    return step_script(
        f"end=$(($(date +%s) + {patience_s}))",
        f"until reason=$( {all_sound([address, *others], [address])}\n); do",
        '  if [ "$(date +%s)" -lt "$end" ]; then sleep 2; continue; fi',
        "  echo 'not every etcd member is healthy and votes, so nothing was interrupted:' "
        '"$reason. For details run: etcdctl endpoint health --cluster" >&2',
        "  exit 1",
        "done",
        f"if {is_leader(own)}; then",
        f"  next=$({next_leader(ctl, address)})",
        f'  [ -z "$next" ] || {own} move-leader "$next"',
        "fi",
        *stop_serving(keep_vip=keep_vip),
    )


def stop_serving(*, keep_vip: bool = False) -> list[str]:
    """Shell that hands over the VIP and the clients of this machine's API server. If this run dies,
    a timer on the machine does the same as :func:`serve_again`.

    ``keep_vip`` is for a step that leaves HAProxy and the network alone. A move of the VIP cuts the
    connections of all clients and visitors, and they all connect again at the same time.
    """
    # when it stops, it sends priority 0: another machine takes the VIP within 100 ms
    resign = [] if keep_vip else ["  systemctl stop keepalived"]
    return [
        f"if {IS_BALANCER}; then",
        f"  {DISARM}",
        # IS_BALANCER again: by then a reset may have disabled keepalived
        f"  systemd-run --quiet --collect --unit={TIMER} --on-active={ALONE_S} "
        f"sh -c {quote(f'{SERVE}; {IS_BALANCER} && systemctl start keepalived')}",
        *resign,
        # The others ask several times a second, and close the connections of its clients. These
        # connect again at once. Otherwise they would wait until the others notice the interruption.
        f"  {STOP_SERVING}",
        "fi",
    ]


def serve_again() -> list[str]:
    """Shell after which the machine may hold the VIP and get clients again."""
    return [
        f"if {IS_BALANCER}; then",
        f"  {SERVE}",
        "  systemctl start keepalived",
        f"  {DISARM}",
        "fi",
    ]


@operation()
def give_leadership_away(
    address: str, others: Sequence[str], keep_vip: bool = False
) -> Generator[StringCommand, None, None]:
    """Hand over VIP and leadership before a disruptive step; :func:`come_back` follows the step."""
    yield StringCommand(leave_script(address, others, PATIENCE_S, keep_vip=keep_vip))


@operation()
def step_aside() -> Generator[StringCommand, None, None]:
    """As :func:`give_leadership_away`, for a machine without etcd: hand over the VIP."""
    yield StringCommand(step_script(*stop_serving()))


@operation()
def take_clients(restarted: Sequence[Condition]) -> Generator[StringCommand, None, None]:
    """As :func:`come_back`, for a control plane that has kept the VIP.

    It first waits for ``restarted``, because the old etcd and API server pass HAProxy's checks
    until kubelet ends them. It never fails: a gate follows, which may fail for another machine.
    """
    wait = quote(wait_script("restart", restarted, RESTART_S))
    yield StringCommand(step_script(f"sh -c {wait} 2>/dev/null || :", *serve_again()))


@operation()
def come_back() -> Generator[StringCommand, None, None]:
    """Start keepalived: the machine may hold the VIP again."""
    yield StringCommand(step_script(*serve_again()))
