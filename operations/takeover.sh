# shellcheck shell=sh
# Prints whether this machine's keepalived would take the VIP: it runs, and nothing that it tracks
# puts it into the state FAULT.
: "${down?}" "${check?}" "${ready?}"
if ! systemctl is-active -q keepalived; then
	echo 'keepalived does not run'
elif ! grep -qsx 0 "$down"; then
	echo 'HAProxy does not run'
elif ! "$check" >/dev/null; then
	echo "keepalived's check $check fails"
else
	echo "$ready"
fi
