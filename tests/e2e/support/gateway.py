"""The starter's gateways and name server with a web site, in a lab without Argo CD and
cert-manager. openssl makes the certificate."""

import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import yaml

from homelab.artefacts import starter
from homelab.artefacts.images import HEALTH, locked_image
from homelab_tools.lab import lifecycle
from homelab_tools.lab.recipes import bundle, golang, manifests
from homelab_tools.lab.recipes.parts import HELM
from homelab_tools.probe.running import command
from tests.e2e.support import sites
from tests.e2e.support.platform import HTTP
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.rig import OUTSIDE, in_network
from tests.e2e.support.storage import Storage

NAMESPACE, NAME = "envoy-gateway-system", "web.home.internal"
INGRESS = f"ingress=_lab.ingress.replace(http_node_port={HTTP}, proxy_protocol=True)"
PODS = {
    "gateway": f"-n {NAMESPACE} -l gateway.envoyproxy.io/owning-gateway-name=internet",
    "LAN's gateway": f"-n {NAMESPACE} -l gateway.envoyproxy.io/owning-gateway-name=home",
    "name server": f"-n {NAMESPACE} -l app=names",
    "web site": "-l app=web",
}
# As docs/network/router.md asks of an application.
WEB = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 6
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: web}}
      containers:
        - name: web
          image: IMAGE
          command: [sh, -c, "hostname >/tmp/index.html; exec httpd -f -h /tmp"]
          resources: {requests: {cpu: 100m}}
          readinessProbe: {httpGet: {port: 80}, periodSeconds: 2}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs: [{name: internet, namespace: envoy-gateway-system, sectionName: https}]
  hostnames: [web.home.internal]
  rules: [{backendRefs: [{name: web, port: 80}]}]
"""


class Gateway:
    def __init__(self, rig):
        self.rig, self.lab = rig, Storage(rig, ("gateway", "envoy"))
        self.ca = rig.folder / "gateway.crt"
        self.inventory = sites.changed(rig, "gateway", INGRESS)

    @property
    def visitor(self):
        """The probe: the router forwards its connections to the VIP."""
        options = ("--address", self.rig.vip, "--ca", str(self.ca), "--timeout", "3")
        return command("service", f"https://{NAME}/", *options)

    def install(self):
        rig, kubectl = self.rig, self.lab.kubectl
        done = deploy(rig, "gateway", inventory=self.inventory)
        assert done.returncode == 0, done.output[-3000:]
        self.lab.load_images(*rig.nodes)
        folder = Path(f"/proc/{rig.lab.pid(rig.control_planes[0])}/root/root/starter")
        shutil.copytree(starter.FOLDER, folder, dirs_exist_ok=True)
        (folder / "upstream.yaml").write_text(envoy_gateway())
        self.lab.apply(f"{{apiVersion: v1, kind: Namespace, metadata: {{name: {NAMESPACE}}}}}")
        kubectl("apply --server-side -f /root/starter/upstream.yaml")
        kubectl(f"-n {NAMESPACE} rollout status deployment/envoy-gateway")

        new = "req -x509 -newkey rsa:2048 -nodes -subj /CN=home -addext"
        files = ("-keyout", folder / "key", "-out", folder / "crt")
        subprocess.run(["openssl", *new.split(), "subjectAltName=DNS:*.home.internal", *files],
                       check=True, capture_output=True)  # fmt: skip
        shutil.copyfile(folder / "crt", self.ca)
        secret = "create secret tls home --key=/root/starter/key --cert=/root/starter/crt"
        self.lab.apply(kubectl(f"-n {NAMESPACE} {secret} --dry-run=client -o yaml"))

        file = folder / "gateway/kustomization.yaml"
        file.write_text(file.read_text().replace("#- internet", "- internet"))
        text = kubectl("kustomize /root/starter/gateway").replace("30080", str(HTTP))
        own = [one for one in yaml.safe_load_all(text) if "cert-manager" not in one["apiVersion"]]
        self.lab.apply(yaml.safe_dump_all(own))
        self.lab.apply(WEB.replace("IMAGE", locked_image(rig.site, HEALTH).reference))
        rig.gateways = 2
        self.wait()

    def wait(self):
        ready = """'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'"""
        for pods in PODS.values():
            self.lab.wait_for(f"get pods {pods} -o {ready}", "True True")

    def machines(self, name):
        return {*self.lab.kubectl(f"get pods {PODS[name]} -o jsonpath={{..nodeName}}").split()}

    def gather_on(self, machine):
        """Gives the machine a pod of the gateway and one of the web site."""
        others = " ".join(name for name in self.rig.nodes if name != machine)
        for name in ("gateway", "web site"):
            if machine not in self.machines(name):
                pod = self.lab.kubectl(f"get pods {PODS[name]} -o name").split()[0]
                self.lab.kubectl(f"cordon {others}")
                self.lab.kubectl(f"delete {PODS[name].partition('-l ')[0]} {pod}")
                self.lab.kubectl(f"uncordon {others}")
        self.wait()


def envoy_gateway():
    """Upstream's manifests."""
    (url,) = (url for url in starter.urls() if "envoyproxy" in url)
    only = patch.object(starter, "urls", return_value=[url])
    with in_network(OUTSIDE), TemporaryDirectory() as folder:
        version = bundle.version(lifecycle.stack("", "cilium", None).lock, HELM)
        helm = golang.built(HELM, golang.nearest(HELM, version)) / "helm"
        with only:
            manifests.write(Path(folder), helm, Path(folder))
        return Path(folder, manifests.path(url)).read_text()
