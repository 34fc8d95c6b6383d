# shellcheck shell=sh
# Fragments for operations.py.
# shellcheck disable=SC2154 # the line before sets $values
if_fenced() {
  case " $values " in *" ${VALUE} "*) (
  ${UNFENCE}) 9>&- ;; esac
}
