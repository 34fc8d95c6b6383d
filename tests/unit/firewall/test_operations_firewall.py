"""A firewall is kept only after a new login; here pyinfra's own SSH connector tries to log in."""

from __future__ import annotations

from pathlib import Path

import paramiko
import pytest
from pyinfra.api import FunctionCommand
from pyinfra.api.exceptions import ConnectError
from pyinfra.context import ctx_host, ctx_state

from deploys.firewall import operations as firewall
from deploys.firewall.documents import CONFIRM
from deploys.firewall.documents import firewall as rules
from facts.layer import LayerState
from homelab.documents.traits import Traits
from tests.unit.documents.document_sites import lab
from tests.unit.operations.ssh_server import connected_host, ssh_server


def test_rules_that_block_new_logins_are_not_kept(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    site = lab()
    layer = rules(site, site.machines[0], Traits(container=False))
    ran: list[str] = []
    with ssh_server(paramiko.ECDSAKey.generate()) as port:
        target = connected_host(port, tmp_path / "known_hosts")
    # from here on, new logins are refused
    monkeypatch.setattr(target, "get_fact", lambda *_, **__: {layer.name: LayerState()})

    def apply() -> None:
        for command in firewall.apply_firewall._inner(layer):
            if isinstance(command, FunctionCommand):
                command.function(*command.args)
            else:
                ran.append(command.get_raw_value())

    with ctx_state.use(target.state), ctx_host.use(target), pytest.raises(ConnectError):
        apply()
    assert len(ran) == 1  # only the command that loads the rules on trial
    assert CONFIRM not in ran[0]
