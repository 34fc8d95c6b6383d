# shellcheck shell=sh
# Prints the conditions that are not met, then the last log lines of the programs that may know the
# cause. post_mortem.py puts two functions in front of this: `node_errors`, and `conditions`, which
# calls `ask` for each condition.
: "${names?}"
ask() { # NAME PROBE LOOK
	value=$(timeout 10 sh -c "$2" 2>&1) || {
		all_met=
		printf '  not met: %s: %s\n    look: %s\n' "$1" "${value##*
}" "$3"
	}
}
print_log() { # PROGRAM: its log lines are on standard input
	lines=$(cut -c1-300 | sed 's/^/    /')
	[ -z "$lines" ] || printf '  last log lines of %s:\n%s\n' "$1" "$lines"
}
echo "post-mortem of $(hostname):"
all_met=yes
conditions
[ -z "$all_met" ] || echo "  all conditions are met: $names"
# etcd logs the size of a value instead of the value. The others may quote an application.
{
	journalctl -u kubelet -n 400 -o cat --no-pager | node_errors | tail -n 3 | print_log kubelet
	journalctl -u containerd -u crio -n 200 -o cat --no-pager |
		node_errors | tail -n 2 | print_log runtime
	cat /var/log/pods/kube-system_etcd-*/etcd/*.log | tail -n 3 | print_log etcd
	cat /var/log/pods/kube-system_kube-apiserver-*/kube-apiserver/*.log |
		node_errors | tail -n 2 | print_log 'API server'
} 2>/dev/null
