# What runs in the cluster: one line for each application. To remove one, delete its line.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - argo-cd/application.yaml
  - secrets/application.yaml
  - storage/application.yaml
  - cert-manager/application.yaml
  - envoy-gateway/application.yaml
  - gateway/application.yaml
  - metrics/application.yaml
  - prometheus/application.yaml
  - example/application.yaml
  #- ceph/application.yaml  # needs data_disks in the inventory; the CSI driver for block volumes was not run
  #- valkey/application.yaml
  #- cloudnative-pg/application.yaml
  #- login/application.yaml
  #- vcluster/application.yaml  # a cluster for a friend
  #- kubevirt/application.yaml  # virtual machines
  #- cloudflared/application.yaml  # Cloudflare Tunnel; not run
  #- tailscale/application.yaml  # not run
  #- external-dns/application.yaml  # not run with Cloudflare
  #- grafana/application.yaml  # AGPL; not run
  #- pyroscope/application.yaml  # AGPL; not run
  #- k6/application.yaml  # AGPL; not run
