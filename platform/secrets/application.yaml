# The Secrets in this folder, NAME.sops.yaml, each encrypted by SOPS.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: secrets
  namespace: argocd
  labels: {homelab/repository: this}  # the root Application adds the repository's URL and revision
spec:
  project: default
  source: {path: secrets, plugin: {name: sops}}
  destination: {server: https://kubernetes.default.svc, namespace: default}
  syncPolicy:
    automated: {selfHeal: true}  # no prune: a Secret outlasts its file
    retry: {limit: -1, refresh: true}  # it may need what another application brings
