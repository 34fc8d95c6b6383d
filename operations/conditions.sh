# shellcheck shell=sh disable=SC2086 # the parts are shell text, not variables
# Fragments for conditions.py.
manifests_exist() {
  for f in ${MANIFESTS}; do [ -e $f ] || { echo $f is missing; exit 1; }; done; echo none
}
restore_manifests() {
  for f in ${MANIFESTS}; do [ -e $f ] || cp -p ${KEPT}$f $f; done
}
