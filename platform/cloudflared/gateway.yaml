# The gateway behind the tunnel. It leads only to applications whose HTTPRoute names it:
#   parentRefs: [{name: tunnel, namespace: envoy-gateway-system}]
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: tunnel
  namespace: envoy-gateway-system
  annotations:  # for external-dns: write the ID that `cloudflared tunnel create` has printed
    external-dns.kubernetes.io/target: TUNNEL-ID.cfargotunnel.com
spec:
  gatewayClassName: home
  infrastructure:
    parametersRef: {group: gateway.envoyproxy.io, kind: EnvoyProxy, name: tunnel}
  listeners:
    - name: http  # TLS ends at Cloudflare
      protocol: HTTP
      port: 8080
      allowedRoutes:
        namespaces: {from: All}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyProxy
metadata:
  name: tunnel
  namespace: envoy-gateway-system
spec:
  mergeType: StrategicMerge  # into the settings of the gateway `home`
  provider:
    type: Kubernetes
    kubernetes:
      envoyService: {name: tunnel, type: ClusterIP}
---
# Cloudflare appends the client's address to X-Forwarded-For, and sets X-Forwarded-Proto.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: ClientTrafficPolicy
metadata:
  name: tunnel
  namespace: envoy-gateway-system
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: tunnel}]
  clientIPDetection:
    xForwardedFor: {numTrustedHops: 1}
---
# Any other pod could forge these headers, and would bypass Cloudflare's access rules.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tunnel
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels: {gateway.envoyproxy.io/owning-gateway-name: tunnel}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: cloudflared}
      ports: [{protocol: TCP, port: 8080}]
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: prometheus}
      ports: [{protocol: TCP, port: 19001}]
---
# As `dead-pods` in ../gateway/gateway.yaml.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: tunnel
  namespace: envoy-gateway-system
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: tunnel}]
  timeout:
    tcp: {connectTimeout: 250ms}
  tcpKeepalive: {idleTime: 2s, interval: 1s, probes: 5}
  retry:
    numRetries: 5
    retryOn: {triggers: [connect-failure]}
