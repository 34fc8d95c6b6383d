"""Install Debian's updates, and restart the services that still run replaced files."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra.api import StringCommand, operation

from facts.host.apt import REQUIRED
from facts.host.updates import UNFINISHED
from homelab import shell
from operations.step import AGAIN, step_script

LOCK_S = 300  # another apt may be running
LIMIT_S = 3600  # for a slow mirror and many updates


def updates_script(lock_s: int = LOCK_S) -> str:
    """Shell that installs all updates. It changes nothing if there are none."""
    script = shell.script(
        "deploys/host/programs/patch.sh",
        required=REQUIRED,
        lock_s=lock_s,
        find_replaced=shell.script("facts/host/replaced.sh"),
    )
    return step_script(AGAIN, script)


@operation()
def install_updates() -> Generator[StringCommand]:
    """Install all updates without questions; changed configuration files are kept.

    .. code:: python

        patch.install_updates(name="Patch: updates", _timeout=patch.LIMIT_S)
    """
    yield StringCommand(updates_script())


@operation()
def mark_unfinished() -> Generator[StringCommand]:
    """Until :func:`mark_finished`, each run repeats this turn, also with no update left."""
    yield StringCommand(step_script(f"install -D -m 644 /dev/null {UNFINISHED}"))


@operation()
def mark_finished() -> Generator[StringCommand]:
    """End the turn that :func:`mark_unfinished` began."""
    yield StringCommand(step_script(f"rm -f {UNFINISHED}"))
