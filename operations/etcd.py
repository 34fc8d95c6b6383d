"""etcd membership by learners: a machine that is slow, killed or half joined never costs quorum.

A learner has no vote (etcd >= 3.4, etcd.io/docs/v3.4/learning/design-learner). MemberAdd must not
be repeated blindly, so after an error the member list is read first. A learner becomes a voter only
when it is in sync: etcd refuses to promote it before.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence

from pyinfra.api import FactBase, StringCommand, operation

from homelab import paths, shell
from operations import post_mortem
from operations.condition import Condition
from operations.kubeadm import CONFIG
from operations.step import step_script

PKI = paths.ETCD_PKI
# initial-cluster as of this machine's first start. Kept, because another value would change etcd's
# manifest and restart etcd.
INITIAL = "/var/lib/homelab/etcd-initial"
FRAGMENTS = "operations/etcd.sh"
CERTIFICATES = f"--cacert={PKI}/ca.crt --cert={PKI}/server.crt --key={PKI}/server.key"


def etcdctl(endpoints: Sequence[str]) -> str:
    """etcdctl against ``endpoints`` (IPv4 addresses), with this machine's own certificate."""
    urls = ",".join(f"https://{address}:2379" for address in endpoints)
    return f"etcdctl --endpoints={urls} {CERTIFICATES} --dial-timeout=5s --command-timeout=60s"


def all_sound(endpoints: Sequence[str], ignored: Sequence[str]) -> str:
    """Shell that succeeds if every etcd member is healthy and votes, else prints which ones do not.

    It ends by ``exit``, so it needs a shell of its own. It checks every member on etcd's list,
    because dead and wiped machines stay on the list and count for the quorum. The list comes from
    ``endpoints``; members at the addresses ``ignored`` are not checked.
    """
    return shell.script(
        "operations/etcd_sound.sh",
        ctl=f"{etcdctl(endpoints)} --command-timeout=4s",
        bare_ctl=f"etcdctl {CERTIFICATES} --dial-timeout=3s --command-timeout=4s",
        ignored=[f"https://{address}:2380" for address in ignored],
    )


def is_leader(ctl: str) -> str:
    """Shell that succeeds if the one member that ``ctl`` queries is the leader.

    It reads fields by name, because the columns of ``endpoint status`` differ between 3.5 and 3.6.
    The ids are compared as text, because awk would round the numbers.
    """
    return shell.fragment(FRAGMENTS, "is_leader", ctl=ctl)


def next_leader(ctl: str, address: str) -> str:
    """Shell that prints the id of a voter other than the one at ``address``; "" if there is none.

    It fails if etcd does not return the member list; a pipe would hide that failure. The columns of
    ``member list`` have been the same since 3.4.
    """
    peer = f"https://{address}:2380"
    return shell.fragment(FRAGMENTS, "next_leader", ctl=ctl, peer=peer)


def announce_script(name: str, address: str, others: Sequence[str]) -> str:
    """Shell that adds this machine to etcd as a learner, unless an earlier run has done it."""
    return step_script(
        shell.script(
            "operations/etcd_announce.sh",
            ctl=etcdctl(others),
            name=name,
            peer=f"https://{address}:2380",
            initial=INITIAL,
        )
    )


@operation()
def announce_learner(machine: str, address: str, others: Sequence[str]) -> Generator[StringCommand]:
    """See :func:`announce_script`."""
    yield StringCommand(announce_script(machine, address, others))


def remove_learners_script(addresses: Sequence[str], members: Sequence[str]) -> str:
    """Shell that removes the learners at ``addresses``, and never a voter."""
    peers = " ".join(f"https://{address}:2380" for address in addresses)
    remove = shell.fragment(FRAGMENTS, "remove_learners", ctl=etcdctl(members), peers=peers)
    return step_script(remove)


@operation()
def remove_learners(addresses: Sequence[str], members: Sequence[str]) -> Generator[StringCommand]:
    """See :func:`remove_learners_script`."""
    yield StringCommand(remove_learners_script(addresses, members))


class InitialCluster(FactBase[str]):
    """``initial-cluster`` of this machine's first etcd start; "" on the first control plane.

    .. code:: python

        host.get_fact(InitialCluster)  # "cp1=https://10.77.0.11:2380,cp2=https://10.77.0.12:2380"
    """

    def command(self) -> str:
        return f"cat {INITIAL} 2>/dev/null || true"

    @staticmethod
    def default() -> str:
        return ""

    def process(self, output: list[str]) -> str:
        return "".join(output).strip()


def promote_script(address: str, others: Sequence[str], seconds: int) -> str:
    """Shell that makes this machine's etcd a voter; it fails with the reason after ``seconds``."""
    return shell.script(
        "operations/etcd_promote.sh", ctl=etcdctl(others), address=address, seconds=seconds
    )


@operation()
def start_and_promote(
    address: str,
    others: Sequence[str],
    seconds: int,
    on_failure: Sequence[Condition] = (),
) -> Generator[StringCommand]:
    """Start this machine's etcd and make it a voter as soon as it is in sync.

    ``on_failure``: the conditions that the post-mortem checks if the step fails.
    """
    start = f"kubeadm init phase etcd local --config {CONFIG}"
    script = step_script(start, promote_script(address, others, seconds))
    yield StringCommand(post_mortem.with_post_mortem(script, on_failure))
