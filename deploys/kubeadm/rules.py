"""Severity, reason and fix for each of this subject's findings."""

from __future__ import annotations

from homelab.drift.rule import (
    CLUSTER,
    IN_SYSTEM,
    KUBEADM,
    C,
    H,
    Kind,
    L,
    M,
    Rule,
)

ETCDCTL = ("cd /etc/kubernetes/pki/etcd; etcdctl --cacert=ca.crt --cert=server.crt "
           "--key=server.key")  # fmt: skip
# Without the compaction, the old revisions still need the space.
CLEAR_ALARM = ("cd /etc/kubernetes/pki/etcd; e() {{ etcdctl --cacert=ca.crt --cert=server.crt "
               "--key=server.key $*; }}; e compact $(e endpoint status -w fields | "
               "sed -n 's/^\"Revision\" : //p'); e defrag --cluster; e alarm disarm")  # fmt: skip
RESTART_KUBELET = "on {machine}: systemctl restart kubelet"
OF_POD = f"{IN_SYSTEM} --label io.kubernetes.pod.name="

LAYERS = {
    "worker": Kind("kubelet", M, "the deploy generates kubelet's configuration from these files",
                   "kubelet; pods keep running"),
    "control-plane": Kind("static pods", H, "the next deploy generates the static pods from these "
                          "files", "the static pods that differ, one machine at a time"),
}  # fmt: skip

RULES = {
    "access.pod-manifest": Rule("static pods", C, "kubelet runs every pod in this folder, even "
                                "with root rights", "on {machine}: rm {subject}"),
    "static-pod.manifest": Rule("static pods", C, "kubelet runs this pod with undeclared settings",
                                f"run {CLUSTER}", CLUSTER, "that pod"),
    "static-pod.missing-manifest": Rule("static pods", C, "kubelet stops a pod without a manifest",
                                        f"run {CLUSTER}", CLUSTER, "that pod"),
    "static-pod.not-kept": Rule("static pods", L, "drift cannot detect manual changes of static "
                                "pods", f"run {CLUSTER}", CLUSTER, "the static pods that differ"),
    "static-pod.frozen": Rule("static pods", C, "the process is suspended, and nothing restarts it",
                              "on {machine}: kill -CONT $(crictl inspect -o go-template --template "
                              "'{{{{.info.pid}}}}' "
                              f"$(crictl ps -q {OF_POD}{{subject}}-{{machine}}))"),
    "static-pod.flags": Rule("static pods", C, "the running process has other flags than declared",
                             RESTART_KUBELET),
    "static-pod.missing": Rule("static pods", C, "a component of the control plane does not run",
                               "find out why kubelet does not start it: `journalctl -u kubelet` "
                               "and `crictl ps -a` on {machine}"),
    "kubelet.config": Rule("kubelet", M, "kubelet will use this configuration at its next start",
                           f"run {CLUSTER}", CLUSTER, "kubelet; pods keep running"),
    "kubelet.running": Rule("kubelet", M, "the running kubelet has other settings than declared",
                            RESTART_KUBELET),
    "kubelet.health": Rule("kubelet", H, "nothing starts or restarts pods on this machine",
                           f"{RESTART_KUBELET}, and see its messages if that does not help: "
                           "journalctl -u kubelet"),
    "kubelet.extra-args": Rule("kubelet", M, "flags override kubelet's configuration",
                               "on {machine}: sed -i /KUBELET_EXTRA_ARGS=/d {subject}; "
                               "systemctl restart kubelet"),
    "kubelet.flags": Rule("kubelet", M, "flags override kubelet's configuration",
                          f"run {CLUSTER}", CLUSTER, "kubelet; pods keep running"),
    "version.skew": Rule("versions", H, "a component has another version than declared",
                         f"run {CLUSTER}", CLUSTER),
    "kubeadm.config-map": Rule("versions", H, "the next join or upgrade uses these settings",
                               "on a control plane: kubeadm init phase upload-config all --config "
                               "/etc/kubernetes/homelab/recorded.yaml"),
    "encryption.off": Rule("secrets", C, "Secrets are readable in etcd and in its backups",
                           "kubectl get secrets --all-namespaces -o json | kubectl replace -f -"),
    "encryption.key": Rule("secrets", C, "this API server cannot read the Secrets that others have "
                           "written", "copy /etc/kubernetes/encryption/config.yaml from another "
                           "control plane to {machine}, and restart its API server: "
                           f"`crictl stop $(crictl ps -q {OF_POD}kube-apiserver-{{machine}})`"),
    "etcd.member-missing": Rule("etcd", C, "if one more member fails, etcd may lose its quorum",
                                f"run {CLUSTER}", CLUSTER),
    "etcd.member-undeclared": Rule("etcd", C, "this member is not declared, but counts for the "
                                   "quorum", f"on a control plane: {ETCDCTL} member remove "
                                   "{subject}, after you have checked it"),
    "etcd.learner": Rule("etcd", H, "a learner has no vote", f"run {CLUSTER}", CLUSTER),
    "etcd.unhealthy": Rule("etcd", C, "if one more member fails, etcd may lose its quorum",
                           "find out why: "
                           f"`crictl logs $(crictl ps -a -l -q {OF_POD}etcd-{{machine}})` on "
                           "{machine}, its disk and its clock"),
    "etcd.no-leader": Rule("etcd", C, "without a leader, etcd accepts no writes",
                           "start the control planes that are off"),
    "etcd.two-leaders": Rule("etcd", C, "members with different leaders are separate clusters",
                             "run drift again in a minute; if the finding remains, reset the "
                             "machine whose cluster ID differs"),
    "etcd.alarm": Rule("etcd", C, "etcd refuses writes until the alarm is cleared",
                       f"on a control plane: {CLEAR_ALARM}"),
    "etcd.corrupt": Rule("etcd", C, "this member has other data than the others",
                         "replace the member: docs/recover/backup.md#when-etcd-has-an-alarm"),
    "etcd.size": Rule("etcd", M, "etcd refuses writes when its database reaches the quota",
                      f"on {{machine}}: {ETCDCTL} defrag, and delete objects that nobody needs if "
                      "that does not help"),
    "etcd.fragmented": Rule("etcd", L, "most of the database file is empty",
                            f"on {{machine}}: {ETCDCTL} defrag"),
    "etcd.version": Rule("etcd", M, "all members are limited to the features of the oldest version",
                         f"run {CLUSTER}", CLUSTER, "etcd, one machine at a time"),
    "etcd.peer-url": Rule("etcd", C, "after a restart, the members may not find each other",
                          f"on {{machine}}: {ETCDCTL} member update {{subject}} "
                          "--peer-urls={expected}"),
    "addon.missing": Rule("add-ons", C, "Services or DNS names stop working, at the latest after a "
                          "restart", "on a control plane: kubectl --kubeconfig "
                          "/etc/kubernetes/admin.conf -n kube-system delete {subject} "
                          "--ignore-not-found; kubeadm init phase addon {name} --config "
                          f"{KUBEADM}"),
    # kubeadm keeps an edited Corefile, so it is deleted first.
    "addon.config": Rule("add-ons", H, "names or Services may lead to other servers, or to none",
                         "on a control plane: export KUBECONFIG=/etc/kubernetes/admin.conf; "
                         "kubectl -n kube-system delete configmap {addon} --ignore-not-found; "
                         f"kubeadm init phase addon {{addon}} --config {KUBEADM} && "
                         "kubectl -n kube-system rollout restart {workload}, or accept it"),
    "addon.image": Rule("add-ons", C, "undeclared software handles the cluster's names or Services",
                        "kubectl -n kube-system set image {subject} {name}={expected}"),
    "addon.object": Rule("add-ons", H, "the add-on may not survive a failure or an update",
                         f"run {CLUSTER}", CLUSTER, "the add-on's pods, one at a time"),
    "addon.not-ready": Rule("add-ons", H, "Services or DNS names do not work on every node",
                            "find out why: `kubectl -n kube-system describe {subject}`"),
    "addon.undeclared": Rule("add-ons", H, "the add-on may conflict with the program that "
                             "replaces it", "kubectl -n kube-system delete {subject}"),
    "node.missing": Rule("nodes", H, "the machine runs no pods",
                         f"run {CLUSTER}", CLUSTER, "kubelet; the node's pods are created again"),
    "node.undeclared": Rule("nodes", C, "an undeclared machine can run pods and read their Secrets",
                            "kubectl delete node {subject}, after you have checked it"),
    "node.not-ready": Rule("nodes", H, "no new pods start on this node, and the others move away",
                           "find out why: `kubectl describe node {subject}`. If the machine is "
                           "off: `homelab fence {subject}`"),
    "node.cordoned": Rule("nodes", M, "no new pods start on this node",
                          "kubectl uncordon {subject}"),
    "node.label": Rule("nodes", M, "pods select their nodes by labels", f"run {CLUSTER}", CLUSTER),
    "node.taint": Rule("nodes", M, "pods can start on a node that should refuse them",
                       f"run {CLUSTER}", CLUSTER),
    "node.taint-undeclared": Rule("nodes", M, "an undeclared taint keeps pods off this node",
                                  "kubectl taint node {machine} {subject}-, or declare it"),
    "node.address": Rule("nodes", H, "the cluster uses another address for this node",
                         f"run {CLUSTER}", CLUSTER),
}  # fmt: skip
