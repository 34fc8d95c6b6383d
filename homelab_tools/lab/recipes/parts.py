"""The cluster's programs that are built from Go modules, and how long each build takes."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from homelab.artefacts import starter

KUBERNETES = "k8s.io/kubernetes"
CILIUM = "github.com/cilium/cilium"
CONTAINERD = "github.com/containerd/containerd/v2"


@dataclass(frozen=True, eq=False)  # hashable by identity, although it contains dicts
class Part:
    """Programs of one module.

    ``programs``: each program's name and its package below the module. ``version``: the module's
    version, or the component or image in the lock file that has the same version. ``stamps``:
    variables that the linker sets (``-X``), where ``{v}`` is the version. ``source``: a file in
    ``source/`` with the main package, if it is not the module's own. ``usual``: seconds on two
    cores.
    """

    name: str
    module: str
    version: str
    programs: Mapping[str, str]
    usual: float
    stamps: Mapping[str, str] = field(default_factory=dict)
    tags: str = ""
    cgo: bool = False
    source: str = ""


def _stamps_of_kubernetes() -> dict[str, str]:
    """As in hack/lib/version.sh. Without them kubeadm refuses its configuration."""
    packages = ("k8s.io/component-base/version", "k8s.io/client-go/pkg/version")
    values = {"gitVersion": "v{v}", "gitMajor": "{major}", "gitMinor": "{minor}"}
    return {f"{package}.{name}": value for package in packages for name, value in values.items()}


CORE = (
    Part(
        "kubernetes",
        KUBERNETES,
        "kubernetes",
        {
            name: f"cmd/{name}"
            for name in ("kubeadm", "kubelet", "kubectl", "kube-apiserver",
                         "kube-controller-manager", "kube-scheduler", "kube-proxy")
        },
        650,
        _stamps_of_kubernetes(),
        "selinux,notest,grpcnotrace",  # hack/lib/golang.sh
    ),
    Part("etcd", "go.etcd.io/etcd/server/v3", "registry.k8s.io/etcd", {"etcd": ""}, 40),
    Part("etcdctl", "go.etcd.io/etcd/etcdctl/v3", "etcd", {"etcdctl": ""}, 20),
    Part("etcdutl", "go.etcd.io/etcd/etcdutl/v3", "etcd", {"etcdutl": ""}, 10),
    Part(
        "containerd",
        CONTAINERD,
        "containerd",
        {name: f"cmd/{name}" for name in ("containerd", "ctr", "containerd-shim-runc-v2")},
        104,
        {f"{CONTAINERD}/version.Version": "v{v}"},
    ),
    # Without the tag "seccomp" no pod starts ("config provided but seccomp not supported").
    Part("runc", "github.com/opencontainers/runc", "runc", {"runc": ""}, 18,
         tags="seccomp,netgo,osusergo,urfave_cli_no_docs", cgo=True),
    Part("crictl", "sigs.k8s.io/cri-tools", "crictl", {"crictl": "cmd/crictl"}, 47,
         {"sigs.k8s.io/cri-tools/pkg/version.Version": "v{v}"}),
    Part("coredns", "github.com/coredns/coredns", "registry.k8s.io/coredns/coredns",
         {"coredns": ""}, 60, source="coredns.go"),
)  # fmt: skip
BRIDGE = (
    Part(
        "cni-plugins",
        "github.com/containernetworking/plugins",
        "cni-plugins",
        {
            path.rpartition("/")[2]: f"plugins/{path}"
            for path in (
                "main/bridge",
                "main/loopback",
                "main/vlan",
                "ipam/host-local",
                "meta/portmap",
            )
        },
        10,
    ),
)
HELM = Part("helm", "helm.sh/helm/v4", "helm", {"helm": "cmd/helm"}, 150)
OF_CILIUM = {f"{CILIUM}/pkg/version.ciliumVersion": "{v}"}
CILIUMS = (
    Part(
        "cilium",
        CILIUM,
        "cilium",
        {
            "cilium-agent": "daemon",
            "cilium-dbg": "cilium-dbg",
            "cilium-health": "cilium-health",
            "cilium-health-responder": "cilium-health/responder",
            "cilium-mount": "tools/mount",
            "cilium-sysctlfix": "tools/sysctlfix",
            "cilium-cni": "plugins/cilium-cni",
        },
        600,
        OF_CILIUM,
        "osusergo",
    ),
    Part("cilium-operator", CILIUM, "cilium", {"cilium-operator-generic": "operator"}, 200,
         OF_CILIUM, "osusergo,ipam_provider_operator"),
    Part("hubble-and-mesh", CILIUM, "cilium",
         {name: name for name in ("hubble", "hubble-relay", "clustermesh-apiserver")}, 100,
         OF_CILIUM, "osusergo"),
)  # fmt: skip
ARGO_CD = "github.com/argoproj/argo-cd/v3"
CERT_MANAGER = "github.com/cert-manager/cert-manager"
ENVOY_GATEWAY = "github.com/envoyproxy/gateway"
CLOUDNATIVE_PG = "github.com/cloudnative-pg/cloudnative-pg"
# What a built lab runs instead of the starter's versions, by the image's name.
INSTEAD = {
    "argocd": "3.2.11",  # 3.2.12 does not compile; later modules lack their folder gitops-engine
    "gateway": "1.9.0",  # later ones need a newer Go
    "keycloak": "26.7.3",
    "thanos": "0.42.4",  # later ones need a newer Go
}


def image_version(name: str) -> str:
    """The lab's version of an image in ``platform/``; mostly from its tag, ``v3.13.3-alpine``."""
    tags = dict(one.rpartition("/")[2].split(":") for one in starter.images_of_others())
    return (tags | INSTEAD)[name].removeprefix("v").partition("-")[0]


PLATFORM = (
    Part("argo-cd", ARGO_CD, image_version("argocd"), {"argocd": "cmd"}, 600,
         {f"{ARGO_CD}/common.version": "{v}"}),
    # as in hack/tool-versions.sh of Argo CD
    Part("kustomize", "sigs.k8s.io/kustomize/kustomize/v5", "5.7.0", {"kustomize": ""}, 30),
    Part("helm-3", "helm.sh/helm/v3", "3.18.4", {"helm-3": "cmd/helm"}, 120),
    Part("cert-manager", CERT_MANAGER, image_version("cert-manager-controller"),
         {"cert-manager": ""}, 120, source="cert-manager.go"),
    Part("envoy-gateway", ENVOY_GATEWAY, image_version("gateway"),
         {"envoy-gateway": "cmd/envoy-gateway"}, 440),
    # version 3.15.1 is v0.315.1 as a module
    Part("prometheus", "github.com/prometheus/prometheus",
         "0.3{:0>2}.{}".format(*image_version("prometheus").split(".")[1:]),
         {"prometheus": "cmd/prometheus"}, 200, tags="remove_all_sd,enable_kubernetes_sd"),
    Part("thanos", "github.com/thanos-io/thanos", image_version("thanos"), {"thanos": "cmd/thanos"},
         300, tags="netgo,slicelabels"),
    Part("node-exporter", "github.com/prometheus/node_exporter", image_version("node-exporter"),
         {"node-exporter": ""}, 30),
    Part("cloudnative-pg", CLOUDNATIVE_PG, image_version("cloudnative-pg"),
         {"manager": "cmd/manager"}, 200),
    *(
        Part(name, module, image_version(name), {name: path}, 120)
        for name, module, path in (
            ("local-path-provisioner", "github.com/rancher/local-path-provisioner", ""),
            ("metrics-server", "sigs.k8s.io/metrics-server", "cmd/metrics-server"),
            ("kube-state-metrics", "k8s.io/kube-state-metrics/v2", ""),
            ("sops", "github.com/getsops/sops/v3", "cmd/sops"),
        )
    ),
)  # fmt: skip

# kubectl's plugin for a login by browser, on a person's computer
KUBELOGIN = Part("kubelogin", "github.com/int128/kubelogin", "1.36.4", {"kubelogin": ""}, 60)


def wanted(cilium: bool, platform: bool = False) -> tuple[Part, ...]:
    """The parts of a cluster."""
    helm = (HELM,) if cilium or platform else ()
    return (*CORE, *BRIDGE, *helm, *(CILIUMS * cilium), *(PLATFORM * platform))
