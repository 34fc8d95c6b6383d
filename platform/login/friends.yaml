# The namespace of the group `friends` in Keycloak, and its limits. The group can change none of these objects.
apiVersion: v1
kind: Namespace
metadata:
  name: friends
  labels:
    pod-security.kubernetes.io/enforce: baseline  # no pod gets rights on its machine
    homelab/friends: "true"  # for rules.yaml and Prometheus; and an update of a machine deletes the pods here
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: friends-read
  namespace: friends
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "login:friends"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: friends-write
  namespace: friends
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: friend}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "login:friends"}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: friends
  namespace: friends
  annotations:  # the limits stay as long as the namespace and its pods
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  hard:
    requests.cpu: "2"
    limits.cpu: "8"
    limits.memory: 8Gi
    limits.ephemeral-storage: 20Gi
    # local-path does not hold a volume to the size of its claim. With "0" claims, no disk can be filled.
    persistentvolumeclaims: "4"
    requests.storage: 20Gi
    services.nodeports: "0"
    services.loadbalancers: "0"
    # each object takes room in etcd
    count/pods: "30"
    count/services: "20"
    count/configmaps: "50"
    count/secrets: "50"
    count/serviceaccounts: "20"
    count/deployments.apps: "20"
    count/replicasets.apps: "200"
    count/statefulsets.apps: "10"
    count/jobs.batch: "50"
    count/cronjobs.batch: "10"
    count/horizontalpodautoscalers.autoscaling: "10"
---
apiVersion: v1
kind: LimitRange  # for containers that name no limits
metadata:
  name: friends
  namespace: friends
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
spec:
  limits:
    - type: Container
      default: {cpu: 500m, memory: 512Mi, ephemeral-storage: 1Gi}
      defaultRequest: {cpu: 50m, memory: 64Mi, ephemeral-storage: 64Mi}
      min: {cpu: 1m, memory: 1Mi, ephemeral-storage: 1Mi}  # a limit of 0 would be none
---
# The pods reach each other, the cluster's name server and the internet: no other application, no
# machine, and nothing in your LAN.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: friends
  namespace: friends
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector:  # for an HTTPRoute that you add
            matchLabels: {kubernetes.io/metadata.name: envoy-gateway-system}
  egress:
    - to:
        - podSelector: {}
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16]
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kube-system}
          podSelector:
            matchLabels: {k8s-app: kube-dns}
      ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
