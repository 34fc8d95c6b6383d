"""Which machines the site's cluster still counts on."""

from __future__ import annotations

from collections.abc import Collection

from deploys.provisioning.choice import own_apis
from deploys.provisioning.programs.survey import answers
from facts.preflight.survey import CLAIM
from homelab.hints import hint
from homelab.site import Machine, Site, derived
from homelab_tools import membership, ssh
from homelab_tools.metal import MetalError, live
from operations.kubeadm import KUBECTL

ASK = f"[ -e {CLAIM} ] || exit 0\necho cluster\n{KUBECTL} --request-timeout=20s get nodes -o name"
SECONDS = 40


def nodes(site: Site, reached: Collection[str] = ()) -> set[str]:
    """Empty if no cluster runs. MetalError if one may run and does not tell, or if it
    differs from the inventory.

    ``reached``: the APIs that answer a box. A firewall may hide them from the controller.
    """
    planes = derived.control_planes(site)
    replies = ssh.on_all(lambda machine: ssh.run(ssh.login_of(machine), ASK, SECONDS), planes)
    of_cluster = [reply for reply in replies if reply.output.startswith("cluster")]
    if lists := [reply.output for reply in of_cluster if not reply.failure]:
        running = membership.read(site)
        if problems := membership.problems_of(running):
            raise MetalError("the inventory does not match the cluster", *problems)
        names = {line.removeprefix("node/") for text in lists for line in text.splitlines()[1:]}
        return names | running.listed.keys()  # a member of etcd may have lost its Node
    apis = own_apis(site)
    if of_cluster or apis & {*reached} or any(ssh.on_all(answers, [*apis])):
        raise MetalError(
            f"the cluster does not tell its members, so no disk with data is erased. See why: "
            f"{hint('status')}. To give the cluster up: {hint('reset', cluster=site.name)}"
        )
    doubts = [
        f"  {machine.name}: {reply.failure}"
        for machine, reply in zip(planes, replies, strict=True)
        if reply.failure and not ssh.UNREACHED.search(reply.failure) and not _is_live(machine)
    ]
    if doubts:
        raise MetalError(
            "a control plane may still run, so no disk with data is erased. Correct its login, "
            "or switch it off",
            *doubts,
        )
    return set()


def _is_live(machine: Machine) -> bool:
    """Whether the live system runs at its address, as after `metal kexec`."""
    login = live.login(machine.address, live.key_file(machine.ssh_key, machine.address))
    return not ssh.run(login, "grep -qw boot=live /proc/cmdline", SECONDS).failure


def refusal(machine: Machine, names: Collection[str], members: Collection[str]) -> str:
    """``names``: the host names on the box's disks."""
    if member := next((name for name in (machine.name, *names) if name in members), None):
        take_out = hint("reset", machine=member)
        return f"the cluster has it as its member {member}. Take it out first: {take_out}"
    return ""


def backup_refusal(site: Site, machine: Machine) -> str:
    """Nothing tells on which of the machine's disks a repository is."""
    if repository := derived.repository_on(site, machine):
        return (
            f"the backups are on this machine, in {repository}. Move them. If they are not on "
            "the disk for Debian, leave `backup` out of the inventory for this command only"
        )
    return ""
