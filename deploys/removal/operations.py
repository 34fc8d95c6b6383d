"""Write the secrets. They come by standard input, and a function hides them from the plan."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Generator, Sequence

from pyinfra.api import StringCommand, operation

from deploys.removal.ledger import hash_of
from homelab.paths import REMOVAL, REMOVAL_SERVICE, REMOVED
from operations.step import step_script

_ENTER = f"mkdir -p {REMOVAL}; chmod 700 {REMOVAL}; cd {REMOVAL}; umask 077"
_WRITE = 'while read -r file secret; do echo "$secret" >.new; sync .new; mv -f .new "$file"; done'


@operation()
def set_secret(secret: Callable[[], str]) -> Generator[StringCommand]:
    """Give the machine a new secret, and let its units start again if it was removed."""
    script = step_script(
        f"systemctl stop {REMOVAL_SERVICE} 2>/dev/null || :",  # it may be about to write the mark
        _ENTER,
        f"rm -f own.* {REMOVED}",
        _WRITE,
        f"! systemctl -q is-enabled {REMOVAL_SERVICE} 2>/dev/null || "
        f"systemctl start {REMOVAL_SERVICE}",
    )
    yield StringCommand(script, _stdin=f"own.{hash_of(secret())} {secret()}\n")


@operation()
def start_kubelet() -> Generator[StringCommand]:
    """Start the kubelet of a member."""
    yield StringCommand(step_script("systemctl start kubelet"))


@operation()
def change_lists(
    add: Callable[[], dict[str, str]], delete: Sequence[str]
) -> Generator[StringCommand]:
    """Write secrets on a control plane, by file name. It deletes last, so a kill loses none."""
    script = step_script(_ENTER, _WRITE, shlex.join(["rm", "-f", *delete]))
    lines = "".join(f"{file} {secret}\n" for file, secret in add().items())
    yield StringCommand(script, _stdin=lines)
