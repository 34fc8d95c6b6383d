# shellcheck shell=sh
# Finds the processes of static pods by asking the runtime. The name of a process proves nothing:
# the machine sees those of all pods, and each can call itself etcd.

# "CONTAINER PID" for each running container of a static pod in kube-system. Fails if the runtime
# does not answer.
#
# kubelet sets a container's labels. A static pod's UID is a hash without dashes; the API server gives
# all other pods a UUID: https://github.com/kubernetes/kubernetes/blob/v1.36.4/pkg/kubelet/config/common.go
static_pods() (
	command -v crictl >/dev/null || exit 0 # then no pod ever ran here
	row='{{index .status.labels "io.kubernetes.pod.uid"}} {{.status.metadata.name}} {{.info.pid}}'
	for _ in 1 2; do # a container may be removed between the two questions
		ids=$(crictl --timeout 20s ps -q --label io.kubernetes.pod.namespace=kube-system) || exit 1
		[ -n "$ids" ] || exit 0
		# shellcheck disable=SC2086 # a list of words
		set -- $ids
		# The first one twice, because the template gets a list only for several containers.
		rows=$(crictl --timeout 20s inspect -o go-template \
			--template "{{range .}}$row{{println}}{{end}}" "$1" "$@") || continue
		echo "$rows" | awk '$1 ~ /^[0-9a-f]+$/ && $3 > 0 && !seen[$3]++ { print $2, $3 }'
		exit 0
	done
	exit 1
)

static_pod_pids() ( # CONTAINER…: prints nothing for one that does not run
	rows=$(static_pods) || exit 1
	echo "$rows" | while read -r container pid; do
		for wanted; do [ "$wanted" != "$container" ] || echo "$pid"; done
	done
)

end_static_pods() ( # CONTAINER…: kubelet starts them again
	pids=$(static_pod_pids "$@") || exit 1
	for pid in $pids; do kill "$pid" 2>/dev/null || :; done
)

# An API server closes its port at once, but then waits a minute for watches, which never end. Its own
# kubelet can't report meanwhile, so the node would become NotReady. Other requests get five seconds.
# https://github.com/kubernetes/apiserver/blob/v0.36.4/pkg/server/genericapiserver.go, ShutdownTimeout
end_api_server() (
	pids=$(static_pod_pids kube-apiserver) || exit 1
	for pid in $pids; do
		kill "$pid" 2>/dev/null || continue
		timeout 5 tail -s 0.1 --pid="$pid" -f /dev/null || kill -KILL "$pid" 2>/dev/null || :
	done
)
