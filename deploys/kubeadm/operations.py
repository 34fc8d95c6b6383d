"""Remove a machine from a cluster that stays in use."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra.api import FunctionCommand, StringCommand, operation

from homelab import shell
from operations.drain import cordon_script, uncordon_script
from operations.etcd import FRAGMENTS, etcdctl, is_leader, next_leader
from operations.kubeadm import OWN_KUBECTL, claim_machine
from operations.step import AGAIN, step_script
from operations.takeover import Takeover, require_successor


@operation()
def drain_node(node: str, seconds: int = 120, budgets: bool = True) -> Generator[StringCommand]:
    """Evict the node's pods. If their disruption ``budgets`` forbid it, it stays in service."""
    script = shell.script(
        "deploys/kubeadm/programs/membership_drain.sh",
        kubectl=OWN_KUBECTL, node=node, seconds=seconds, by_force=str(not budgets).lower(),
        cordon=cordon_script(node, OWN_KUBECTL), undo=uncordon_script(node, OWN_KUBECTL),
    )  # fmt: skip
    yield StringCommand(step_script(script))


def give_away_script(site: str, address: str) -> str:
    """Shell that hands over the VIP (within 100 ms), then etcd's leadership.

    It first records that the machine is no finished member, so that a deploy joins the machine
    again if this run is killed.
    """
    own = f"timeout 10 {etcdctl([address])} --command-timeout=3s"
    parts = {"own": own, "is_leader": is_leader(own), "next_leader": next_leader(own, address)}
    return step_script(
        claim_machine(site, "joining"),
        "systemctl disable --now keepalived 2>/dev/null || :",
        shell.fragment(FRAGMENTS, "try_to_move_leader", **parts),
    )


@operation()
def give_away(
    site: str, address: str, takeover: Takeover | None = None
) -> Generator[FunctionCommand | StringCommand]:
    """See :func:`give_away_script`."""
    yield from require_successor(takeover)
    yield StringCommand(give_away_script(site, address))


def remove_member_script(machine: str, address: str) -> str:
    """Shell that removes a machine's etcd member; it fails if etcd does not list members.

    By its name too, because the address in the site may be a new one.
    """
    ctl = etcdctl(["127.0.0.1"])
    names = f"-v n={machine} -v u=https://{address}:2380"
    return step_script(
        f"members=$({ctl} member list)",  # not in a pipe, which would hide its failure
        f"ids=$(echo \"$members\" | awk -F', ' {names} '$3 == n || $4 == u {{print $1}}')",
        f'for id in $ids; do {ctl} member remove "$id"; done',
    )


@operation()
def remove_member(machine: str, address: str) -> Generator[StringCommand]:
    """See :func:`remove_member_script`."""
    yield StringCommand(remove_member_script(machine, address))


@operation()
def delete_node(node: str) -> Generator[StringCommand]:
    """Delete the node from the API; controllers then replace its pods on other nodes."""
    delete = f"again {OWN_KUBECTL} delete node {node} --ignore-not-found"
    yield StringCommand(step_script(AGAIN, delete))
