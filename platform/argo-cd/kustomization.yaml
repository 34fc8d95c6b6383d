# Argo CD. The toolkit's deploy applies this folder once; from then on Argo CD itself does.
# To upgrade, read its notes (https://argo-cd.readthedocs.io/en/stable/operator-manual/upgrading/)
# and change the version in the URL.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: argocd
resources:
  - namespace.yaml
  - sops-plugin.yaml
  - https://raw.githubusercontent.com/argoproj/argo-cd/v3.6.6/manifests/install.yaml
images:
  # Valkey is Redis under its old licence (BSD); Redis 8 has others.
  - name: public.ecr.aws/docker/library/redis
    newName: docker.io/valkey/valkey
    newTag: 8.1.12
patches:
  # Dex connects Argo CD to login services that do not speak OpenID Connect.
  - target: {name: argocd-dex-server.*}
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: {name: any}
  # The pod of a StatefulSet never leaves a dead machine, and then nothing would be synced.
  - target: {kind: StatefulSet, name: argocd-application-controller}
    options: {allowKindChange: true}
    patch: |
      - {op: replace, path: /kind, value: Deployment}
      - {op: remove, path: /spec/serviceName}
      - {op: add, path: /spec/strategy, value: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}
  # With "Always", no pod could start while the registry is out of reach.
  - target: {kind: Deployment}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/imagePullPolicy, value: IfNotPresent}
  - path: sops-container.yaml
