# Both get each alert, and tell each other what they have sent and what you have silenced.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: alertmanager}
spec:
  replicas: 2
  serviceName: alertmanager
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: alertmanager}
  template:
    metadata:
      labels: {app: alertmanager}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9093"}
    spec:
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: alertmanager}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: alertmanager
          image: quay.io/prometheus/alertmanager:v0.35.0
          args:
            - --config.file=/etc/alertmanager/settings.yaml
            - --storage.path=/alertmanager
            - --cluster.listen-address=$(ADDRESS):9094
            - --cluster.peer=alertmanager-0.alertmanager:9094
            - --cluster.peer=alertmanager-1.alertmanager:9094
            - --cluster.reconnect-timeout=5m  # a new pod has another address
          env:
            - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          resources:
            requests: {cpu: 10m, memory: 50Mi}
            limits: {memory: 200Mi}
          ports:
            - {name: http, containerPort: 9093}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: settings, mountPath: /etc/alertmanager}
            - {name: receiver, mountPath: /etc/receiver}
            - {name: data, mountPath: /alertmanager}
      volumes:
        - name: settings
          configMap: {name: alertmanager}
        - name: receiver
          secret:
            secretName: receiver
            items: [{key: secret, path: secret}]
        - name: data
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata: {name: alertmanager}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: alertmanager}
  ports:
    - {name: http, port: 9093}
---
# It has no login, so no other application may add or silence alerts.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: alertmanager}
spec:
  podSelector:
    matchLabels: {app: alertmanager}
  ingress:
    - from: [{podSelector: {}}]
