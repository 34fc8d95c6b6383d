apiVersion: v1
kind: Namespace
metadata:
  name: "{{ .Release.Namespace }}"
  labels:
    pod-security.kubernetes.io/enforce: baseline  # no pod gets rights on its machine
    homelab/friends: "true"  # Prometheus ignores the pods here, and an update of a machine deletes them
    homelab/vcluster: "true"  # rules.yaml holds here, and not login/rules.yaml
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
