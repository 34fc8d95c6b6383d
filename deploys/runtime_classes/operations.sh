# shellcheck shell=sh disable=SC2086 # the parts are shell text, not variables
# Fragments for operations.py.
# shellcheck disable=SC2329 # `again` calls it
prune() {
  [ -e ${LIST} ] || exit 0
  request() { ${KUBECTL} delete --ignore-not-found "runtimeclass/$class"; }
  for class in $(sed '/^#/d' ${LIST}); do
    case " ${KEEP} " in *" $class "*) ;; *) again request ;; esac
  done
}
