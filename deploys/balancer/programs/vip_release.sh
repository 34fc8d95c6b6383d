#!/bin/sh
# Stops keepalived, and tells the clients of this machine that their connections to the VIP are over.
# Without the address it can't send them anything, so one that waits for an answer or watches
# would notice it only by its own time-out: 30 s for Kubernetes' clients.
# systemd also runs this after keepalived has ended or died; then MAINPID is not set.
# With the word check-failed it only watches: keepalived decides whether the VIP moves.
: "${vip?}" "${interface?}" "${address?}" "${adverts?}" "${resigned?}" "${died?}"
[ -n "$adverts" ] || exit 0 # no other balancer: the connections go on when keepalived is back

is_held() { [ -n "$(ip -4 -o address show dev "$interface" to "$vip")" ]; }
await_release() { # TRIES
	for _ in $(seq "$1"); do
		is_held || return 0
		sleep 0.02
	done
	return 1
}

# In place of a dead keepalived. Otherwise the others would wait until they miss its adverts.
# From one process: a backup that gets this after the new holder's first advert takes the VIP too.
resign() {
	python3 -ISc '
import socket, sys
vrrp = socket.socket(socket.AF_INET, socket.SOCK_RAW, 112)
vrrp.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 255)
vrrp.bind((sys.argv[1], 0))
for peer, advert in (word.split(":") for word in sys.argv[2].split()):
    vrrp.sendto(bytes.fromhex(advert), (peer, 0))
' "$address" "$adverts" || takeover=$died
}

takeover=$resigned
if [ "${1:-}" = check-failed ]; then
	[ -n "$(ss -Htn state established src "$vip")" ] && await_release 20 || exit 0
else
	# It gives up the address at once, but ends a second later: vrrp_daemon.c, vrrp_terminate_phase1.
	[ -z "${MAINPID:-}" ] || ! kill "$MAINPID" || await_release 50
	# If only its main process has died, the other one has resigned.
	! ip -4 address delete "$vip/32" dev "$interface" 2>/dev/null || resign
	[ -n "$(ss -Htn src "$vip")" ] || exit 0
fi
sleep "$takeover" # the clients connect again at once, and must find the new holder
! is_held || exit 0

# The address is back only for the resets. It expires by itself if this script is killed.
trap '' TERM
ip -4 address add "$vip/32" dev lo scope host valid_lft 2 preferred_lft 2
ss -Htn --kill src "$vip" not dst "$vip" >/dev/null
ip -4 address delete "$vip/32" dev lo
# Clients on this machine come last, or they would connect to that address.
ss -Htn --kill src "$vip" >/dev/null
