# shellcheck shell=sh disable=SC2086 # the parts are shell text, not variables
# Fragments for documents.py.
put_back() {
  for old in ${OLD}; do
    case " ${KEPT} " in *" ${old%.*} "*) continue ;; esac
    [ ! -e "$old" ] || [ -e "${old%.*}" ] || mv "$old" "${old%.*}"
  done
}
as_recorded() {
  differs() { echo "$1, which has a login, is not as declared"; exit 1; }
  for file in ${PATHS}; do
    now="$(sha256sum <"$file" | cut -c-64) $(stat -c '%a %U %G %n' "$file")"
    grep -qxF "$now" ${RECORD} || differs "$file"
  done 2>/dev/null
}
