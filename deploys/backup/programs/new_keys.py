"""A restore with ``authorities=new``: afterwards nothing accepts the keys of the backup."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import time
from contextlib import suppress
from pathlib import Path

from . import Failure, plane
from .settings import Settings

TRUST = ("/kube-root-ca.crt", "/kube-system/extension-apiserver-authentication")


def also_read_with(old: Path, config: Path) -> None:
    """Let the API server read Secrets with the ``old`` key too, until :func:`renew_secrets`."""
    keys = re.findall(r"\bsecret: *['\"]?([\w+/=]+)", old.read_text())
    providers = "".join(rf'\1secretbox: {{keys: [{{name: key1, secret: "{k}"}}]}}\n' for k in keys)
    shutil.copy2(config, f"{config}.new")
    config.write_text(re.sub(r"(?m)^( *- )identity:", rf"{providers}\g<0>", config.read_text()))


def distrust(settings: Settings) -> None:
    """Delete what makes clients trust the old CAs; Kubernetes makes these ConfigMaps again.

    An API server that found them would keep the old CAs beside the new ones.
    """
    etcdctl = settings.etcdctl
    for _ in range(60):
        if plane.succeeds(*etcdctl, "--command-timeout=5s", "endpoint", "health"):
            break
        time.sleep(1)
    keys = plane.run(*etcdctl, "get", "/registry/configmaps/", "--prefix", "--keys-only")
    for key in keys.split():
        if key.endswith(TRUST):
            plane.run(*etcdctl, "del", key)
    for prefix in ("secrets/kube-system/bootstrap-token-", "certificatesigningrequests/"):
        plane.run(*etcdctl, "del", "--prefix", f"/registry/{prefix}")


def renew_secrets(settings: Settings, kubectl: list[str]) -> None:
    """Write all Secrets with the new key, then start the API server without the old one."""
    for pause in (5, 10, 20):  # a controller may change a Secret meanwhile
        with suppress(Failure):
            _write_secrets(kubectl)
            break
        time.sleep(pause)
    else:
        _write_secrets(kubectl)
    if settings.encryption and (new := Path(f"{settings.encryption}.new")).exists():
        pids = plane.static_pod_pids(settings, "kube-apiserver")
        new.replace(settings.encryption)
        for pid in pids:
            os.kill(pid, signal.SIGTERM)
            while (settings.proc / str(pid)).exists():
                time.sleep(0.5)


def _write_secrets(kubectl: list[str]) -> None:
    secrets = json.loads(plane.run(*kubectl, "get", "secrets", "-A", "-ojson"))
    for secret in secrets["items"]:
        if secret["type"] == "kubernetes.io/service-account-token":  # Kubernetes signs a new one
            secret.get("data", {}).pop("token", None)
    if secrets["items"]:
        plane.run(*kubectl, "replace", "-f", "-", stdin=json.dumps(secrets))
