# shellcheck shell=sh disable=SC2086 # the parts are shell text, not variables
# Fragments for network_activate.py; they follow network_hashes.sh.
rehash() {
	for part in conf files; do
		[ ! -e /run/homelab/networkd.$part ] ||
			(hash_$part ${TOP}) >/run/homelab/networkd.$part 2>/dev/null || :
	done
}
