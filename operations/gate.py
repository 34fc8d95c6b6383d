"""Gates: named conditions that must hold before the run goes on.

One command on the machine checks the conditions until they hold. A gate that fails prints each
condition that is not met, its last value, and a command that shows details.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence

from pyinfra import host
from pyinfra.api import FactBase, StringCommand, operation
from pyinfra.api.exceptions import FactProcessError

from homelab import shell
from operations import post_mortem
from operations.condition import Condition, conditions_function, with_limit
from operations.effects import noted_in
from operations.step import or_else, step_script

IMAGES_S = 900  # for every node to pull some 700 MB of images over a home's internet connection
STEPS: set[str | None] = set()  # pyinfra's hashes of gates; it counts their waiting as a change


class Met(FactBase[bool]):
    """Whether all conditions hold now.

    .. code:: python

        host.get_fact(Met, conditions=[Condition("kubelet", "curl …", "journalctl -u kubelet")])
    """

    def command(self, conditions: Sequence[Condition]) -> str:
        # One that needs a nudge is the likeliest to fail, which spares the other probes.
        ordered = sorted(conditions, key=lambda condition: condition.nudge == ":")
        probes = " && ".join(f"( {with_limit(c)} ) >/dev/null 2>&1" for c in ordered)
        return f"if {probes}; then echo met; else echo open; fi"

    @staticmethod
    def default() -> bool:
        return False

    def process(self, output: list[str]) -> bool:
        if output not in (["met"], ["open"]):
            raise FactProcessError(f"gate: expected met or open, got {output!r}")
        return output == ["met"]


def wait_script(gate: str, conditions: Sequence[Condition], seconds: int) -> str:
    """Shell that ends when all conditions hold. After ``seconds`` it fails and prints the
    conditions that are not met."""
    return conditions_function(conditions) + shell.script(
        "operations/gate.sh", gate=gate, seconds=seconds
    )


@noted_in(STEPS)
@operation()
def pass_gate(
    gate: str,
    conditions: Sequence[Condition],
    seconds: int,
    on_failure: Sequence[Condition] = (),
    undo: str = "",
) -> Generator[StringCommand]:
    """Wait until every condition holds on this machine; changes nothing.

    ``on_failure``: the conditions that the post-mortem checks if the gate fails. ``undo``: shell
    that then runs too. Such a gate holds the lock of the steps, so that after a kill the next run
    does not begin between them.

    .. code:: python

        gate.pass_gate(name="Gate: first control plane", gate="...", conditions=[...], seconds=120)
    """
    STEPS.add(host.current_op_hash)
    if host.get_fact(Met, conditions=conditions):
        host.noop(f'health check "{gate}" is passed')
        return
    script = wait_script(gate, conditions, seconds)
    if undo:
        script = step_script(or_else(script, undo))
    yield StringCommand(post_mortem.with_post_mortem(script, on_failure))
