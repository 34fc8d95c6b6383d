# QEMU emulates the processor of ALL VMs, also on machines that have KVM.
apiVersion: kubevirt.io/v1
kind: KubeVirt
metadata:
  name: kubevirt
  namespace: kubevirt
spec:
  configuration:
    developerConfiguration: {useEmulation: true}
  customizeComponents:
    patches:  # /dev/kvm may exist and not work, so the nodes' labels must describe the emulator
      - resourceType: DaemonSet
        resourceName: virt-handler
        type: strategic
        patch: >-
          {"spec": {"template": {"spec": {"initContainers": [
          {"name": "virt-launcher", "env": [{"name": "PREFERRED_VIRTTYPE", "value": "qemu"}]}]}}}}
