# The gateway of the internet: HAProxy on the DMZ host forwards to its node ports. It leads only to
# applications whose HTTPRoute names it, too:
#   parentRefs:
#     - {name: home, namespace: envoy-gateway-system, sectionName: https}
#     - {name: internet, namespace: envoy-gateway-system, sectionName: https}
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: internet
  namespace: envoy-gateway-system
spec:
  gatewayClassName: home
  infrastructure:
    parametersRef: {group: gateway.envoyproxy.io, kind: EnvoyProxy, name: internet}
  listeners:
    - name: http
      protocol: HTTP
      port: 80
    - name: https
      protocol: HTTPS
      port: 443
      hostname: "*.$(DOMAIN)"
      tls:
        certificateRefs: [{name: home}]
      allowedRoutes:
        namespaces: {from: All}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: internet-to-https
  namespace: envoy-gateway-system
spec:
  parentRefs: [{name: internet, sectionName: http}]
  rules:
    - filters:
        - type: RequestRedirect
          requestRedirect: {scheme: https, statusCode: 301}
---
# HAProxy adds each client's address (PROXY protocol) if the inventory has proxy_protocol=True. Without
# it, this gateway refuses all connections, because any client could add a false address.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: ClientTrafficPolicy
metadata:
  name: internet
  namespace: envoy-gateway-system
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: internet}]
  proxyProtocol: {optional: false}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyProxy
metadata:
  name: internet
  namespace: envoy-gateway-system
spec:
  mergeType: StrategicMerge  # into the settings of the other gateway
  provider:
    type: Kubernetes
    kubernetes:
      envoyService:
        name: internet
        type: NodePort
        # With kube-proxy, a machine's port leads others only to its own Envoy, so that HAProxy's
        # checks find a dead one.
        externalTrafficPolicy: Local
        patch:
          type: StrategicMerge
          value:
            spec:
              ports:
                - {port: 80, nodePort: 30080}
                - {port: 443, nodePort: 30443}
