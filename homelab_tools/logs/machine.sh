# shellcheck shell=sh
# What `homelab logs` reads on a machine. machines.py appends the call of one function.
: "${lines?}"
system() {
	grep ^PRETTY_NAME= /etc/os-release
	for command in 'uname -rm' 'kubelet --version' 'containerd --version' 'crio --version' \
		'dpkg-query -W haproxy keepalived restic systemd' uptime 'free -m' 'df -h / /var/lib' \
		'ip -br address' 'ip route' 'systemctl --failed --no-pager'; do
		command -v "${command%% *}" >/dev/null || continue
		printf '\n$ %s\n' "$command"
		$command || :
	done
}
journal() { # MATCH...: also of earlier boots
	journalctl --quiet --no-pager --no-hostname --output=short-iso-precise --lines="$lines" "$@"
}
pods() { # NAMES CONTAINERS, both patterns: from the disk, as the API may be down. find follows no link.
	# kubelet renames a full log to 0.log.TIME, and compresses only older ones.
	[ ! -d /var/log/pods ] || find /var/log/pods -maxdepth 3 -type f -regextype posix-extended \
		-regex "/var/log/pods/kube-system_($1)_[^/]+/($2)/[^/]+[.]log([.].*[0-9])?" \
		-exec tail -v -n "$lines" {} +
}
