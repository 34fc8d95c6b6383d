"""The post-mortem of a failed step: which conditions its machine does not meet, and the last logs.

It shows why a machine did not join: it runs after the failed step, before the error ends the run.
"""

from __future__ import annotations

from collections.abc import Sequence

from homelab import shell
from operations.condition import Condition, conditions_function
from operations.node_errors import node_errors_function
from operations.step import or_else


def post_mortem_script(conditions: Sequence[Condition]) -> str:
    """Shell that prints the conditions that are not met, and the last log lines of each program."""
    names = ", ".join(condition.name for condition in conditions)
    functions = conditions_function(conditions) + node_errors_function()
    return functions + shell.script("operations/post_mortem.sh", names=names)


def with_post_mortem(script: str, conditions: Sequence[Condition]) -> str:
    """``script``; if it fails, its post-mortem follows on standard error."""
    return or_else(script, post_mortem_script(conditions)) if conditions else script
