# shellcheck shell=sh
# Prints what this machine lacks for its Host; preflight.py judges it.
: "${paths?}" "${names?}" "${modules?}"
for module in $modules; do
	if ! command -v modprobe >/dev/null; then
		echo no-modprobe
		break
	elif ! steps=$(modprobe --dry-run --verbose "$module" 2>/dev/null); then
		echo "module $module"
	elif [ -n "$steps" ]; then
		echo "unloaded $module"
	fi
done
for name in $names; do
	[ -f "/proc/sys/$(echo "$name" | tr ./ /.)" ] || echo "sysctl $name"
done
for path in $paths; do
	[ ! -d "$path" ] || echo "folder $path"
done
