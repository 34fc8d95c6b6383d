# shellcheck shell=sh
# Ends as soon as all conditions hold; after `seconds` it fails and prints those that do not. gate.py
# puts the function `conditions` in front of this, which calls `ask` for each condition.
: "${gate?}" "${seconds?}"
ask() { # NAME PROBE LOOK NUDGE
	if [ -n "$is_nudging" ]; then
		[ "$4" != : ] || return 0
		has_nudge=yes
		(eval "$4") >/dev/null 2>&1
		return 0
	fi
	[ "${awaited:-$1}" = "$1" ] || return 0
	[ -z "$unmet" ] || [ -n "$is_last" ] || return 0
	value=$(timeout 10 sh -c "$2" 2>&1) || {
		unmet=${unmet:-$1}
		details="$details  not met: $1: ${value##*
}
    look: $3
"
	}
}
began=$(date +%s)
# Probes take CPU time from what the gate waits for. So a round ends at the first one that fails, and
# only that is repeated, unless a nudge must run. Only a round of all passes or fails the gate.
awaited='' has_nudge=''
while :; do
	unmet='' details='' is_last=''
	waited=$(($(date +%s) - began))
	[ "$waited" -lt "$seconds" ] || is_last=yes
	# On a slow machine, constant probes starve an API server until its startup probe kills it. So
	# the pause grows by a second for every 30 s of waiting. The clock may also be set back.
	pause=$((waited < 0 ? 0 : waited < 300 ? waited / 30 : 10))
	# Nudges come first: they take effect while the probes before theirs run.
	for is_nudging in yes ''; do conditions; done
	if [ -n "$awaited" ]; then
		if [ -n "$unmet" ] && [ -z "$is_last" ]; then sleep "$pause.2"; else awaited=''; fi
		continue
	fi
	[ -n "$details" ] || exit 0
	if [ -n "$is_last" ]; then
		printf 'health check "%s" on %s: not passed within %s s\n%s' "$gate" "$(hostname)" "$seconds" "$details" >&2
		exit 1
	fi
	[ -n "$has_nudge" ] || awaited=$unmet
	sleep "$pause.3"
done
