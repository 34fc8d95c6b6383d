# shellcheck shell=sh
# Activates a machine's network files, and restarts only what has changed. network_activate.py puts
# network_{kernel,hashes,take_over}.sh and sweep.sh in front of this, and functions that handle
# each declared bond or port: delete_outdated_bonds, release_legs, change_bonds, change_ports.
: "${sys?}" "${etc?}" "${declared?}" "${names?}" "${before?}" "${taken?}"
set -e
deleted='' changed=''
wait_for_bond() {
	for _ in $(seq 100); do
		[ ! -e "$sys/$1" ] || return 0
		sleep 0.1
	done
	echo "networkd did not create $1"
	return 1
}
# networkd is reloaded only if its files differ, because `networkctl reload` takes legs out of a
# bond for seconds (systemd #25067, #31165). networkd does not change the parameters of an existing
# bond. So a bond with other fixed options is deleted, and created again by a restart of networkd;
# all other options are written to the kernel.
delete_bond() {
	ip link delete "$1"
	deleted=1
}

old_names=$(sed -n 's/^Name=//p' "$etc"/network/0?-homelab-*.netdev 2>/dev/null || :)
# shellcheck disable=SC2086 # a list of words
sweep network "$etc/network" $declared
mkdir -p /run/homelab
for name in $old_names; do
	case " $names " in *" $name "*) continue ;; esac
	# networkd 252 tries to attach the ports to their deleted master again, and marks them as failed.
	# After that a reload does not configure them, but a restart does.
	if [ -e "$sys/$name/bridge" ] || [ -e "$sys/$name/bonding" ]; then deleted=1; fi
	ip link delete "$name" 2>/dev/null || :
done
udevadm control --reload
take_over "$etc/network" "$names"
delete_outdated_bonds
release_legs
change_ports

# networkd also restarts if its own configuration has changed: before version 253 it reads that only
# when it starts, and Debian 12 has 252. A restart keeps all addresses, but takes each leg down for
# a moment: packets are lost if miimon checks the link just then.
# /run/homelab has the hashes of the files that networkd has read. They are missing after a boot.
# Then networkd has read the files from before this change, unless these are newer than its start.
if [ ! -e /run/homelab/networkd.conf ] && [ -e "$before" ]; then
	old=$(mktemp -d)
	tar -C "$old" --strip-components=2 -xf "$before" etc/systemd 2>/dev/null || :
	started=$(systemctl show --timestamp=unix -P ActiveEnterTimestamp systemd-networkd.service)
	if edited=$(find "$old" -type f -newermt "$started" 2>&1) && [ -z "$edited" ]; then
		hash_conf "$old" >/run/homelab/networkd.conf 2>/dev/null || :
		hash_files "$old" >/run/homelab/networkd.files 2>/dev/null || :
	fi
	rm -rf "$old"
fi
conf=$(hash_conf "$etc" 2>/dev/null) || :
files=$(hash_files "$etc" 2>/dev/null) || :
if [ -n "$deleted$taken" ] || ! systemctl is-active --quiet systemd-networkd.service ||
	[ "$conf" != "$(cat /run/homelab/networkd.conf 2>/dev/null)" ]; then
	systemctl restart systemd-networkd.service
	changed=1
elif [ "$files" != "$(cat /run/homelab/networkd.files 2>/dev/null)" ]; then
	networkctl reload
	changed=1
fi
echo "$conf" >/run/homelab/networkd.conf
echo "$files" >/run/homelab/networkd.files
change_bonds
restart_unit() { systemctl --no-block try-restart "$1" 2>/dev/null || :; } # if it runs
[ -z "$changed" ] || restart_unit homelab-pod-routes.service
[ -z "$deleted$taken" ] || restart_unit keepalived.service
