"""Keep the mesh's CA on the controller, and give it to Cilium's chart."""

from __future__ import annotations

import base64
from collections.abc import Generator, Mapping
from datetime import UTC, datetime
from typing import Any

from cryptography.hazmat.primitives import hashes
from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError

from deploys.cilium import mesh_ca
from deploys.cilium.documents.cilium import NAMESPACE
from homelab.site.model import Site
from operations import controller, quiet
from operations.kubeadm import KUBECTL
from operations.step import fail_unanswered

FIELDS = '{{index .data "ca.crt" | base64decode}}{{index .data "ca.key" | base64decode}}'
STORED = (
    "[ ! -e /etc/kubernetes/admin.conf ] || "
    f"{KUBECTL} -n {NAMESPACE} get secret cilium-ca --ignore-not-found -o go-template='{FIELDS}'"
)


def _find(site: Site) -> mesh_ca.CA | None:
    try:
        return mesh_ca.find(site, lambda: quiet.read_quietly(host, STORED))
    except (ValueError, OSError) as error:
        raise DeployError(f"the mesh's CA: {error}. Delete it, or put a good copy there") from None


@operation()
def keep_ca(site: Site) -> Generator[StringCommand | FunctionCommand]:
    """Give the site's folder the mesh's CA; make one if there is none, and renew it in time."""
    try:
        found = _find(site)
    except DeployError as error:
        yield fail_unanswered(f"{error}. Then run the deploy again")
        return
    wanted = found if found and not found.is_due(datetime.now(UTC)) else mesh_ca.issue(found)
    yield from controller.write_text._inner(str(mesh_ca.own_file(site)), lambda: wanted.text)


def is_ca(site: Site, stored: Mapping[str, str]) -> bool:
    """Whether the data of the chart's ConfigMap has the mesh's CA."""
    found = _find(site)
    return found is not None and stored.get("ca.crt", "").strip() == found.public.strip()


def ca_values(site: Site) -> dict[str, Any]:
    """The chart's values for the CA. In a plan they are empty while :func:`keep_ca` has yet to make
    or renew it. Raises DeployError."""
    found = _find(site)
    if found is None or found.is_due(datetime.now(UTC)):
        return {}
    pair = {"cert": found.public, "key": found.private}
    fingerprint = found.certificate.fingerprint(hashes.SHA256()).hex()
    return {
        "tls": {
            "ca": {name: base64.b64encode(text.encode()).decode() for name, text in pair.items()},
            "caBundle": {
                "enabled": True,
                "content": found.public,
            },  # a ConfigMap, which drift reads
        },
        # etcd reads its CA only when it starts
        "clustermesh": {"apiserver": {"podAnnotations": {"homelab/ca": fingerprint}}},
    }
