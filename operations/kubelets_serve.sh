# shellcheck shell=sh
# Succeeds if the API server reaches the kubelet of each node in `names` (a,b), else prints the
# others. One curl asks for all: a kubectl for each node would pass a probe's time limit.
: "${api?}" "${names?}"
pki=/etc/kubernetes/pki
# Unlike the admin's, this certificate is in files. It has the right to nodes/proxy.
client=$pki/apiserver-kubelet-client
curl -s --parallel --no-progress-meter --max-time 5 --cacert $pki/ca.crt --cert $client.crt \
	--key $client.key -o /dev/null -w '%{http_code} %{url}\n' "$api/api/v1/nodes/{$names}/proxy/healthz" |
	awk -F/ -v names="$names" '/^200 / { good[$(NF - 2)] }
	END {
		n = split(names, all, ",")
		for (i = 1; i <= n; i++) if (!(all[i] in good)) bad = bad " " all[i]
		print bad ? bad : "all"
		exit bad != ""
	}'
