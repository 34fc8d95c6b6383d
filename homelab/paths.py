"""Paths and names on the machines that a subject shares with facts or operations."""

from __future__ import annotations

CONTAINERD_SOCKET = "/run/containerd/containerd.sock"
CRIO_SOCKET = "/run/crio/crio.sock"
CERTS = "/etc/containerd/certs.d"
CRIO_LOGINS = "/etc/crio/homelab-auth.json"
CRIO_REGISTRIES = "/etc/containers/registries.conf.d"
CNI_BIN = "/opt/cni/bin"
CNI_CONF = "/etc/cni/net.d"
CILIUM_CONFLIST = f"{CNI_CONF}/05-cilium.conflist"  # the name that Cilium uses
CALICO_STATE = "/var/lib/calico"
CALICO_CONFLIST = f"{CNI_CONF}/10-calico.conflist"
BRIDGE_CONFLIST = f"{CNI_CONF}/10-homelab.conflist"
COMMANDS = "/usr/local/lib/homelab"  # the toolkit's programs on a machine
RESTIC = "/usr/local/lib/homelab/restic"  # restic with the site's repository, password and SSH key
KERNEL_MODULES = ("overlay", "br_netfilter", "nf_conntrack")
HAPROXY_SOCKET = "/run/haproxy/admin.sock"
OWN_BACKEND = "self-alive"  # the backend that checks this machine's API server
COME_BACK = "homelab-keepalived-back"  # the timer of a balancer that has handed over its clients
VIP_CHECK = "/usr/local/lib/homelab/check-haproxy"  # keepalived holds the VIP only while it passes
HAPROXY_DOWN = "/run/homelab/haproxy.down"
REMOVAL = "/var/lib/homelab/removal"  # the secrets of deploys/removal
REMOVED = f"{REMOVAL}/removed"  # the mark of a machine that has heard of its removal
REMOVAL_SERVICE = "homelab-removal.service"
FAILOVER_MODULES = "/usr/local/lib/homelab/homelab_failover"
CONFIG_RECORD = "/var/lib/homelab/config-record"
CONFIG_RECORD_PROGRAM = "/usr/local/lib/homelab/config-record"
CONFIG_RECORD_MODULES = "/usr/local/lib/homelab/homelab_config_record"
CILIUM_CONFIG = "cilium-config"
ROOT_APPLICATION = "platform"
ARGO_CD_NAMESPACE = "argocd"
ETCD_PKI = "/etc/kubernetes/pki/etcd"
KUBEADM_CONFIG = "/etc/kubernetes/homelab/kubeadm.yaml"
ENCRYPTION = "/etc/kubernetes/encryption/config.yaml"
CEPH_RULES = "/etc/udev/rules.d/90-homelab-ceph.rules"
NETWORKD_DROP_IN = "/etc/systemd/networkd.conf.d/homelab.conf"
CONTROL_PLANE = "node-role.kubernetes.io/control-plane"  # kubeadm's label and taint
FRIENDS = "homelab/friends=true"  # selects the namespaces whose pods a drain deletes

# Rook's, as in the starter's folder ceph/.
CEPH_NAMESPACE, CEPH_TOOLBOX = "rook-ceph", "rook-ceph-tools"
CEPH_COMMAND = f"kubectl -n {CEPH_NAMESPACE} exec deploy/{CEPH_TOOLBOX} -- ceph"
