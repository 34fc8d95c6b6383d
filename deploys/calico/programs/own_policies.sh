# shellcheck shell=sh
# Prints the policies that only Calico enforces, as NAMESPACE KIND/NAME. Fails without an answer.
: "${kubectl?}"
set -e
kinds=$($kubectl get customresourcedefinitions --ignore-not-found -o name \
	networkpolicies.crd.projectcalico.org globalnetworkpolicies.crd.projectcalico.org \
	clusternetworkpolicies.policy.networking.k8s.io)
for kind in $kinds; do
	$kubectl get "${kind#*/}" --all-namespaces \
		-o "jsonpath={range .items[*]}{.metadata.namespace} ${kind#*/}/{.metadata.name}{\"\\n\"}{end}"
done
