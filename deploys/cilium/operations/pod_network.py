"""Replace the pod network ``bridge`` and kube-proxy by Cilium, one node after the other."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra.api import FunctionCommand, StringCommand, operation

from deploys.cilium.documents import migration
from deploys.runtime.documents import cni_bridge
from homelab import shell
from operations.drain import REQUESTS_S, run_on
from operations.kubeadm import KUBECTL, OWN_KUBECTL
from operations.step import AGAIN, step_script


@operation()
def use_cilium() -> Generator[StringCommand]:
    """Let Cilium connect this machine's pods. Those that are left on it start again."""
    script = shell.script(
        "deploys/cilium/programs/use_cilium.sh",
        old=cni_bridge.CONFLIST,
        new=migration.CONFLIST,
        text=migration.CONFLIST_TEXT,
        bridge=cni_bridge.BRIDGE,
    )
    yield StringCommand(step_script(script))


@operation()
def replace_kube_proxy(
    node: str, speaker: str, settings: str, seconds: int
) -> Generator[FunctionCommand]:
    """Let Cilium handle Services on ``node``, with the ``settings`` of
    :func:`deploys.cilium.documents.migration.proxy_settings`. ``speaker`` is a control plane."""
    script = shell.script(
        "deploys/cilium/programs/replace_kube_proxy.sh",
        kubectl=OWN_KUBECTL,
        node=node,
        label=migration.LABEL,
        settings=settings,
        elsewhere=migration.elsewhere(),
        seconds=seconds,
    )
    yield FunctionCommand(run_on, [speaker, step_script(script), seconds + REQUESTS_S], {})


@operation()
def remove_kube_proxy() -> Generator[StringCommand]:
    """Delete kube-proxy's objects. The host is a control plane."""
    script = shell.script(
        "deploys/cilium/programs/remove_kube_proxy.sh", kubectl=KUBECTL, label=migration.LABEL
    )
    yield StringCommand(step_script(AGAIN, script))


@operation()
def remove_rules() -> Generator[StringCommand]:
    """Delete the rules that kube-proxy has left in this machine's kernel."""
    yield StringCommand(step_script(shell.script("deploys/cilium/programs/kube_proxy_rules.sh")))
