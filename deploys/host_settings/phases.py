"""Check and apply each machine's ``Host``. Its packages come with the toolkit's own."""

from __future__ import annotations

import pyinfra

from deploys.host_settings import documents, mounts, operations, preflight, subject
from facts.layer import LayerState, differences
from homelab.documents.document import Document
from homelab.site import derived, host_settings
from homelab.site.model import Machine
from operations import gate
from operations.condition import Condition
from operations.layer import apply as apply_layer
from operations.phase import Part, phase, phase_of
from operations.quiet import read_quietly
from operations.run import Run, ask_all, once, refuse


@once
def _check_all(run: Run) -> None:
    changed = []
    for machine in run.site.machines:
        if subject.declared(run, machine) != host_settings.of_machine(run.site, machine):
            pyinfra.logger.warning(
                f"preflight: {machine.name} is a container, so it gets no sysctls, modules and "
                "mounts"
            )
        layers = subject.of_machine(run, machine)
        if _has_old_mounts(run, machine) or any(run.differs(machine, one) for one in layers):
            changed.append(pyinfra.inventory.get_host(machine.name))

    def problems(there: pyinfra.api.Host) -> list[str]:
        machine = derived.machine(run.site, there.name)
        host, had_mounts = subject.declared(run, machine), _has_old_mounts(run, machine)
        output = read_quietly(there, preflight.look_script(host, had_mounts))
        for notice in preflight.notices(output):
            pyinfra.logger.warning(f"{machine.name}: {notice}")
        return [*preflight.problems(output, installs=bool(_missing_packages(run, machine)))]

    found = ask_all(changed, problems)
    refuse([f"{name}: {problem}" for name in sorted(found) for problem in found[name]])


check = phase_of("Checks", Part(_check_all))


@phase("Machines")
def install(run: Run, machine: Machine) -> None:
    if missing := _missing_packages(run, machine):
        gate.pass_gate(
            name="Host settings: packages are installed",
            gate="packages",
            conditions=[_is_installed(name) for name in missing],
            seconds=10,
        )
    host = subject.declared(run, machine)
    if layer := documents.layer(run.site, host):
        secrets = documents.secret_documents(host)
        state = run.layers.get((machine.name, layer.name), LayerState())
        if reasons := differences(layer, state) or _changed_secrets(secrets):
            operations.apply(
                name="Host settings: sysctls, modules and files",
                prepare=documents.prepare_script(host),
                layer=layer,
                secrets=secrets,
                reasons=reasons,
                declared=host,
            )
    elif run.differs(machine, documents.REMAINS):
        operations.remove(name="Host settings: put back sysctls and files")
    if disks := mounts.layer(run.site, host):
        apply_layer("Host settings: mounts", run, machine, disks)
    elif _has_old_mounts(run, machine):
        operations.unmount(name="Host settings: unmount disks and shares")


def _has_old_mounts(run: Run, machine: Machine) -> bool:
    """Return whether the machine has mounts of a deploy, and none is declared."""
    return not subject.declared(run, machine).mounts and run.differs(machine, mounts.REMAINS)


def _missing_packages(run: Run, machine: Machine) -> list[str]:
    installed = run.surveys[machine.name].packages
    return [name for name in subject.packages(run.site, machine) if name not in installed]


def _is_installed(package: str) -> Condition:
    """For a virtual package apt installs another one, and each deploy would try again."""
    return Condition(
        f"{package} is installed by that name, and is no virtual package",
        f"dpkg-query -W -f '${{db:Status-Status}}\\n' {package} | grep -x installed",
        f"apt-cache showpkg {package}",
    )


def _changed_secrets(secrets: tuple[Document, ...]) -> list[str]:
    """Those that have changed on the workstation. The layer's own test finds all other changes."""
    if not secrets:
        return []
    copies = " ".join(documents.secret_copy(one.path) for one in secrets)
    lines = read_quietly(pyinfra.host, f"sha256sum {copies}").splitlines()
    return [
        f"{one.path} has a new secret"
        for one in secrets
        if f"{one.sha256}  {documents.secret_copy(one.path)}" not in lines
    ]
