# shellcheck shell=sh
# Deletes the cluster's pods and files from this machine; images and the machine's own settings stay.
# Processes are killed, as a power cut would do it, because `ctr tasks delete` can wait for ever. The
# containers are then without processes, as after a boot, and can be deleted.
: "${claim?}" "${tokens?}" "${way_back?}"
unmount() { # errors are ignored, because a mount may go with another one
	awk -v below="$1" 'index($2, below) == 1 { print $2 }' /proc/mounts | sort -r |
		xargs -r umount -l 2>/dev/null || :
}
systemctl stop kubelet 2>/dev/null || :
if command -v crictl >/dev/null; then timeout 60 crictl rmp --all --force >/dev/null 2>&1 || :; fi
# the runtime stops first, because it might still start containers
containerd_ran=
if command -v ctr >/dev/null && systemctl is-active -q containerd; then containerd_ran=yes; fi
[ -z "$containerd_ran" ] || systemctl stop containerd
slice=$(systemctl show -P Slice containerd.service 2>/dev/null || :)
for _ in 1 2 3; do
	find /sys/fs/cgroup -path '*kubepods*' -name cgroup.procs -exec cat {} + 2>/dev/null |
		sort -u | xargs -r kill -KILL 2>/dev/null || :
	# The shims outlive containerd, in the control group of its unit.
	find /sys/fs/cgroup -path "*/${slice:-system.slice}/containerd.service/cgroup.procs" -exec cat {} + 2>/dev/null |
		sort -u | while read -r pid; do
		! grep -qszxF k8s.io "/proc/$pid/cmdline" || kill -KILL "$pid" 2>/dev/null || :
	done
done
if [ -n "$containerd_ran" ]; then
	unmount /run/containerd/io.containerd
	rm -rf /run/containerd/io.containerd.runtime.v2.task/k8s.io
	# systemd refuses a sixth start within ten seconds, and repeated runs can reach that limit:
	# systemctl(1), reset-failed. It fails if the unit is not loaded; then no starts are counted.
	systemctl reset-failed containerd 2>/dev/null || :
	systemctl start containerd
	for container in $(timeout 20 ctr -n k8s.io containers ls -q); do
		timeout 20 ctr -n k8s.io containers delete "$container" >/dev/null 2>&1 || :
	done
	systemctl restart containerd
fi
systemctl try-restart crio 2>/dev/null || : # a restore may have installed another version
# As /proc/mounts names it: kubelet's folder may be a link to another disk.
of_pods=$(readlink -m /var/lib/kubelet/pods | sed 's/ /\\040/g')/
unmount "$of_pods"
! grep -F " $of_pods" /proc/mounts >&2 || {
	echo 'can not unmount these volumes, and would delete their data; reboot, then run the same command' >&2
	exit 1
}
# The network namespace of a dead pod keeps the pod's address, which a new pod may get.
# CRI-O names a pod's namespaces by one UUID (its internal/config/nsmgr/nsmgr_linux.go).
for namespace in /run/netns/cni-* /run/utsns/*-*-*-*-*; do
	[ ! -e "/run/netns/${namespace##*/}" ] || ip netns delete "${namespace##*/}" || :
done
# Cilium's BPF programs work as long as they are pinned, and would intercept packets of the next pod
# network. Its CNI file would take precedence over the next network's.
for link in cilium_vxlan cilium_host cilium_wg0; do ip link delete $link 2>/dev/null || :; done
# Without tcx (before Linux 6.6, so on Debian 12), they are tc filters: Cilium's
# pkg/datapath/loader/tc.go. These outlive their pinned maps, and then drop the machine's packets.
for link in $(ip -brief link | sed 's/[@ ].*//'); do
	for side in ingress egress; do
		tc filter show dev "$link" $side 2>/dev/null |
			sed -n 's/.* pref \([0-9]*\) bpf .*handle \(0x[0-9a-f]*\) cil_.*/\1 \2/p' |
			while read -r pref handle; do
				tc filter delete dev "$link" $side pref "$pref" handle "$handle" bpf ||
					[ ! -e "/sys/class/net/$link" ] # a dead pod's link goes away by itself
			done
	done
done
unmount /run/cilium/ # Cilium mounts the control groups there, whose files can't be deleted
rm -rf /etc/cni/net.d/*cilium* /run/cilium /sys/fs/bpf/cilium /sys/fs/bpf/tc/globals/cilium_*
rm -rf /etc/cni/net.d/*multus* # it would take precedence too, and has a token of this cluster
rm -rf /var/lib/cni /var/lib/etcd/member /var/lib/kubelet/pods /var/lib/kubelet/pki \
	/var/lib/kubelet/cpu_manager_state /var/lib/kubelet/memory_manager_state \
	/var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env \
	/etc/kubernetes/pki /etc/kubernetes/manifests /etc/kubernetes/*.conf \
	/etc/kubernetes/homelab/upload-unfinished \
	/var/lib/homelab/etcd-initial /var/lib/homelab/applied/traffic "$tokens" "$claim" "$way_back"
