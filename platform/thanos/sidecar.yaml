apiVersion: apps/v1
kind: StatefulSet
metadata: {name: prometheus}
spec:
  template:
    metadata:
      labels: {thanos/store: "true"}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "10902"}
    spec:
      containers:
        - name: prometheus  # it stays the first
        - name: thanos
          image: quay.io/thanos/thanos:v0.42.5
          args:
            - sidecar
            - --prometheus.url=http://127.0.0.1:9090
          resources:
            requests: {cpu: 10m, memory: 60Mi}
            limits: {memory: 1Gi}
          ports:
            - {name: grpc, containerPort: 10901}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
