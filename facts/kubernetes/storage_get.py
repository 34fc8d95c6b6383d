"""Print the PersistentVolumes and the StorageClasses, for :func:`facts.questions.answers`.

It runs on a control plane. Only the fields below leave it, because mount options and a driver's
attributes may contain passwords.
"""

import json
from typing import Any

from facts.kubernetes.api_get import FAILURES, connection, describe_error, get_pages, keep, pick

PATHS = {
    "volumes": "/api/v1/persistentvolumes?limit=200",
    "classes": "/apis/storage.k8s.io/v1/storageclasses",
}
# Kubernetes accepts both: IsDefaultAnnotation in pkg/volume/util/storageclass.go
DEFAULT = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)
FIELDS: dict[str, Any] = {
    "volumes": {
        "metadata": {"labels": {"homelab/backup": keep}},
        "spec": {
            "claimRef": {"namespace": keep, "name": keep},
            "storageClassName": keep,
            "hostPath": {"path": keep},
            "local": {"path": keep},
            "csi": {
                "driver": keep,
                "volumeAttributes": dict.fromkeys(
                    ("staticVolume", "subvolumePath", "pool", "imageName", "encrypted"), keep
                ),
            },
        },
        "status": {"phase": keep},
    },
    "classes": {
        "metadata": {
            "name": keep,
            "creationTimestamp": keep,
            "annotations": dict.fromkeys(DEFAULT, keep),
        }
    },
}


def print_storage(kubeconfig: str) -> dict[str, Any]:
    """Print both answers, and return the whole objects of those that were read."""
    found, link = {}, None
    for name, path in PATHS.items():
        text, code, failure = "", 0, ""
        try:
            link = link or connection(kubeconfig)
            found[name] = get_pages(link, path)["items"]
            text = json.dumps(pick(found[name], FIELDS[name]))
        except FAILURES as error:
            code, failure = 1, describe_error(error, link)
            link = None  # the rest of a broken answer may still be in it
        print(f"@@ask {name}\n{text}\n@@answer {code} {failure}", flush=True)
    return found


def main(kubeconfig: str) -> None:
    print_storage(kubeconfig)
