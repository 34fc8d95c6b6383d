# shellcheck shell=sh
# Functions that read the records below $state, and change nothing:
#   files/PATH/before   the file that was replaced, if there was one; PATH has % for each /
#   files/PATH/written  the hashes of the texts that the deploy may have left at PATH
#   files/PATH/secret   the copy of a secret file
#   files/PATH/unit     the unit to restart after a change
#   folders             those that were created for files
#   sysctls/NAME        the path below /proc/sys and the value that undo it; NAME has % for each /
#   restart/UNIT        this restart is due
# Release 0.4.0 wrote no "written". Its hashes are in $applied, the layer's record, if its last run
# has finished. $own: the toolkit's two files, of which $conf has the sysctls.
: "${state?}" "${applied?}" "${conf?}" "${own?}"
is_in() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }
exists() { [ -e "$1" ] || [ -L "$1" ]; }
is_plain() { [ -f "$1" ] && [ ! -L "$1" ]; }
# ps must not show the result in a program's arguments: a password can be guessed from it.
hash_of() { sha256sum <"$1" | cut -c-64; }
was_applied() {
	[ -f "$applied" ] && is_plain "$1" &&
		is_in "$(hash_of "$1")=$1" "$(awk '{ printf "%s=%s ", $1, $5 }' "$applied")"
}
# is_ours PATH RECORD: the deploy wrote the text that is at PATH.
is_ours() {
	is_plain "$1" || return 1
	hash_of "$1" | grep -qsxFf - "$2/written" || cmp -s "$1" "$2/secret" || was_applied "$1"
}
is_same() {
	if [ -L "$1" ]; then
		[ "$(readlink "$1")" = "$(readlink "$2")" ]
	else
		is_plain "$1" && is_plain "$2" && cmp -s "$1" "$2"
	fi
}

# judge_file PATH RECORD: sets $action to what the removal does, and $before to the original.
# shellcheck disable=SC2034 # for undo.sh and preview.sh
judge_file() {
	before=$2/before
	# A package that came later than the file has left its own beside it: dpkg(1), --force-confold.
	exists "$before" || before=$1.dpkg-dist
	if ! exists "$1"; then
		if exists "$before"; then action=restore; else action=gone; fi
	elif is_in "$1" "$own" || is_ours "$1" "$2"; then
		if exists "$before"; then action=restore; else action=delete; fi
	elif is_same "$1" "$before"; then
		action=none
	elif exists "$2/before"; then
		action=leave-both
	else
		action=leave
	fi
}

# is_set_by_another NAME RECORD. Only a finished run has shown that the kernel took the value in
# $conf, and spells it that way.
is_set_by_another() {
	now=$(awk '{ $1 = $1; print }' "/proc/sys/$(echo "$1" | tr ./ /.)" 2>/dev/null) &&
		was_applied "$conf" && ! grep -qxF "$1 = $now" "$conf" &&
		[ "$(awk '{ $1 = $1; print }' "$2")" != "$(echo "$1" | tr ./ /.) $now" ]
}
