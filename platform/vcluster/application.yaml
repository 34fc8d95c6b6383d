# One friend's cluster. For another friend, copy this file, and change both `vcluster-friend`.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: vcluster-friend
  namespace: argocd
  annotations:  # the defaults that the API server adds are no differences
    argocd.argoproj.io/compare-options: ServerSideDiff=true
  labels: {homelab/repository: this}  # the root Application adds the repository's URL and revision
spec:
  project: default
  source:
    path: vcluster
    helm:
      releaseName: vcluster  # with another name, or in another namespace, the cluster begins empty
      #valuesObject:  # what differs from values.yaml for this friend
      #  vcluster: {controlPlane: {service: {annotations: {lbipam.cilium.io/ips: 192.168.10.220}}}}
  destination: {server: https://kubernetes.default.svc, namespace: vcluster-friend}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [ServerSideApply=true]
    retry: {limit: -1, refresh: true}  # it may need what another application brings
