#!/bin/bash
# keepalived's check of HAProxy. Bash opens /dev/tcp itself, so a passed check starts no process.
# 200: HAProxy serves its clients; 503: it runs, but has no API server; 206: it has one, but it would
# be the DMZ host and can't reach the ingress, e.g. because its pod network is starting.
: "${port?}" "${api_port?}" "${peers?}" "${seconds?}" "${release?}"
exec 2>/dev/null
trap '[ $? = 0 ] || { "$release" check-failed >/dev/null 3>&- & }' EXIT
exec 3<>"/dev/tcp/127.0.0.1/$port" || exit 1
printf 'GET /alive HTTP/1.0\r\n\r\n' >&3
read -r -t "$seconds" -u 3 _ status _ || exit 1
case $status in
200) exit 0 ;;
206) question='visitors?' ;;
503) question='serves?' ;;
*) exit 1 ;;
esac

# Give up the VIP only if another balancer has what this one lacks. A dead one does not answer in time.
has_backend() {
	# shellcheck disable=SC2016 # the inner bash reads its own arguments
	timeout "$seconds" bash -c \
		'exec 3<>"/dev/tcp/$1/$2" && echo "$3" >&3 && read -r answer <&3 && [[ $answer == up ]]' \
		has_backend "$1" "$api_port" "$question"
}
queries=()
for peer in $peers; do
	has_backend "$peer" &
	queries+=($!)
done
for query in "${queries[@]}"; do
	! wait "$query" || exit 1
done
exit 0
