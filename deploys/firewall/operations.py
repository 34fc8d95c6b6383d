"""Load a firewall ruleset on trial: it is kept only after a new SSH login through it has worked."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError
from pyinfra.connectors.ssh import SSHConnector

from deploys.firewall.documents import CONFIRM, RULES
from facts.layer import LayerState
from homelab.documents.document import Layer
from operations import layer as layers
from operations.host_key import connect_again, server_key
from operations.remote import run_script


@operation()
def apply_firewall(
    layer: Layer, known: LayerState | None = None
) -> Generator[StringCommand | FunctionCommand]:
    """Load the rules on trial, log in again, then confirm; else the machine rolls them back."""
    if commands := list(layers.apply_layer._inner(layer, known)):
        yield from commands
        yield FunctionCommand(log_in_anew, [], {})
        yield StringCommand(confirm_command(layer))


def confirm_command(layer: Layer) -> str:
    """Return the command that confirms the trial, if the rules on trial are those of ``layer``.

    The rollback of a killed run's trial may have replaced them just after they were installed.
    """
    digest = next(one.sha256 for one in layer.documents if one.path == RULES)
    return (
        f"echo '{digest}  {RULES}' | sha256sum --status --check || "
        f"{{ echo 'an older trial has rolled {RULES} back; run it again' >&2; exit 1; }}\n{CONFIRM}"
    )


def log_in_anew() -> None:
    """Open a new SSH connection, because the existing one would survive any ruleset.

    Raises DeployError if that fails; the machine then rolls the rules back.
    """
    if not isinstance(host.connector, SSHConnector):
        return  # @local has no connection
    keys = {server_key(host.connector).get_base64()}
    connector = connect_again(host, host.connector.data["ssh_hostname"] or host.name, keys)
    try:
        status, _ = run_script(host, "true", as_root=False, login=connector)
    finally:
        connector.disconnect()
    if not status:
        raise DeployError(
            f"{host.name}: no new SSH login with the new firewall rules; they are rolled back"
        )
