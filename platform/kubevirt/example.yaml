# Debian in a VM. ONLY /data IS KEPT: the system is new at each start.
apiVersion: v1
kind: Namespace
metadata:
  name: vms
---
apiVersion: v1
kind: PersistentVolumeClaim  # KubeVirt makes an empty disk in it
metadata:
  name: example
  namespace: vms
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata:
  name: example
  namespace: vms
  annotations:  # the operator defines this kind later
    argocd.argoproj.io/sync-options: SkipDryRunOnMissingResource=true
spec:
  runStrategy: Always  # also after a drain
  template:
    metadata:
      labels: {app: example}
    spec:
      terminationGracePeriodSeconds: 120  # to shut down; less than the inventory's timings.gate_s
      domain:
        memory: {guest: 1Gi}
        devices:
          disks:
            - {name: system, disk: {bus: virtio}}
            - {name: data, serial: data, disk: {bus: virtio}}
            - {name: settings, disk: {bus: virtio}}
          interfaces:
            - {name: pod, masquerade: {}}
      networks:
        - {name: pod, pod: {}}
      volumes:
        - name: system
          containerDisk:
            image: quay.io/containerdisks/debian:13
            imagePullPolicy: Always  # with Debian's updates; no start without the registry
        - name: data
          persistentVolumeClaim: {claimName: example}
        - name: settings
          cloudInitNoCloud:
            userData: |
              #cloud-config
              #ssh_authorized_keys: ["YOUR PUBLIC KEY"]  # for the user `debian`
              bootcmd:
                - set -e
                - /usr/lib/systemd/systemd-makefs ext4 /dev/disk/by-id/virtio-data  # only if it is blank
                - mount --mkdir /dev/disk/by-id/virtio-data /data
                - mkdir -p /data/www
                - date >>/data/www/boots.txt
                - systemd-run --no-block -p DynamicUser=yes python3 -m http.server -d /data/www 8080
---
apiVersion: v1
kind: Service
metadata:
  name: example
  namespace: vms
spec:
  type: LoadBalancer
  selector: {app: example}
  ports:
    - {name: http, port: 80, targetPort: 8080}
    - {name: ssh, port: 22}
