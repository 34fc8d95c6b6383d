#!/bin/sh
# Wipes this machine as a reset does, and needs no inventory. The owner may run it long after the
# reset, when the address belongs to a successor, so it refuses every machine without the mark.
: "${mark?}" "${reset?}"
if [ "$(id -u)" != 0 ]; then
	echo 'only root can wipe this machine: run the same command with sudo' >&2
	exit 1
fi
if [ ! -e "$mark" ]; then
	echo "no control plane has told $(hostname) that it was removed, so nothing was wiped." \
		'Is it a successor, or has it joined again? See: homelab status' >&2
	exit 1
fi
sh -c "$reset" && echo "$(hostname) is wiped; its volume folders stay"
