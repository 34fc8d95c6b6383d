# shellcheck shell=sh disable=SC2034
# take_over stops other network managers, and removes the addresses that they leave. It sets $taken
# if networkd must configure the ports again. Needs network_kernel.sh.
# $uplinks: the MACs of the ports that networkd configures. $direct: not empty if such a port itself
# has $own, the machine's address.
: "${sys?}" "${managers?}" "${uplinks?}" "${direct?}" "${own?}" "${subnet?}" "${gateway?}" "${trial?}"
taken=''

holders() { # FILTER of ip-address(8); dhcpcd gives a link-local address to each port without DHCP
	ip -4 -o addr show scope global "$@" | awk '$4 !~ /^169[.]254[.]/ { print $2 }'
}
is_wired() { # NAME: a port, or a bond, VLAN or bridge on one; not an interface of pods
	for path in "$sys/$1/device" "$sys/$1"/lower_*/device "$sys/$1"/lower_*/lower_*/device; do
		[ ! -e "$path" ] || return 0
	done
	return 1
}
flush() {
	ip -4 addr flush dev "$1" scope global
	taken=1
}

take_over() { # FOLDER NAMES: networkd's folder, and the interfaces that it creates
	ports=$(for address in $uplinks; do port_of "$address"; done | paste -sd' ')
	deployed=$(tar -tf "$trial/old.tar" etc/systemd/networkd.conf.d/homelab.conf 2>/dev/null) || :
	former=$(holders to "$own") above=''
	if [ -z "$deployed" ]; then
		# only the best route: another one may be that of a rescue port
		former="$former $(ip -4 route show default via "$gateway" | awk 'NR == 1 { print $3 }')"
		# A bond of netplan's loses its legs, and each boot would wait two minutes for it.
		for port in $ports $2; do
			for path in "$sys/$port"/upper_*; do
				[ ! -e "$path" ] || above="$above ${path##*/upper_}"
			done
		done
	fi
	# shellcheck disable=SC2086 # a list of patterns
	running=$(set -f && systemctl list-units --plain --no-legend --state=active,activating,failed $managers |
		awk '{ print $1 }')

	mkdir -p "$trial"
	echo "$ports" >"$trial/ports" # for the rollback
	inside=$(holders to "$subnet" | paste -sd' ')
	for name in $([ -z "$running" ] || holders); do # for probes_others.sh
		case " $ports $inside lo " in *" $name "*) continue ;; esac
		if is_wired "$name" || grep -qs "^$name=" /run/network/ifstate; then echo "$name"; fi
	done >"$trial/others"

	systemctl daemon-reload # the conditions of network_managers.py
	for unit in $running; do
		# A rollback starts it again, but not on a port that it shared with networkd.
		instance=${unit#*@}
		case " ${deployed:+$ports} " in
		*" ${instance%.service} "*) ;;
		*) grep -qsxF "$unit" "$trial/active" || echo "$unit" >>"$trial/active" ;;
		esac
		# One bad stanza fails this unit, and systemd then skips its ExecStop. The other ports would
		# stay up until the next boot, and a rollback's ifup would skip them as "already configured".
		if [ "$unit" = networking.service ] && systemctl is-failed --quiet "$unit"; then
			ifdown -a --exclude=lo || :
		fi
		systemctl stop "$unit" || :
		systemctl reset-failed "$unit" 2>/dev/null || :
		taken=1 # ifdown also sets a leg of our bond down
	done

	# NetworkManager and dhcpcd leave their addresses and routes when they stop.
	for port in $ports; do
		[ -n "$(holders dev "$port")" ] || continue
		if [ -n "$running" ] || [ -z "$direct" ] || [ -z "$(holders dev "$port" to "$own")" ]; then
			flush "$port"
		fi
	done
	# The same for a bond that one of them has made under the declared name.
	for name in $([ -n "$deployed" ] || echo "$2"); do
		[ ! -e "$sys/$name" ] || [ -z "$(holders dev "$name")" ] || flush "$name"
	done
	# The machine was connected by an interface that is not declared, e.g. a bridge of netplan's.
	for name in $former $above; do
		case " $ports $2 " in *" $name "*) continue ;; esac
		[ -e "$sys/$name" ] || continue
		file=$1/08-homelab-$name.network
		printf '%s\n' "# deploys/cluster.py has moved the machine's address away from this interface." \
			'[Match]' "Name=$name" '[Link]' 'Unmanaged=yes' >"$file"
		chmod 644 "$file"
		flush "$name"
	done
	# A VLAN gets its port's frames before the bond does, and keeps its id from the declared VLAN
	# (net/8021q/vlan.c). A port with a macvlan can't become a leg. `ip` shows both as NAME@PORT.
	for name in $above; do
		case " $2 " in *" $name "*) continue ;; esac
		! ip -o link show dev "$name" 2>/dev/null | grep -qF " $name@" || ip link delete "$name"
	done
}
