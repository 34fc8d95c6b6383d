"""The secrets of all machines that a run has reached."""

from __future__ import annotations

import os
from functools import cached_property

from gevent.lock import RLock
from pyinfra import inventory
from pyinfra.api.exceptions import DeployError

from deploys.removal.ledger import Ledger, after_deploy, hash_of, merge, parse
from homelab.paths import REMOVAL
from homelab.site import derived
from operations.quiet import read_quietly
from operations.run import Run

READ = f"find {REMOVAL} -type f -exec grep -ah . {{}} + || :"


class Secrets:
    """``known``: the lists of the control planes. Root on a worker could forge its own."""

    def __init__(self, run: Run) -> None:
        self.machines = {name: parse(survey.paths) for name, survey in run.surveys.items()}
        planes = [m.name for m in derived.control_planes(run.site) if m.name in self.machines]
        self.known = merge(self.machines[name].ledger for name in planes)
        self._by_hash: dict[str, str] = {}

    @cached_property
    def wanted(self) -> Ledger:
        """The lists after this deploy."""
        return after_deploy(self.known, self.machines, lambda: self._keep(os.urandom(32).hex()))

    def is_removed(self, name: str) -> bool:
        return name in self.machines and self.machines[name].is_removed(self.known)

    def fetch(self, wanted: str) -> str:
        """Return the secret with this hash, from any machine that has it."""
        holders = [
            name
            for name, stored in self.machines.items()
            if wanted == stored.own or wanted in stored.ledger.files.values()
        ]
        with _turn:
            for name in (name for name in holders if wanted not in self._by_hash):
                for secret in read_quietly(inventory.get_host(name), READ).split():
                    self._keep(secret)
        if wanted not in self._by_hash:
            raise DeployError(
                f"{', '.join(holders)}: a secret is damaged. Delete it there, and run the same "
                f"command again: sudo find {REMOVAL} -name '*.{wanted}*' -delete"
            )
        return self._by_hash[wanted]

    def _keep(self, secret: str) -> str:
        self._by_hash[hash_of(secret)] = secret
        return hash_of(secret)


_turn = RLock()
_secrets: list[Secrets] = []


def secrets_of(run: Run) -> Secrets:
    """Return the same object to all machines of the run."""
    if not _secrets:
        _secrets.append(Secrets(run))
    return _secrets[0]
