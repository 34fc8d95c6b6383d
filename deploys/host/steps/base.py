"""The steps for every machine before Kubernetes: packages, base settings, firewall, reader."""

from __future__ import annotations

from pyinfra.operations import apt

from deploys.firewall import operations as trial
from deploys.firewall.documents import firewall
from deploys.host.documents import NO_SWAP, host, sysctls
from deploys.host.operations import disk
from homelab import shell
from homelab.documents.traits import Traits
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import gate, layer
from operations.condition import Condition
from operations.run import Run

APT = "-o DPkg::Lock::Timeout=120"  # another apt may be running


def install_packages(run: Run, machine: Machine) -> None:
    """Install Debian packages. apt runs only if the survey shows that one is missing."""
    survey = run.surveys[machine.name]
    wanted = run.subjects.needed_packages(run.site, machine, survey.is_container)
    missing = [name for name in wanted if name not in survey.packages]
    if missing:
        apt.packages(
            name="Host: packages",
            packages=missing,
            update=True,
            cache_time=3600,
            no_recommends=True,
            extra_install_args=APT,
        )


def configure_host(run: Run, machine: Machine) -> None:
    """Apply hostname, kernel settings, time sync, logs and swap; then the firewall."""
    base = host(run.site, machine, run.traits(machine))
    layer.apply("Host: base", run, machine, base)
    rules = firewall(run.site, machine, run.traits(machine))
    if run.differs(machine, rules):
        trial.apply_firewall(
            name="Host: firewall, kept after a new login",
            layer=rules,
            known=run.never_applied(machine, rules),
        )
    if run.differs(machine, base) or run.differs(machine, rules):
        gate.pass_gate(
            name="Host: health check",
            gate="host",
            conditions=base_conditions(run.site, machine, run.traits(machine)),
            seconds=30,
        )
    if (
        machine in derived.control_planes(run.site)
        and run.surveys[machine.name].disk_p99_ms is None
    ):
        disk.measure_disk(
            name="Host: speed of the disk under etcd",
            limit_ms=run.site.disk_p99_ms,
            strict=run.site.disk_strict,
        )


def admit_reader(run: Run, machine: Machine) -> None:
    """Create the account of drift's reader, or delete it if the site declares none."""
    account = next(one for one in run.subjects.machine_layers(run, machine) if one.name == "reader")
    layer.apply("Host: account of drift's reader", run, machine, account)


def base_conditions(site: Site, machine: Machine, traits: Traits) -> list[Condition]:
    """Hostname, kernel settings, swap, time sync and firewall are as the layers declare them."""
    wanted = " ".join(f"{name}={value}" for name, value in sysctls(site, machine, traits).items())
    rules = firewall(site, machine, traits)
    found = [
        Condition(
            "the hostname is as declared",
            f'echo "it is $(hostname)"; [ "$(hostname)" = {machine.name} ]',
            "hostnamectl",
        ),
        Condition(
            "the kernel has the declared settings",
            shell.fragment("deploys/host/steps/base.sh", "has_sysctls", wanted=wanted),
            "sudo sysctl --system | less  # the last file that sets a value wins",
        ),
        Condition(
            "the firewall is loaded and proven",
            f"{rules.live} && echo yes || {{ echo no; exit 1; }}",
            "sudo nft list table inet homelab; systemctl status homelab-firewall",
        ),
    ]
    if not traits.container:
        found.append(
            Condition(
                "there is no swap",
                NO_SWAP,
                "swapon --show; grep swap /etc/fstab; systemctl list-units --type=swap",
            )
        )
    found += [
        Condition(f"{unit} runs", f"systemctl is-active {unit}", f"systemctl status {unit}")
        for unit in host(site, machine, traits).units
    ]
    return found
