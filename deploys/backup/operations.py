"""Read a backup on a control plane, and wipe the cluster that it replaces."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Generator, Sequence

from pyinfra.api import FunctionCommand, StringCommand, operation

from facts.preflight.survey import RESTORING
from operations.kubeadm import OWN_KUBECTL
from operations.step import AGAIN, step_script
from operations.wipe import BEGIN, WIPE


@operation()
def begin(snapshot: str, record: str) -> Generator[StringCommand]:
    """Write the backup's id into the file ``record``."""
    yield StringCommand(f"mkdir -p $(dirname {record}) && echo {shlex.quote(snapshot)} > {record}")


@operation()
def read_backup(
    script: str, then: Callable[[], None], flags: str
) -> Generator[StringCommand | FunctionCommand]:
    """Run the script that reads the backup, then ``then`` on the controller.

    The next step wipes the cluster. So the machine first records this restore's ``flags``: a deploy
    in its place would begin an empty cluster (deploys/backup/choice.py).
    """
    yield StringCommand(step_script(script))
    yield FunctionCommand(then, [], {})
    yield StringCommand(f"echo {shlex.quote(flags)} > {RESTORING}")


@operation()
def wipe_cluster() -> Generator[StringCommand]:
    """Delete the cluster from the machine, but not what the deploy has configured on it."""
    yield StringCommand(step_script(BEGIN, WIPE))


@operation()
def forget_nodes(keep: Sequence[str], token: str) -> Generator[StringCommand]:
    """Delete all nodes except ``keep``, and all bootstrap tokens except that with the id ``token``.

    In the backup the nodes are Ready, and kubeadm refuses to join a machine whose node is Ready.
    """
    nodes = ",".join(f"metadata.name!={name}" for name in keep)
    tokens = f"type=bootstrap.kubernetes.io/token,metadata.name!=bootstrap-token-{token}"
    yield StringCommand(
        step_script(
            AGAIN,
            f"again {OWN_KUBECTL} delete nodes {f'--field-selector={nodes}' if keep else '--all'}",
            f"again {OWN_KUBECTL} -n kube-system delete secrets --field-selector={tokens}",
        )
    )


@operation()
def pin_backup(make: Callable[[], bool]) -> Generator[FunctionCommand]:
    """Run ``make`` on the controller; the step fails if it returns False."""
    # pyinfra looks at the result only of a function with these two parameters
    yield FunctionCommand(lambda state, host: make(), [], {})


@operation()
def finish(record: str) -> Generator[StringCommand]:
    """Delete the file of :func:`begin`."""
    yield StringCommand(f"rm -f {record}")
