# Changes to Rook's settings for the CSI drivers, which make and mount the volumes.
apiVersion: csi.ceph.io/v1
kind: OperatorConfig
metadata: {name: ceph-csi-operator-config, namespace: rook-ceph}
spec:
  driverSpecDefaults:
    # No pod gets a volume while the leader is on a dead machine: by default for 137 s and more.
    leaderElection: {leaseDuration: 60, renewDeadline: 45, retryPeriod: 10}
    snapshotPolicy: none  # the starter has no controller for VolumeSnapshots
    controllerPlugin: {replicas: 2}
    nodePlugin:
      tolerations: [{operator: Exists}]  # the backup mounts the volumes on a control plane
