"""The phases that make the cluster, and change its members' settings."""

from __future__ import annotations

from deploys.backup import restore
from deploys.kubeadm.steps import first_control_plane, join, rolling
from homelab.site.model import Machine
from operations import stage
from operations.phase import phase, take_turns
from operations.run import Run
from operations.turn import check_others


@phase("Checks")
def check(run: Run, machine: Machine) -> None:
    first_control_plane.refuse_second_cluster(run)


@phase("Changed settings")
def change_one_by_one(run: Run, machine: Machine) -> None:
    turns = rolling.to_roll(run)
    check_others(run, machine, turns)
    take_turns("rolling change of", turns, rolling.roll_machine, run, machine)


@phase("First control plane")
def start_first_control_plane(run: Run, machine: Machine) -> None:
    stage.note_stage(name="Stage: the first control plane")
    if machine in first_control_plane.new_control_planes(run):
        first_control_plane.write_configuration(run, machine)
    if run.founding and machine == run.anchor:
        first_control_plane.create_authorities(run)
        first_control_plane.start_nodes(run, machine)
    stage.note_stage(name="Stage: certificate authorities")
    if machine in join.joining_planes(run):
        first_control_plane.share_authorities(run)
        first_control_plane.start_nodes(run, machine)
    # The first API server has had the time of these steps to start.
    stage.note_stage(name="Stage: the first control plane answers")
    if run.founding and machine == run.anchor:
        first_control_plane.record_cluster(run, machine)
    if run.snapshot and machine == run.anchor:
        restore.forget_nodes(run)


@phase("Control planes")
def join_control_planes(run: Run, machine: Machine) -> None:
    take_turns("control plane", join.joining_planes(run), join.join_control_plane, run, machine)
    stage.note_stage(name="Stage: control planes are healthy")
    if machine in join.joining_planes(run):
        join.finish_control_plane(run, machine)


@phase("Workers")
def join_workers(run: Run, machine: Machine) -> None:
    stage.note_stage(name="Stage: workers")
    if join.new_workers(run) and machine == run.anchor and not run.founding:
        join.forget_workers(run)
        join.offer_token(run, machine)
    stage.note_stage(name="Stage: workers join")
    if machine in join.new_workers(run):
        join.join_worker(run, machine)
