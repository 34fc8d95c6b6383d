#!/bin/sh
# Adapt a node's root to a container. Runs in a chroot, after install.sh.
set -eu

# The kernel's messages belong to the host.
echo 'ReadKMsg=no' >>/etc/systemd/journald.conf.d/lab.conf

# These units have no purpose in a container, or connect to the internet.
systemctl --quiet mask \
    apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer \
    e2scrub_all.timer e2scrub_reap.service fstrim.timer \
    getty@tty1.service console-getty.service \
    systemd-firstboot.service systemd-update-utmp.service systemd-udevd.service \
    systemd-random-seed.service systemd-journald-audit.socket \
    sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount \
    dev-hugepages.mount dev-mqueue.mount
# The host sets Debian's kernel defaults. A node reads only its own network settings,
# from /etc/sysctl.d.
rm -f /usr/lib/sysctl.d/*.conf

# Without CAP_SYS_BOOT, a reboot and a shutdown both exit with 0. reboots.py must tell them apart.
mkdir -p /usr/lib/systemd/system/systemd-reboot.service.d
printf '[Unit]\nSuccessAction=exit-force\nSuccessActionExitStatus=133\n' \
    >/usr/lib/systemd/system/systemd-reboot.service.d/lab.conf

# The entry script creates them.
rm -f /etc/hosts /etc/resolv.conf

# On Debian, pam_systemd puts logins there. In system.slice, each command would go before etcd.
# Not in /etc, where drift would report it.
mkdir -p /usr/lib/systemd/system/ssh.service.d
printf '[Service]\nSlice=user.slice\n' >/usr/lib/systemd/system/ssh.service.d/lab.conf
# kubelet weighs its pods by the count of cores. On twelve threads they outweigh logins five times.
# On two, with the default of 100, a deploy's commands would keep etcd waiting for a second.
# With 40, pods on two cores outweigh logins five times in cgroup v1, and twice in v2.
mkdir -p /usr/lib/systemd/system/user.slice.d
printf '[Slice]\nCPUWeight=40\n' >/usr/lib/systemd/system/user.slice.d/lab.conf
# For the same reason, kubelet and the runtime leave system.slice. There they outweigh the pods of
# two cores five times, and each start of a container stalls etcd. The slice has the default weight.
# https://kubernetes.io/docs/tasks/administer-cluster/reserve-compute-resources/#kube-reserved
for unit in kubelet containerd crio; do
    mkdir -p "/usr/lib/systemd/system/$unit.service.d"
    printf '[Service]\nSlice=runtime.slice\n' >"/usr/lib/systemd/system/$unit.service.d/lab.conf"
done

# Timers may be late, so that they share interrupts. All programs inherit this, those in pods too.
# The short sleeps of Go programs otherwise cost five machines half a core of a slow VM.
mkdir -p /usr/lib/systemd/system.conf.d
printf '[Manager]\nTimerSlackNSec=4ms\n' >/usr/lib/systemd/system.conf.d/lab.conf

# containerd asks each container for its CPU time every second, which costs five machines a sixth
# of a slow core. It reads only the files that its configuration imports, so this one imports the
# deploy's: https://github.com/containerd/containerd/blob/v2.4.2/docs/cri/config.md
cat >/usr/lib/containerd-lab.toml <<'END'
version = 3
imports = ["/etc/containerd/config.toml"]

[plugins.'io.containerd.cri.v1.runtime']
  stats_collect_period = "30s"
END
cat >>/usr/lib/systemd/system/containerd.service.d/lab.conf <<'END'
ExecStart=
ExecStart=/usr/local/bin/containerd --config /usr/lib/containerd-lab.toml
END
