"""kubeadm by phases. Each operation can be killed at any moment and run again.

Every control plane is made by ``kubeadm init phase …`` with the same CA files. So no certificate
key and no upload of keys into the cluster is needed, and all machines take the same few steps.
"""

from __future__ import annotations

import base64
import json
import secrets
from collections.abc import Callable, Generator, Sequence

import yaml
from pyinfra import inventory
from pyinfra.api import StringCommand, operation
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from facts.preflight.survey import CLAIM, RESTORING, TOKENS
from homelab import paths, shell
from homelab.documents.kept import keep_copies
from homelab.paths import ENCRYPTION
from homelab.site.derived import API_PORT
from operations import post_mortem, quiet
from operations.condition import Condition
from operations.step import AGAIN, step_script
from operations.wipe import WIPE

CONFIG = paths.KUBEADM_CONFIG
# The same without this machine's own etcd flags. It is uploaded to the cluster, where a later
# ``kubeadm join`` or ``kubeadm upgrade`` on any machine reads it.
RECORDED = "/etc/kubernetes/homelab/recorded.yaml"
# This kubeconfig bypasses authorization. Only the first start of a cluster needs it.
SUPER_ADMIN = "/etc/kubernetes/super-admin.conf"
KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
# What each node may do: read and change its own Node object.
NODE_KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/kubelet.conf"
# kubectl with this machine's own API server, for commands that watch or stream: a VIP that moves
# closes connections. kubeadm's certificate of every API server has the name "kubernetes".
OWN_KUBECTL = f"{KUBECTL} --server=https://127.0.0.1:{API_PORT} --tls-server-name=kubernetes"
# The files that all control planes share, as in kubeadm's documentation of manual certificate
# distribution (kubernetes.io/docs/setup/production-environment/tools/kubeadm/high-availability).
SHARED_PKI = (
    "ca.crt ca.key sa.key sa.pub front-proxy-ca.crt front-proxy-ca.key etcd/ca.crt etcd/ca.key"
)
# If the running kubelet has created this file, the phase points kubelet.conf to it and restarts
# kubelet; else it does nothing (cmd/kubeadm/app/cmd/phases/init/kubeletfinalize.go).
_ROTATES = "[ -e /var/lib/kubelet/pki/kubelet-client-current.pem ]"
_FINALIZE = f"( kubeadm init phase kubelet-finalize all --config {CONFIG} ) 9>&-"


def claim_machine(site: str, phase: str) -> str:
    """Shell that records the machine's site and phase: "joining", or "member" when finished."""
    text = json.dumps({"site": site, "phase": phase})
    return f"mkdir -p /var/lib/homelab; echo '{text}' > {CLAIM}.new; mv -f {CLAIM}.new {CLAIM}"


# kubeadm stops at a partly written key or certificate ("couldn't load"), so every file that the CA
# can sign again is deleted. Running servers go on: they load the new files.
FORGET_LEAVES = (
    "find /etc/kubernetes/pki -type f ! -name 'ca.*' ! -name 'sa.*' ! -name 'front-proxy-ca.*' "
    "-delete 2>/dev/null || :; rm -f /etc/kubernetes/*.conf"
)
# kubeadm makes its RSA keys one by one. The kubeconfigs need only the CA, so they take a second
# core. Their job keeps the lock of the steps if the certificates fail.
_SIGN = f"""\
kubeadm init phase kubeconfig all --config {CONFIG} &
kubeadm init phase certs all --config {CONFIG}
wait $!"""


@operation()
def create_authority(site: str, restore: str = ":") -> Generator[StringCommand]:
    """Wipe the machine, then make the cluster's CAs and this machine's certificates.

    ``restore``: shell that puts existing CAs in place, which kubeadm then uses.

    Wiping an unfinished first control plane is safe: no other machine has joined it, and nobody has
    received its kubeconfig.
    """
    yield StringCommand(
        step_script(
            WIPE,
            claim_machine(site, "joining"),
            restore,
            f"kubeadm init phase certs ca --config {CONFIG}",
            _SIGN,
        )
    )


def share_script(site: str) -> str:
    """Shell that unpacks the CA files from standard input and signs this machine's certificates."""
    return step_script(
        claim_machine(site, "joining"),
        # A kubelet that an earlier run started may have a certificate of a CA that was replaced
        # since. API servers refuse it (401), and kubelet would never request another one.
        "systemctl stop kubelet 2>/dev/null || :",
        "rm -rf /var/lib/kubelet/pki",
        "( umask 077; mkdir -p /etc/kubernetes/pki; "
        "base64 -d | tar -x --no-same-owner -C /etc/kubernetes/pki )",
        "chmod 0644 /etc/kubernetes/pki/*.crt /etc/kubernetes/pki/etcd/*.crt",
        FORGET_LEAVES,
        _SIGN,
    )


@operation()
def share_authority(site: str, source: str) -> Generator[StringCommand]:
    """Copy the CA files from ``source`` through the controller's memory to this machine."""
    pki = quiet.read_quietly(
        inventory.get_host(source), f"tar -c -C /etc/kubernetes/pki {SHARED_PKI} | base64"
    )
    yield StringCommand(share_script(site), _stdin=pki)


def kubelet_asks(endpoint: str) -> str:
    """Shell that sets the API server that this machine's kubelet uses, ``api.home:8443``.

    kubeadm writes the machine's own API server, so that no kubelet uses one that is older than the
    kubelet (KEP-4471, https://github.com/kubernetes/enhancements/issues/4471). But that API server
    starts only after this machine's etcd, which is a pod of this kubelet. Until then the kubelet
    needs the control plane endpoint, or the machine never joins (kubernetes/kubeadm #3243).
    """
    return f"sed -i 's#^\\( *server:\\) .*#\\1 https://{endpoint}#' /etc/kubernetes/kubelet.conf"


def start_script(first: bool, endpoint: str, before_api: str = "", finalize: bool = True) -> str:
    """Shell that starts a control plane's kubelet.

    On the ``first`` one it writes the static pods too. The manifests' folder must exist before
    kubelet starts, or kubelet reads it only every 20 s. ``before_api``: shell that works on etcd
    before there is an API server. Without ``finalize``, :func:`record_member` must follow, which
    restarts kubelet in any case.
    """
    etcd = f"kubeadm init phase etcd local --config {CONFIG}"
    servers = f"kubeadm init phase control-plane all --config {CONFIG}"
    wait = f"for i in $(seq 100); do {_ROTATES} && break; sleep 0.1; done"
    pods, later = ((etcd,), (before_api, servers)) if before_api else ((etcd, servers), ())
    return step_script(
        "mkdir -p /etc/kubernetes/manifests",
        # The step before has made them, and the phase would make its keys again only to compare.
        f"[ -e {SUPER_ADMIN} ] || kubeadm init phase kubeconfig all --config {CONFIG}",
        *(pods if first else (kubelet_asks(endpoint), f"rm -f {SUPER_ADMIN}")),
        f"( kubeadm init phase kubelet-start --config {CONFIG} ) 9>&-",
        *((wait, _FINALIZE) if finalize else ()),
        *(later if first else ()),
    )


@operation()
def start_node(
    first: bool,
    endpoint: str,
    before_api: str = "",
    on_failure: Sequence[Condition] = (),
    finalize: bool = True,
) -> Generator[StringCommand]:
    """See :func:`start_script`. ``on_failure``: conditions that the post-mortem then checks."""
    script = start_script(first, endpoint, before_api, finalize)
    yield StringCommand(post_mortem.with_post_mortem(script, on_failure))


@operation()
def start_control_plane() -> Generator[StringCommand]:
    """Start API server, controller manager and scheduler on a machine whose etcd is a voter."""
    yield StringCommand(step_script(f"kubeadm init phase control-plane all --config {CONFIG}"))


@operation()
def record_configuration() -> Generator[StringCommand]:
    """Upload kubeadm's configuration to a new cluster.

    This comes before all requests by admin.conf, which has no rights at first: a phase of kubeadm
    that uses the API binds admin.conf to its role, by super-admin.conf.
    """
    yield StringCommand(
        step_script(AGAIN, f"again kubeadm init phase upload-config kubeadm --config {RECORDED}")
    )


@operation()
def record_cluster(site: str, addons: tuple[str, ...]) -> Generator[StringCommand]:
    """Upload kubeadm's other records, install the addons, and record the machine as a member."""
    yield StringCommand(
        step_script(
            AGAIN,
            f"again kubeadm init phase upload-config kubelet --config {RECORDED}",
            f"again kubeadm init phase mark-control-plane --config {CONFIG}",
            *(f"again kubeadm init phase addon {addon} --config {CONFIG}" for addon in addons),
            f"rm -f {SUPER_ADMIN}",
            keep_copies(),
            claim_machine(site, "member"),
            f"rm -f {RESTORING}",
        )
    )


@operation()
def record_member(site: str, address: str, upload: bool = True) -> Generator[StringCommand]:
    """Record a new control plane in the cluster and on the machine itself.

    From now on its kubelet uses the machine's own API server, see :func:`kubelet_asks`.
    ``upload``: also kubeadm's configuration of the cluster.
    """
    configuration = f"again kubeadm init phase upload-config kubeadm --config {RECORDED}"
    yield StringCommand(
        step_script(
            AGAIN,
            *([configuration] if upload else []),
            f"again kubeadm init phase mark-control-plane --config {CONFIG}",
            kubelet_asks(f"{address}:{API_PORT}"),
            f"if {_ROTATES}; then {_FINALIZE}; else systemctl restart kubelet; fi",
            "systemctl is-active kubelet",  # kubeadm only warns if its restart fails
            keep_copies(),
            claim_machine(site, "member"),
        )
    )


@operation()
def offer_token(token_id: str, documents: Callable[[], str]) -> Generator[StringCommand]:
    """Create this run's bootstrap token. It comes by standard input, never in argv.

    The machine first stores the token's id, its public half: if this run is killed, the next one
    deletes the token.

    A new cluster always needs this phase: no other one creates the role binding by which kubelets
    renew their certificates (kubeadm:node-autoapprove-certificate-rotation).
    """
    yield StringCommand(
        step_script(
            f"mkdir -p /var/lib/homelab; echo {token_id} >> {TOKENS}",
            "kubeadm init phase bootstrap-token --config /dev/stdin >/dev/null",
        ),
        _stdin=documents(),
    )


@operation()
def withdraw_tokens() -> Generator[StringCommand]:
    """Delete every bootstrap token that this run or a killed run has created here.

    They expire after an hour in any case.
    """
    secrets = f"$(sed 's/^/bootstrap-token-/' {TOKENS})"
    delete = f"{KUBECTL} -n kube-system delete secret --ignore-not-found {secrets}"
    yield StringCommand(step_script(AGAIN, f"again {delete}", f"rm -f {TOKENS}"))


def await_signature(api: str) -> str:
    """Shell that waits a little for the controller manager to sign cluster-info with a token.

    kubeadm verifies the signature, but looks for it only every 5 s (DiscoveryRetryInterval in
    cmd/kubeadm/app/constants/constants.go).
    """
    ask = f"curl -sk --max-time 1 {api}/api/v1/namespaces/kube-public/configmaps/cluster-info"
    return f"for _ in $(seq 20); do {ask} | grep -q jws-kubeconfig- && break; sleep 0.4; done"


@operation()
def join_worker(
    site: str, documents: Callable[[], str], on_failure: Sequence[Condition] = (), api: str = ""
) -> Generator[StringCommand]:
    """Join a worker by TLS bootstrap. ``documents`` returns the JoinConfiguration during the run.

    An unfinished worker starts again from the beginning: it has run no pods yet.
    ``on_failure``: the conditions that the post-mortem checks if the step fails.
    ``api``: the URL of a cluster that has just started, see :func:`await_signature`.
    """
    script = step_script(
        "[ ! -e /etc/kubernetes/kubelet.conf ] || systemctl stop kubelet",
        "rm -rf /etc/kubernetes/*.conf /etc/kubernetes/pki/ca.crt /var/lib/kubelet/pki",
        claim_machine(site, "joining"),
        "mkdir -p /etc/kubernetes/manifests",
        # a file, because kubeadm reads it twice; /run is in memory, so no disk ever has the token
        "umask 077; trap 'rm -f /run/homelab-join.yaml' EXIT",
        "cat > /run/homelab-join.yaml; umask 022",
        *([await_signature(api)] if api else []),
        shell.script("operations/kubeadm_join.sh", config="/run/homelab-join.yaml"),
        keep_copies(),
        claim_machine(site, "member"),
    )
    yield StringCommand(post_mortem.with_post_mortem(script, on_failure), _stdin=documents())


def renew_serving_script(names: Sequence[str]) -> str:
    """Shell that signs the API server's certificate again if it lacks one of ``names``."""
    return shell.script("operations/kubeadm_renew_serving.sh", *names, config=CONFIG)


def new_encryption_key() -> str:
    """32 random bytes in base64: secretbox's key length."""
    return base64.b64encode(secrets.token_bytes(32)).decode()


def read_encryption_key(plane: Host, file: str = ENCRYPTION) -> str:
    """The key with which this control plane encrypts Secrets now, or the one in another file."""
    text = quiet.read_quietly(plane, f"cat {file}")
    try:
        providers = [p for r in yaml.safe_load(text)["resources"] for p in r["providers"]]
        (key,) = (str(p["secretbox"]["keys"][0]["secret"]) for p in providers if "secretbox" in p)
    except yaml.YAMLError, LookupError, TypeError, ValueError:
        # "from None": the text of the cause may contain the key
        raise DeployError(f"{plane.name}: {file} is damaged; replace it by a copy "
                          "from another control plane") from None  # fmt: skip
    return key
