"""kubeadm's configuration on a member, and the key of the Secrets in it."""

from __future__ import annotations

from deploys.kubeadm.documents import apiserver, components
from deploys.kubeadm.documents.kubeadm_config import cluster_documents
from deploys.kubeadm.documents.patches import patches
from facts.preflight.survey import CLAIM
from homelab import shell
from homelab.documents import kept
from homelab.documents.document import Document, Layer, Rewrite
from homelab.documents.run_secrets import RunSecrets
from homelab.documents.text import dump_yaml, header
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.static_pods import FIND_STATIC_PODS
from operations import guard, manifests
from operations import kubeadm as kubeadm_operation
from operations.etcd import PKI, etcdctl
from operations.kubeadm import CONFIG, RECORDED
from operations.node_errors import node_errors_function
from operations.run import Run

# A placeholder for the run's token, in files that stay on the machine. No such token is created.
NO_TOKEN = RunSecrets("000000.0000000000000000")
ETCD_CERTIFICATES = f"--cacert {PKI}/ca.crt --cert {PKI}/server.crt --key {PKI}/server.key"  # curl
_MEMBER = f"grep -q '\"member\"' {CLAIM} 2>/dev/null"
# Checked on finished members only: on others kubeadm has not written all of its files yet.
_AS_KEPT = f"{_MEMBER} || exit 0\n{kept.as_kept()}"
# Exists while the cluster's ConfigMaps wait for this API server. The layer's record can't tell:
# after a failed change was taken back in the inventory, the record from before it fits again.
_UNFINISHED = "/etc/kubernetes/homelab/upload-unfinished"


def control_plane(run: Run, machine: Machine, etcd_initial: str) -> Layer:
    """kubeadm's configuration and the API server's files; a change rewrites the static pods.

    ``etcd_initial`` is the ``initial-cluster`` that this machine's etcd was started with: etcd
    ignores it once it has data, but another value would change the manifest and restart it.
    """
    site, traits = run.site, run.traits(machine)
    text = cluster_documents(site, machine, NO_TOKEN, False, traits, etcd_arguments(etcd_initial))
    recorded = cluster_documents(site, machine, NO_TOKEN, False, traits)
    own = []
    if site.kubernetes.audit_log:
        own.append(apiserver.audit_policy(site))
    if site.login:
        own.append(apiserver.authentication(site, site.login))
    if site.kubernetes.encrypt_secrets:
        own.append(apiserver.encryption(site, run.encryption_key))
    documents = (
        Document(CONFIG, text, mode=0o600),
        Document(RECORDED, recorded, mode=0o600),
        *patches(site, machine).documents,
        *own,
    )
    files = [document.path for document in own]
    live = f"""{_AS_KEPT}
[ ! -e {_UNFINISHED} ] || {{ echo "kubeadm's ConfigMaps are not uploaded"; exit 1; }}
{_outdated_apiserver(files, "%Y")}outdated=$(find_outdated)
[ -z "$outdated" ] || {{ echo "the API server runs with an older ${{outdated#* }}"; exit 1; }}"""
    return Layer(
        "control-plane",
        documents,
        check=_kubelet_check(CONFIG),
        activate=_configuration_script(run, machine, files),
        live=live,
        rewrite=Rewrite(
            # `live` also passes with a silent runtime, and the mark would hide a due restart.
            when=_outdated_apiserver(files, "%Y") + 'found=$(find_outdated) && [ -z "$found" ]',
            then=_outdated_apiserver(files, "%Z") + "mark_same",
        ),
    )


def worker_kubelet(run: Run, machine: Machine) -> Layer:
    """kubelet's configuration, as in the cluster's ConfigMap; a change restarts kubelet.

    On a control plane it is part of kubeadm's configuration.
    """
    text = header(run.site, "components") + dump_yaml(
        components.kubelet(run.site, run.traits(machine))
    )
    path = "/etc/kubernetes/homelab/kubelet.yaml"
    return Layer(
        "worker",
        (Document(path, text, mode=0o600),),
        check=_kubelet_check(path),
        activate=f"""set -e
{_MEMBER} || exit 0
kubeadm upgrade node phase kubelet-config >/dev/null
{kept.restore_flags()}
{kept.keep_copies()}
systemctl restart kubelet""",
        live=_AS_KEPT,
        rewrite=Rewrite(),
    )


def _kubelet_check(path: str) -> str:
    return shell.script("deploys/kubeadm/programs/check_kubelet.sh", path=path)


def etcd_arguments(initial: str) -> dict[str, str]:
    """etcd's flags on a machine that joined a cluster; empty for the first control plane."""
    if not initial:
        return {}
    return {"initial-cluster": initial, "initial-cluster-state": "existing"}


def _configuration_script(run: Run, machine: Machine, files: list[str]) -> str:
    """Shell that applies a changed configuration to a member.

    ``files``: the files that the API server reads at its start.
    """
    own = f"{machine.address}:{derived.API_PORT}"
    etcd = shell.script(
        "deploys/kubeadm/programs/replace_etcd.sh",
        before=manifests.BEFORE,
        kept=f"{kept.KEPT}{kept.FOLDER}/etcd.yaml",
        own=own,
        ask_endpoint=kubeadm_operation.kubelet_asks(derived.endpoint(run.site)),
        ask_own=kubeadm_operation.kubelet_asks(own),
        etcd_runs=manifests.as_declared("etcd"),
        api_runs=manifests.as_declared("kube-apiserver"),
        etcdctl=f"{etcdctl(['127.0.0.1'])} --command-timeout=5s",
        certificates=ETCD_CERTIFICATES,
        kubectl=kubeadm_operation.KUBECTL,
        seconds=run.site.timings.gate_s,
    )
    restart = _outdated_apiserver(files, "%Z") + shell.script(
        "deploys/kubeadm/programs/restart_apiserver.sh", before=manifests.BEFORE
    )
    apply = node_errors_function() + shell.script(
        "deploys/kubeadm/programs/apply_configuration.sh",
        config=CONFIG,
        recorded=RECORDED,
        addons=addons_of(run.site),
        remember=manifests.remember_manifests(),
        keep=kept.keep_copies(),
        restart=restart,
        own_kubectl=kubeadm_operation.OWN_KUBECTL,
        move_leader=guard.move_leader(machine.address),
        unfinished=_UNFINISHED,
    )
    sign = kubeadm_operation.renew_serving_script(derived.cert_sans(run.site))
    return f"set -e\n{_MEMBER} || exit 0\n{etcd}{sign}\n{apply}"


def _outdated_apiserver(files: list[str], time: str) -> str:
    return FIND_STATIC_PODS + shell.script(
        "deploys/kubeadm/programs/apiserver_files.sh", files=files, time=time
    )


def addons_of(site: Site) -> tuple[str, ...]:
    """The addons of kubeadm that this site uses, in the order in which they are changed."""
    addons = {"kube-proxy": site.kubernetes.kube_proxy, "coredns": site.kubernetes.coredns}
    return tuple(addon for addon, wanted in addons.items() if wanted)


def of_worker(run: Run, machine: Machine) -> list[Layer]:
    if machine not in derived.workers(run.site):
        return []
    return [worker_kubelet(run, machine)]


def of_control_plane(run: Run, machine: Machine, etcd_initial: str | None = None) -> list[Layer]:
    """``etcd_initial``: see :func:`control_plane`; None stands for the machine's own value."""
    if machine not in derived.control_planes(run.site):
        return []
    found = run.surveys[machine.name].etcd_initial
    return [control_plane(run, machine, found if etcd_initial is None else etcd_initial)]
