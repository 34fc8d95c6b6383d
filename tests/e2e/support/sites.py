"""Sites that differ from the lab's in one setting, as separate inventory files."""

from __future__ import annotations

from pathlib import Path

from homelab_tools.lab.paths import REPO
from tests.e2e.support.rig import INVENTORY, Rig

# The value is upstream's default. So only Cilium's ConfigMap changes, and all agents restart.
CILIUM_SETTING = (
    "kubernetes=_lab.kubernetes.replace(cilium_values="
    '{**_lab.kubernetes.cilium_values, "identityChangeGracePeriod": "5s"})'
)
TEMPLATE = """
from homelab.site import Bgp, Login, OpenPort, Platform, Timings, Vlan, hosts, load_site

_lab = load_site({lab!r})
_site = _lab.replace({change})

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""


def changed(rig: Rig, name: str, change: str) -> Path:
    """Writes an inventory of the lab with ``change``, in the form of Python keyword arguments for
    ``replace``.

    In ``change``, ``_lab`` is the unchanged site.
    """
    path = rig.folder / f"{name}.py"
    path.write_text(TEMPLATE.format(lab=str(REPO / INVENTORY), change=change))
    return path


def machines(rig, **edits):
    """The lab's machines with other fields, or without those whose edit is None."""
    kept = (
        f"_lab.machines[{number}].replace(**{edits.get(machine.name, {})!r})"
        for number, machine in enumerate(rig.site.machines)
        if edits.get(machine.name, {}) is not None
    )
    return f"machines=({', '.join(kept)})"
