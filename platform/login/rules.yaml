# What a friend may do in a namespace like that of friends.yaml. Kubernetes' role `edit` would also allow
# NetworkPolicies, disruption budgets, and whatever the operators in the cluster add to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: friend}
rules:
  - apiGroups: [""]
    resources: [pods, services, configmaps, secrets, serviceaccounts, persistentvolumeclaims]
    verbs: &all [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [""]
    resources: [pods/exec, pods/attach, pods/portforward]
    verbs: [get, create]
  - apiGroups: [apps]
    resources: [deployments, deployments/scale, replicasets, statefulsets, statefulsets/scale]
    verbs: *all
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: *all
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: *all
---
# What neither a role nor a quota can say. Objects that are older than a rule can still be deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: friends}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods, services]}
  variables:
    - {name: spec, expression: dyn(object.spec)}
    - {name: newPod, expression: "request.kind.kind == 'Pod' && oldObject == null"}
  validations:
    # With an external IP, a Service gets the traffic of others to that address (CVE-2020-8554).
    - message: a friend's Service gets no node port, LoadBalancer or external IP; use kubectl port-forward
      expression: >-
        request.kind.kind != 'Service' || oldObject != null && object.spec == oldObject.spec ||
        variables.spec.type in ['ClusterIP', 'ExternalName'] && !has(variables.spec.externalIPs)
    - message: a friend's pod displaces no others; remove priorityClassName
      expression: "!variables.newPod || variables.spec.?priority.orValue(0) <= 0"
    # On a control plane, a volume could fill etcd's disk. Kubernetes adds these two to each pod.
    - message: a friend's pod stays off machines with a taint; remove its tolerations
      expression: >-
        request.kind.kind != 'Pod' || variables.spec.?tolerations.orValue([]).all(one,
        one.?key.orValue('') in ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'] ||
        oldObject != null && one in dyn(oldObject.spec).?tolerations.orValue([]))
    - message: an update of the machine would wait for this pod; set terminationGracePeriodSeconds to 60 or less
      expression: "!variables.newPod || variables.spec.terminationGracePeriodSeconds <= 60"
    - message: an update of the machine would wait for this pod; remove its finalizers
      expression: >-
        request.kind.kind != 'Pod' || object.metadata.?finalizers.orValue([]).all(one,
        one == 'batch.kubernetes.io/job-tracking' ||
        oldObject != null && one in oldObject.metadata.?finalizers.orValue([]))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: friends}
spec:
  policyName: friends
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {homelab/friends: "true"}
      matchExpressions: [{key: homelab/vcluster, operator: DoesNotExist}]  # it has rules of its own
