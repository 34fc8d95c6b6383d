"""The images that kubeadm needs: their tags differ between patch releases.

`lock` reads them in kubeadm's source, because the workstation may not be able to run kubeadm.
"""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from homelab.artefacts.images import REGISTRY

TIMEOUT = 60.0  # seconds; it needs no network and usually ends at once
SOURCE = (
    "raw.githubusercontent.com/kubernetes/kubernetes/v{}/cmd/kubeadm/app/constants/constants.go"
)


def parse_source(text: str, version: str) -> dict[str, str]:
    """Name -> tag, from the file SOURCE of this version. ValueError if it has another form."""

    def find(name: str) -> str:
        if found := re.search(rf'(?m)^\s*{name}\s*=\s*"([\w.-]+)"', text):
            return found[1]
        raise ValueError(f"no {name}")

    # As GetEtcdImageTag in cmd/kubeadm/app/images/images.go. Kubernetes 1.35 computes the keys of
    # this map, and DefaultEtcdVersion is its entry for the release itself.
    entries = r"(?m)^\s*SupportedEtcdVersion\s*=\s*map\[uint8\]string\{[^}]*?"
    listed = re.search(rf'{entries}\b{version.split(".")[1]}:\s*"([\w.-]+)"', text)
    return {
        f"{REGISTRY}/coredns/coredns": find("CoreDNSVersion"),
        f"{REGISTRY}/pause": find("PauseVersion"),
        f"{REGISTRY}/etcd": listed[1] if listed else find("DefaultEtcdVersion"),
    }


def list_images(program: Path, version: str) -> dict[str, str] | None:
    """Name -> tag, from ``kubeadm config images list``; None if this computer can't run it.

    ``program``, whose checksum is verified already, is made executable. It can't run on another
    architecture, or in a folder that is mounted noexec.
    """
    program.chmod(0o700)
    argv = [str(program), "config", "images", "list", f"--kubernetes-version=v{version}"]
    argv += [f"--image-repository={REGISTRY}"]
    try:
        done = subprocess.run(argv, capture_output=True, text=True, timeout=TIMEOUT, check=True)
    except OSError, subprocess.SubprocessError:
        return None
    return dict(line.rsplit(":", 1) for line in done.stdout.split() if ":" in line)
