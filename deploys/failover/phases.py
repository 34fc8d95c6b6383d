"""The phase that installs and removes the failover service."""

from __future__ import annotations

from deploys.failover.documents import failover
from homelab.site.model import Machine
from operations import layer
from operations.phase import phase
from operations.run import Run


@phase("Fast failover")
def install(run: Run, machine: Machine) -> None:
    """Apply the layer. This follows the health gate, because the service needs etcd and the API."""
    own = failover(run.site, machine)
    layer.apply("Failover: service" if own.documents else "Failover: no service", run, machine, own)
