"""A folder of the starter that Argo CD installs, with programs from the user's folder."""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path
from typing import Self

import yaml

from tests.e2e.support.given import Needs
from tests.e2e.support.platform import INGRESS_AND_METRICS, Platform, install
from tests.e2e.support.pyinfra import Running
from tests.e2e.support.storage import Storage


@dataclass(frozen=True, kw_only=True)
class OptionalFolder(Storage):
    """The folder and its Application have the same ``name``."""

    platform: Platform
    name: str

    @classmethod
    def deployed(cls, platform: Platform, name: str, change: str) -> Self:
        """Deploy Argo CD. ``change``: what the folder's page asks of the inventory."""
        platform = replace(platform, change=f"{platform.change}, {change}")
        install(platform, without=INGRESS_AND_METRICS)
        return cls(platform.rig, platform=platform, name=name)

    @property
    def folder(self) -> Path:
        return self.platform.repository.folder / self.name

    def start(self, deploy: str, *data: str) -> Running:
        words = [f"deploys/{deploy}.py", "-y", *(f"--data={item}" for item in data)]
        return Running(self.rig, deploy, *words, inventory=self.platform.inventory)

    def switch_on(self, needs: Needs, patches: str, more: str = "") -> None:
        """One commit. It adds kustomize's ``patches`` and ``more`` objects to the folder."""
        needs.load(self.rig.lab)
        needs.replace_urls(self.folder.parent)
        file = self.folder / "kustomization.yaml"
        settings = yaml.safe_load(file.read_text())
        settings["patches"] += [{"patch": one} for one in patches.split("\n---\n")]
        if more:
            (self.folder / "lab.yaml").write_text(more)
            settings["resources"].append("lab.yaml")
        file.write_text(yaml.safe_dump(settings))
        self.platform.replace("kustomization.yaml", f"#- {self.name}/", f"- {self.name}/")
        self.platform.push(f"switch {self.name} on")

    def last_sync(self) -> str:
        """When it began. Argo CD syncs again whenever an operator changes a field that Git has."""
        self.platform.wait_until_synced(self.name)
        field = "jsonpath={.status.operationState.startedAt}"
        began = self.kubectl(f"-n argocd get application {self.name} -o {field}")
        assert began
        return began
