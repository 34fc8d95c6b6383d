apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: kubevirt
  namespace: argocd
  labels: {homelab/repository: this}  # the root Application adds the repository's URL and revision
spec:
  project: default
  source: {path: kubevirt}
  destination: {server: https://kubernetes.default.svc, namespace: kubevirt}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [ServerSideApply=true]
    retry: {limit: -1, refresh: true}  # it may need what another application brings
