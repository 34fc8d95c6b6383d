# shellcheck shell=sh
# See node_errors.py. With -z, a match may have several lines.
: "${node_error?}"
node_errors() {
	sed -E 's/^[0-9][^ ]+ std(out|err) [FP] //' |
		LC_ALL=C grep -aozP "${node_error%@NODE@*}\\Q$(hostname)\\E${node_error#*@NODE@}" | tr '\0' '\n'
}
