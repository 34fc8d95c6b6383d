#!/bin/sh
# try       load the new rules, and roll them back unless `confirm` comes in time
# confirm   keep the new rules; fails if the trial is over and they were rolled back
# rollback  load the rules that were confirmed last, or delete the table if none ever were
# load      load the rules on trial, else the confirmed ones; if those are damaged, close the machine
# watch     load the rules again whenever one of them is missing
# proven    succeed if the rules on disk and in the kernel are the confirmed ones
: "${rules?}" "${closed?}" "${seconds?}" "${watch?}"
set -eu
proven=/var/lib/homelab/firewall.proven
loaded=/var/lib/homelab/firewall.loaded
confirmed=${rules%/*}/homelab.confirmed # exists since the first trial was confirmed
trial=homelab-firewall-trial
lock=/run/homelab-firewall
on_trial=$lock/on-trial # a reboot ends a trial

list_rules() { # without counters
	nft --stateless list table inet homelab 2>/dev/null
}
load_rules() { # FILE
	nft -f "$1" || return
	mkdir -p -m 0700 "${loaded%/*}"
	list_rules >"$loaded" || : # a full disk must not stop the firewall
}
is_rule_missing() { # rules that somebody has added do not matter
	[ ! -s "$loaded" ] || list_rules | grep -qvxFf - "$loaded"
}
was_confirmed() { # if not, the first deploy is under way, and must not close the machine
	[ -e "$proven" ] || [ -e "$confirmed" ]
}
load_confirmed() {
	was_confirmed || return 0
	touch "$confirmed" || :
	# nft accepts an empty file too, so this checks the kernel's table. Somebody may have flushed it
	# just then, which is no reason to close the machine.
	for _ in 1 2 3; do
		load_rules "$proven" || break
		! list_rules | grep -q 'policy drop' || return 0
	done
	echo "$proven is damaged or missing: only SSH and the site's machines are accepted;" \
		"run deploys/cluster.py" >&2
	load_rules "$closed"
}

# The watcher can take new rules for flushed ones. Its `load` must wait until they are on trial, or
# it would bring the old ones back, and `confirm` would not notice.
take_lock() {
	mkdir -p -m 0700 "$lock"
	exec 9<"$lock"
	flock 9
}
stop_trial() {
	systemctl stop "$trial.timer" 2>/dev/null || :
	systemctl reset-failed "$trial.timer" "$trial.service" 2>/dev/null || :
}

case "${1-}" in
try)
	take_lock
	stop_trial
	systemd-run --quiet --collect --unit="$trial" --on-active="$seconds" \
		--timer-property=AccuracySec=100ms "$0" rollback
	load_rules "$rules"
	touch "$on_trial"
	;;
confirm)
	take_lock
	if [ ! -e "$on_trial" ] || ! systemctl is-active --quiet "$trial.timer"; then
		echo "the trial of $seconds s is over: the old rules are back; run it again" >&2
		exit 1
	fi
	stop_trial
	mkdir -p -m 0700 "${proven%/*}"
	cp "$rules" "$proven.new"
	mv "$proven.new" "$proven"
	touch "$confirmed"
	rm "$on_trial"
	;;
rollback)
	take_lock
	rm -f "$on_trial"
	if was_confirmed; then
		load_confirmed
		cp "$proven" "$rules" || :
	else
		nft delete table inet homelab 2>/dev/null || :
		rm -f "$rules"
	fi
	logger -t homelab-firewall "rolled back: the new rules were not confirmed" || :
	;;
load)
	take_lock
	if [ -e "$on_trial" ] && load_rules "$rules"; then exit 0; fi
	load_confirmed
	;;
watch)
	while :; do
		if is_rule_missing; then "$0" load || :; fi
		sleep "$watch"
	done
	;;
proven)
	cmp -s "$rules" "$proven" || { echo "the rules on disk are not the proven ones"; exit 1; }
	! grep -q CLOSED "$loaded" || { echo "the proven rules could not be loaded"; exit 1; }
	list_rules | cmp -s - "$loaded" || { echo "the table was changed by hand"; exit 1; }
	;;
*)
	echo "usage: $0 try|confirm|rollback|load|watch|proven" >&2
	exit 2
	;;
esac
