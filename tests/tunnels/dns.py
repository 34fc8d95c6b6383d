"""Knot with the starter's zone, and external-dns as its pod would run. Both are in the sandbox."""

import re
import shlex

from tests.acme.world import ACCOUNT, APEX, ZONE, install, new_key, unpack_servers
from tests.built.test_graphs_and_load import get
from tests.built.test_starter_rules import ADDRESS, PKI
from tests.unit.operations.sandbox import Machine, wait_until

SERVER = "192.0.2.53"  # as in platform/external-dns/rfc2136.yaml
FOREIGN = {f"ns.{ZONE}": SERVER, f"nas.{ZONE}": "192.168.0.5"}
KNOT = f"""\
server:
  listen: {SERVER}
  rundir: /tmp
database:
  storage: /tmp
key:
  - id: external-dns
    algorithm: hmac-sha256
    secret: {{key}}
acl:
  - id: external-dns
    key: external-dns
    action: [update, transfer]
zone:
  - domain: {ZONE}
    file: /tmp/zone
    acl: external-dns
"""


class Zone:
    def __init__(self, plane, folder):
        self.plane, self.key = plane, new_key()
        self.pod = plane.sandbox.machine("external-dns")
        self.knot = Machine(plane.sandbox, "knot", SERVER, unpack_servers(folder))
        plane.does(f"ip addr add {SERVER}/32 dev lo")
        self.knot.write("/tmp/zone", APEX + "".join(f"{n}. A {a}\n" for n, a in FOREIGN.items()))
        self.knot.write("/tmp/knot.conf", KNOT.format(key=self.key))
        self.knot.write("/tmp/key", f"hmac-sha256:external-dns:{self.key}")
        self.knot.does("knotd -c /tmp/knot.conf >/tmp/knot.log 2>&1 &")
        wait_until(self.records, "Knot", 60)

    def records(self):
        """Name, type and value of each record but the SOA, whose serial changes."""
        said = self.knot.sh(f"sleep 1; kdig -k /tmp/key +noall +answer @{SERVER} {ZONE} AXFR").out
        return {*re.findall(r"(?m)^(\S+)\.\s+\d+\s+IN\s+(?!SOA)(\w+)\s+(.*)", said)}

    def start(self, program, container):
        """With the token of its account, so that the starter's role counts."""
        install(self.pod, "external-dns", program)
        token = self.plane.does("kubectl -n external-dns create token external-dns")
        self.pod.write(f"{ACCOUNT}/token", token.strip())
        self.pod.write(f"{ACCOUNT}/ca.crt", self.plane.read(f"{PKI}/ca.crt"))
        name = container["envFrom"][0]["configMapRef"]["name"]
        values = get(self.plane, f"-n external-dns configmap {name}")["data"]
        flags = re.sub(r"\$\((\w+)\)", lambda one: values[one[1]], shlex.join(container["args"]))
        (secret,) = container["env"]
        script = f"""export {secret["name"]}="$(cat)"
            export KUBERNETES_SERVICE_HOST={ADDRESS} KUBERNETES_SERVICE_PORT=6443
            external-dns {flags} --interval=5s >/var/log/pod 2>&1 &"""
        self.pod.does(script, self.key)

    def wait_for(self, addresses):
        def found():
            return {(name, value) for name, kind, value in self.records() if kind in ("A", "CNAME")}

        try:
            wait_until(lambda: found() == {*addresses.items()}, str(addresses), 120)
        except AssertionError as error:
            error.add_note(f"{self.records()}\n{self.pod.read('/var/log/pod')[-3000:]}")
            raise
