# shellcheck shell=sh disable=SC2086
# Deletes the pods in $namespaces. A quota lets no new pods start, whoever wants them: a controller, or
# Argo CD.
: "${kubectl?}" "${namespaces?}"
set_quota() { # a function, so that each try gets the input
	$kubectl apply -f - <<-END >/dev/null
		{"apiVersion": "v1", "kind": "ResourceQuota",
		 "metadata": {"name": "homelab-restore", "namespace": "$namespace"},
		 "spec": {"hard": {"pods": "0"}}}
	END
}
for namespace in $namespaces; do
	again set_quota
	# it has no effect before the controller manager has seen it
	$kubectl -n "$namespace" wait resourcequota/homelab-restore --timeout=60s \
		--for=jsonpath='{.status.hard.pods}'=0 >/dev/null
	$kubectl -n "$namespace" delete pods --all --timeout=300s >/dev/null || {
		echo "the pods of $namespace do not end. Look at them: sudo $kubectl -n $namespace get pods" >&2
		exit 1
	}
done
