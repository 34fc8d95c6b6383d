# Every two hours the sidecars copy the data to a bucket, where it outlasts their volumes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - store.yaml
  - compactor.yaml
patches:
  - path: upload.yaml
    target: {kind: StatefulSet, name: prometheus}
configMapGenerator:
  - name: settings
    behavior: merge
    files: [thanos-alerts.yaml=alerts.yaml]
