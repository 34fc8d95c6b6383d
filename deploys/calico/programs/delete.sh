# shellcheck shell=sh
# Deletes Calico's objects. Its pods go first, so that they make no new ones.
: "${kubectl?}" "${label?}"
# shellcheck disable=SC2086 # a command line
request() { again $kubectl "$@" >/dev/null; }
request -n kube-system delete daemonsets,deployments -l "$label=calico" --cascade=foreground
request -n kube-system delete poddisruptionbudgets,configmaps,serviceaccounts -l "$label=calico"
request delete clusterrolebindings,clusterroles,customresourcedefinitions -l "$label=calico"
request annotate nodes --all projectcalico.org/IPv4Address- projectcalico.org/Interfaces- \
	projectcalico.org/IPv4VXLANTunnelAddr-
