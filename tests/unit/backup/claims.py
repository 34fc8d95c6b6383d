"""Claims, volumes and databases as the API lists them."""

from typing import Any


def claim(namespace: str, name: str, volume: str) -> dict[str, Any]:
    return {
        "kind": "PersistentVolumeClaim",
        "metadata": {"namespace": namespace, "name": name, "uid": volume.removeprefix("pvc-")},
        "spec": {
            "storageClassName": "local-path",
            "volumeName": volume,
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        },
    }


def volume(name: str, node: str) -> dict[str, Any]:
    expression = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    terms = [{"matchExpressions": [expression]}]
    affinity = {"required": {"nodeSelectorTerms": terms}}
    spec = {"storageClassName": "local-path", "nodeAffinity": affinity}
    return {"kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec}


def instance(number, node, status="ready", suffix=""):
    """Volume and claim of an instance of login/db."""
    name = f"pvc-d{number}{suffix}"
    own = claim("login", f"db-{number}{suffix}", name)
    own["metadata"]["labels"] = {"cnpg.io/cluster": "db", "cnpg.io/instanceName": f"db-{number}"}
    own["metadata"]["annotations"] = {"cnpg.io/pvcStatus": status}
    return [volume(name, node), own]


def database(primary, healthy, size=2):
    return {
        "metadata": {"namespace": "login", "name": "db"},
        "spec": {"instances": size},
        "status": {"currentPrimary": primary, "instancesStatus": {"healthy": healthy}},
    }
