"""Renew certificates that have expired while machines were off, and approve those of new nodes."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import inventory
from pyinfra.api import StringCommand, operation

from deploys.certificates.documents.renewal import SCRIPT
from deploys.certificates.documents.serving import JOB
from homelab import shell
from operations import quiet
from operations.kubeadm import CONFIG
from operations.step import step_script


@operation()
def renew_control_plane() -> Generator[StringCommand]:
    """Run the script of the nightly timer, which can't run during a deploy. It waits until etcd has
    all members again, so all control planes must run it at the same time."""
    yield StringCommand(SCRIPT)


@operation()
def approve_serving() -> Generator[StringCommand]:
    """Start the timer's job, and do not wait: the health gate checks the result."""
    yield StringCommand(f"systemctl start --no-block {JOB.name}.service")


def sign_kubelet(node: str) -> str:
    """Command for a control plane that prints a kubeconfig with a new client certificate for the
    kubelet of ``node``, valid for a year. It needs no API server."""
    user = f"--client-name=system:node:{node} --org=system:nodes"
    return f"kubeadm kubeconfig user {user} --config={CONFIG}"


def renew_kubelet_script(server: str) -> str:
    """Shell that gives this machine's kubelet the certificate of the kubeconfig on standard input.

    ``server``: the API server that the kubelet uses, ``https://api.home:8443``.
    """
    return step_script(shell.script("operations/kubeadm_renew_kubelet.sh", server=server))


@operation()
def renew_kubelet(node: str, signer: str, server: str) -> Generator[StringCommand]:
    """Sign a client certificate for the kubelet of ``node`` on the control plane ``signer``.

    The key passes through the controller's memory, as the CA's own key does when a control plane
    joins. A bootstrap token would need the API, and a join a node that is not Ready any more.
    """
    kubeconfig = quiet.read_quietly(inventory.get_host(signer), sign_kubelet(node))
    yield StringCommand(renew_kubelet_script(server), _stdin=kubeconfig)
