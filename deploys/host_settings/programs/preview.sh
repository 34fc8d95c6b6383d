# shellcheck shell=sh
# Follows records.sh. Prints what undo.sh would do, for undoing.py.
: "${state?}" "${own?}" "${paths?}" "${names?}"
for saved in "$state"/files/*; do
	path=$(echo "${saved##*/}" | tr % /)
	if [ ! -d "$saved" ] || is_in "$path" "$paths $own"; then continue; fi
	judge_file "$path" "$saved"
	echo "${action?} $path"
done
for saved in "$state"/sysctls/*; do
	name=$(echo "${saved##*/}" | tr % /)
	if [ ! -f "$saved" ] || is_in "$name" "$names"; then continue; fi
	! is_set_by_another "$name" "$saved" || echo "sysctl $name"
done
