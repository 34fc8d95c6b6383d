# shellcheck shell=sh
# Applies a changed configuration of kubeadm to a member; only changed static pods restart. The
# requests to the API come first, because a changed etcd stops this machine's API server for a moment.
# If that server is down, they come last, because the new manifests may repair it.
# The functions that are not defined here are in replace_etcd.sh and operations/node_errors.sh.
: "${config?}" "${recorded?}" "${addons?}" "${remember?}" "${keep?}" "${restart?}"
: "${own_kubectl?}" "${seconds?}" "${move_leader?}" "${unfinished?}"

# Waits for the addon's new pods. A node whose kube-proxy restarts does not learn where CoreDNS runs.
# After a restart of the controller manager, no node learns it until the old lease has expired.
roll_addon() { # NAME WORKLOAD
	generation=$(read_generation "$2")
	kubeadm init phase addon "$1" --config "$config" >/dev/null
	# Without a change, an earlier rollout may wait for a dead node.
	[ "$(read_generation "$2")" != "$generation" ] || return 0
	# If this fails, the last gate names the pod. It may need a repair that comes after this step.
	$own_kubectl -n kube-system rollout status "$2" --timeout="${seconds}s" >/dev/null || :
	# A rollout ends before its old pods do. kube-proxy keeps their conntrack entries until the
	# controller manager has removed their endpoints, and a lookup that meets one gets no answer.
	[ "$1" != coredns ] || within 30 old_dns_is_gone || :
}
old_dns_is_gone() {
	ending=$($own_kubectl -n kube-system get pods -l k8s-app=kube-dns \
		-o 'jsonpath={.items[*].metadata.deletionTimestamp}') && [ -z "$ending" ]
}
read_generation() {
	$own_kubectl -n kube-system get "$1" --ignore-not-found -o 'jsonpath={.metadata.generation}'
}
# kubeadm asks only this machine's API server: KubeConfig in cmd/kubeadm/app/cmd/init.go.
update_cluster() {
	kubeadm init phase upload-config all --config "$recorded" >/dev/null
	for addon in $addons; do
		case $addon in
		coredns) roll_addon coredns deployment/coredns ;;
		*) roll_addon "$addon" "daemonset/$addon" ;;
		esac
	done
	rm -f "$unfinished"
}
# kubeadm's dry run writes the manifest into this folder: GetDryRunDir in cmd/kubeadm/app/constants.
etcd_is_unchanged() (
	folder=$(mktemp -d) || exit
	trap 'rm -rf "$folder"' EXIT
	KUBEADM_INIT_DRYRUN_DIR=$folder kubeadm init phase etcd local --dry-run --config "$config" >/dev/null &&
		cmp -s "$folder/etcd.yaml" /etc/kubernetes/manifests/etcd.yaml
)

if within 10 api_is_ready; then update_cluster; else touch "$unfinished"; fi
etcd_is_unchanged || eval "$move_leader"
eval "$remember" # not earlier, because a pod may restart while the addons roll out
kubeadm init phase control-plane all --config "$config" >/dev/null
kubeadm init phase etcd local --config "$config" >/dev/null
prepare_kubelet
kubeadm init phase kubelet-start --config "$config" >/dev/null
eval "$restart"
return_kubelet
eval "$keep" # until now the copies are those of the last etcd that ran
if [ -e "$unfinished" ]; then
	within "$seconds" api_works || {
		# shellcheck disable=SC2012 # kubelet's names have no spaces
		ls -t /var/log/pods/kube-system_kube-apiserver-*/kube-apiserver/*.log 2>/dev/null |
			head -n 1 | xargs -r tail -n 400 | node_errors | tail -n 5
		echo "this machine's API server is not ready with the new settings either. Find the cause in" \
			"its log above, or with: journalctl -u kubelet. Then run the same command again"
		exit 1
	} >&2
	update_cluster
fi
