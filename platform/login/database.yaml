# Keycloak's database, on two machines.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: database
  namespace: login
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
spec:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:17.12-minimal-trixie
  storage: {size: 5Gi}
  resources:
    requests: {cpu: 50m, memory: 200Mi}
  bootstrap:
    initdb: {database: keycloak, owner: keycloak}
