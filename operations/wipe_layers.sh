# shellcheck shell=sh
# Deletes the files of some layers, and stops their jobs. The machine's records list the files,
# because the inventory may declare other ones. A file that the owner has edited stays.
: "${applied?}" "${layers?}" "${stamps?}"
recorded() { # prints lines "SHA256 MODE OWNER GROUP PATH"
	for layer in $layers; do [ ! -e "$applied/$layer" ] || sed 1d "$applied/$layer"; done
}
timers=$(recorded | sed -n 's|.* /etc/systemd/system/\(.*\)\.timer$|\1|p')
recorded | while read -r digest _ _ _ path; do
	case $path in *.timer | *.service) rm -f /etc/systemd/system/*.wants/"${path##*/}" ;; esac
	if echo "$digest  $path" | sha256sum --status --check 2>/dev/null; then rm "$path"; fi
done
systemctl daemon-reload # first, so that a stopped job sends no notification
for name in $timers; do
	for verb in stop reset-failed; do systemctl $verb "$name.timer" "$name.service" 2>/dev/null || :; done
	rm -f "$stamps/$name".* # or drift reports an old run after the machine has joined again
done
for layer in $layers; do rm -f "$applied/$layer"; done
