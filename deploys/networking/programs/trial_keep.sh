# shellcheck shell=sh
# Runs when a new network is confirmed: only then networkd is enabled for the next boot.
systemctl --quiet enable systemd-networkd.service || exit 1
for unit in networking.service NetworkManager.service; do
	systemctl --quiet disable "$unit" 2>/dev/null || :
done
