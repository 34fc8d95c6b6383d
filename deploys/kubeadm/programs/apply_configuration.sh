# shellcheck shell=sh
# Applies a changed configuration of kubeadm to a member; only changed static pods restart. The
# requests to the API come first, because a changed etcd stops this machine's API server for a moment.
# prepare_kubelet and return_kubelet: replace_etcd.sh
: "${config?}" "${recorded?}" "${addons?}" "${remember?}" "${keep?}" "${restart?}"
: "${kubectl?}" "${seconds?}" "${move_leader?}"

# Waits for the addon's new pods. A node whose kube-proxy restarts does not learn where CoreDNS runs.
# After a restart of the controller manager, no node learns it until the old lease has expired.
roll_addon() { # NAME WORKLOAD
	generation=$(read_generation "$2")
	kubeadm init phase addon "$1" --config "$config" >/dev/null
	# Without a change, an earlier rollout may wait for a dead node.
	[ "$(read_generation "$2")" != "$generation" ] || return 0
	# If this fails, the last gate names the pod. It may need a repair that comes after this step.
	$kubectl -n kube-system rollout status "$2" --timeout="${seconds}s" >/dev/null || :
}
read_generation() {
	$kubectl -n kube-system get "$1" --ignore-not-found -o 'jsonpath={.metadata.generation}'
}
# kubeadm's dry run writes the manifest into this folder: GetDryRunDir in cmd/kubeadm/app/constants.
etcd_is_unchanged() (
	folder=$(mktemp -d) || exit
	trap 'rm -rf "$folder"' EXIT
	KUBEADM_INIT_DRYRUN_DIR=$folder kubeadm init phase etcd local --dry-run --config "$config" >/dev/null &&
		cmp -s "$folder/etcd.yaml" /etc/kubernetes/manifests/etcd.yaml
)

eval "$remember"
kubeadm init phase upload-config all --config "$recorded" >/dev/null
for addon in $addons; do
	case $addon in
	coredns) roll_addon coredns deployment/coredns ;;
	*) roll_addon "$addon" "daemonset/$addon" ;;
	esac
done
etcd_is_unchanged || eval "$move_leader"
kubeadm init phase control-plane all --config "$config" >/dev/null
kubeadm init phase etcd local --config "$config" >/dev/null
prepare_kubelet
kubeadm init phase kubelet-start --config "$config" >/dev/null
eval "$restart"
return_kubelet
eval "$keep" # until now the copies are those of the last etcd that ran
