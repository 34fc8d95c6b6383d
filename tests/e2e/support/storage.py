"""The starter's storage and database, applied by kubectl, and an application with a volume."""

from __future__ import annotations

import shutil
from dataclasses import dataclass
from functools import cache as once
from pathlib import Path

from homelab.artefacts import starter
from homelab.artefacts.images import HEALTH, image, locked_image
from homelab_tools.lab import cache
from homelab_tools.lab.debian import Apt, architecture
from homelab_tools.lab.recipes import applications, golang, images
from homelab_tools.lab.recipes.parts import CLOUDNATIVE_PG, PLATFORM
from homelab_tools.lab.recipes.recipe import Sources
from operations.kubeadm import KUBECTL
from tests.e2e.support.pyinfra import Running
from tests.e2e.support.rig import OUTSIDE, Rig, in_network
from tests.e2e.support.waiting import Condition, wait_for

READY_S = 400
# It writes all the time. The volume of a Deployment is where its first pod starts.
DIARY = """\
apiVersion: v1
kind: Namespace
metadata: {{name: {name}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{name: pages, namespace: {name}}}
spec:
  accessModes: [ReadWriteOnce]
  resources: {{requests: {{storage: 1Mi}}}}
---
apiVersion: apps/v1
kind: {kind}
metadata: {{name: diary, namespace: {name}}}
spec:
  selector: {{matchLabels: {{app: diary}}}}
  template:
    metadata: {{labels: {{app: diary}}}}
    spec:
      {place}
      terminationGracePeriodSeconds: 1
      securityContext: {{runAsUser: 1000}}
      containers:
        - name: diary
          image: {image}
          command: [sh, -c, "while :; do echo line >>/pages/lines; sleep 0.1; done"]
          volumeMounts: [{{name: pages, mountPath: /pages}}]
      volumes: [{{name: pages, persistentVolumeClaim: {{claimName: pages}}}}]
"""
PLACES = {
    "Deployment": """affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [HERE]}]""",
    "DaemonSet": """nodeSelector: {kubernetes.io/hostname: HERE}
      tolerations: [{operator: Exists}]""",
}


@once
def built_image(name: str) -> Path:
    """The tar of one of the starter's images."""
    (wanted,) = (image(one) for one in starter.images_of_others() if f"/{name}:" in one)

    def build(folder: Path) -> None:
        parts = [part for part in PLATFORM if part.name in (name, f"envoy-{name}")]
        programs = {one: golang.built(p, p.version) / one for p in parts for one in p.programs}
        images.write(wanted, Sources(programs, "", "", Apt(), folder), folder, architecture())

    key = cache.key([Path(applications.__file__)], {"image": wanted.reference})
    with in_network(OUTSIDE):
        return cache.built(cache.place(f"image-{name}", key), build) / wanted.path


@dataclass(frozen=True)
class Storage:
    """A lab whose first worker keeps the backup. All machines have the ``images``."""

    rig: Rig
    images: tuple[str, ...] = ("local-path-provisioner",)

    def install(self) -> None:
        address = self.rig.address(self.rig.workers[0])
        self.rig.changes["HOMELAB_BACKUP"] = f"sftp:vagrant@{address}:/home/vagrant/apps"
        self.run("cluster")
        self.load_images(*self.rig.workers)
        self.apply("{apiVersion: v1, kind: Namespace, metadata: {name: storage}}")
        self.apply_folder("storage")

    def run(self, deploy: str, *data: str, code: int = 0) -> str:
        done = self.start(deploy, *data).wait()
        assert done.returncode == code, done.output[-3000:]
        return done.output

    def start(self, deploy: str, *data: str) -> Running:
        flags = [word for item in data for word in ("--data", item)]
        return Running(self.rig, deploy, f"deploys/{deploy}.py", "-y", *flags)

    def back_up(self, *machines: str) -> None:
        for machine in machines:
            self.rig.root(machine, "systemctl start homelab-volumes", timeout=300)

    def kubectl(self, words: str) -> str:
        return self.rig.root(self.rig.control_planes[0], f"{KUBECTL} {words}", READY_S).strip()

    def apply(self, manifests: str) -> None:
        self.kubectl(f"apply -f - <<'END'\n---\n{manifests}\nEND")

    def apply_folder(self, name: str) -> None:
        """A folder of the starter. CloudNativePG's manifests come from its source."""
        folder = self._path(self.rig.control_planes[0], f"/root/{name}")
        shutil.copytree(starter.FOLDER / name, folder, dirs_exist_ok=True)
        settings = folder / "kustomization.yaml"
        for url in starter.URL.findall(settings.read_text()):
            with in_network(OUTSIDE):
                source = Path(golang.describe(CLOUDNATIVE_PG, starter.version(url))["Dir"])
            shutil.copyfile(source / "releases" / Path(url).name, folder / "upstream.yaml")
            settings.write_text(settings.read_text().replace(url, "upstream.yaml"))
        self.kubectl(f"apply --server-side --force-conflicts -k /root/{name}")

    def load_images(self, *machines: str) -> None:
        for machine in machines:
            for name in self.images:
                shutil.copyfile(built_image(name), self._path(machine, "/var/tmp/image.tar"))
                self.rig.root(machine, "ctr -n k8s.io images import /var/tmp/image.tar", 300)

    def _path(self, machine: str, path: str) -> Path:
        return Path(f"/proc/{self.rig.lab.pid(machine)}/root{path}")

    def add_diary(self, name: str, machine: str, kind: str = "Deployment") -> None:
        busybox = locked_image(self.rig.site, HEALTH).reference
        place = PLACES[kind].replace("HERE", machine)
        self.apply(DIARY.format(name=name, kind=kind, place=place, image=busybox))
        self.wait_for_diary(name, machine)

    def in_diary(self, name: str, script: str) -> str:
        pod = self.kubectl(f"-n {name} get pods -o name")
        return self.kubectl(f"-n {name} exec {pod} -- sh -c '{script}'")

    def wait_for_diary(self, name: str, machine: str) -> None:
        columns = ":.spec.nodeName,:.status.containerStatuses[0].ready"
        self.wait_for(
            f"-n {name} get pods --no-headers -o 'custom-columns={columns}'", f"{machine} true"
        )

    def wait_until_blocked(self, name: str, machine: str) -> None:
        """kubelet has tried to start the diary, and has made no folder for it."""
        self.wait_for(f"-n {name} get events | grep -om1 'not a directory'", "not a directory")
        self.rig.root(machine, f"test -f /var/lib/local-path/pvc-*_{name}_pages")

    def wait_for(self, words: str, wanted: str) -> None:
        def unmet() -> str:
            found = " ".join(self.kubectl(words).split())
            return "" if found == wanted else repr(found)

        wait_for([Condition(f"{words}: {wanted}", unmet)], READY_S)
