# Keycloak. Its admin pages are at http://localhost:8080 while this runs:
#   kubectl -n login port-forward service/keycloak 8080:80
# The first login is `admin` with the password of the database:
#   kubectl -n login get secret database-app -o go-template='{{.data.password | base64decode}}'
# Make an administrator of your own there, and delete this one.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keycloak
  namespace: login
spec:
  replicas: 2
  serviceName: keycloak
  selector:
    matchLabels: {app: keycloak}
  template:
    metadata:
      labels: {app: keycloak}
    spec:
      automountServiceAccountToken: false
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: keycloak}
      securityContext: {runAsNonRoot: true, runAsUser: 1000}
      initContainers:
        - name: protect
          image: ghcr.io/cloudnative-pg/postgresql:17.12-minimal-trixie
          command: [psql, --no-psqlrc, --set=ON_ERROR_STOP=1, --file=/protect/protect.sql]
          args: ["postgresql://keycloak@database-rw/keycloak?connect_timeout=10"]
          env:
            - name: PGPASSWORD
              valueFrom: {secretKeyRef: &password {name: database-app, key: password}}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: protect, mountPath: /protect}
      containers:
        - name: keycloak
          image: quay.io/keycloak/keycloak:26.8.2
          args: [start, --import-realm]  # a realm is imported once; then it is Keycloak's
          env:
            - {name: KC_HOSTNAME, value: "https://login.$(DOMAIN)"}
            - {name: KC_HOSTNAME_ADMIN, value: "http://localhost:8080"}
            - {name: KC_HTTP_ENABLED, value: "true"}  # the gateway has the certificate
            - {name: KC_PROXY_HEADERS, value: xforwarded}
            - {name: KC_HEALTH_ENABLED, value: "true"}
            - {name: KC_DB, value: postgres}
            - {name: KC_DB_URL, value: "jdbc:postgresql://database-rw/keycloak"}
            # Also limits each read from a dead database. With the default of 5 minutes, Keycloak
            # can hang for 10. Migrations have a limit of their own.
            # https://github.com/keycloak/keycloak/pull/47842
            - {name: KC_TRANSACTION_DEFAULT_TIMEOUT, value: 30s}
            - {name: KC_DB_USERNAME, value: keycloak}
            - name: KC_DB_PASSWORD
              valueFrom: {secretKeyRef: *password}
            - {name: KC_BOOTSTRAP_ADMIN_USERNAME, value: admin}
            - name: KC_BOOTSTRAP_ADMIN_PASSWORD
              valueFrom: {secretKeyRef: *password}
          resources:
            requests: {cpu: 100m, memory: 800Mi}
            limits: {memory: 1500Mi}
          ports:
            - {name: http, containerPort: 8080}
            - {name: health, containerPort: 9000}
          startupProbe:
            httpGet: {path: /health/started, port: health}
            failureThreshold: 90
          readinessProbe:
            httpGet: {path: /health/ready, port: health}
          livenessProbe:
            httpGet: {path: /health/live, port: health}
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: realm, mountPath: /opt/keycloak/data/import}
      volumes:
        - name: realm
          configMap: {name: realm}
        - name: protect
          configMap: {name: protect}
---
apiVersion: v1
kind: Service
metadata:
  name: keycloak
  namespace: login
spec:
  selector: {app: keycloak}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: keycloak
  namespace: login
spec:
  parentRefs: [{name: home, namespace: envoy-gateway-system, sectionName: https}]
  hostnames: ["login.$(DOMAIN)"]
  rules:
    # Neither /admin nor the realm master: https://www.keycloak.org/server/reverseproxy
    - matches:
        - path: {type: PathPrefix, value: /realms/home}
        - path: {type: PathPrefix, value: /resources}
      backendRefs: [{name: keycloak, port: 80}]
