# https://rook.io/docs/rook/latest-release/CRDs/Cluster/ceph-cluster-crd/
apiVersion: ceph.rook.io/v1
kind: CephCluster
metadata: {name: rook-ceph, namespace: rook-ceph}
spec:
  cephVersion:
    image: quay.io/ceph/ceph:v20.2.4
  dataDirHostPath: /var/lib/rook
  storage:
    useAllNodes: true
    # The toolkit's deploy makes these links, for data_disks of the inventory.
    devicePathFilter: ^/dev/disk/for-ceph/
  # Not the pod network: no tunnel on 1 GbE, and a restart of Cilium stops no disk. It can't be changed later.
  network: {provider: host}
  cephConfig:
    global:
      mon_max_pg_per_osd: "500"  # with three disks, each has all of a dozen pools
      # A node that has lost a block volume to another one is refused for 30 days, not one hour.
      mon_osd_blocklist_default_expire: "2592000"
  mon: {count: 3}
  mgr: {count: 2}
  dashboard: {enabled: false}  # its port, 8443, is the API's on the control planes
  security:
    cephx:
      csi: {keyType: aes}  # the newer type needs Linux 7.0
  healthCheck:
    muteHealthWarning:  # of that type; they would never end
      AUTH_INSECURE_CLIENT_KEY_TYPE: {policy: mute}
      AUTH_INSECURE_KEYS_ALLOWED: {policy: mute}
      AUTH_INSECURE_KEYS_CREATABLE: {policy: mute}
  upgradeOSDRequiresHealthyPGs: true  # else Rook relies on `ok-to-stop`, which overlooks data in 20.2.4
  disruptionManagement: {managePodBudgets: true}  # also `kubectl drain` waits for Ceph
  priorityClassNames: {mon: system-node-critical, osd: system-node-critical, mgr: system-cluster-critical}
  resources:  # an OSD sizes its cache by its request; it needs at least 2Gi
    osd: {requests: {cpu: 200m, memory: 4Gi}}
    mon: {requests: {cpu: 100m, memory: 1Gi}}
    mgr: {requests: {cpu: 100m, memory: 512Mi}}
