# HAProxy runs on each machine, so its clients there need no other machine than the primary's.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: haproxy}
spec:
  updateStrategy:
    rollingUpdate: {maxSurge: 100%, maxUnavailable: 0}
  selector:
    matchLabels: {app: haproxy}
  template:
    metadata:
      labels: {app: haproxy}
    spec:
      automountServiceAccountToken: false
      tolerations: [{operator: Exists}]
      securityContext: {runAsNonRoot: true, runAsUser: 99}
      containers:
        - name: haproxy
          image: docker.io/library/haproxy:3.0.31
          command: [haproxy, -W, -db, -f, /settings/haproxy.cfg]
          env:
            - name: PASSWORD
              valueFrom: {secretKeyRef: {name: password, key: password}}
          resources:
            requests: {cpu: 10m, memory: 50Mi}
            limits: {memory: 300Mi}
          readinessProbe:
            httpGet: {path: /, port: 8080}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: settings, mountPath: /settings}
      volumes:
        - name: settings
          configMap: {name: haproxy}
---
apiVersion: v1
kind: Service
metadata: {name: valkey}
spec:
  internalTrafficPolicy: Local
  selector: {app: haproxy}
  ports:
    - {name: valkey, port: 6379}
