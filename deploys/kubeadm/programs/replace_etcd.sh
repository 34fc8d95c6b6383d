# shellcheck shell=sh
# While kubelet replaces etcd, this machine's API server does not answer, and a kubelet that asks it
# needs three minutes to start the new etcd. So it asks the control plane endpoint meanwhile.
: "${before?}" "${kept?}" "${own?}" "${ask_endpoint?}" "${ask_own?}" "${etcd_runs?}" "${api_runs?}"
: "${etcdctl?}" "${certificates?}" "${kubectl?}" "${seconds?}"
manifest=/etc/kubernetes/manifests/etcd.yaml
join_again="Look at its log. If you find no cause, let this machine join again, with an empty etcd: docs/troubleshooting.md"

prepare_kubelet() { # after the new manifests, before kubelet restarts
	cmp -s "$before/etcd.yaml" $manifest || eval "$ask_endpoint"
}

# kubelet.conf shows whether this step is due, because an earlier run may have been killed before it.
return_kubelet() {
	! grep -q " https://$own\$" /etc/kubernetes/kubelet.conf || return 0
	failure=
	within "$seconds" etcd_works || failure=$(put_etcd_back)
	within 120 api_works || : # the gate reports why
	eval "$ask_own"
	systemctl restart kubelet
	[ -z "$failure" ] || { echo "$failure" >&2; exit 1; }
}

within() { # SECONDS FUNCTION
	end=$(($(date +%s) + $1))
	until "$2"; do
		[ "$(date +%s)" -lt $end ] || return 1
		sleep 1
	done
}
etcd_works() { sh -c "$etcd_runs" >/dev/null && $etcdctl endpoint health >/dev/null 2>&1; }
api_works() { sh -c "$api_runs" >/dev/null && api_is_ready; }
api_is_ready() { [ "$(curl -sk --max-time 2 "https://$own/readyz")" = ok ]; }

# etcd keeps its present data. Its old version can read them until all members have the new minor
# version, which then becomes the cluster's: https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/#rollback
put_etcd_back() { # prints what has happened
	cat /var/log/pods/kube-system_etcd-*/etcd/*.log 2>/dev/null | tail -n 5 # kubelet deletes it
	old=$(minor_version "$kept") cluster=$(cluster_version)
	if [ "$old" != "$(minor_version $manifest)" ] && [ "$old" != "$cluster" ]; then
		echo "etcd does not start, and its version ${old:-from before} can't read the data any more:" \
			"the cluster's version is ${cluster:-unknown}. $join_again"
		return
	fi
	cp -p "$kept" "${manifest%/*}/.etcd" # kubelet ignores hidden files
	mv -f "${manifest%/*}/.etcd" $manifest
	if within "$seconds" etcd_works; then
		echo "etcd did not start with its new manifest. It runs with the old one again, and has its data." \
			"Remove the cause, then run the same command again"
	else
		echo "etcd did not start with its new manifest, nor with the old one, which it has again." \
			"$join_again"
	fi
}
minor_version() { sed -n 's/^ *image: .*etcd:v*\([0-9]*\.[0-9]*\).*/\1/p' "$1"; }
cluster_version() { # all members agree on it
	addresses=$($kubectl -n kube-system get pods -l component=etcd -o 'jsonpath={.items[*].status.hostIP}') ||
		return 0
	for address in $addresses; do
		# shellcheck disable=SC2086 # a list of words
		curl -s --max-time 5 $certificates "https://$address:2379/version" |
			sed -n 's/.*"etcdcluster":"\([0-9]*\.[0-9]*\).*/\1/p'
	done | sort -V | tail -n 1
}
