# shellcheck shell=sh
# Evicts the pods of `node` to the `others`, which must be Ready. If that is not possible within
# `seconds`, it runs `undo` and fails with the names of the pods and of the disruption budgets that
# allow no eviction. It evicts nothing if a VM of KubeVirt can't leave, or would be lost.
: "${kubectl?}" "${node?}" "${others?}" "${seconds?}" "${cordon?}" "${undo?}" "${shared?}"
set -eu
refuse() { # REASON…
	(eval "$undo") || : # all of it, also if the API does not answer
	printf '%s was not changed, because its pods can not move away:\n%s\n' "$node" "$*" >&2
	exit 1
}
# As KubeVirt answers an eviction (pod-eviction-admitter.go).
vms_that_must_stay() {
	kind=$($kubectl get crd/virtualmachineinstances.kubevirt.io --ignore-not-found -o name) || return
	[ -n "$kind" ] || return 0
	vms=$($kubectl get virtualmachineinstances.kubevirt.io --all-namespaces -l "kubevirt.io/nodeName=$node" \
		--no-headers -o 'custom-columns=:metadata.namespace,:metadata.name,:status.phase,'\
':spec.evictionStrategy,:status.conditions[?(@.type=="LiveMigratable")].status,:metadata.ownerReferences[0].kind') || return
	echo "$vms" | while read -r namespace name phase strategy moves owner; do
		if [ "$phase" != Running ] || echo "$friends" | grep -qxF "namespace/$namespace"; then continue; fi
		case $strategy:$moves:$owner in
		LiveMigrate:False:*)
			echo "the VM $namespace/$name can not migrate, and its evictionStrategy forbids a shutdown" ;;
		LiveMigrate*:True:* | External:*) ;;
		*:'<none>') echo "the VM $namespace/$name has no VirtualMachine that would start it again" ;;
		esac
	done
}
dns_pods() { # COMPARISON FORMAT: those on the node, or those on the others
	$kubectl -n kube-system get pods -l k8s-app=kube-dns --field-selector="spec.nodeName$1$node" -o "$2"
}
dns_runs_elsewhere() {
	dns_pods '!=' 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}' | grep -q True
}
# CoreDNS has no disruption budget, and earlier drains can leave all its pods on one node.
move_one_dns_pod() {
	# shellcheck disable=SC2046 # a list of words
	set -- $(dns_pods '=' name)
	if [ $# -lt 2 ] || dns_runs_elsewhere; then return; fi
	$kubectl -n kube-system delete "$1" --wait=false >/dev/null || return
	end=$(($(date +%s) + (seconds < 60 ? seconds : 60)))
	until dns_runs_elsewhere || [ "$(date +%s)" -ge "$end" ]; do sleep 1; done
}
# shellcheck disable=SC2086 # a list of words
output=$($kubectl wait --for=condition=Ready --timeout="${seconds}s" $others 2>&1) || refuse "$output"
output=$(eval "$cordon" 2>&1) || refuse "$output"
# Neither a friend's pod without a controller nor a friend's budget may stop it: docs/applications/login.md.
friends=$($kubectl get namespaces -l "$shared" -o name) || refuse 'the API does not answer'
output=$(vms_that_must_stay) || refuse 'the API does not list the VMs'
[ -z "$output" ] || refuse "$output
Stop it yourself (homelab docs kubevirt). Then run the same command again."
for namespace in $friends; do
	output=$($kubectl -n "${namespace#*/}" delete pods --field-selector="spec.nodeName=$node" \
		--ignore-not-found --grace-period=30 --timeout="${seconds}s" 2>&1) || refuse "$output"
done
move_one_dns_pod || :
# kubectl gives a pod up if a webhook fails once, and KubeVirt's may be among the pods that move.
left=$seconds end=$(($(date +%s) + seconds))
for _ in 1 2 3; do
	output=$($kubectl drain "$node" --ignore-daemonsets --delete-emptydir-data --timeout="${left}s" 2>&1) &&
		exit 0
	case $output in *'failed calling webhook'*) sleep 5 ;; *) break ;; esac
	left=$((end - $(date +%s)))
	[ "$left" -gt 0 ] || break
done
budgets=$($kubectl get poddisruptionbudgets --all-namespaces --no-headers -o custom-columns=\
:metadata.namespace,:metadata.name,:status.disruptionsAllowed,:status.currentHealthy,:status.desiredHealthy |
	while read -r namespace name allowed healthy needed; do
		case $allowed:$output in 0:*"-n \"$namespace\""*)
			echo "the budget $namespace/$name needs $needed healthy pods and has $healthy" ;;
		esac
	done)
reasons=$(echo "$output" | sed -n 's/ (will retry after [^)]*)//; /^error when .* timeout reached/d; /^error/p')
if echo "$output" | grep -q '^error when evicting pods/"virt-launcher-[^ ]* -n [^ ]* global timeout'; then
	reasons="$reasons
for a VM that has not moved, see: kubectl describe virtualmachineinstancemigrations --all-namespaces"
fi
refuse "$(printf '%s\n' "$reasons" "$budgets" | sort -u | sed '/^$/d')
Add replicas, change the budget, or delete the pods yourself. Then run the same command again."
