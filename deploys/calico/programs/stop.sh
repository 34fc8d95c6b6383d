# shellcheck shell=sh
pods=$(crictl pods -q --state ready --namespace '^kube-system$' --label k8s-app=calico-node)
for pod in $pods; do crictl --timeout 60s stopp "$pod" >/dev/null; done
