# shellcheck shell=sh
# Succeeds if the process has every flag of the manifest and was started for it. An old process counts
# too if it has run beside the same manifest before: then kubelet does not restart the pod. Without
# the manifest's copy, only a new process counts.
: "${container?}" "${manifest?}" "${before?}"
is_unchanged() { # PID
	[ -e "$before.yaml" ] || return 1
	cmp -s "$before.yaml" "$manifest" || grep -sqx "$1 $(manifest_sum "$manifest")" "$before.seen"
}
fail() { echo "$1"; exit 1; }
pids=$(static_pod_pids "$container") || fail 'the container runtime does not answer'
[ -n "$pids" ] || fail 'it does not run'
# Each process must count: a restarted kubelet starts the new pod while the old one holds the port.
for pid in $pids; do
	reason=$(tr '\0' '\n' <"/proc/$pid/cmdline" | awk '
		!flags { has[$0]; next }
		sub(/^ *- --/, "--") && !($0 in has) { print "it runs without " $0; exit 1 }
		END { if (!flags) exit 1 }' - flags=1 "$manifest") || fail "$reason"
	if grep -qx "$pid" "$before.pids" 2>/dev/null && ! is_unchanged "$pid"; then
		fail "it has not been restarted yet; kubelet starts it again if its process $pid ends"
	fi
done
echo 'it does'
exit 0
