apiVersion: apps/v1
kind: Deployment
metadata: {name: thanos-query}
spec:
  replicas: 2
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}  # two machines have no room for a third pod
  selector:
    matchLabels: {app: thanos-query}
  template:
    metadata:
      labels: {app: thanos-query}
    spec:
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: thanos-query}
      securityContext: {runAsNonRoot: true, runAsUser: 65534}
      containers:
        - name: query
          image: quay.io/thanos/thanos:v0.42.5
          args:
            - query
            - --endpoint.sd-config-file=/etc/thanos/endpoints.yaml
            - --query.replica-label=replica
            - --query.auto-downsampling
            - --store.response-timeout=10s  # then it answers without the dead machine
          resources:
            requests: {cpu: 10m, memory: 60Mi}
            limits: {memory: 1Gi}
          ports:
            - {name: http, containerPort: 10902}
            - {name: grpc, containerPort: 10901}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: settings, mountPath: /etc/thanos}
      volumes:
        - name: settings
          configMap: {name: thanos}
---
apiVersion: v1
kind: Service
metadata: {name: thanos}
spec:
  selector: {app: thanos-query}
  ports:
    - {name: http, port: 9090, targetPort: http}
---
apiVersion: v1
kind: Service
metadata: {name: thanos-stores}
spec:
  clusterIP: None
  selector: {thanos/store: "true"}
  ports:
    - {name: grpc, port: 10901}
