# What Prometheus measures. https://prometheus.io/docs/prometheus/latest/configuration/configuration/
global:
  scrape_interval: 30s
  evaluation_interval: 30s
  external_labels:  # for Thanos and Alertmanager. Each of your clusters needs another name
    cluster: home
    replica: ${POD}
rule_files: [/etc/prometheus/*alerts.yaml]
alerting:
  alert_relabel_configs: [{regex: replica, action: labeldrop}]
  alertmanagers:  # none, until you switch it on
    - kubernetes_sd_configs:
        - role: pod
          namespaces: {names: [prometheus]}
          selectors: [{role: pod, label: app=alertmanager}]
scrape_configs:
  - job_name: kubelets
    scheme: https
    authorization: &token {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
    tls_config: &authority {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
    kubernetes_sd_configs: [{role: node}]
    relabel_configs: &node [{source_labels: [__meta_kubernetes_node_name], target_label: node}]
  # traffic and errors of each machine's ports; cAdvisor reports them for the root cgroup
  - job_name: ports
    scheme: https
    metrics_path: /metrics/cadvisor
    authorization: *token
    tls_config: *authority
    kubernetes_sd_configs: [{role: node}]
    relabel_configs: *node
    metric_relabel_configs:
      - {source_labels: [__name__, id], regex: "container_network_.+;/", action: keep}
      - {source_labels: [interface], regex: lxc.*, action: drop}  # Cilium's, one for each pod
  - job_name: api-servers
    scheme: https
    authorization: *token
    tls_config: *authority
    kubernetes_sd_configs:
      - role: endpointslice
        namespaces: {names: [default]}
    relabel_configs:
      - {source_labels: [__meta_kubernetes_service_name], regex: kubernetes, action: keep}
  - job_name: argo-cd
    kubernetes_sd_configs:
      - role: endpointslice
        namespaces: {names: [argocd]}
    relabel_configs:
      - {source_labels: [__meta_kubernetes_service_name], regex: argocd-metrics, action: keep}
  # every pod with the annotation prometheus.io/scrape: "true"
  - job_name: pods
    kubernetes_sd_configs: [{role: pod, attach_metadata: {namespace: true}}]
    relabel_configs:
      # but no friend's: their NetworkPolicy keeps Prometheus out, so each would raise the alert NoMetrics
      - {source_labels: [__meta_kubernetes_namespace_label_homelab_friends], regex: "true", action: drop}
      - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true", action: keep}
      - {source_labels: [__meta_kubernetes_pod_phase], regex: Succeeded|Failed, action: drop}
      - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: (.+);(\d+)
        replacement: $1:$2
        target_label: __address__
      - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__}
      - {source_labels: [__meta_kubernetes_pod_node_name], target_label: node}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
    metric_relabel_configs:  # kube-state-metrics reports on other pods: use their names, not its own
      - {source_labels: [exported_namespace], regex: (.+), target_label: namespace}
      - {source_labels: [exported_pod], regex: (.+), target_label: pod}
      - {source_labels: [exported_node], regex: (.+), target_label: node}
      - {regex: exported_(namespace|pod|node), action: labeldrop}
