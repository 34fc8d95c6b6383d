# Rook runs Ceph: volumes and buckets with copies on three machines. The CSI driver for block
# volumes is untested: see docs/project/testing.md of the toolkit.
# Upgrade Rook by one minor version at a time, and read
# https://rook.io/docs/rook/latest-release/Upgrade/rook-upgrade/ first.
# The images of its manifests:
#   image: docker.io/rook/ceph:v1.20.6
#   image: quay.io/cephcsi/ceph-csi-operator:v1.0.4
#   image: quay.io/cephcsi/cephcsi:v3.17.0
#   image: registry.k8s.io/sig-storage/csi-attacher:v4.12.0
#   image: registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.17.0
#   image: registry.k8s.io/sig-storage/csi-provisioner:v6.2.0
#   image: registry.k8s.io/sig-storage/csi-resizer:v2.1.0
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/crds.yaml
  - https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/common.yaml
  - https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/csi-operator.yaml
  - https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/operator.yaml
  # The pod with the program `ceph`. The toolkit asks it before it interrupts a machine.
  - https://raw.githubusercontent.com/rook/rook/v1.20.6/deploy/examples/toolbox.yaml
  - cluster.yaml
  - block.yaml
  - files.yaml
  - buckets.yaml
replacements:
  - source: {kind: CephCluster, fieldPath: spec.cephVersion.image}
    targets:
      - select: {kind: Deployment, name: rook-ceph-tools}
        fieldPaths: [spec.template.spec.containers.0.image]
patches:
  - path: drivers.yaml
  # No commit deletes these, even without the toolkit's admission policy.
  - target: {kind: "Ceph.+|Namespace|CustomResourceDefinition"}
    patch: |
      apiVersion: v1
      kind: Any
      metadata:
        name: any
        annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
