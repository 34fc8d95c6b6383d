# shellcheck shell=sh disable=SC2004,SC2086 # the parts are shell text, not variables
# Fragments for guard.py, which explains them. Timers on the machines contain them too.
leave() {
  end=$(($(date +%s) + ${PATIENCE_S}))
  until reason=$( ${ALL_SOUND}
  ); do
    if [ "$(date +%s)" -lt "$end" ]; then sleep 2; continue; fi
    echo 'not every etcd member is healthy and votes, so nothing was interrupted:' \
      "$reason. For details run: etcdctl endpoint health --cluster" >&2
    exit 1
  done
}
move_leader() {
  if ${IS_LEADER}; then
    next=$(${NEXT_LEADER})
    [ -z "$next" ] || ${OWN} move-leader "$next"
  fi
}
stop_serving() {
  if ${IS_BALANCER}; then
    ${DISARM}
    systemd-run --quiet --collect --unit=${TIMER} --on-active=${ALONE_S} sh -c ${COME_BACK}
    # The others ask several times a second, and close the connections of its clients. These
    # connect again at once. Otherwise they would wait until the others notice the interruption.
    ${DISABLE}
    # A move of the VIP cuts all clients. It comes second, because keepalived takes a second to end:
    # in this order both cuts fall within about one of the others' checks.
    ${RESIGN}
    sleep 1
  fi
}
# Only if another one works: one line of the statistics is for the backend, the others for servers.
# shellcheck disable=SC2046 # a number
disable_server() {
  [ $(echo 'show stat' | ${HAPROXY} | grep -c '^api,.*,UP') -le 2 ] || \
    echo 'disable server ${BACKEND}/self' | ${HAPROXY} || :
}
serve_again() {
  if ${IS_BALANCER}; then
    ${SERVE}
    systemctl start keepalived
    ${DISARM}
  fi
}
