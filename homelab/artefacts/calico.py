"""Calico's manifests and images.

The toolkit pins them, and not the lock file, because deploys/calico/documents.py edits the
manifests of this very version.
"""

from homelab.artefacts.artefact import Artefact, Install

VERSION = "3.32.1"
NODE, CNI, CONTROLLERS = IMAGES = tuple(
    f"quay.io/calico/{name}:v{VERSION}" for name in ("node", "cni", "kube-controllers")
)
MANIFESTS = Artefact(
    "calico",
    VERSION,
    f"raw.githubusercontent.com/projectcalico/calico/v{VERSION}/manifests/calico-vxlan.yaml",
    "binary",
    "c2ab4f9a4ecde01d66e6f040d6745cd7f174d5ded573164c809ffb9f40a9d566",
    install=(Install("", "calico/calico-vxlan.yaml", 0o644),),
)
