"""Move a node's pods to other nodes, and let the node accept pods again.

The API server records who has set each field of an object. So it knows whether a deploy or somebody
else has cordoned a node: a deploy that gives up its own claim leaves a node cordoned that an
operator has cordoned too, and a killed deploy is undone by the next one
(https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management).
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Generator, Sequence
from typing import Any

from pyinfra import inventory, logger
from pyinfra.api import FunctionCommand, operation

from facts.kubernetes.nodes import DEPLOY
from homelab import paths, shell
from operations.kubeadm import KUBECTL, OWN_KUBECTL
from operations.remote import run_script
from operations.step import AGAIN, step_script

REQUESTS_S = 120  # for a few requests to the API
BRIEF_S = 60  # the longest of the waits that only spare requests


def _claim(node: str, kubectl: str = KUBECTL, **spec: bool) -> str:
    """Shell that claims these fields of the node's ``spec`` for the deploy, and no others."""
    wanted = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": node}, "spec": spec}
    apply = f"{kubectl} apply --server-side --force-conflicts --field-manager={DEPLOY} -f -"
    request = f"claim() {{ echo {shlex.quote(json.dumps(wanted))} | {apply} >/dev/null; }}"
    return f"{AGAIN}\n{request}\nagain claim"


def cordon_script(node: str, kubectl: str = KUBECTL) -> str:
    """Shell: the node gets no new pods."""
    return _claim(node, kubectl, unschedulable=True)


def uncordon_script(node: str, kubectl: str = KUBECTL) -> str:
    """Shell: the node gets new pods again, unless somebody else has cordoned it."""
    return _claim(node, kubectl)


def drain_script(node: str, others: Sequence[str], seconds: int, undo: Sequence[str] = ()) -> str:
    """Shell for a control plane: see :func:`evict_pods`."""
    script = shell.script(
        "operations/drain.sh",
        kubectl=OWN_KUBECTL,
        node=node,
        others=[f"node/{name}" for name in others],
        seconds=seconds,
        brief=min(seconds, BRIEF_S),
        shared=paths.FRIENDS,
        cordon=cordon_script(node),
        undo="\n".join([uncordon_script(node), *undo]),
    )
    return step_script(script)


def drain_limit(seconds: int) -> int:
    """How long :func:`drain_script` may run: it waits for the other nodes and for the pods, and
    briefly for those nodes' taints and for CoreDNS."""
    return 2 * seconds + 2 * min(seconds, BRIEF_S) + REQUESTS_S


@operation()
def evict_pods(
    node: str, others: Sequence[str], speaker: str, seconds: int, undo: Sequence[str] = ()
) -> Generator[FunctionCommand]:
    """Evict the pods of ``node`` to the ``others``, as their disruption budgets allow.

    It waits up to ``seconds`` for the others, and as long for the pods. ``speaker`` is the control
    plane that asks for it, because workers may not. ``undo``: its commands if the pods must stay.
    """
    script = drain_script(node, others, seconds, undo)
    # If this run dies, the script goes on. The next run must not begin before its end, because the
    # script may then uncordon the node and start keepalived.
    yield FunctionCommand(run_on, [speaker, script, drain_limit(seconds)], {})


@operation()
def accept_pods(node: str, speaker: str) -> Generator[FunctionCommand]:
    """Let a node get pods again after :func:`evict_pods`."""
    yield FunctionCommand(run_on, [speaker, uncordon_script(node), REQUESTS_S], {})


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def run_on(state: Any, host: Any, speaker: str, script: str, seconds: int) -> bool:
    """Run a step of this host on the ``speaker``, a control plane: workers may not ask the API."""
    try:
        status, output = run_script(inventory.get_host(speaker), script, seconds)
    except TimeoutError:
        logger.error(f"{host.print_prefix}{speaker} did not answer within {seconds} s")
        return False
    if not status:
        logger.error(f"{host.print_prefix}{output.stderr}")
    return bool(status)
