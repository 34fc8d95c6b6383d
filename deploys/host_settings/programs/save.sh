# shellcheck shell=sh
# Follows undo.sh and layer_install.sh. Saves what the files on standard input will replace, notes
# the restarts, and installs the $secrets. $restarts: words PATH=UNIT.
: "${state?}" "${scratch?}" "${paths?}" "${secrets?}" "${restarts?}"
STAGE=$(mktemp -d /run/homelab-stage.XXXXXX)
trap 'rm -rf "$STAGE"' EXIT
base64 -d | tar -x -f - -C "$STAGE"
for path in $paths; do
	# A package of the same run may have made it, after preflight.py.
	[ ! -d "$path" ] ||
		{ echo "host.files: $path is a folder. Add the file's name to the path" >&2; exit 1; }
	outdate_lists "$path"
	saved=$state/files/$(echo "$path" | tr / %)
	if [ ! -d "$saved" ]; then
		mkdir "$scratch"
		! exists "$path" || cp -a "$path" "$scratch/before"
		[ ! -f "$scratch/before" ] || sync "$scratch/before"
		mv -T "$scratch" "$saved"
	fi
	# Both texts, because the run may end before or after the file is replaced.
	{
		! is_ours "$path" "$saved" || hash_of "$path"
		hash_of "$STAGE$path"
	} >"$saved/written.new"
	mv -f "$saved/written.new" "$saved/written"
	folder=${path%/*}
	until exists "$folder"; do
		echo "$folder" >>"$state/folders"
		folder=${folder%/*}
	done

	unit=
	for pair in $restarts; do [ "${pair%=*}" != "$path" ] || unit=${pair#*=}; done
	if [ -n "$unit" ] && ! { grep -qsxF "$unit" "$saved/unit" && cmp -s "$STAGE$path" "$path"; }; then
		: >"$state/restart/$unit"
	fi
	printf %s "$unit" >"$saved/unit"

	if is_in "$path" "$secrets"; then
		install_file "$path"
		cp -p "$STAGE$path" "$saved/secret"
	else
		rm -f "$saved/secret"
	fi
done
