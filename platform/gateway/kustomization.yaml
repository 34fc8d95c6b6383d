# The way in for all applications. To use another domain, replace home.internal in all files here.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - authority.yaml
  - gateway.yaml
  - names.yaml
  #- internet.yaml
patches:
  - path: addresses.yaml
