"""Make a highly available cluster of bare machines, or apply a changed site to an existing one.

    pyinfra inventories/homelab.py deploys/cluster.py

This file is the table of contents. ``this_run()`` first reads every machine and checks all of them
before anything is changed.
"""

import pyinfra

from deploys import health_phases as health
from deploys.access import phases as access
from deploys.backup import phases as backup
from deploys.balancer import phases as balancer
from deploys.bgp import phases as bgp
from deploys.calico import phases as calico
from deploys.certificates import phases as certificates
from deploys.changes import phases as changes
from deploys.cilium import phases as cilium
from deploys.failover import phases as failover
from deploys.fencing import phases as fencing
from deploys.host import phases as host
from deploys.host_settings import phases as host_settings
from deploys.kubeadm import phases as kubeadm
from deploys.membership import phases as membership
from deploys.membership import switches
from deploys.mirrors import phases as mirrors
from deploys.networking import phases as networking
from deploys.notify import phases as notify
from deploys.own import phases as own
from deploys.platform import phases as platform
from deploys.removal import phases as removal
from deploys.run import this_machine, this_run
from deploys.runtime import phases as runtime
from deploys.runtime_classes import phases as runtime_classes
from deploys.storage import phases as storage
from deploys.unattended import phases as unattended
from deploys.update import phases as update
from deploys.upgrade import phases as upgrade
from operations.phase import perform

PHASES = (
    switches.check,
    storage.check,
    backup.check,
    kubeadm.check,
    calico.check,
    platform.check,
    host_settings.check,
    own.check,
    host.begin,
    membership.record,
    backup.begin_restore,
    update.rewrite_files,
    host.install_packages,
    host.configure,
    removal.install,
    storage.install,
    networking.prepare,
    networking.change_before_repairs,
    mirrors.install,
    host_settings.install,
    runtime.install,
    balancer.install,
    certificates.install_timers,
    balancer.verify,
    backup.install,
    notify.install,
    certificates.renew_expired,
    membership.register_again,
    health.check_before_turns,
    upgrade.one_by_one,
    kubeadm.change_one_by_one,
    upgrade.load_images,
    networking.change_after_repairs,
    cilium.migrate_one_by_one,
    calico.remove,
    cilium.replace_kube_proxy,
    own.run_files,
    backup.read_and_wipe,
    backup.block_missing_volumes,
    kubeadm.start_first_control_plane,
    backup.forget_nodes,
    kubeadm.join_second_control_plane,
    kubeadm.join_first_workers,
    kubeadm.separate_dns,
    kubeadm.join_control_planes,
    kubeadm.join_workers,
    bgp.remove,
    cilium.install,
    health.separate_dns,
    bgp.install,
    calico.install,
    health.verify,
    removal.record,
    access.save_kubeconfigs,
    unattended.install,
    fencing.install,
    failover.install,
    platform.install,
    runtime_classes.install,
    health.repair_objects,
    backup.finish,
    changes.install,
    health.summarise,
)


def main() -> None:
    perform(PHASES, this_run(), this_machine())


if pyinfra.is_cli:
    main()
