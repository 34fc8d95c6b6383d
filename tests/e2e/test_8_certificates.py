"""Chapter 8: control planes renew their certificates by themselves, also expired ones; a deploy
renews the workers' too."""

from __future__ import annotations

import shlex

import pytest

from deploys.certificates.documents.renewal import SCRIPT
from deploys.certificates.operations import renew_kubelet_script, sign_kubelet
from homelab.site import derived
from homelab_tools.lab.workload import NAMESPACE
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.rig import Rig

pytestmark = [pytest.mark.usefixtures("healthy", "then_clean"), pytest.mark.long]

CERTIFICATE = "/etc/kubernetes/pki/apiserver.crt"
CONFIG = "/etc/kubernetes/homelab/kubeadm.yaml"
# The certificates of the lab are new, so the limit of 60 days is replaced.
NOW = f"sed 's/^days=.*/days=400/' {SCRIPT} > /run/renew; sh /run/renew"


def serial(rig: Rig, name: str) -> str:
    return rig.root(name, f"openssl x509 -noout -serial -in {CERTIFICATE}")


def test_nothing_happens_if_no_certificate_expires_soon(rig: Rig) -> None:
    name = rig.control_planes[0]
    before = serial(rig, name)
    assert "no certificate expires within 60 days" in rig.root(name, SCRIPT)
    assert serial(rig, name) == before


def test_a_second_machine_waits_for_its_turn(rig: Rig) -> None:
    first, second = rig.control_planes[:2]
    lease = "-n kube-system {} lease homelab-maintenance"
    kubectl = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
    rig.root(first, f"sed -n '1,/^unfinished=/p' {SCRIPT} | sed '$d' > /run/turn; "
                    "echo take_turn >> /run/turn; sh /run/turn")  # fmt: skip
    try:
        before = serial(rig, second)
        assert f"{first} is being changed" in rig.root(second, NOW)
        assert serial(rig, second) == before
    finally:
        rig.root(first, f"{kubectl} {lease.format('delete')}")


def test_a_renewal_that_was_killed_is_finished(rig: Rig) -> None:
    """The run ends before the static pods have the new certificates, and one file is cut off."""
    name = rig.control_planes[0]
    before = serial(rig, name)
    killed = f"{NOW.partition(';')[0]}; sed -i '/^restart_static_pods$/i kill -9 $$' /run/renew"
    rig.root(name, f"{killed}; ! sh /run/renew", timeout=300)
    rig.root(name, f"truncate -s 99 {CERTIFICATE}")
    rig.root(name, SCRIPT, timeout=600)
    served = "openssl s_client -connect 127.0.0.1:6443 </dev/null 2>/dev/null"
    assert rig.root(name, f"{served} | openssl x509 -noout -serial") == serial(rig, name) != before


def let_control_planes_expire(rig: Rig) -> None:
    """Returns when the certificates of all control planes have expired."""
    short = f"sed 's/^kind: ClusterConfiguration/&\\ncertificateValidityPeriod: 2m/' {CONFIG}"
    for name in rig.control_planes:
        renew = "kubeadm certs renew all --config /run/short.yaml"
        rig.root(name, f"{short} > /run/short.yaml; {renew}", timeout=120)
    for name in rig.control_planes:
        rig.root(name, f"while openssl x509 -noout -checkend 0 -in {CERTIFICATE}; do sleep 2; done",
                 timeout=240)  # fmt: skip


def test_expired_certificates_are_renewed_after_the_boot(rig: Rig) -> None:
    """As if the cluster had been off for more than a year."""
    let_control_planes_expire(rig)
    for name in rig.control_planes:
        rig.root(name, "systemctl start --no-block homelab-renewal.service")
    for name in rig.control_planes:  # kubelet restarts etcd with pauses, because its peers are away
        rig.root(name, "systemctl start homelab-renewal.service", timeout=600)
    wait_until_healthy(rig)
    for name in rig.control_planes:
        rig.root(name, f"openssl x509 -noout -checkend 30000000 -in {CERTIFICATE}")


def test_one_deploy_renews_everything_that_has_expired(rig: Rig) -> None:
    """The kubelets' certificates too, with which they can't request new ones. Pods keep running."""
    first, worker = rig.control_planes[0], rig.workers[0]
    label = f"io.kubernetes.pod.namespace={NAMESPACE}"
    pods = f"crictl pods --quiet --state ready --label {label}"
    before = rig.root(worker, pods)
    for name in rig.nodes:
        own = name in rig.control_planes
        server = f"{rig.address(name)}:6443" if own else derived.endpoint(rig.site)
        # a running kubelet would renew such a certificate at once
        install = renew_kubelet_script(f"https://{server}").replace(
            "restart kubelet", "stop kubelet"
        )
        kubeconfig = rig.root(first, f"{sign_kubelet(name)} --validity-period=1m")
        given = f"cat >/run/short.conf <<'EOF'\n{kubeconfig}\nEOF\n"
        rig.root(name, f"{given}sh -c {shlex.quote(install)} </run/short.conf; rm /run/short.conf")
    let_control_planes_expire(rig)
    for name in rig.nodes:
        rig.root(name, "systemctl start --no-block kubelet")
    done = deploy(rig, "after-a-year")
    assert done.returncode == 0, done.output[-3000:]
    wait_until_healthy(rig)
    assert rig.root(worker, pods) == before != ""
    for name in rig.nodes:  # or kubelet would not start a year later
        rig.root(name, "grep -q kubelet-client-current.pem /etc/kubernetes/kubelet.conf")
    again = deploy(rig, "after-a-year-again", "--json")
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made
