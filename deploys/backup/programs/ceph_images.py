"""Read and write the images of Ceph's block volumes, by the program rbd in Rook's toolbox pod.

No image is mapped or mounted, so root's kernel never parses what a pod has written.
"""

from __future__ import annotations

import json
import os
import re
import struct
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import IO, Any

from . import Failure, ceph_files
from .ceph_files import ANSWER_S, NAME, NAMESPACE, SNAPSHOT
from .plane import explained, run
from .settings import Settings

DRIVER = f"{NAMESPACE}.rbd.csi.ceph.com"
PREFIX = f"{ceph_files.PREFIX}block-"  # of the file in restic's snapshot
LABEL = "homelab/backup"  # "false" on a PersistentVolume leaves it out
PLACE = ("pool", "radosNamespace", "imageName")
# Without a limit, an inactive placement group would cost all later volumes their backup.
STREAM = ("--no-progress", "--rados-osd-op-timeout=600")
CHUNK = 4 * 2**20  # the size of an image's objects


@dataclass(frozen=True)
class Image:
    volume: Mapping[str, Any]  # the PersistentVolume, which the owner of a claim can't write
    spec: str  # POOL/IMAGE

    @property
    def claim(self) -> Mapping[str, str]:
        return dict(self.volume["spec"]["claimRef"])

    @property
    def folder(self) -> str:
        """Its name in a backup, where other volumes have a folder."""
        own = self.volume["metadata"]["name"]
        return f"{PREFIX}{own}_{self.claim['namespace']}_{self.claim['name']}"


def is_saved(volume: Mapping[str, Any]) -> bool:
    """Return whether the driver has made this volume, and a claim has it.

    The key of an encrypted image is not in it, so its copy could not be restored elsewhere.
    """
    about = volume["spec"].get("csi", {}).get("volumeAttributes", {})
    is_wanted = volume.get("metadata", {}).get("labels", {}).get(LABEL) != "false"
    is_plain = about.get("encrypted", "false").lower() in ("false", "0", "f")
    is_fit = _is_provisioned(volume) and is_wanted and is_plain
    return is_fit and volume["status"].get("phase") == "Bound"


def _is_provisioned(volume: Mapping[str, Any]) -> bool:
    csi = volume["spec"].get("csi", {})
    about = csi.get("volumeAttributes", {})
    is_own = csi.get("driver") == DRIVER and about.get("staticVolume") != "true"
    names = (about.get(key, "") for key in ("pool", "imageName"))
    return is_own and all(re.fullmatch(r"\w[\w.-]*", name) for name in names)


def images(items: Sequence[Mapping[str, Any]]) -> list[Image]:
    """Return the images that are backed up, among objects of the API."""
    return [one for one in provisioned(items) if is_saved(one.volume)]


def provisioned(items: Sequence[Mapping[str, Any]]) -> list[Image]:
    """Return all images that the driver has made, also those that are not backed up."""
    found = []
    for item in filter(_is_provisioned, items):
        about = item["spec"]["csi"]["volumeAttributes"]
        found.append(Image(item, "/".join(filter(None, map(about.get, PLACE)))))
    return found


def _in_toolbox(settings: Settings, *words: str) -> list[str]:
    """With WebSockets, kubectl gives up when its reader has paused for a minute, as restic may:
    pingReadDeadline in client-go's tools/remotecommand/websocket.go."""
    kubectl = settings.ceph[: settings.ceph.index("--")]
    return ["env", "KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false", *kubectl, "--stdin", "--", *words]


def ask(settings: Settings, *words: str) -> str:
    """https://docs.ceph.com/en/latest/man/8/rbd/"""
    with explained(f"rbd {' '.join(words[:3])}"):
        return run("timeout", str(ANSWER_S), *_in_toolbox(settings, "rbd", *words))


def ask_json(settings: Settings, *words: str) -> Any:
    return json.loads(ask(settings, *words, "--format=json").strip() or "{}")


def size(settings: Settings, spec: str) -> int:
    return int(ask_json(settings, "info", spec)["size"])


def clients(settings: Settings, image: Image) -> list[str]:
    """Return the addresses that have the image open, also those of nodes that the API has lost."""
    return [one["address"] for one in ask_json(settings, "status", image.spec)["watchers"]]


@contextmanager
def frozen(settings: Settings, image: Image) -> Iterator[str]:
    """Yield a new snapshot of the image, which is like the disk after a power cut."""
    remove_snapshots(settings, image)
    snapshot = f"{image.spec}@{NAME}-{os.urandom(4).hex()}"
    ask(settings, "snap", "create", snapshot)
    try:
        yield snapshot
    finally:
        ask(settings, "snap", "rm", snapshot)


def remove_snapshots(settings: Settings, image: Image) -> None:
    """Remove the snapshots that killed runs have left."""
    for left in ask_json(settings, "snap", "ls", image.spec):
        if SNAPSHOT.fullmatch(left["name"]):
            ask(settings, "snap", "rm", f"{image.spec}@{left['name']}")


def read(settings: Settings, spec: str, expected: int) -> Iterator[bytes]:
    """Yield all bytes of an image or of its snapshot.

    The command stays until its input ends, because the end of its output may else be lost:
    https://github.com/kubernetes/kubernetes/issues/60140
    """
    script = f'rbd export "$@" && {{ timeout {ANSWER_S} cat || :; }}'
    export = _in_toolbox(settings, "sh", "-c", script, "sh", *STREAM, spec, "-")
    yield from output_of(export, f"rbd export {spec}", expected)


def write(settings: Settings, image: Image, chunks: Iterable[bytes], whole: int) -> None:
    """Overwrite the image, and fill it up to its size ``whole`` with zeros, which take no room.

    In place, because Ceph's CSI driver remembers the image's ID.
    """

    def records() -> Iterator[bytes]:
        """https://docs.ceph.com/en/latest/dev/rbd-diff/"""
        yield b"rbd diff v1\n"
        at = 0
        for chunk in chunks:
            is_empty = chunk == bytes(len(chunk))
            yield struct.pack("<cQQ", b"z" if is_empty else b"w", at, len(chunk))
            yield b"" if is_empty else chunk
            at += len(chunk)
        for start in range(at, whole, CHUNK):
            yield struct.pack("<cQQ", b"z", start, min(CHUNK, whole - start))
        yield b"e"

    words = _in_toolbox(settings, "rbd", "import-diff", *STREAM, "-", image.spec)
    feed(words, f"rbd import-diff {image.spec}", records())


def output_of(
    words: Sequence[str], what: str, expected: int, env: Mapping[str, str] | None = None
) -> Iterator[bytes]:
    """Yield a program's output. Raises Failure at its end unless that has the expected size."""
    with _started(words, what, env, stdout=subprocess.PIPE) as process:
        assert process.stdin
        assert process.stdout
        count = 0
        while chunk := process.stdout.read(min(CHUNK, expected - count)):
            count += len(chunk)
            yield chunk
        process.stdin.close()
        if process.stdout.read(1):
            raise Failure(f"{what} gave more than {expected} bytes")
    if count != expected:
        raise Failure(f"{what} gave {count} of {expected} bytes")


def feed(
    words: Sequence[str], what: str, chunks: Iterable[bytes], env: Mapping[str, str] | None = None
) -> str:
    """Return what a program prints for this input. It never sees the end of an incomplete one."""
    with tempfile.TemporaryFile() as said:
        with (
            _started(words, what, env, stdout=said) as process,
            suppress(BrokenPipeError),  # its own message has the reason
        ):
            assert process.stdin
            process.stdin.writelines(chunks)
            process.stdin.close()
        said.seek(0)
        return said.read().decode(errors="replace")


@contextmanager
def _started(
    words: Sequence[str], what: str, env: Mapping[str, str] | None, stdout: int | IO[bytes]
) -> Iterator[subprocess.Popen[bytes]]:
    """Yield the process, and wait for it. If this one fails or is killed, it is killed too."""
    with tempfile.TemporaryFile() as errors:
        words = ("setpriv", "--pdeathsig=KILL", *words)
        process = subprocess.Popen(
            words, stdin=subprocess.PIPE, stdout=stdout, stderr=errors, env=env
        )
        try:
            yield process
            process.wait()
        finally:
            process.kill()
            with suppress(BrokenPipeError), process:
                pass
        if process.returncode:
            errors.seek(0)
            reason = errors.read().decode(errors="replace").strip()[-2000:]
            raise Failure(f"{what} failed with {process.returncode}: {reason}")
