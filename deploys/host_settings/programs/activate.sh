# shellcheck shell=sh
# Loads the modules, which may bring sysctls. Then saves and sets the sysctls; see records.sh.
: "${state?}" "${conf?}" "${names?}" "${modules?}"
for module in $modules; do modprobe "$module"; done
for name in $names; do
	saved=$state/sysctls/$(echo "$name" | tr / %)
	[ ! -e "$saved" ] || continue
	file=$(echo "$name" | tr ./ /.)
	value=$(cat "/proc/sys/$file")
	# Writing one of such a pair sets the other one to 0, and 0 bytes can't be written back:
	# https://docs.kernel.org/admin-guide/sysctl/vm.html
	case $file=$value in
	vm/dirty*_bytes=0 | vm/overcommit_kbytes=0) file=${file%_*}_ratio ;;
	vm/dirty*_ratio=0) [ "$(cat "/proc/sys/${file%_*}_bytes")" = 0 ] || file=${file%_*}_bytes ;;
	esac
	value=$(cat "/proc/sys/$file")
	printf '%s %s\n' "$file" "$value" >"$state/scratch"
	mv -T "$state/scratch" "$saved"
done
[ -z "$names" ] || sysctl --quiet --load "$conf"
