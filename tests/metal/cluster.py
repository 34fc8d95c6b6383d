"""What stands in for the internet in a deploy: the lab's bundle, Debian's packages, the time."""

import shlex
import sys

from deploys.subjects import SUBJECTS
from homelab.site import load_site, lock
from homelab_tools.lab import debian, lifecycle
from homelab_tools.lab.plan import GATEWAY
from homelab_tools.lab.recipes.bundle import bundle
from homelab_tools.lab.vms import mirror, time_server
from homelab_tools.metal import image
from tests.e2e.support import slow_clock
from tests.e2e.support.waiting import Condition, wait_for
from tests.metal.rack import accelerator

NO_TRANSLATIONS = """echo 'Acquire::Languages "none";' | sudo tee /etc/apt/apt.conf.d/lab"""
# The reason is in homelab_tools/lab/vms/installed.sh. New services inherit it.
LATE_TIMERS = "echo 10000000 | sudo tee /proc/1/timerslack_ns"
FOR_THE_LAB = """
from homelab.site import Artefacts
from homelab_tools.lab.slow import SLOW

_site = _site.replace(
    machines=(_site.machines[-1].replace(roles=("control_plane", "worker")),),
    network=_site.network.replace(ntp=({gateway!r},), load_balancer_range=None),
    kubernetes=Kubernetes(version={version!r}, cni="bridge"),
    artefacts=Artefacts(source="bundle", base={bundle!r}),
    timings=SLOW,
    disk_strict=False,
)

control_plane = """


def declare_only_the_last_machine(rack):
    debian.install_needed(lifecycle.WITHOUT_DOCKER)
    made, inventory = (
        bundle(debian.Apt(), lifecycle.stack("", "bridge", None)),
        rack.site / "inventory.py",
    )
    values = {"gateway": str(GATEWAY), "version": made.site.kubernetes.version}
    changes = FOR_THE_LAB.format(**values, bundle=str(made.folder))
    inventory.write_text(inventory.read_text().replace("\ncontrol_plane = ", changes))
    lock.beside(inventory).write_text(lock.text(made.site.lock))
    site = load_site(inventory)
    if accelerator() == "tcg":
        reboot_with_a_slow_clock(rack, site.machines[0])
    adapt(rack, site.machines[0])
    serve_packages_and_time(rack, site, site.machines[0])


def reboot_with_a_slow_clock(rack, machine):
    """Otherwise an emulated control plane on a slow processor answers too late for drift."""
    options = slow_clock.kernel_options()
    script = f"""set -e
    echo 'GRUB_CMDLINE_LINUX_DEFAULT="{options}"' >/etc/default/grub.d/lab.cfg
    update-grub
    systemd-run --on-active=2 --timer-property=AccuracySec=1 systemctl reboot"""
    rack.ssh(machine, f"sudo sh -c {shlex.quote(script)}")

    def not_booted():
        _, screen = rack.try_ssh(machine, "cat /proc/cmdline")
        return "" if options in screen else screen or "no answer"

    wait_for([Condition("it has booted with the slow clock", not_booted)], 600)
    rack.ssh(machine, f"sudo sh -ec {shlex.quote(slow_clock.CATCH_UP)}")


def adapt(rack, machine):
    rack.ssh(machine, NO_TRANSLATIONS)  # the mirror has none
    rack.ssh(machine, LATE_TIMERS)


def serve_packages_and_time(rack, site, machine):
    status, served = rack.folder / "status", rack.folder / "mirror"
    status.write_text(rack.ssh(machine, "cat /var/lib/dpkg/status") + "\n")
    packages = SUBJECTS.needed_packages(site, machine, container=False)
    mirror.fill(served, image.SUITE, status, packages, image.COMPONENTS)
    rack.on_router(sys.executable, "-m", "http.server", "-b", str(GATEWAY), "-d", str(served), "80")
    rack.on_router(sys.executable, "-m", time_server.MODULE, str(GATEWAY))
