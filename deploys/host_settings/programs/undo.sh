# shellcheck shell=sh
# Follows records.sh. Puts back the files that are not in $paths, and the sysctls that are not in
# $names, unless somebody else has changed them. The original of a file that stays goes to
# $originals.
# A file's folder appears and disappears by one rename, because without "before" it means that the
# file is to be deleted.
: "${state?}" "${paths?}" "${names?}" "${originals?}"
umask 022
mkdir -p "${state%/*}"
[ -d "$state" ] || mkdir -m 700 "$state"
mkdir -p "$state/files" "$state/sysctls" "$state/restart"
scratch=$state/scratch
rm -rf "$scratch"
# pyinfra skips `apt-get update` while this file is new, so apt would not know a new source.
outdate_lists() { case $1 in /etc/apt/*) rm -f /var/lib/apt/periodic/update-success-stamp ;; esac; }
note_change() {
	outdate_lists "$1"
	[ ! -s "$2/unit" ] || : >"$state/restart/$(cat "$2/unit")"
}

# Before the files, because one of them has the values that the deploy has set.
for saved in "$state"/sysctls/*; do
	name=$(echo "${saved##*/}" | tr % /)
	if [ ! -f "$saved" ] || is_in "$name" "$names"; then continue; fi
	read -r file value <"$saved"
	# Some can be changed only once, such as kernel.kexec_load_disabled.
	[ ! -e "/proc/sys/$file" ] || is_set_by_another "$name" "$saved" ||
		printf '%s\n' "$value" >"/proc/sys/$file" ||
		echo "/proc/sys/$file keeps its value until the next boot" >&2
	rm "$saved"
done

for saved in "$state"/files/*; do
	path=$(echo "${saved##*/}" | tr % /)
	if [ ! -d "$saved" ] || is_in "$path" "$paths"; then continue; fi
	judge_file "$path" "$saved"
	rm -f "$path.homelab-new"
	case ${action?} in
	restore)
		note_change "$path" "$saved"
		mkdir -p "${path%/*}"
		cp -a "${before?}" "$path.homelab-new"
		[ -L "$path.homelab-new" ] || sync "$path.homelab-new"
		mv -fT "$path.homelab-new" "$path"
		;;
	delete | gone)
		note_change "$path" "$saved"
		rm -f "$path"
		;;
	leave-both)
		[ -d "$originals" ] || mkdir -m 700 "$originals"
		mv -T --backup=numbered "$before" "$originals/${saved##*/}"
		;;
	esac
	mv -T "$saved" "$scratch"
	rm -rf "$scratch"
done

touch "$state/folders"
sort -ru "$state/folders" | while read -r folder; do
	rmdir "$folder" 2>/dev/null || [ ! -d "$folder" ] || echo "$folder"
done >"$state/folders.new"
mv -f "$state/folders.new" "$state/folders"
