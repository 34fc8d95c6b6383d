# shellcheck shell=sh
# Fragments for layers.py.
others_work() {
	for address in ${OTHERS}; do
		[ "$(${CURL} "https://$address:${PORT}/readyz")" = 200 ] || {
			echo "the API server of $address is not ready, so nothing was interrupted" >&2
			exit 1
		}
	done
}
