# shellcheck shell=sh
# After apiserver_files.sh: ends an outdated API server, and kubelet starts it again. as_declared()
# waits for the new process, because the copy of the manifest is deleted.
: "${before?}"
outdated=$(find_outdated)
[ -z "$outdated" ] || { rm -f "$before/kube-apiserver.yaml"; end_api_server; }
