"""The household's cluster and the servers of the internet, all on one loopback interface."""

from __future__ import annotations

import base64
import json
import secrets
from pathlib import Path
from typing import Any

from homelab_tools.lab import debian, root
from homelab_tools.lab.shell import run
from tests.built.test_starter import build
from tests.built.test_starter_rules import ADDRESS, PKI, START
from tests.unit.operations.sandbox import Machine, Sandbox, wait_until

ZONE, DOMAIN = "example.org", "home.example.org"
NAMESPACE = "envoy-gateway-system"
PUBLIC, GATEWAY = "198.51.100.53", "192.168.0.200"
PEBBLES = {"staging": 14000, "production": 14010}  # the next port has the root certificate
SECONDS = 600  # cert-manager waits a minute for each record
KNOT = f"""\
server:
  listen: {PUBLIC}
  tcp-reuseport: on  # the starter's name server has port 53 of all other addresses
  rundir: /tmp
log:
  - target: stderr
    any: debug
database:
  storage: /tmp
key:
  - id: cert-manager
    algorithm: hmac-sha256
    secret: {{key}}
acl:
  - id: challenge
    key: cert-manager
    action: update
    update-type: TXT
    update-owner: name
    update-owner-match: equal
    update-owner-name: _acme-challenge.{DOMAIN}.
zone:
  - domain: {ZONE}
    file: /tmp/parent
  - domain: {DOMAIN}
    file: /tmp/zone
    acl: challenge
"""
APEX = f"$TTL 60\n@ SOA ns.{ZONE}. admin 1 3600 600 86400 60\n@ NS ns.{ZONE}.\n"
# Pebble's own HTTPS certificate, which stands for the roots in cert-manager's image.
HTTPS = f"""openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=pebble -config /dev/null \\
    -addext subjectAltName=IP:{PUBLIC} -keyout /tmp/https.key -out /tmp/https.crt"""
# By default it sleeps and refuses requests at random.
PEBBLE = "PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble"
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"


def new_key() -> str:
    return base64.b64encode(secrets.token_bytes(32)).decode()


def unpack_servers(folder: Path) -> Path:
    """A Debian root with Knot and Pebble."""
    tar = root.bare(debian.Apt("trixie"), "acme-base", ("knot", "knot-dnsutils", "pebble"))
    folder.mkdir()
    run(["tar", "-C", folder, "-xf", tar])
    return folder


def install(machine: Machine, name: str, file: Path) -> None:
    machine.program(name, "")
    place = machine.path(f"/usr/local/bin/{name}")
    assert machine.sandbox.run("mount", "--bind", str(file), str(place)).code == 0


class World:
    """``top`` is the owner's repository. :meth:`push` does the work of Argo CD and kubelet."""

    def __init__(self, sandbox: Sandbox, top: Path, programs: dict[str, Path], internet: Path):
        self.sandbox, self.top, self.key = sandbox, top, new_key()
        self.plane = self._machine("cp1", ADDRESS, programs)
        self.pods = {
            "cert-manager": self._machine("cert-manager", "", {}),
            "names": self._machine("names", "", {"coredns": programs["coredns"]}),
        }
        self.started: dict[str, str] = {}
        self.internet = Machine(sandbox, "internet", PUBLIC, internet)
        self._start_internet()
        self.plane.does(START)
        wait_until(lambda: self.plane.sh("sleep 1; kubectl get --raw /readyz").code == 0,
                   "the API server", SECONDS)  # fmt: skip
        self.plane.does(f"""set -e
            kube-controller-manager --kubeconfig=/root/.kube/config --leader-elect=false \\
                --secure-port=0 --controllers=garbagecollector >>/run/log 2>&1 &
            kubectl create namespace {NAMESPACE}
            kubectl create clusterrole system:coredns --verb=list,watch \\
                --resource=services,namespaces,endpointslices
            kubectl -n {NAMESPACE} create service loadbalancer gateway --tcp=443""")
        status = json.dumps({"status": {"loadBalancer": {"ingress": [{"ip": GATEWAY}]}}})
        self.kubectl(f"patch service gateway --subresource=status -p '{status}'")

    def _machine(self, name: str, address: str, programs: dict[str, Path]) -> Machine:
        machine = self.sandbox.machine(name, address)
        machine.write("/etc/hosts", "127.0.0.1 localhost\n")
        # The household asks the starter's name server, which asks Knot for all other names.
        server = PUBLIC if name == "names" else ADDRESS
        machine.write("/etc/resolv.conf", f"nameserver {server}\n")
        for program, file in programs.items():
            install(machine, program, file)
        return machine

    def _start_internet(self) -> None:
        self.plane.does(f"ip addr add {PUBLIC}/32 dev lo; {HTTPS}")
        for name in ("https.key", "https.crt"):
            self.internet.write(f"/tmp/{name}", self.plane.read(f"/tmp/{name}"))
        self.pods["cert-manager"].write("/tmp/https.crt", self.plane.read("/tmp/https.crt"))
        self.internet.write("/tmp/parent", f"{APEX}ns A {PUBLIC}\n{DOMAIN}. NS ns\n")
        self.internet.write("/tmp/zone", f"{APEX}* A 198.51.100.1\n")
        self.internet.write("/tmp/knot.conf", KNOT.format(key=self.key))
        self.internet.does("knotd -c /tmp/knot.conf >/tmp/knot.log 2>&1 &")
        for name, port in PEBBLES.items():
            settings = {
                "listenAddress": f"{PUBLIC}:{port}",
                "managementListenAddress": f"{PUBLIC}:{port + 1}",
                "certificate": "/tmp/https.crt",
                "privateKey": "/tmp/https.key",
            }
            self.internet.write(f"/tmp/{name}.json", json.dumps({"pebble": settings}))
            options = f"-config /tmp/{name}.json -dnsserver {PUBLIC}:53"
            self.internet.does(f"{PEBBLE} {options} >/tmp/{name}.log 2>&1 &")

    def kubectl(self, words: str, stdin: str = "") -> str:
        return self.plane.does(f"kubectl -n {NAMESPACE} {words}", stdin)

    def apply(self, objects: list[dict[str, Any]], options: str = "") -> None:
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.plane.does(f"kubectl apply --server-side {options} -f -", text)

    def push(self) -> None:
        """Envoy Gateway is not here, so its objects are left out."""
        found = build(self.top / "cert-manager") + build(self.top / "gateway")
        found = [one for one in found if not one["apiVersion"].startswith("gateway.")]
        found = [one for one in found if "Webhook" not in one["kind"]]  # nor is the webhook
        own = [one for one in found if one["apiVersion"].startswith("cert-manager.io/")]
        assert "letsencrypt.org" not in json.dumps(own)
        self.apply([one for one in found if one not in own])
        self.kubectl("wait --for=condition=Established crd --all --timeout=100s")
        named = {(one["kind"], one["metadata"]["name"]): one for one in found}
        corefile = named["ConfigMap", "names"]["data"]["Corefile"]
        self.pods["names"].write("/Corefile", corefile)
        self._start("names", NAMESPACE, "coredns -conf /Corefile", corefile)
        (container,) = named["Deployment", "cert-manager"]["spec"]["template"]["spec"]["containers"]
        flags = " ".join(flag for flag in container["args"] if flag.startswith("--dns01"))
        self._start("cert-manager", "cert-manager", f"cert-manager {flags}", flags)
        self.apply(own)

    def _start(self, name: str, namespace: str, command: str, settings: str) -> None:
        """As a pod: with the token of its account, so that the manifests' roles count."""
        if self.started.get(name) == settings:
            return
        pod, self.started[name] = self.pods[name], settings
        token = self.plane.does(f"kubectl -n {namespace} create token {name} --duration=24h")
        pod.write(f"{ACCOUNT}/token", token.strip())
        pod.write(f"{ACCOUNT}/ca.crt", self.plane.read(f"{PKI}/ca.crt"))
        pod.does(f"""[ ! -e /run/pid ] || kill -KILL $(cat /run/pid)
            export KUBERNETES_SERVICE_HOST={ADDRESS} KUBERNETES_SERVICE_PORT=6443
            SSL_CERT_FILE=/tmp/https.crt {command} >>/var/log/pod 2>&1 &
            echo $! >/run/pid""")

    def wait(self, met, what: str) -> None:
        try:
            wait_until(lambda: self.plane.sh("sleep 2") and met(), what, SECONDS)
        except AssertionError as error:
            error.add_note(self.kubectl("get issuers,certificates,orders,challenges -o wide"))
            error.add_note(self.pods["cert-manager"].read("/var/log/pod")[-3000:])
            raise

    def certificate(self, secret: str, key: str = "tls.crt") -> str:
        """The chain in a Secret, or "" while there is none."""
        found = self.kubectl(f"get secret {secret} --ignore-not-found -o json") or "{}"
        return base64.b64decode(json.loads(found).get("data", {}).get(key, "")).decode()

    def root(self, pebble: str) -> str:
        url = f"https://{PUBLIC}:{PEBBLES[pebble] + 1}/roots/0"
        return self.plane.does(f"curl -fsS --cacert /tmp/https.crt {url}")

    def verdict(self, secret: str, root: str, domain: str = DOMAIN) -> str:
        """What a client that trusts only ``root`` says of the login's name: "OK", or why not."""
        self.plane.write("/tmp/root", root)
        self.plane.write("/tmp/chain", self.certificate(secret))
        said = self.plane.sh(
            "openssl verify -trusted /tmp/root -untrusted /tmp/chain -purpose sslserver "
            f"-verify_hostname login.{domain} /tmp/chain"
        )
        return said.err if said.code else "OK"

    def ask(self, server: str, question: str) -> list[str]:
        return self.internet.sh(f"kdig +short @{server} {question}").out.split()
