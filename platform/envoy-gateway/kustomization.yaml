# Envoy Gateway runs the gateways that are declared in the cluster. https://gateway.envoyproxy.io/docs/
# Its image, without Envoy's, which is in gateway/gateway.yaml:
#   image: docker.io/envoyproxy/gateway:v1.10.0
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - https://github.com/envoyproxy/gateway/releases/download/v1.10.0/install.yaml
patches:
  # It looks for its CRDs once, at its start, and ignores changes to the kinds that were not served yet.
  - target: {kind: Deployment, name: envoy-gateway}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: envoy-gateway
        annotations: {argocd.argoproj.io/sync-wave: "1"}
