# For each friend's cluster. All settings: helm show values vcluster --repo https://charts.loft.sh
vcluster:
  telemetry: {enabled: false}
  controlPlane:
    statefulSet:
      image:
        repository: loft-sh/vcluster-oss  # the chart's default is the commercial edition
      resources:
        requests: {cpu: 200m, memory: 512Mi, ephemeral-storage: 1Gi}
        limits: {cpu: "2", memory: 2Gi, ephemeral-storage: 2Gi}
    backingStore:
      etcd:
        deploy: {enabled: true}
    service:
      spec:
        type: LoadBalancer
        allocateLoadBalancerNodePorts: false  # only its own address answers
        ports: [{name: https, port: 443, targetPort: 8443, protocol: TCP}]
  experimental:
    # Otherwise the Service owns the friend's claims and the cluster's keys, and takes them along
    # when a commit deletes it.
    syncSettings: {setOwner: false}
  sync:
    toHost:  # with endpoints of their own, a friend's Services could lead to your applications
      endpoints: {enabled: false}
      endpointSlices: {enabled: false}
  rbac:
    role:  # it still watches its own, and would not start without this
      extraRules: [{apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}]
  policies:
    resourceQuota:  # for the friend's pods and the control plane together
      enabled: true
      annotations: &keep  # the limits stay as long as the namespace and its pods
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      quota:
        requests.cpu: 3
        requests.memory: 8Gi
        requests.ephemeral-storage: 10Gi
        limits.cpu: 12
        limits.memory: 12Gi
        limits.ephemeral-storage: 30Gi
        requests.storage: 25Gi  # local-path does not hold a volume to the size of its claim
        count/persistentvolumeclaims: 5  # one is etcd's
        # In Ceph, the volume of a deleted claim can keep its room outside of this quota.
        ceph-files.storageclass.storage.k8s.io/persistentvolumeclaims: 0
        ceph-block.storageclass.storage.k8s.io/persistentvolumeclaims: 0
        count/pods: 30
        count/services: 30
        services.loadbalancers: 2  # one is the API's
        services.nodeports: 0
    limitRange:  # for containers that name no limits
      enabled: true
      annotations: *keep
      default: {cpu: 500m, memory: 512Mi, ephemeral-storage: 1Gi}
      defaultRequest: {cpu: 50m, memory: 64Mi, ephemeral-storage: 64Mi}
      min: {cpu: 1m, memory: 1Mi, ephemeral-storage: 1Mi}  # a limit of 0 would be none
    networkPolicy:
      enabled: true
      annotations: *keep
      fallbackDns: ""  # the chart's default is Google's name server
      workload:
        ingress: [{}]  # from anywhere: a visitor from the LAN may come with a node's address
        publicEgress:
          except: [10.0.0.0/8, 100.64.0.0/10, 127.0.0.0/8, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16]
