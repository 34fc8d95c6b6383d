apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: prometheus
resources:
  - prometheus.yaml
  - kube-state-metrics.yaml
  - node-exporter.yaml
configMapGenerator:  # the name has a hash of the content, so a change restarts Prometheus
  - name: settings
    files: [settings.yaml, alerts.yaml]
components:
  #- ../alertmanager  # needs the Secret `receiver`
  #- ../thanos
  #- ../thanos/bucket  # needs the line above, and the Secret `bucket`
