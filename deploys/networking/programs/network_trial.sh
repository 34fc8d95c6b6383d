#!/bin/sh
# Changes this machine's network on trial. The machine itself rolls the change back unless it is
# proven and confirmed in time. That needs neither a controller nor SSH, and after a restart during
# the trial the machine boots with its old network.
#
# begin SECONDS  start a trial; standard input is a tar (base64) of new/ (the files), activate,
#                keep and probes/
# apply          install and activate the files, then run all probes; `begin` starts this
# verdict        print "trial: ...", "healthy", "confirmed ..." or "rolled back ...: why"
# confirm        keep the change if the machine is healthy, and print the verdict; called by a new
#                login
# back WHY       restore the old files and the old network
# boot           restore the old files, before any network is up
# saved          restore the files from before the last confirmed change, by hand at the console;
#                `reboot` activates them
#
# A probe is a file of shell whose first line is "# always NAME" or "# before NAME". The second kind
# counts only if it passed before the change. A probe that fails prints the reason as its last line.
set -eu
umask 077
export LC_ALL=C # systemd starts it with the language of the machine
home=/var/lib/homelab/network trial=/var/lib/homelab/network/trial me=$0
timer=homelab-network-back
roots="etc/systemd/network etc/systemd/networkd.conf.d etc/network etc/netplan etc/resolv.conf
	etc/modprobe.d/homelab.conf etc/udev/rules.d/05-homelab-bonds.rules
	etc/systemd/system/networking.service.d/homelab.conf
	etc/systemd/system/ifup@.service.d/homelab.conf
	etc/systemd/system/dhcpcd.service.d/homelab.conf
	etc/systemd/system/dhcpcd@.service.d/homelab.conf
	etc/systemd/system/NetworkManager.service.d/homelab.conf
	etc/systemd/system/connman.service.d/homelab.conf
	etc/systemd/system/NetworkManager-wait-online.service.d/homelab.conf
	etc/systemd/system/connman-wait-online.service.d/homelab.conf
	etc/systemd/system/ifupdown-wait-online.service.d/homelab.conf
	etc/systemd/system/systemd-networkd-wait-online.service.d/10-netplan.conf
	var/lib/homelab/applied/network"
managers="networking.service NetworkManager.service systemd-networkd.service"

take_lock() { exec 8>/run/homelab-network.lock; flock -w 30 8; }

record_verdict() {
	echo "$*" >"$home/last.new"
	mv "$home/last.new" "$home/last"
	logger -t homelab-network "$*" || :
}

# run_probes before: store which probes pass. run_probes all: print "name: reason" of each probe that
# fails and counts.
run_probes() {
	failed=0
	for probe in "$trial"/probes/*; do
		read -r _ kind name <"$probe"
		case "$1" in
		all) [ "$kind" = always ] || grep -qxF "$name" "$trial/before" || continue ;;
		before) ;;
		esac
		if output=$(timeout -k 1 8 sh "$probe" 2>&1 </dev/null); then
			[ "$1" = all ] || echo "$name" >>"$trial/before"
		else
			echo "$name: $(echo "$output" | tail -n 1)"
			failed=1
		fi
	done
	return $failed
}

# The archive has files only: GNU tar would close each folder in it, be it / or /etc, to all but root
# until the last file is extracted (src/extract.c, safe_dir_mode).
install_files() (
	cd "$trial/new"
	find . -type d | while read -r folder; do
		[ -d "/$folder" ] || mkdir -m 755 "/$folder"
	done
	find . -type f | tar -cpf - -T - | tar -C / --no-same-owner -xpf -
)

restore_files() { # FOLDER: has old.tar, and in `enabled` the network managers to enable
	# A file that can't be deleted (chattr +i) stays. To stop here would leave no network files at all.
	for root in $roots; do rm -rf "/${root:?}" || :; done
	tar --skip-old-files -xpf "$1/old.tar" -C /
	for unit in $managers; do
		if grep -qxF "$unit" "$1/enabled"; then
			systemctl --quiet enable "$unit" || :
		else
			systemctl --quiet disable "$unit" 2>/dev/null || :
		fi
	done
	sync
}

# One rename ends the trial: a partly deleted one could be neither kept nor rolled back.
end_trial() {
	rm -rf "$home/done"
	mv "$trial" "$home/done"
	sync
	rm -rf "$home/done"
}

# Activates the old files. The trial's interfaces are deleted first: bonds and VLANs would keep their
# new options.
restore_network() {
	grep -qxF systemd-networkd.service "$trial/active" ||
		systemctl stop systemd-networkd.socket systemd-networkd.service || :
	for link in $(cat "$trial/names" 2>/dev/null); do ip link delete "$link" 2>/dev/null || :; done
	# networkd leaves its address and routes on a port without a bond, and ifup would fail on them
	for port in $(cat "$trial/ports" 2>/dev/null); do ip -4 addr flush dev "$port" || :; done
	systemctl daemon-reload || :
	for unit in $(cat "$trial/active"); do systemctl restart "$unit" || :; done
	rm -f /run/homelab/networkd.* # these describe the last activation, and are wrong now
	systemctl --no-block try-restart homelab-pod-routes.service 2>/dev/null || :
	# the deploy stopped it before the change (operations/guard.py)
	! systemctl is-enabled -q keepalived.service 2>/dev/null ||
		systemctl restart keepalived.service || :
}

case "${1-}" in
begin)
	if [ -d "$trial" ]; then
		if systemctl is-active -q "$timer.timer" "$timer.service" homelab-network-apply.service; then
			echo "a change of this machine's network is on trial already; it ends within minutes" >&2
			exit 1
		fi
		"$me" back "left over by a run that was killed"
	fi
	take_lock
	mkdir -p "$home"
	rm -rf "$home/next"
	mkdir "$home/next"
	# networkd is not root, and must be able to read the folders that tar creates
	base64 -d | (umask 022 && tar -x -f - -C "$home/next")
	find "$home/next/new" -type f -printf '/%P\n' | while read -r file; do
		[ -f "$file" ] && [ ! -L "$file" ] && [ ! -w "$file" ] || continue
		echo "the deploy must replace $file, but root may not write it. If it is immutable: sudo chattr -i $file" >&2
		exit 1
	done || { rm -rf "$home/next"; exit 1; }
	existing=$(cd / && for root in $roots; do [ ! -e "$root" ] && [ ! -L "$root" ] || echo "$root"; done)
	# shellcheck disable=SC2086  # a list of words
	tar -C / -cpf "$home/next/old.tar" $existing
	for unit in $managers; do
		systemctl is-active -q "$unit" && echo "$unit" && continue
		# 3: inactive, 4: no such unit (systemctl(1), "Exit status")
		case $? in 3 | 4) continue ;; esac
		echo "systemd did not say whether $unit runs; the network was not changed. Run it again" >&2
		exit 1
	done >"$home/next/active"
	for unit in $managers; do
		# From the disk: a systemd that does not answer gives the same exit code as "disabled".
		! systemctl is-enabled -q --root=/ "$unit" 2>/dev/null || echo "$unit"
	done >"$home/next/enabled"
	: >"$home/next/before"
	echo "$2" >"$home/next/seconds"
	sync
	# From here on a restart restores the old files, and so does the timer unless `confirm` comes.
	mv "$home/next" "$trial"
	sync "$home"
	systemctl stop "$timer.timer" 2>/dev/null || :
	systemctl reset-failed "$timer.service" homelab-network-apply.service 2>/dev/null || :
	systemd-run --quiet --collect --unit="$timer" --on-active="$2" \
		--timer-property=AccuracySec=100ms "$me" back "not confirmed within $2 s"
	systemd-run --quiet --collect --no-block --unit=homelab-network-apply "$me" apply
	;;
apply)
	take_lock
	exec 8>&-
	end=$(($(cut -d. -f1 /proc/uptime) + $(cat "$trial/seconds") * 2 / 3))
	sleep 1 # the caller of `begin` must receive its exit code before the network changes
	run_probes before >/dev/null || :
	echo "installing the new files" >"$trial/state"
	install_files
	echo "activating the new network" >"$trial/state"
	# an activation that hangs has failed
	if ! output=$(timeout -k 5 60 sh "$trial/activate" 2>&1 </dev/null); then
		exec "$me" back "activation: $(echo "$output" | tail -n 1)"
	fi
	install_files # again: a DHCP client that stops rewrites resolv.conf (dhcpcd's 20-resolv.conf)
	# the last third of the time is left for the controller's login
	until failures=$(run_probes all); do
		echo "waiting: $(echo "$failures" | paste -sd';')" >"$trial/state.new"
		mv "$trial/state.new" "$trial/state"
		[ "$(cut -d. -f1 /proc/uptime)" -lt "$end" ] || exec "$me" back "$(echo "$failures" | head -n 1)"
		sleep 0.5
	done
	echo healthy >"$trial/state"
	;;
verdict)
	if [ ! -d "$trial" ]; then
		cat "$home/last"
	elif state=$(cat "$trial/state" 2>/dev/null) && [ "$state" = healthy ]; then
		echo healthy
	else
		echo "trial: ${state:-starting}"
	fi
	;;
confirm)
	take_lock
	[ "$(cat "$trial/state" 2>/dev/null)" = healthy ] || exec "$me" verdict
	sh "$trial/keep" || { echo "trial: waiting: systemd-networkd can't be enabled"; exit 0; }
	rm -rf "$home/saved.new"
	mkdir "$home/saved.new"
	cp "$trial/old.tar" "$trial/enabled" "$home/saved.new"
	rm -rf "$home/saved"
	mv "$home/saved.new" "$home/saved"
	record_verdict "confirmed $(date -Is)"
	end_trial # from here on neither a restart nor the timer rolls back
	systemctl stop "$timer.timer" 2>/dev/null || :
	cat "$home/last"
	;;
back)
	take_lock
	[ -d "$trial" ] || exit 0
	systemctl stop "$timer.timer" 2>/dev/null || :
	why="${2:-by hand}"
	case "$why" in
	# if the state is healthy, only the controller's login at the new address was missing
	"not confirmed"*) why="$why; its state: $("$me" verdict)" ;;
	esac
	echo "rolling back: $why" >"$trial/state"
	logger -t homelab-network "rolling back: $why" || :
	[ "$(systemctl show -p MainPID --value homelab-network-apply.service)" = $$ ] ||
		systemctl stop homelab-network-apply.service 2>/dev/null || :
	restore_files "$trial"
	exec 8>&- # daemons must not inherit it
	restore_network
	# If the gateway answered before the change, it must answer again, or the machine restarts.
	end=$(($(cut -d. -f1 /proc/uptime) + 60))
	grep -qxF "the gateway answers" "$trial/before" || end=0
	probe=$(grep -lxF "# always the gateway answers" "$trial"/probes/*) || end=0
	while [ "$end" -gt 0 ] && ! timeout 8 sh "$probe" >/dev/null 2>&1; do
		if [ "$(cut -d. -f1 /proc/uptime)" -ge "$end" ]; then
			record_verdict "rolled back $(date -Is): $why (and restarted: the gateway did not answer)"
			end_trial
			systemctl reboot
			exit 0
		fi
		sleep 1
	done
	take_lock
	record_verdict "rolled back $(date -Is): $why"
	end_trial
	;;
boot)
	[ -d "$trial" ] || exit 0
	restore_files "$trial"
	record_verdict "rolled back $(date -Is): the machine restarted during the trial"
	# systemd chose this boot's units before the old files were restored
	while read -r unit; do systemctl --no-block start "$unit" || :; done <"$trial/active"
	end_trial
	;;
saved)
	take_lock
	if [ -d "$trial" ]; then
		echo "a change is on trial; it is rolled back automatically, or now by: $0 back" >&2
		exit 1
	elif [ ! -f "$home/saved/old.tar" ] || [ ! -f "$home/saved/enabled" ]; then
		echo "nothing is saved in $home/saved; nothing was changed" >&2
		exit 1
	fi
	restore_files "$home/saved"
	record_verdict "rolled back $(date -Is): by hand, to the files from before the last change"
	cat "$home/last"
	;;
*)
	echo "usage: $0 begin SECONDS | apply | verdict | confirm | back WHY | boot | saved" >&2
	exit 2
	;;
esac
