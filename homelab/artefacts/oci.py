"""Write an image into one tar that containerd and ``docker load`` can both import.

It has the OCI image layout (``oci-layout``, ``index.json``, ``blobs/``):
https://github.com/opencontainers/image-spec/blob/v1.1.0/image-layout.md; containerd reads the name
from ``io.containerd.image.name``. Docker reads ``manifest.json``, which lists the same blobs.
The tar is reproducible: the same image always gives the same bytes.
"""

from __future__ import annotations

import io
import json
import tarfile
import tempfile
from pathlib import Path
from typing import Any, BinaryIO

from homelab.artefacts import fetch
from homelab.artefacts.fetch import OnBytes
from homelab.artefacts.registry import Pulled, Repository, no_image


def pull(
    name: str,
    tag: str,
    digest: str | None,
    dest: Path,
    on_bytes: OnBytes = lambda count: None,
    pauses: tuple[float, ...] = fetch.PAUSES,
    arch: str = "amd64",
) -> Pulled:
    """Pull the image ``name`` by ``digest``, or by ``tag`` if that is None, into the tar ``dest``.

    Inside the tar the image is named ``name:tag``. Raises ArtefactError if it can't be pulled;
    ``dest`` is then unchanged.
    """
    repository = Repository(name, pauses)
    image = repository.image(digest or tag, arch)
    with fetch.write_atomically(dest) as file, tarfile.open(fileobj=file, mode="w|") as tar:
        _add(tar, "oci-layout", _json({"imageLayoutVersion": "1.0.0"}))
        _add(tar, "index.json", _json(_oci_index(image, f"{name}:{tag}", tag, arch)))
        _add(tar, "manifest.json", _json(_docker_manifest(image, f"{name}:{tag}")))
        _add(tar, _path(image.descriptor.digest), image.manifest)
        for blob in image.blobs:
            # Into a temporary file first: data of a failed try can't be removed from the tar.
            with tempfile.TemporaryFile(dir=dest.parent) as spool:
                repository.blob(blob, spool, on_bytes)
                # Without an index, only the configuration names the architecture.
                if blob == image.config and _architecture(spool) not in (None, arch):
                    raise no_image(f"{name}:{tag}", arch)
                spool.seek(0)
                _stream(tar, _path(blob.digest), spool, blob.size)
    return image


def _architecture(config: BinaryIO) -> object:
    config.seek(0)
    try:
        return json.load(config)["architecture"]
    except ValueError, LookupError, TypeError:
        return None


def _oci_index(image: Pulled, reference: str, tag: str, arch: str) -> dict[str, Any]:
    return {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": [
            {
                "mediaType": image.descriptor.media_type,
                "digest": image.descriptor.digest,
                "size": image.descriptor.size,
                "platform": {"architecture": arch, "os": "linux"},
                "annotations": {
                    "io.containerd.image.name": reference,
                    "org.opencontainers.image.ref.name": tag,
                },
            }
        ],
    }


def _docker_manifest(image: Pulled, reference: str) -> list[dict[str, Any]]:
    layers = [_path(layer.digest) for layer in image.layers]
    return [{"Config": _path(image.config.digest), "RepoTags": [reference], "Layers": layers}]


def _path(digest: str) -> str:
    return f"blobs/{digest.replace(':', '/')}"


def _json(data: object) -> bytes:
    return json.dumps(data, sort_keys=True).encode()


def _add(tar: tarfile.TarFile, name: str, content: bytes) -> None:
    _stream(tar, name, io.BytesIO(content), len(content))


def _stream(tar: tarfile.TarFile, name: str, source: BinaryIO, size: int) -> None:
    info = tarfile.TarInfo(name)
    info.size, info.mode = size, 0o644
    tar.addfile(info, source)
