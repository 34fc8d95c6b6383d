"""Calico in a lab without upstream's downloads: the bundle for `bridge`, with the user's files."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from homelab.artefacts import calico, images
from homelab.artefacts.verified import sha256
from homelab_tools.lab import bundles, given
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.recipes import bundle as recipes
from homelab_tools.lab.recipes.bundle import Bundle, Stack

MANIFESTS = "manifests/calico/calico-vxlan.yaml"  # in the user's folder


def to_add(stack: Stack, files: given.Given | None) -> dict[str, Path]:
    """Calico's files by their paths in a bundle; none if the stack needs none, or downloads them.

    Raises LabError if neither the lab's bundle nor the user's folder has them.
    """
    if stack.kubernetes.cni != "calico" or recipes.is_downloaded(stack):
        return {}
    paths = {name: images.image(name).path for name in calico.IMAGES}
    if stack.present and (stack.present / calico.MANIFESTS.path).exists():
        return {path: stack.present / path for path in (*paths.values(), calico.MANIFESTS.path)}
    held = {image.name: image.archive for image in files.images} if files else {}
    lacking = [f"images/: docker save {name}" for name in paths if name not in held]
    text = files.folder / MANIFESTS if files else None
    if not (text and text.is_file() and sha256(text) == calico.MANIFESTS.sha256):
        lacking.append(f"{MANIFESTS}: https://{calico.MANIFESTS.path}, unchanged")
    if lacking or not text:
        then = f"put these into a folder, and name it with `lab --files` or {given.VARIABLE}"
        raise LabError("the lab can neither download nor build Calico", "\n".join(lacking), then)
    return {calico.MANIFESTS.path: text} | {path: held[name] for name, path in paths.items()}


def without(stack: Stack) -> Stack:
    """The stack of the bundle that Calico is added to."""
    return replace(stack, kubernetes=stack.kubernetes.replace(cni="bridge"))


def add(base: Bundle, added: Mapping[str, Path]) -> Bundle:
    """Make the bundle with Calico, or take it from the cache."""
    place = bundles.with_files(base.folder, added)
    kubernetes = base.site.kubernetes.replace(cni="calico")
    stack = Stack(kubernetes, base.site.lock, bool(base.site.platform))
    return Bundle(place, recipes.smallest(place, stack))
