# shellcheck shell=sh disable=SC2086 # the parts are shell text, not variables
# Fragments that are explained where Python uses them. CTL is etcdctl with its endpoints.
is_leader() {
  ${CTL} endpoint status -w fields 2>/dev/null | awk '$1 == "\"MemberID\"" {me = "id" $3} \
    $1 == "\"Leader\"" {leader = "id" $3} END {exit !me || me != leader}'
}
next_leader() {
  members=$(${CTL} member list) && echo "$members" | \
    awk -F', ' -v u=${PEER} '$4 != u && $2 == "started" && $6 == "false" {print $1; exit}'
}
remove_learners() {
  members=$(${CTL} member list) # not in a pipe, which would hide its failure
  ids=$(echo "$members" | \
    awk -F', ' -v peers=' ${PEERS} ' 'index(peers, " " $4 " ") && $6 == "true" {print $1}')
  for id in $ids; do ${CTL} member remove "$id"; done
}
all_vote() {
  list=$(${CTL} member list); echo "$list" | awk -F', ' '$2 != "started" || $6 != "false" \
    {bad = bad " " $3 "(" $2 (($6 == "true") ? ", learner" : "") ")"} \
    END {print NR " members," (bad ? " not voting:" bad : " all vote"); exit !(${COUNTED} && !bad)}'
}
one_leader() {
  ${CTL} endpoint health --cluster >/dev/null 2>&1 || \
    { ${CTL} endpoint health --cluster 2>&1 | tail -n 1; exit 1; }; \
    ${CTL} endpoint status --cluster -w fields | awk '$1 == "\"Leader\"" {l[$3]} \
    END {n = 0; for (i in l) n++; print n " leaders"; exit n != 1}'
}
try_to_move_leader() {
  if ${IS_LEADER}; then
    # if this fails, the others elect a leader when this member is removed
    next=$(${NEXT_LEADER}) || :
    [ -z "$next" ] || ${OWN} move-leader "$next" || :
  fi
}
