# The default StorageClass: each volume is a folder on the machine where its first pod starts.
# THE DATA IS LOST WITH THAT MACHINE, and the pod can run on no other one. Use it for data that you
# can make again, or that the application itself copies to other machines.
# https://github.com/rancher/local-path-provisioner
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-path
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete  # by `teardown` below, which keeps the files
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: local-path
data:
  config.json: |
    {"nodePathMap": [{
      "node": "DEFAULT_PATH_FOR_NON_LISTED_NODES",
      "paths": ["/var/lib/local-path"]
    }]}
  setup: |
    #!/bin/sh
    set -eu
    mkdir -m 0777 -p "$VOL_DIR"
  teardown: |
    #!/bin/sh
    # The folder of a deleted claim moves to .deleted beside it, which only you empty.
    set -eu
    [ -d "$VOL_DIR" ] || exec rm -f "$VOL_DIR"
    if rmdir "$VOL_DIR" 2>/dev/null; then exit 0; fi
    deleted=${VOL_DIR%/*}/.deleted
    mkdir -m 0700 -p "$deleted"
    place=$deleted/${VOL_DIR##*/} number=0
    while [ -e "$place" ]; do
      number=$((number + 1))
      place=$deleted/${VOL_DIR##*/}.$number
    done
    mv "$VOL_DIR" "$place"
  helperPod.yaml: |
    apiVersion: v1
    kind: Pod
    metadata: {name: helper}
    spec:
      priorityClassName: system-node-critical
      tolerations:
        - {key: node.kubernetes.io/disk-pressure, operator: Exists, effect: NoSchedule}
      containers:
        - name: helper
          image: registry.k8s.io/e2e-test-images/busybox:1.36.1-1
          imagePullPolicy: IfNotPresent
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: local-path
spec:
  selector:
    matchLabels: {app: local-path}
  template:
    metadata:
      labels: {app: local-path}
    spec:
      serviceAccountName: local-path
      containers:
        - name: provisioner
          image: docker.io/rancher/local-path-provisioner:v0.0.37
          command: [local-path-provisioner, start, --config=/etc/config/config.json]
          args: [--configmap-name=local-path, --service-account-name=local-path]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: CONFIG_MOUNT_PATH, value: /etc/config/}
            - {name: HEALTH_PORT, value: "8080"}
          readinessProbe:
            httpGet: {path: /ready, port: 8080}
          livenessProbe:
            httpGet: {path: /health, port: 8080}
            initialDelaySeconds: 10
          volumeMounts:
            - {name: config, mountPath: /etc/config/}
      volumes:
        - name: config
          configMap: {name: local-path}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: local-path
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: local-path
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, create, patch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: local-path
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: local-path}
subjects:
  - {kind: ServiceAccount, name: local-path, namespace: storage}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: local-path
rules:
  - apiGroups: [""]
    resources: [nodes, persistentvolumeclaims, configmaps, pods, pods/log]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: local-path
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: local-path}
subjects:
  - {kind: ServiceAccount, name: local-path, namespace: storage}
