# shellcheck shell=sh
# Stores each static pod's present manifest and process ids, for static_pod_current.sh.
#
# NAME.seen lists every manifest that a process has run beside, because it may outlive one. A
# restarted kubelet removes no old pod until it reaches the API, and takes it over again if its
# manifest returns: housekeepingCh in https://github.com/kubernetes/kubernetes/blob/v1.36.8/pkg/kubelet/kubelet.go
: "${names?}" "${folder?}" "${before?}"
mkdir -p "$before" && rm -f "$before"/*.pids "$before"/*.yaml || exit
for name in $names; do
	[ -e "$folder/$name.yaml" ] || continue
	cp "$folder/$name.yaml" "$before/" && static_pod_pids "$name" >"$before/$name.pids" || exit
	sed "s/\$/ $(manifest_sum "$before/$name.yaml")/" "$before/$name.pids" >>"$before/$name.seen" || exit
done
