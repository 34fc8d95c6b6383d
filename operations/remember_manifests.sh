# shellcheck shell=sh
# Stores each static pod's manifest and process ids, for static_pod_current.sh.
#
# A copy stays while its process runs, because that process may have outlived the next manifest. A
# restarted kubelet removes no old pod until it reaches the API, and takes it over again if its
# manifest returns: housekeepingCh in https://github.com/kubernetes/kubernetes/blob/v1.36.8/pkg/kubelet/kubelet.go
: "${names?}" "${folder?}" "${before?}"
mkdir -p "$before" || exit
for name in $names; do
	copy=$before/$name.yaml known=$before/$name.pids
	if [ ! -e "$folder/$name.yaml" ]; then
		rm -f "$copy" "$known"
		continue
	fi
	pids=$(static_pod_pids "$name") || exit
	if [ -n "$pids" ] && [ -e "$copy" ] && grep -sqxF "$pids" "$known"; then continue; fi
	# The ids go first and come last, so a killed run leaves none beside a wrong or partial copy.
	rm -f "$known"
	cp "$folder/$name.yaml" "$copy" || exit
	echo "$pids" >"$known" || exit
done
