# shellcheck shell=sh
# Creates the manifests on standard input, and tests the traffic from every pod. On failure it prints
# pod and target.
: "${kubectl?}" "${namespace?}" "${seconds?}" "${names?}" "${outside?}" "${unresolved?}" "${inside?}" "${in_turns?}"
set -eu
k="$kubectl -n $namespace"
# a killed run may have left its pods
$kubectl delete namespace "$namespace" --ignore-not-found --wait=true >/dev/null
trap '$kubectl delete namespace "$namespace" --wait=false >/dev/null 2>&1' EXIT
$kubectl apply -f - >/dev/null
not_started() {
	echo "pods do not start: $($k get pods -o wide --no-headers)" >&2
	exit 1
}
# The DaemonSet makes its pods in batches, and replaces one that fails. Each waits for its turn.
end=$(($(date +%s) + seconds))
while [ -n "$in_turns" ]; do
	held=$($k get pods -o jsonpath='{.items[?(@.spec.schedulingGates)].metadata.name}')
	for pod in $held; do
		$k patch pod "$pod" --type=merge -p '{"spec":{"schedulingGates":null}}' >/dev/null
		# A pod that is slow or was replaced does not keep the others waiting.
		if $k wait pod "$pod" --for=condition=Ready --timeout=20s >/dev/null 2>&1; then
			end=$(($(date +%s) + seconds))
		fi
	done
	! $k rollout status daemonset/health --timeout=3s >/dev/null 2>&1 || break
	[ "$(date +%s)" -lt "$end" ] || not_started
done
$k rollout status daemonset/health --timeout="${seconds}s" >/dev/null || not_started
targets=$($k get pods -o jsonpath='{range .items[*]}{.status.podIP}:8080 {end}')
targets="$targets $($k get service health -o jsonpath='{.spec.clusterIP}'):80"
rm -f "$unresolved"
if [ -n "$names" ]; then
	if getent ahostsv4 "$outside" >/dev/null; then
		names="$names $outside."
	else
		echo "$outside" >"$unresolved"
	fi
fi
jobs=
pods=$($k get pods -o name)
[ -n "$pods" ] || not_started
for pod in $pods; do
	$k exec "$pod" -- sh -c "$inside" "$pod" "$targets" "$names" &
	if [ -n "$in_turns" ]; then wait $!; else jobs="$jobs $!"; fi
done
for job in $jobs; do wait "$job"; done
for pod in ${in_turns:+$pods}; do
	$k delete "$pod" --ignore-not-found >/dev/null
	sleep 1 # without a grace period, the API forgets a pod before its machine has stopped it
done
