# shellcheck shell=sh
# Makes this machine's etcd a voter, or fails with the reason after `seconds`. `ctl` is etcdctl with
# the other members' endpoints.
: "${ctl?}" "${address?}" "${seconds?}"
manifest=/etc/kubernetes/manifests/etcd.yaml
begin=$(date +%s)
end=$((begin + seconds)) rewritten=$begin
# Each question costs the other members two TLS handshakes, and can't succeed before etcd listens.
for _ in $(seq 25); do
	! ss -Hltn 'sport = :2380' | grep -q . || break
	sleep 0.2
done
while :; do
	entry=$($ctl member list | awk -F', ' -v u="https://$address:2380" '$4 == u')
	case "$entry" in *", started, "*", false") break ;; esac
	output=$($ctl member promote "${entry%%,*}" 2>&1) && break
	now=$(date +%s)
	if [ "$now" -ge "$end" ]; then
		echo "etcd on $address is not in sync after $seconds s: $output" >&2
		exit 1
	fi
	# kubelet may have rejected the pod or missed the file: a moved manifest is read again
	if [ $((now - rewritten)) -ge 30 ] && ! ss -Hltn 'sport = :2379' | grep -q .; then
		rewritten=$now
		mv $manifest /run/etcd.yaml
		sleep 2
		mv /run/etcd.yaml $manifest
	fi
	sleep 0.2
done
