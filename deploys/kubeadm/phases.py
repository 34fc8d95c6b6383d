"""The phases that make the cluster, and change its members' settings."""

from __future__ import annotations

from collections.abc import Callable

from deploys.certificates import operations as certificates
from deploys.health import steps as health
from deploys.kubeadm.steps import first_control_plane as first
from deploys.kubeadm.steps import join, rolling
from homelab.site.model import Machine
from operations import targets
from operations.phase import Part, Phase, phase, phase_of
from operations.run import Run
from operations.turn import check_others

PLANES, FIRST = targets.control_planes, "the first control plane"


def _before_workers(run: Run) -> list[Machine]:
    """etcd takes its third member 5 to 7 s after the second; a new cluster's workers use that time.
    In a cluster with data, a worker that fails must not leave etcd with two members."""
    return join.joining_planes(run)[:1] if run.founding and not run.snapshot else []


def _after_workers(run: Run) -> list[Machine]:
    return [plane for plane in join.joining_planes(run) if plane not in _before_workers(run)]


def _founder(run: Run) -> list[Machine]:
    return [run.anchor] if run.founding else []


def _check_others(run: Run, machine: Machine) -> None:
    check_others(run, machine, rolling.to_roll(run))


def _start_kubelet(run: Run, machine: Machine) -> None:
    first.start_nodes(run, machine, finalize=False)


def _approve_serving() -> None:
    certificates.approve_serving(name="Control planes: kubelets get serving certificates")


def _inviter(run: Run) -> list[Machine]:
    return [run.anchor] if join.new_workers(run) and not run.founding else []


def _workers(when: Callable[[Run], object]) -> Phase[Run]:
    return phase_of(
        "Workers",
        Part(join.forget_workers, PLANES, _inviter, when, after="workers"),
        Part(join.offer_token, PLANES, _inviter, when),
        Part(join.join_worker, targets.workers, join.new_workers, when, after="workers join"),
    )


@phase("Checks")
def check(run: Run, machine: Machine) -> None:
    first.refuse_second_cluster(run)
    run.joining = join.joining_planes(run)


change_one_by_one = phase_of(
    "Changed settings",
    Part(_check_others),
    Part(rolling.roll_machine, only=rolling.to_roll, turns=rolling.STAGE),
)
start_first_control_plane = phase_of(
    "First control plane",
    Part(first.write_configuration, PLANES, first.new_control_planes, after=FIRST),
    Part(first.create_authorities, PLANES, _founder),
    Part(first.start_nodes, PLANES, _founder),
    Part(first.share_authorities, PLANES, join.joining_planes, after="certificate authorities"),
    # The first API server has had the time of these steps to start.
    Part(first.wait_for_api, PLANES, _founder, after=f"{FIRST} answers"),
    # A kubelet that finds no API pauses for up to 7 s, and CoreDNS may then find only one node.
    Part(_start_kubelet, PLANES, join.joining_planes, after=f"{FIRST} gets nodes"),
    Part(first.write_records, PLANES, _founder, after=f"{FIRST} records the cluster"),
)
join_second_control_plane = phase_of(
    "Second control plane",
    Part(join.join_control_plane, PLANES, _before_workers, turns="control plane"),
)
join_first_workers = _workers(_before_workers)
join_control_planes = phase_of(
    "Control planes",
    Part(join.join_control_plane, PLANES, _after_workers, turns="control plane"),
    Part(lambda: None, after="control planes are healthy"),
    Part(_approve_serving, targets.anchor, when=_before_workers),  # while the last one starts
    Part(join.finish_control_plane, PLANES, join.joining_planes),
)
join_workers = _workers(lambda run: not _before_workers(run))


@phase("CoreDNS", on=targets.anchor, when=_before_workers, after="workers have joined")
def separate_dns(run: Run, machine: Machine) -> None:
    if join.new_workers(run):
        health.separate_dns(run)
