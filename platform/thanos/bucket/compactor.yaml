# Merges the bucket's blocks, and deletes old ones. Two of them would damage the data, so this is a
# StatefulSet, whose pod is not replaced while it may still run. https://thanos.io/tip/components/compact.md/
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: thanos-compactor}
spec:
  replicas: 1
  selector:
    matchLabels: {app: thanos-compactor}
  template:
    metadata:
      labels: {app: thanos-compactor}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "10902"}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: compactor
          image: quay.io/thanos/thanos:v0.42.5
          args:
            - compact
            - --objstore.config-file=/etc/bucket/bucket.yaml
            - --data-dir=/data
            - --wait
            # Keep them equal: a graph of a short time reads only the raw values.
            - --retention.resolution-raw=2y
            - --retention.resolution-5m=2y
            - --retention.resolution-1h=2y
          resources:
            requests: {cpu: 10m, memory: 200Mi}
            limits: {memory: 2Gi}
          ports:
            - {name: http, containerPort: 10902}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: bucket, mountPath: /etc/bucket}
            - {name: data, mountPath: /data}
      volumes:
        - name: bucket
          secret: {secretName: bucket}
        - name: data  # only copies of the bucket's files
          emptyDir: {}
