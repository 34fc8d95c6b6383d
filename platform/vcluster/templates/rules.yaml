# What a quota can't say. Your API server checks it, because the friend is the admin of theirs.
# vCluster itself takes priorities and finalizers off the pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "{{ .Release.Namespace }}"
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods, pods/status, services]}
  variables:
    - {name: spec, expression: dyn(object.spec)}
    - {name: newPod, expression: "request.kind.kind == 'Pod' && oldObject == null"}
  validations:
    # With an external IP, a Service gets the traffic of others to that address (CVE-2020-8554).
    - message: a friend's Service gets no external IP; use the type LoadBalancer
      expression: "request.kind.kind != 'Service' || !has(variables.spec.externalIPs)"
    # On a control plane, a volume could fill etcd's disk. Kubernetes adds these two to each pod.
    - message: a friend's pod stays off machines with a taint; remove its tolerations, and use no DaemonSet
      expression: >-
        request.kind.kind != 'Pod' || variables.spec.?tolerations.orValue([]).all(one,
        one.?key.orValue('') in ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'])
    - message: the scheduler chooses the machine of a friend's pod; remove nodeName
      expression: "!variables.newPod || !has(variables.spec.nodeName)"
    - message: an update of the machine would wait for this pod; set terminationGracePeriodSeconds to 60 or less
      expression: "!variables.newPod || variables.spec.terminationGracePeriodSeconds <= 60"
    # The chart's NetworkPolicy lets a pod with this label reach port 443 of any address.
    - message: the label app=vcluster-snapshot is vCluster's own; choose another
      expression: >-
        object.metadata.?labels[?'app'].orValue('') != 'vcluster-snapshot' ||
        !('vcluster.loft.sh/managed-by' in object.metadata.labels)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "{{ .Release.Namespace }}"
  annotations: {argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
spec:
  policyName: "{{ .Release.Namespace }}"
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "{{ .Release.Namespace }}"}
