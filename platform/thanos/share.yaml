# Whoever may connect reads all measurements, without a login and without TLS.
apiVersion: v1
kind: Service
metadata: {name: thanos-share}
spec:
  type: LoadBalancer
  allocateLoadBalancerNodePorts: false  # the ranges below would not hold for a node port
  loadBalancerSourceRanges:
    - 192.0.2.1/32  # write each machine of the other cluster here
  selector: {app: thanos-query}
  ports:
    - {name: grpc, port: 10901}
