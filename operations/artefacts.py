"""Install pinned files on a machine, from upstream, a mirror or a bundle on the controller."""

from __future__ import annotations

import json
import shlex
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from pathlib import Path
from posixpath import dirname

import gevent
from pyinfra import host
from pyinfra.api import FactBase, FileUploadCommand, StringCommand, operation
from pyinfra.api.arguments import ConnectorArguments
from pyinfra.api.host import Host
from pyinfra.api.state import State

from homelab.artefacts.artefact import STAMPS, STAT, Artefact
from homelab.artefacts.fetch import LIMIT, PAUSES, SLOWEST, TIMEOUT
from homelab.documents.kept import WAY_BACK
from operations.step import step_script

FILES = f"{WAY_BACK}/files"  # has the copies under their full paths
FETCH = Path(__file__).with_name("fetch.sh")
FETCHED = "/var/lib/homelab/fetched"
STORE = "/var/lib/containerd/io.containerd.metadata.v1.bolt"
# https://github.com/containerd/containerd/blob/v2.4.2/internal/cri/labels/labels.go
CRI_PIN = "io.cri-containerd.pinned"
PINNED = "homelab.pinned"  # on images that a deploy has pinned; the runtime pins its sandbox image


@dataclass(frozen=True)
class Pinned:
    """An artefact with its checked hash and where it is: a URL, or a file on the controller."""

    artefact: Artefact
    sha256: str
    source: str

    @property
    def stamp(self) -> str:
        return f"{STAMPS}/{self.artefact.name}"

    @property
    def fetched(self) -> str:
        """Path of the download. The hash in it keeps partial files of versions apart."""
        return f"{FETCHED}/{self.sha256}"

    @property
    def targets(self) -> str:
        """The installed paths as shell words; for an archive that is unpacked whole, its folder."""
        return " ".join(shlex.quote(place.target) for place in self.artefact.install)

    @property
    def is_whole(self) -> bool:
        """Whether this is an archive that is unpacked whole. Its files are not declared."""
        places = self.artefact.install
        return self.artefact.kind == "archive" and not all(place.member for place in places)


class Installed(FactBase[dict[str, bool]]):
    """Installed artefacts by name; False if the artefact has no valid stamp yet.

    A binary is hashed only if its inode differs from the one in its stamp. An archive whose files
    differ from its stamp does not count as installed.

    .. code:: python

        "kubelet" in host.get_fact(Installed, wanted=[pinned])
    """

    def command(self, wanted: Sequence[Pinned]) -> str:
        lines = []
        for item in wanted:
            name, fallback = shlex.quote(item.artefact.name), ""
            test = f"{{ {_stamp(item, item.targets)}; }} 2>/dev/null | cmp -s - {item.stamp}"
            if item.artefact.kind == "binary":
                verify = " && ".join(_has_hash(item, p.target) for p in item.artefact.install)
                fallback = f" || {{ {verify} && echo {name} unrecorded; }}"
            elif item.is_whole:  # stamps of older deploys have no file names; they do not count
                files = f"$(sed -n '2,$s/ .*//p' {item.stamp})"
                test = f"{{ {_stamp(item, files)}; }} 2>/dev/null | cmp -s - {item.stamp}"
                test = f"grep -qs / {item.stamp} && {test}"
            lines.append(f"{{ {{ {test}; }} && echo {name}; }}{fallback}")
        return "\n".join([*lines, "true"])

    @staticmethod
    def default() -> dict[str, bool]:
        return {}

    def process(self, output: list[str]) -> dict[str, bool]:
        return {words[0]: len(words) == 1 for line in output if (words := line.split())}


def _has_hash(item: Pinned, file: str) -> str:
    """Shell that succeeds if the file has the pinned hash.

    openssl uses the processor's instructions for SHA-256; Debian 12's sha256sum does not.
    """
    file = shlex.quote(file)
    digest = f"openssl dgst -sha256 -r {file} || sha256sum {file}"
    return f"{{ {digest}; }} 2>/dev/null | grep -qi '^{item.sha256} '"


def _stamp(item: Pinned, files: str) -> str:
    """Shell that prints an artefact's stamp; ``files`` are shell words."""
    return f"echo {item.sha256}; stat -c '{STAT}' {files}"


def fetch_script(item: Pinned) -> str:
    """Shell that downloads the artefact, or resumes the download of a killed run.

    step_script() waits for that run's curl, which may still write to the same file.
    """
    return step_script(
        f"set -- {shlex.quote(item.source)} {item.fetched}",
        f"patience={TIMEOUT:.0f} slowest={SLOWEST} limit={LIMIT:.0f}",
        f"pauses='{' '.join(f'{pause:.0f}' for pause in PAUSES)}'",
        FETCH.read_text(),
    )


def place_script(item: Pinned, keep: bool = False) -> str:
    """Shell that checks the hash, then installs each target by one rename.

    ``keep``: the old programs are kept for :data:`deploys.upgrade.operations.way_back.PUT_BACK`.
    """
    fetched, lines = item.fetched, [_verify(item)]
    for place in item.artefact.install:
        target = shlex.quote(place.target)
        if item.artefact.kind == "archive" and not place.member:
            lines.append(f"mkdir -p {target}; tar -x --no-same-owner -f {fetched} -C {target}")
            continue
        extract = (
            f"tar -xO -f {fetched} {shlex.quote(place.member)}"
            if place.member
            else f"cat {fetched}"
        )
        lines.append(
            f"mkdir -p $(dirname {target}); {extract} > {target}.homelab-new; "
            f"chmod {place.mode:o} {target}.homelab-new; "
            f"{keep_program(target) if keep else ''}mv -f {target}.homelab-new {target}"
        )
    files = item.targets
    if item.is_whole:
        (place,) = item.artefact.install
        list_files = f"tar -t -f {fetched} | sed -n '/[^/]$/s#^\\(\\./\\)*#{place.target}/#p'"
        files = f"$({list_files})"
    return step_script(*lines, _record(item, files), f"rm -f {fetched}")


def _verify(item: Pinned) -> str:
    """Shell that ends the script unless the fetched file has the pinned hash."""
    return (
        f"{_has_hash(item, item.fetched)} || "
        f"{{ rm -f {item.fetched}; echo '{item.artefact.name}: the file from {item.source} "
        f"does not have the pinned SHA-256 {item.sha256}; it was deleted' >&2; exit 1; }}"
    )


def record_script(item: Pinned, *more: Pinned) -> str:
    """Shell that writes the stamps of binaries that already have their pinned hashes."""
    return step_script(*(_record(each, each.targets) for each in (item, *more)))


def _record(item: Pinned, files: str) -> str:
    """Shell that writes the stamp atomically."""
    return (
        f"mkdir -p {STAMPS}; {{ {_stamp(item, files)}; }} > {item.stamp}.new; "
        f"mv -f {item.stamp}.new {item.stamp}"
    )


class Upload(FileUploadCommand):
    """pyinfra limits only the time of shell commands, not of uploads."""

    def execute(self, state: State, host: Host, connector_arguments: ConnectorArguments) -> bool:
        try:
            with gevent.Timeout(connector_arguments.get("_timeout")):
                return bool(super().execute(state, host, connector_arguments))
        except gevent.Timeout:  # inside, pyinfra would catch a TimeoutError and begin again
            raise TimeoutError from None


class Fetched(FactBase[list[str]]):
    """The hashes of the complete downloads that are not installed yet.

    .. code:: python

        pinned.sha256 in host.get_fact(Fetched)
    """

    def command(self) -> str:
        return f"cd {FETCHED} 2>/dev/null && sha256sum -- * 2>/dev/null || true"

    @staticmethod
    def default() -> list[str]:
        return []

    def process(self, output: list[str]) -> list[str]:
        return [words[0] for line in output if len(words := line.split()) == 2]


@operation()
def install(
    wanted: Sequence[Pinned], later: bool = False, keep: bool = False
) -> Generator[StringCommand | Upload]:
    """Fetch and install the artefacts that are missing or differ, each after its hash is verified.

    A binary that already has the pinned hash gets a stamp, so that the next run need not hash it.
    ``later``: only fetch them. The next call then installs them without a download. ``keep``: see
    :func:`place_script`.

    .. code:: python

        artefacts.install(name="Artefacts: binaries", wanted=pinned(site, machine))
    """
    installed = host.get_fact(Installed, wanted=wanted)
    fetched = host.get_fact(Fetched) if len(installed) < len(wanted) else []
    if unrecorded := [item for item in wanted if installed.get(item.artefact.name) is False]:
        yield StringCommand(record_script(*unrecorded))
    missing = [item for item in wanted if item.artefact.name not in installed]
    if any(item.sha256 not in fetched for item in missing):
        yield StringCommand(f"install -d -m 0700 {FETCHED}")
    for item in missing:
        if item.sha256 not in fetched:
            if item.source.startswith("http"):
                yield StringCommand(fetch_script(item))
            else:
                yield Upload(item.source, item.fetched)
        if not later:
            yield StringCommand(place_script(item, keep))


class Images(FactBase[dict[str, bool]]):
    """Images of the container runtime by name; True for those that a deploy has pinned.

    Before containerd runs (a first ``--dry``), its database is searched for the names instead.

    .. code:: python

        host.get_fact(Images, runtime="containerd")  # {"registry.k8s.io/pause:3.10.2": True, …}
    """

    def command(self, runtime: str) -> str:
        if runtime == "cri-o":
            return "crictl images -o json 2>/dev/null || true"
        image_name = "[a-z0-9][a-z0-9.-]*(/[a-z0-9._-]+)+:[A-Za-z0-9._-]+"
        return (
            "ctr -n k8s.io images ls 2>/dev/null | "
            f'awk \'NR > 1 {{print $1, /{PINNED}/ ? "pinned" : ""}}\' | grep . || '
            f"grep -aoE '{image_name}' {STORE}/meta.db 2>/dev/null | sort -u || true"
        )

    @staticmethod
    def default() -> dict[str, bool]:
        return {}

    def process(self, output: list[str]) -> dict[str, bool]:
        if output[:1] == ["{"]:  # from crictl; CRI-O's configuration pins the images
            images = json.loads("\n".join(output)).get("images") or ()
            return {name: True for image in images for name in image.get("repoTags") or ()}
        return {words[0]: len(words) > 1 for line in output if (words := line.split())}


def import_script(item: Pinned, runtime: str) -> str:
    """Shell that checks the hash, then imports the tar into the runtime."""
    name, file = item.artefact.reference, item.fetched
    load = (
        f"skopeo copy --quiet docker-archive:{file} containers-storage:{name}"
        if runtime == "cri-o"
        # On a member, the step that would start a stopped containerd needs these images first.
        else "systemctl start containerd\n"
        f"ctr -n k8s.io images import --all-platforms {file} >/dev/null"
    )
    return step_script(_verify(item), load, f"rm -f {file}")


@operation()
def load_images(
    wanted: Sequence[Pinned], runtime: str, keep: bool = False
) -> Generator[StringCommand | Upload]:
    """Import the bundle's images that the runtime does not have, and pin all images of the bundle.

    kubelet removes unused images when a disk is 85 % full, and without a registry they can't be
    pulled again. It never removes pinned ones. Images of an earlier bundle are unpinned, unless
    ``keep``: before an upgrade the machine still runs them.
    """
    present = host.get_fact(Images, runtime=runtime)
    names = [item.artefact.reference for item in wanted]
    for item in wanted:
        if item.artefact.reference not in present:
            yield StringCommand(f"install -d -m 0700 {FETCHED}")
            yield Upload(item.source, item.fetched)
            yield StringCommand(import_script(item, runtime))
    if runtime == "cri-o":  # its configuration pins the images
        return
    pins = {name: "pinned" for name in names if not present.get(name)}
    if not keep:
        pins |= {name: "" for name, pinned in present.items() if pinned and name not in names}
    if pins:
        label = "ctr -n k8s.io images label"
        lines = [f"{label} {n} {CRI_PIN}={v} {PINNED}={v} >/dev/null" for n, v in pins.items()]
        # The labels of a stopped containerd can't be read. A later step starts it.
        yield StringCommand(step_script("systemctl is-active -q containerd || exit 0", *lines))


def keep_program(path: str) -> str:
    """Shell that keeps a program that is about to be replaced, unless an earlier run has kept the
    one before it."""
    if not path.startswith("/usr/local/"):  # CNI plugins fit each version
        return ""
    kept = f"{FILES}{path}"
    return (
        f"[ -e {kept} ] || [ ! -e {path} ] || {{ mkdir -p {dirname(kept)}; ln {path} {kept}; }}; "
    )


@operation()
def pull_images(images: Sequence[str]) -> Generator[StringCommand]:
    """Pull the images that the container runtime does not have, so that no later step has to."""
    for image in images:
        yield StringCommand(f"crictl inspecti -q {image} >/dev/null 2>&1 || crictl pull {image}")
