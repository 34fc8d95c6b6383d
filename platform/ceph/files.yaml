# A folder that pods on several machines can share (ReadWriteMany).
apiVersion: ceph.rook.io/v1
kind: CephFilesystem
metadata: {name: files, namespace: rook-ceph}
spec:
  preserveFilesystemOnDelete: true
  metadataPool:
    failureDomain: host
    replicated: {size: 3}
  dataPools:
    - name: data
      failureDomain: host
      replicated: {size: 3}
  metadataServer:
    activeCount: 1
    activeStandby: true
    priorityClassName: system-cluster-critical
    resources: {requests: {cpu: 100m, memory: 1Gi}}
    placement:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector: {matchLabels: {app: rook-ceph-mds}}
            topologyKey: kubernetes.io/hostname
---
apiVersion: ceph.rook.io/v1
kind: CephFilesystemSubVolumeGroup
metadata: {name: files-csi, namespace: rook-ceph}
spec: {name: csi, filesystemName: files}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: ceph-files}
provisioner: rook-ceph.cephfs.csi.ceph.com
reclaimPolicy: Retain  # the data outlasts its claim
allowVolumeExpansion: true
parameters:
  clusterID: rook-ceph
  fsName: files
  pool: files-data
  csi.storage.k8s.io/provisioner-secret-name: rook-csi-cephfs-provisioner
  csi.storage.k8s.io/provisioner-secret-namespace: rook-ceph
  csi.storage.k8s.io/controller-expand-secret-name: rook-csi-cephfs-provisioner
  csi.storage.k8s.io/controller-expand-secret-namespace: rook-ceph
  csi.storage.k8s.io/controller-publish-secret-name: rook-csi-cephfs-provisioner
  csi.storage.k8s.io/controller-publish-secret-namespace: rook-ceph
  csi.storage.k8s.io/node-stage-secret-name: rook-csi-cephfs-node
  csi.storage.k8s.io/node-stage-secret-namespace: rook-ceph
