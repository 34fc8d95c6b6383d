# shellcheck shell=sh
# Prints what is not in force, and then fails. $sysctls: lines NAME = VALUE; $secrets: words
# PATH=MODE.
: "${state?}" "${sysctls?}" "${modules?}" "${secrets?}"
differences() {
	for module in $modules; do
		# It prints nothing for a module that is loaded or built in, also by an alias.
		[ -z "$(modprobe --dry-run --verbose "$module" 2>/dev/null || echo failed)" ] ||
			echo "the module $module is not loaded"
	done
	printf %s "$sysctls" | while read -r name _ value; do
		now=$(awk '{ $1 = $1; print }' "/proc/sys/$(echo "$name" | tr ./ /.)" 2>/dev/null) ||
			now=missing
		[ "$now" = "$value" ] || printf '%s is %s, not %s\n' "$name" "${now:-empty}" "$value"
	done
	for pair in $secrets; do
		path=${pair%=*}
		if ! cmp -s "$path" "$state/files/$(echo "$path" | tr / %)/secret"; then
			echo "$path is missing or differs"
		elif [ "$(stat -c '%a %U:%G' "$path")" != "${pair#*=} root:root" ]; then
			echo "$path is not ${pair#*=} root:root"
		fi
	done
	for due in "$state"/restart/*; do
		[ ! -e "$due" ] || echo "${due##*/} has not been restarted"
	done
}
found=$(differences)
[ -z "$found" ] || { printf '%s\n' "$found"; exit 1; }
