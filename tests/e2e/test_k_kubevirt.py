"""KubeVirt, switched on as docs/kubevirt.md says, but without Argo CD, and with a tiny guest."""

import copy
import json
import re
import subprocess

import pytest
import yaml

from homelab.artefacts import starter
from homelab_tools.lab.shell import run
from operations.kubeadm import KUBECTL
from tests.built.programs import real_program
from tests.e2e.support import given, guest
from tests.e2e.support.drift import SETTLED_S, drift
from tests.e2e.support.maintenance import cordoned, offer_update, own_sources
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.rig import OUTSIDE, in_network
from tests.e2e.support.storage import Storage
from tests.e2e.support.waiting import Condition, wait_for

SETTINGS = "kubevirt/kustomization.yaml"
IMAGES = re.findall(r"image: (\S+)", (starter.FOLDER / SETTINGS).read_text())
NEEDS = given.Needs(images=tuple(IMAGES), folders=("kubevirt",))
PATIENCE_S = 600
TUN = "mkdir -p /dev/net; [ -c /dev/net/tun ] || mknod -m 0666 /dev/net/tun c 10 200"
# A VM migrates to a pod that names its image by the digest, and no registry can tell that.
IMPORT = f"""sudo sh -ec 'ctr="ctr -n k8s.io images"; $ctr import -
digest=$($ctr list name=={guest.IMAGE} | grep -o "sha256:[0-9a-f]*")
$ctr tag --force {guest.IMAGE} {guest.IMAGE.partition(":")[0]}@$digest'"""

pytestmark = [NEEDS.mark, pytest.mark.usefixtures("healthy"), pytest.mark.long]


@pytest.fixture(scope="module")
def objects(rig, tmp_path_factory):
    """`bridge` gives a Service no address, so the VIP's port 443 leads to the example."""
    settings = NEEDS.copy_starter(tmp_path_factory.mktemp("starter")) / SETTINGS
    settings.write_text(settings.read_text().replace("#- ", "- "))
    with in_network(OUTSIDE):
        built = run([real_program("kubectl"), "kustomize", settings.parent])
    found = list(yaml.safe_load_all(built))
    vm, service = one(found, "VirtualMachine")["spec"]["template"], one(found, "Service")["spec"]
    vm["spec"]["volumes"][0]["containerDisk"] = {"image": guest.IMAGE}
    vm["spec"]["domain"]["memory"]["guest"] = "192Mi"
    service["allocateLoadBalancerNodePorts"] = False
    service["ports"][0]["nodePort"] = rig.site.ingress.https_node_port
    one(found, "Deployment")["spec"]["replicas"] = 1  # each operator takes long to start
    return found


@pytest.fixture(scope="module")
def lab(rig, objects):
    lab = Storage(rig)
    NEEDS.load(rig.lab)
    load_guest(rig)
    for name in rig.workers:
        rig.root(name, TUN)  # Docker gives a container none
    lab.load_images(*rig.workers)
    lab.apply("{apiVersion: v1, kind: Namespace, metadata: {name: storage}}")
    lab.apply_folder("storage")
    install(lab, objects)
    yield lab
    remove(lab)


def load_guest(rig):
    with in_network(OUTSIDE):
        archive = guest.image().read_bytes()
    for name in rig.workers:
        subprocess.run(rig.lab.ssh_argv(name, IMPORT), input=archive, check=True)


def install(lab, objects):
    apply(lab, *(each for each in objects if each["kind"] not in ("KubeVirt", "VirtualMachine")))
    apply(lab, one(objects, "KubeVirt"))
    available = "-n kubevirt wait kubevirt/kubevirt --for=condition=Available --timeout=30s"
    until("KubeVirt", lambda: lab.kubectl(available))
    apply(lab, one(objects, "VirtualMachine"))


def remove(lab):
    lab.kubectl("delete namespace vms")
    lab.kubectl("-n kubevirt delete kubevirt kubevirt")
    lab.kubectl("delete namespace kubevirt")


def one(objects, kind):
    (found,) = (each for each in objects if each["kind"] == kind)
    return found


def until(name, is_met):
    return wait_for([Condition(name, lambda: "" if is_met() else "not yet")], PATIENCE_S)


def apply(lab, *objects):
    """Again and again, as Argo CD does it: a kind or its webhook may not be there yet."""
    command = f"sudo {KUBECTL} apply --server-side -f -"
    argv = lab.rig.lab.ssh_argv(lab.rig.control_planes[0], command)
    until("the objects", lambda: run(argv, stdin=yaml.safe_dump_all(objects)))


def status(lab, name):
    return json.loads(lab.kubectl(f"-n vms get vmi {name} -o json"))["status"]


def diary(lab, entry=""):
    """The lines on the example's disk, read by a client in the LAN that is no node."""
    url = f"http://{lab.rig.vip}:443/cgi-bin/diary?{entry}"
    return run(["curl", "-sSf", "--noproxy", "*", "--max-time", "20", url]).splitlines()


def diary_of(lab, name):
    address = status(lab, name)["interfaces"][0]["ipAddress"]
    curl = ["curl", "-sSf", "--noproxy", "*", "-m", "20", f"http://{address}:8080/cgi-bin/diary"]
    return run(lab.rig.on_network_of(lab.rig.control_planes[0], curl)).splitlines()


def start_beside_example(lab, objects, name, *, disk, **more):
    """A VM like the example, with a claim of its own or none. Returns their node."""
    node, vm = status(lab, "example")["nodeName"], copy.deepcopy(one(objects, "VirtualMachine"))
    vm["metadata"]["name"] = vm["spec"]["template"]["metadata"]["labels"]["app"] = name
    spec = vm["spec"]["template"]["spec"]
    if disk:
        spec["volumes"][1]["persistentVolumeClaim"]["claimName"] = name
        named = {"metadata": {"name": name, "namespace": "vms"}}
        apply(lab, one(objects, "PersistentVolumeClaim") | named)
    else:
        del spec["volumes"][1], spec["domain"]["devices"]["disks"][1]
    spec.update(more)
    others = " ".join({*lab.rig.workers} - {node})
    lab.kubectl(f"cordon {others}")
    try:
        apply(lab, vm)
        until(f"the VM {name}", lambda: status(lab, name)["phase"] == "Running")
    finally:
        lab.kubectl(f"uncordon {others}")
    return node


def update(lab, node, code=0):
    with own_sources(lab.rig):
        offer_update(lab.rig, node, reboot=False)
        return lab.run("patch", code=code)


def test_the_example_is_reached_from_the_lan(lab):
    until("its page", lambda: diary(lab))
    assert [line.split()[0] for line in diary(lab, "hello")] == ["boot", "hello"]


def test_a_vm_that_may_neither_move_nor_stop_keeps_its_machine_as_it_is(lab, objects):
    strict = {"evictionStrategy": "LiveMigrate", "terminationGracePeriodSeconds": 0}
    node, before = start_beside_example(lab, objects, "strict", disk=True, **strict), diary(lab)
    try:
        assert "the VM vms/strict can not migrate" in update(lab, node, code=1)
    finally:
        lab.kubectl("-n vms delete vm strict --cascade=foreground")
    assert diary(lab) == before
    assert not cordoned(lab.rig)


def test_an_update_moves_one_vm_and_restarts_the_other_with_its_data(lab, objects):
    node = start_beside_example(lab, objects, "mobile", disk=False)
    until("its page", lambda: diary_of(lab, "mobile"))
    in_memory, on_disk = diary_of(lab, "mobile"), diary(lab, "before-the-update")
    update(lab, node)
    assert status(lab, "mobile")["nodeName"] != node
    assert diary_of(lab, "mobile") == in_memory  # with the id of its boot
    until("the example's page", lambda: diary(lab))
    *kept, boot = diary(lab)
    assert kept == [*on_disk, "shutdown"]
    assert boot.startswith("boot ")


def test_a_deploy_changes_nothing_and_names_the_workers_without_kvm(rig, lab):
    before, done = diary(lab), deploy(rig, "with-kubevirt", "--json")
    assert done.returncode == 0, done.stderr[-3000:]
    assert not changes(done).made
    assert {*re.findall(r"(\w+): KVM for KubeVirt", done.output)} == {*rig.workers}
    assert diary(lab) == before


@pytest.mark.usefixtures("lab")
def test_drift_finds_only_that_git_does_not_have_the_agent(rig):
    """There is no Argo CD here. With it, see tests/unit/drift/test_drift_ownership.py."""

    def unmet():
        found = [(each["rule"], each["subject"]) for each in drift(rig).findings]
        return (
            "" if found == [("pod.privileged", "kubevirt/DaemonSet/virt-handler")] else str(found)
        )

    wait_for([Condition("one finding", unmet)], SETTLED_S)
