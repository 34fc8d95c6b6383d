# shellcheck shell=sh
# Fragments for base.py.
has_sysctls() {
  for s in ${WANTED}; do now=$(sysctl -n "${s%%=*}"); \
    [ "$now" = "${s#*=}" ] || bad="$bad ${s%%=*} is $now;"; done; \
  echo "${bad:-as declared}"; [ -z "${bad:-}" ]
}
