#!/bin/sh
# Stops keepalived, and tells the clients of this machine that their connections to the VIP are over.
# Without the address it can't send them anything, so one that waits for an answer or watches
# would notice it only by its own time-out: 30 s for Kubernetes' clients.
# systemd also runs this after keepalived has ended or died; then MAINPID is not set.
: "${vip?}" "${interface?}" "${peers?}" "${resigned?}" "${died?}"
[ "$peers" -gt 0 ] || exit 0 # the connections go on when keepalived is back
if [ -n "${MAINPID:-}" ] && kill "$MAINPID"; then
	# It gives up the address at once, but ends a second later: vrrp_daemon.c, vrrp_terminate_phase1.
	for _ in $(seq 50); do
		[ -n "$(ip -4 -o address show to "$vip")" ] || break
		sleep 0.02
	done
fi
# If only its main process has died, the other one has resigned.
takeover=$resigned
! ip -4 address delete "$vip/32" dev "$interface" 2>/dev/null || takeover=$died
[ -n "$(ss -Htn src "$vip")" ] || exit 0
sleep "$takeover" # the clients connect again at once, and must find the new holder

# The address is back only for the resets. It expires by itself if this script is killed.
ip -4 address add "$vip/32" dev lo scope host valid_lft 2 preferred_lft 2
ss -Htn --kill src "$vip" not dst "$vip" >/dev/null
ip -4 address delete "$vip/32" dev lo
# Clients on this machine come last, or they would connect to that address.
ss -Htn --kill src "$vip" >/dev/null
