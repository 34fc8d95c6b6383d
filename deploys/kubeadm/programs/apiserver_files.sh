# shellcheck shell=sh
# The API server reads these files at its start only. Prints the process that started before one of
# them last changed, and the file. `time`: %Z for every change, %Y for files that were written by hand
# (the deploy's own are dated 1970).
: "${files?}" "${time?}"
# After only their comments have changed, the files do not count until their next change.
same=/run/homelab/apiserver.same
identify() { stat -c '%i %.9Z %n' "$1"; }
mark_same() {
	mkdir -p "${same%/*}"
	for file in $files; do identify "$file"; done >"$same"
}
find_outdated() {
	pids=$(static_pod_pids kube-apiserver) || return 1
	for pid in $pids; do
		now=$(date +%s)
		if ! age=$(ps -o etimes= -p "$pid"); then
			[ -e "/proc/$pid" ] || continue # kubelet has ended it, for a new manifest
			return 1
		fi
		started=$((now - age))
		for file in $files; do
			! identify "$file" | grep -qsxFf - "$same" || continue
			[ "$(stat -c "$time" "$file")" -lt "$started" ] || { echo "$pid $file"; return; }
		done
	done
}
