"""A mirror with a CA and a login, a further runtime, and Spegel's folder."""

import base64
import json
import re
import subprocess
from contextlib import contextmanager

import pytest

from deploys.mirrors.documents import hosts_file
from homelab.artefacts.images import HEALTH, locked_image
from homelab.paths import CERTS, CRIO_LOGINS
from homelab.site import Runtime, derived
from homelab_tools.lab.debian import Apt
from homelab_tools.lab.shell import run
from tests.e2e.support.drift import converge, drift
from tests.e2e.support.rig import OUTSIDE, in_network
from tests.e2e.support.sites import changed
from tests.e2e.support.waiting import Condition, wait_for
from tests.registries import IMAGE, PASSWORD, USER, Registry

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
CRUN, TRUSTED = "/opt/crun", "/etc/ssl/certs/e2e-origin.pem"
# Like NVIDIA's runtime, it edits the bundle and calls another one: Debian 12's crun accepts only
# version 1.0 of the specification, and fails on CRI-O's limits for huge pages and for processes.
WRAPPER = f"""#!/bin/sh
for word; do
  [ "$last" != --bundle ] ||
    sed -i -E 's/("ociVersion": *")[^"]*/\\11.0.2/
      s/"(hugepageLimits|pids)":/"unused-\\1":/g' "$word/config.json"
  last=$word
done
echo "$*" >>{CRUN}/calls
exec {CRUN}/usr/bin/crun "$@"
"""


def declaring(rig, name, **settings):
    words = ", ".join(f"{key}={value!r}" for key, value in settings.items())
    file = changed(rig, name, f"kubernetes=_lab.kubernetes.replace({words})")
    # The repr of an empty table is no Python.
    text = file.read_text().replace("mappingproxy(", "dict(")
    file.write_text(f"from homelab.site import Mirror, Runtime\n{text}")
    return str(file)


@contextmanager
def serving(rig, registry):
    argv = rig.lab.nsenter(["setpriv", "--pdeathsig=KILL", "docker-registry", *registry.argv])
    with registry.log.open("w") as out, subprocess.Popen(argv, stdout=out, stderr=out) as process:
        try:
            wait_for([Condition("it listens", lambda: "" if registry.listens() else "no")], 30)
            run(rig.lab.nsenter(registry.push(IMAGE)))
            yield
        finally:
            process.kill()


def test_a_pull_goes_through_the_mirror_and_works_without_it(rig, tmp_path):
    node, gateway = rig.workers[-1], rig.site.network.gateway
    origin = Registry(tmp_path / "origin", gateway, 5000)
    mirror = Registry(tmp_path / "mirror", gateway, 5001, with_login=True)
    inventory = declaring(rig, "mirror", mirrors=(mirror.mirror_of(origin),))
    image, service = f"{origin.server}/{IMAGE}", derived.runtime_service(rig.site)
    secret = CRIO_LOGINS if service == "crio" else hosts_file(origin.server)

    def source():
        script = f"crictl pull {image} && crictl inspecti {image} && crictl rmi {image}"
        return re.search(r"FROM=(\w+)", rig.root(node, script))[1]

    # The registry stands for a public one, so the node trusts it without the inventory.
    trust = f"echo '{origin.certificate.read_text()}' | install -D -m 644 /dev/stdin {TRUSTED}"
    rig.root(node, f"{trust} && systemctl restart {service}")
    with serving(rig, origin):
        with serving(rig, mirror):
            said = converge(rig, "mirror", inventory=inventory)
            assert base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode() not in said
            assert source() == "mirror"
        assert source() == "origin"

        rig.root(node, f"chmod 644 {secret}")
        found = drift(rig, inventory=inventory).findings
        assert [(one["rule"], one["machine"]) for one in found] == [("mirrors.live", node)]

        with serving(rig, mirror):
            converge(rig, "no-mirror")
            assert source() == "origin"
    rig.root(node, f"rm {TRUSTED} && test ! -e {secret}")


def test_a_pod_runs_with_the_further_runtime(rig, tmp_path):
    node, plane = rig.workers[-1], rig.control_planes[0]
    with in_network(OUTSIDE):  # the lab's own network has no access to the sources
        Apt().unpack(["crun", "libyajl2"], tmp_path / "packages", tmp_path / "root")
    packed = subprocess.check_output(["tar", "-cz", "-C", tmp_path / "root", "usr/bin", "usr/lib"])
    text = base64.b64encode(packed).decode()
    for name in rig.nodes:
        rig.root(name, f"rm -rf {CRUN}; mkdir {CRUN}")
        for start in range(0, len(text), 60_000):  # an argument has at most 128 KiB
            rig.root(name, f"echo {text[start : start + 60_000]} >>{CRUN}/packed")
        # crun runs itself again from a copy in memory, so its library must be in the usual place.
        rig.root(
            name,
            f"set -e; cd {CRUN}; base64 -d packed | tar -xz\n"
            "cp -P usr/lib/*/libyajl.so.2* /usr/local/lib/; ldconfig\n"
            f"cat >wrapper <<'END'\n{WRAPPER}END\nchmod 755 wrapper; usr/bin/crun --version",
        )
    inventory = declaring(rig, "crun", runtimes=(Runtime(name="crun", path=f"{CRUN}/wrapper"),))
    converge(rig, "crun", inventory=inventory)

    spec = json.dumps({"spec": {"runtimeClassName": "crun", "nodeName": node}})
    image = locked_image(rig.site, HEALTH).reference
    try:
        said = rig.root(
            plane,
            f"set -e; {KUBECTL} run crun --image {image} --overrides '{spec}' --command -- "
            f"sleep 600; {KUBECTL} wait pod/crun --for condition=Ready --timeout 120s || "
            f"{{ {KUBECTL} describe pod crun >&2; exit 1; }}; "
            f"{KUBECTL} get pod crun -o jsonpath={{..containerID}}",
            timeout=180,
        )
        assert f"start {said.rpartition('://')[2].split()[0]}" in rig.root(
            node, f"cat {CRUN}/calls"
        )
    finally:
        rig.root(plane, f"{KUBECTL} delete pod crun --ignore-not-found --now", timeout=120)

    rig.root(plane, f"{KUBECTL} delete runtimeclass crun")
    assert [one["rule"] for one in drift(rig, inventory=inventory).findings] == ["runtimes.object"]
    converge(rig, "crun-repaired", inventory=inventory)
    converge(rig, "no-crun")
    assert rig.root(plane, f"{KUBECTL} get runtimeclasses -o name") == ""
    for name in rig.nodes:
        rig.root(name, f"rm -rf {CRUN} /usr/local/lib/libyajl.so.2*; ldconfig")


def test_spegels_file_is_no_finding_and_outlasts_a_deploy(rig):
    if rig.site.kubernetes.runtime != "containerd":
        pytest.skip("Spegel needs containerd")
    node, file = rig.workers[-1], hosts_file("_default")
    text = f'[host."http://{rig.address(node)}:30021"]\n'
    rig.root(node, f"printf '{text}' | install -D -m 644 /dev/stdin {file}")
    try:
        assert [one["rule"] for one in drift(rig).findings] == ["image.registry"]
        rig.root(node, "echo '# edited' >>/etc/containerd/config.toml")  # the layer is activated
        converge(rig, "spegel", inventory=declaring(rig, "spegel", spegel=True))
        assert rig.root(node, f"cat {file}") == text
    finally:
        rig.root(node, f"rm -r {CERTS}/_default")
