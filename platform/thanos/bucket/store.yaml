# Answers Query from the bucket.
apiVersion: apps/v1
kind: Deployment
metadata: {name: thanos-store}
spec:
  selector:
    matchLabels: {app: thanos-store}
  template:
    metadata:
      labels: {app: thanos-store, thanos/store: "true"}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "10902"}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: store
          image: quay.io/thanos/thanos:v0.42.5
          args:
            - store
            - --objstore.config-file=/etc/bucket/bucket.yaml
            - --data-dir=/data
            - --sync-block-duration=3m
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
