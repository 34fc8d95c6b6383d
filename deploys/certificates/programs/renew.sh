# shellcheck shell=sh
# Renews kubeadm's certificates on this control plane if one expires within `days`, and restarts its
# static pods behind the quorum guard. In another night it defragments etcd, behind the same guard.
# take_turn (turn.sh) allows one machine at a time.
: "${days?}" "${config?}" "${remember?}" "${before?}" "${leave?}" "${gate?}" "${back?}"
: "${no_retry?}" "${stamp?}" "${stamp_kubeconfig?}"
set -eu
pki=/etc/kubernetes/pki

# `--lock COMMAND…`: before its first change, the script starts again by this command, which holds a
# deploy's lock. That lock pauses fencing, so a check that finds nothing to do must not take it.
locked=
[ "${1:-}" != --lock ] || { shift; locked=$*; }
# shellcheck disable=SC2086 # a command and its arguments
take_lock() { [ -z "$locked" ] || exec $locked; }

expires_within() { # SECONDS: whether a certificate that kubeadm renews expires within them
	for f in "$pki"/apiserver*.crt "$pki"/front-proxy-client.crt "$pki"/etcd/[!c]*.crt; do
		openssl x509 -noout -checkend "$1" -in "$f" >/dev/null || return 0
	done
	for f in admin controller-manager scheduler; do
		sed -n 's/^ *client-certificate-data: //p' /etc/kubernetes/$f.conf | base64 -d |
			openssl x509 -noout -checkend "$1" >/dev/null || return 0
	done
	return 1
}

# A killed kubeadm or a power cut may have left half a file, and a person a certificate without a key
# usage. kubeadm can't renew such a file, but writes a missing one. The static pods must then restart,
# because they still use the certificate before it.
replace_damaged() {
	for name in apiserver apiserver-kubelet-client apiserver-etcd-client front-proxy-client \
		etcd/server etcd/peer etcd/healthcheck-client; do
		openssl x509 -noout -ext extendedKeyUsage -in "$pki/$name.crt" 2>/dev/null |
			grep -q 'Extended Key Usage' && continue
		take_lock
		[ -e "$unfinished" ] || echo guarded >"$unfinished"
		rm -f "$pki/$name.crt" "$pki/$name.key"
		kubeadm init phase certs "$(echo "$name" | tr / -)" --config "$config"
	done
	for name in admin controller-manager scheduler; do
		file=/etc/kubernetes/$name.conf # its last line is the key
		sed -n 's/^ *client-key-data: //p' "$file" | base64 -d | openssl pkey -noout 2>/dev/null && continue
		take_lock
		[ -e "$unfinished" ] || echo guarded >"$unfinished"
		rm -f "$file"
		kubeadm init phase kubeconfig "$name" --config "$config"
	done
}

restart_static_pods() {
	eval "$remember" # it also defines the functions of homelab/static_pods.sh
	rm -f "$before"/*.yaml # without the copies, the gate waits for new processes
	if [ "$mode" = guarded ]; then
		# Pods reach the API server without HAProxy. It leaves their Service when it ends, and needs
		# etcd for that.
		end_api_server
		end_static_pods etcd kube-controller-manager kube-scheduler
		return
	fi
	end_static_pods etcd
	# Without etcd's quorum an API server exits, and kubelet starts it again only after a pause.
	for _ in $(seq 60); do
		sleep 1
		! curl -s -m 2 http://127.0.0.1:2381/health | grep -q true || break
	done
	end_api_server
	end_static_pods kube-controller-manager kube-scheduler
}

# kubelet renews its own certificate, but not if that has expired.
renew_kubelet() {
	pem=/var/lib/kubelet/pki/kubelet-client
	if [ ! -s /etc/kubernetes/kubelet.conf ] ||
		! openssl x509 -noout -checkend 0 -in $pem-current.pem >/dev/null 2>&1; then
		take_lock
		rm -rf /etc/kubernetes/kubelet.conf $pem-*
		kubeadm init phase kubeconfig kubelet --config "$config"
		systemctl restart kubelet
	fi
	# kubelet does not start once a certificate that is embedded in kubelet.conf has expired
	# (LoadClientConfig in pkg/kubelet/certificate/bootstrap). The phase points the file to the
	# rotated one; if kubelet has not written that yet, the next night's run does it.
	grep -qs client-certificate-data /etc/kubernetes/kubelet.conf || return 0
	take_lock
	for _ in $(seq 30); do [ -e $pem-current.pem ] || sleep 1; done
	kubeadm init phase kubelet-finalize all --config "$config"
}

step_aside() {
	take_lock
	take_turn
	sh -c "$leave" || {
		end_turn # this machine can wait, but the other one may have to renew its certificates
		exit 1
	}
}

come_back() {
	sh -c "$gate"
	sh -c "$back"
	end_turn
}

# A run that was killed has left static pods with old certificates, so its work is repeated.
unfinished=/var/lib/homelab/renewal-unfinished
replace_damaged
if expires_within 0 || grep -qsx expired "$unfinished"; then
	take_lock
	mode=expired # no request to the API or to etcd succeeds, so there is nothing to guard
elif [ -e "$unfinished" ] || expires_within $((days * 86400)); then
	mode=guarded
	step_aside
else
	renew_kubelet
	echo "no certificate expires within $days days"
	is_fragmented || exit 0
	step_aside
	code=0
	defragment || code=$no_retry # another try would interrupt the member again
	come_back
	[ "$code" = 0 ] || echo "etcd is not defragmented; the next try is tomorrow" >&2
	exit "$code"
fi
[ -e "$stamp" ] || sh -c "$stamp_kubeconfig" || : # the controller's copy stays the old one
echo "$mode" >"$unfinished"
kubeadm certs renew all --config "$config" || {
	# The static pods go on with the certificates before it, so this machine can serve.
	[ "$mode" = expired ] || { sh -c "$back"; end_turn; }
	exit 1
}
restart_static_pods
renew_kubelet
rm "$unfinished" # before the gate: a machine that does not pass it gains nothing by more restarts
if [ "$mode" = guarded ]; then come_back; else sh -c "$gate"; fi
