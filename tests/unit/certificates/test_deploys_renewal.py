"""When a control plane renews its certificates, and when it defragments etcd. Chapter 8 of the
end-to-end tests renews them."""

from __future__ import annotations

import base64
import fcntl
import re
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID

from deploys.certificates.documents.renewal import FRAGMENTED_FROM, SCRIPT
from deploys.certificates.layers import defragment_script, renewal_layer
from homelab.site.model import Site
from operations import lock
from operations.etcd import etcdctl
from tests.unit.documents.document_sites import lab
from tests.unit.operations.etcd_cluster import EtcdCluster
from tests.unit.operations.sandbox import Sandbox, wait_until

PKI = ("apiserver.crt", "front-proxy-client.crt", "etcd/server.crt")
OTHERS = ("apiserver-kubelet-client", "apiserver-etcd-client", "etcd/peer",
          "etcd/healthcheck-client")  # fmt: skip


USED = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])


def certificate(key: ec.EllipticCurvePrivateKey, days: int, usage: bool = True) -> bytes:
    """A certificate that is valid for these days, without a name."""
    name, now = x509.Name([]), datetime.now(UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(now - timedelta(days=365))
    builder = builder.not_valid_after(now + timedelta(days=days))
    if usage:
        builder = builder.add_extension(USED, critical=False)
    return builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)


def sign(folder: Path, days: int) -> None:
    """Writes the files of a control plane; all certificates are valid for these days."""
    key = ec.generate_private_key(ec.SECP256R1())
    signed = certificate(key, days)
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    (folder / "pki/etcd").mkdir(parents=True)
    (folder / "pki/kubelet-client-current.pem").write_bytes(signed)
    (folder / "kubelet.conf").write_text("kind: Config\n")
    for file in (*PKI, *(f"{name}.crt" for name in OTHERS)):
        (folder / "pki" / file).write_bytes(signed)
    texts = [base64.b64encode(text).decode() for text in (signed, private)]
    for file in ("admin", "controller-manager", "scheduler"):
        (folder / f"{file}.conf").write_text(
            f"    client-certificate-data: {texts[0]}\n    client-key-data: {texts[1]}\n"
        )


def run(
    folder: Path, days: int, damaged: str = "", instead: bytes = b"", site: Site | None = None
) -> subprocess.CompletedProcess[str]:
    """The service on a machine without a cluster, so that every request to the API fails. The file
    ``damaged`` has the text ``instead``."""
    sign(folder, days)
    if damaged:
        (folder / damaged).write_bytes(instead)
    site = site or lab()
    script, *units = (one.text for one in renewal_layer(site, site.machines[0]).documents)
    script = script.replace("/etc/kubernetes", str(folder))
    script = script.replace("/var/lib/homelab", str(folder))
    script = script.replace("/var/lib/kubelet", str(folder)).replace("/run/", f"{folder}/")
    programs(folder, renew=script)
    (command,) = re.findall(f"^ExecStart=(.*{SCRIPT}.*)", "".join(units), re.MULTILINE)
    command = command.replace(SCRIPT, f"{folder}/renew").replace(lock.FILE, f"{folder}/lock")
    return subprocess.run(command.split(), env={"PATH": f"{folder}:/usr/bin:/bin"}, text=True,
                          capture_output=True, check=False)  # fmt: skip


def programs(folder: Path, **scripts: str) -> None:
    """Installs these programs for :func:`run`."""
    for name, script in scripts.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)


def test_certificates_with_enough_time_are_left_alone(tmp_path: Path) -> None:
    done = run(tmp_path, 61)
    assert (done.returncode, done.stdout) == (0, "no certificate expires within 60 days\n")
    assert not (tmp_path / "lock").exists(), "flock has created it, and the lock pauses fencing"


@pytest.mark.parametrize(
    ("days", "file", "text"),
    [
        (59, "", b""),
        (-1, "", b""),
        (200, "pki/apiserver.crt", b"half"),
        (200, "admin.conf", b"half"),
        (200, "kubelet.conf", b""),
        (200, "kubelet.conf", b"client-certificate-data: LS0t"),
        (200, "renewal-unfinished", b"guarded\n"),
        (200, "curl.answer", b"etcd_mvcc_db_total_size_in_bytes 1e9\n"),
    ],
)
def test_nothing_is_changed_while_a_deploy_has_the_lock(tmp_path, days, file, text):
    programs(tmp_path, kubeadm="exit 3", kubectl="exit 3", curl="cat $0.answer", sleep=":")
    with (tmp_path / "lock").open("w") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        assert run(tmp_path, days, file, text).returncode == 0
    assert not file or (tmp_path / file).read_bytes() == text
    assert subprocess.run([tmp_path / "renew"], env={"PATH": f"{tmp_path}:/usr/bin:/bin"},
                          capture_output=True).returncode != 0  # fmt: skip


def test_kubelet_is_pointed_to_the_certificate_that_it_rotates(tmp_path):
    programs(tmp_path, kubeadm='echo "$*"')
    done = run(tmp_path, 200, "kubelet.conf", b"    client-certificate-data: LS0t\n")
    assert done.returncode == 0
    assert done.stdout.startswith("init phase kubelet-finalize all --config ")


@pytest.mark.parametrize("days", [59, 1])
def test_nothing_is_renewed_if_the_api_does_not_answer(tmp_path: Path, days: int) -> None:
    done = run(tmp_path, days)
    assert done.returncode != 0
    assert not (tmp_path / "renewal-unfinished").exists()


def test_a_machine_waits_while_another_api_server_does_not_work(tmp_path: Path) -> None:
    """The renewal of last night may have broken it. It gives the turn back."""
    programs(tmp_path, kubectl='echo "$*" >>$0.calls', curl="printf 500")
    done = run(tmp_path, 59)
    assert done.returncode == 1
    assert "the API server of 192.168.0.12 is not ready, so nothing was interrupted" in done.stderr
    assert " delete lease " in (tmp_path / "kubectl.calls").read_text().splitlines()[-1]
    assert not (tmp_path / "renewal-unfinished").exists()


@pytest.mark.parametrize("damaged", ["pki/front-proxy-client.crt", "scheduler.conf"])
def test_a_damaged_file_is_not_taken_for_an_expired_certificate(
    tmp_path: Path, damaged: str
) -> None:
    """After expired certificates nothing works, so the static pods restart without the guard."""
    done = run(tmp_path, 200, damaged)
    assert "kubeadm: not found" in done.stderr
    assert (tmp_path / "renewal-unfinished").read_text() == "guarded\n"


def test_a_certificate_that_kubeadm_would_not_renew_is_replaced(tmp_path: Path) -> None:
    """kubeadm says "must specify at least one ExtKeyUsage"."""
    unusable = certificate(ec.generate_private_key(ec.SECP256R1()), 200, usage=False)
    done = run(tmp_path, 200, "pki/front-proxy-client.crt", unusable)
    assert "kubeadm: not found" in done.stderr
    assert not (tmp_path / "pki/front-proxy-client.crt").exists()


def test_a_machine_serves_again_if_kubeadm_fails(tmp_path: Path) -> None:
    """Nothing was interrupted yet. It gives the turn back, too."""
    calls = 'echo "$*" >>$0.calls'
    programs(tmp_path, kubectl=calls, systemctl=calls, kubeadm="exit 3", socat=":")
    site = lab()
    done = run(tmp_path, 59, site=site.replace(machines=(site.machines[0], site.machines[3])))
    assert done.returncode == 1
    assert "start keepalived" in (tmp_path / "systemctl.calls").read_text()
    assert " delete lease " in (tmp_path / "kubectl.calls").read_text().splitlines()[-1]


def test_a_renewal_hands_over_the_clients_of_its_api_server_but_not_the_vip(tmp_path):
    calls, haproxy = 'echo "$*" >>$0.calls', "cat >>$0.calls; yes api,cp,UP | head -n 4"
    member = "echo 2, started, cp2, https://192.168.0.12:2380, https://192.168.0.12:2379, false"
    programs(tmp_path, kubectl=":", etcdctl=member, curl="printf 200", kubeadm="exit 3")
    programs(tmp_path, systemctl=calls, socat=haproxy, **{"systemd-run": ":"})
    done = run(tmp_path, 59)
    assert done.returncode == 1
    assert "disable server self-alive/self" in (tmp_path / "socat.calls").read_text()
    assert "stop keepalived" not in (tmp_path / "systemctl.calls").read_text()


def test_etcd_is_defragmented_if_most_of_its_file_is_empty(sandbox: Sandbox) -> None:
    """With a limit of 1 MB instead of 256 MiB."""
    etcd = EtcdCluster(sandbox, 1)
    (machine,) = etcd.machines
    etcd.found(machine)
    script = defragment_script().replace(str(FRAGMENTED_FROM), "1000000")
    fragmented = f"{script}is_fragmented"
    assert machine.sh(fragmented).code == 1
    ctl = etcdctl([machine.address])
    machine.does("head -c 700000 /dev/urandom | base64 -w0 >/tmp/value")
    for _ in range(12):
        machine.does(f"{ctl} put key </tmp/value")
    assert machine.sh(fragmented).code == 1, "all revisions are in use"
    answer = machine.does(f"{ctl} get key --keys-only -w fields")
    revision = answer.partition('"Revision" : ')[2].split()[0]
    machine.does(f"{ctl} compact --physical {revision}")
    write = f"{ctl} put other x >/dev/null"  # etcd frees old pages when it writes
    wait_until(lambda: machine.sh(f"{write}\n{fragmented}").code == 0, "most pages are free")
    assert machine.does(f"{script}defragment").startswith("Finished defragmenting")
    wait_until(lambda: machine.sh(fragmented).code == 1, "etcd reports the new size")


def test_a_failed_defragmentation_fails_after_the_machine_is_back(tmp_path, monkeypatch):
    monkeypatch.setattr("operations.gate.wait_script", lambda *_: ":")
    calls, size = 'echo "$*" >>$0.calls', "echo etcd_mvcc_db_total_size_in_bytes 1e9"
    programs(tmp_path, kubectl=calls, systemctl=calls, etcdctl="exit 1", curl=size, socat=":")
    site = lab()
    done = run(tmp_path, 200, site=site.replace(machines=(site.machines[0], site.machines[3])))
    assert done.returncode == 75
    assert "start keepalived" in (tmp_path / "systemctl.calls").read_text()
