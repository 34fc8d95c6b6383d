"""VMs in a lab of containers, for workers that need a kernel of their own.

An emulated control plane is too slow for Cilium, so only the workers are VMs.
"""

import shlex
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Event

from homelab_tools.lab import debian, lifecycle, plan
from homelab_tools.lab.paths import ssh_key
from homelab_tools.lab.shell import run
from homelab_tools.lab.vms import box, create_vms, time_server
from homelab_tools.lab.vms.lifecycle import accelerator
from tests.e2e.support import slow_clock
from tests.e2e.support.rig import OUTSIDE, OnMachineError, in_network
from tests.e2e.support.waiting import Condition, wait_for

ETH_P_ALL = 3  # linux/if_ether.h
SO_RCVBUFFORCE = 33  # asm-generic/socket.h
# Services inherit this from systemd. Why: homelab_tools/lab/vms/installed.sh.
LATE_TIMERS = "echo 10000000 >/proc/1/timerslack_ns"
# The box leaves it to a bond to be online. Without one, kubelet's start waits for a time-out.
ONLINE = "sed -i /RequiredForOnline/d /etc/systemd/network/90-plain.network; networkctl reload"


class Guest:
    def __init__(self, machine):
        self.machine, self.name, self.address = machine, machine.name, machine.address
        self.tap, self.mac = machine.taps[0], machine.leg_macs[0]
        self.login, self.plain_network = (f"vagrant@{self.address}",), ONLINE
        self.qemu = None

    def connect(self, started, bridge):
        """Lays the cable, and returns QEMU's options for the NIC."""
        run(["ip", "tuntap", "add", self.tap, "mode", "tap"])
        started.callback(run, ["ip", "link", "delete", self.tap])
        run(["ip", "link", "set", self.tap, "master", bridge, "up"])
        return (
            *("-netdev", f"tap,id=lan,ifname={self.tap},script=no,downscript=no"),
            *("-device", f"virtio-net-pci,netdev=lan,mac={self.mac},{create_vms.NIC}"),
        )

    def root(self, script, timeout=300):
        options = ("StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=ERROR")
        words = ["ssh", "-F/dev/null", f"-i{ssh_key()}", *(f"-o{one}" for one in options)]
        words += [*self.login, f"sudo sh -ec {shlex.quote(script)}"]
        done = subprocess.run(words, input=b"", capture_output=True, timeout=timeout, check=False)
        if done.returncode:
            raise OnMachineError(f"{self.name}: rc {done.returncode}: {done.stderr[-500:]}")
        return done.stdout.decode(errors="replace")

    def has_booted(self):
        def unmet():
            self.root("systemctl is-active multi-user.target", timeout=60)
            return ""

        return Condition(f"{self.name} has booted", unmet)

    def has_the_time(self):
        def unmet():
            began, its, ended = time.time(), float(self.root("date +%s.%N")), time.time()
            return "" if began - 1 < its < ended + 1 else f"{its - ended:+.0f} s"

        return Condition(f"{self.name}'s clock is right", unmet)

    def save_logs(self, folder):
        if self.qemu and self.qemu.poll() is not None:  # a test has cut its power
            return
        logs = self.root("journalctl -b; tail -n 300 /var/log/pods/*/*/*.log || :")
        (folder / f"{self.name}.log").write_text(logs)

    @contextmanager
    def recording(self):
        """Gives a list, which has all frames of the VM's cable at the end."""
        frames, ended = [], Event()

        def read(cable):
            while True:
                try:
                    frames.append(cable.recv(1 << 17))
                except TimeoutError:
                    if ended.is_set():
                        return

        with (
            socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as cable,
            ThreadPoolExecutor(1) as pool,
        ):
            cable.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 26)
            cable.bind((self.tap, ETH_P_ALL))
            cable.settimeout(0.1)
            reading = pool.submit(read, cable)
            try:
                yield frames
            finally:
                ended.set()
                reading.result()


@contextmanager
def running(rig, count, kind=Guest, suite=debian.SUITE, after=0):
    """Boots workers with the lab's artefacts. ``after``: how many workers the lab has."""
    with in_network(OUTSIDE):
        debian.install_needed(("qemu-system-x86", "qemu-utils"))
        stack = lifecycle.stack("", None, rig.lab.settings)
        bundle, bare = lifecycle.artefacts(stack, lifecycle.VM_BASE, box.PACKAGES, suite)
        image = box.box(bare, bundle).folder
    guests, accel = [kind(one) for one in plan.machines(1, after + count)[-count:]], accelerator()
    more_time = slow_clock.kernel_options()  # Cilium's agent allows 300 s to compile a program
    bridge = run(["ip", "-brief", "address", "show", "to", str(plan.GATEWAY)]).split()[0]
    with ExitStack() as started:

        def start(*words):
            process = subprocess.Popen(words, stdin=subprocess.DEVNULL)
            started.callback(process.wait)
            started.callback(process.kill)
            return process

        disks = Path(started.enter_context(TemporaryDirectory(dir="/var/tmp")))
        time_server.start(rig.lab.paths)
        started.callback(time_server.stop, rig.lab.paths)
        start(
            *("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file="),
            *("--port=0", "--leasefile-ro", f"--dhcp-range={plan.SUBNET[0]},static"),
            f"--dhcp-option=option:ntp-server,{plan.GATEWAY}",
            *(f"--dhcp-host={one.mac},{one.address},infinite" for one in guests),
        )
        for one in guests:
            disk = disks / one.name
            run(["qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", image / box.DISK, disk])
            one.qemu = start(
                *("qemu-system-x86_64", "-nodefaults", "-display", "none", "-accel", accel),
                *("-cpu", "max", "-m", str(create_vms.MEMORY_MIB), "-device", "virtio-rng-pci"),
                *("-kernel", image / box.KERNEL, "-initrd", image / box.INITRD),
                *("-append", create_vms.command_line(accel, one.machine, more_time)),
                *("-serial", f"file:{rig.folder}/{one.name}.console"),
                *("-drive", f"if=virtio,format=qcow2,cache=unsafe,file={disk}"),
                *one.connect(started, bridge),
            )
        wait_for([one.has_booted() for one in guests], create_vms.SSH_PATIENCE)
        for one in guests:
            one.root(f"echo nameserver {plan.GATEWAY} >/etc/resolv.conf; {one.plain_network}")
            if accel == "tcg":
                one.root(slow_clock.CATCH_UP + LATE_TIMERS)
            one.root("systemctl restart systemd-timesyncd")  # it may have asked before DHCP
            started.callback(one.save_logs, rig.folder)
        wait_for([one.has_the_time() for one in guests], create_vms.SSH_PATIENCE)
        yield guests
