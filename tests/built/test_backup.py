"""A backup of a real etcd by a real restic, the drill, and the restore on a blank machine.

The Lease needs a cluster, so kubectl only records what it is asked.
"""

from __future__ import annotations

import base64
import json
import random
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from nacl.secret import SecretBox

from deploys.backup import documents, look, restore
from deploys.backup.names import NOT_PRUNED, PROGRAMS, RESTIC
from deploys.backup.programs import Failure, etcd_file, etcd_space
from deploys.backup.programs.environment import FILE, Credentials
from deploys.backup.released import INVENTORY, archived_files, backup_layer
from deploys.kubeadm import from_backup
from deploys.kubeadm.documents import apiserver
from deploys.upgrade.operations.upgrade import SNAPSHOT, snapshot_script
from homelab.documents.document import Document
from homelab.site import Backup, Site
from operations.etcd import PKI, etcdctl
from operations.kubeadm import SHARED_PKI
from operations.layer import apply_script, pack_documents
from tests.built.programs import real_program
from tests.unit.backup.repositories import make_repository
from tests.unit.documents.document_sites import lab
from tests.unit.operations.etcd_cluster import make_certificates
from tests.unit.operations.sandbox import Machine, Sandbox, wait_until
from tests.unit.operations.static_pods import CRICTL

REPOSITORY = "/srv/backup"
KEY = b"encrypts the secrets of a test.."
SECRET = "/registry/secrets/default/one"
API_SERVER = "kube-apiserver"
CREDENTIALS = Document(f"{documents.CLUSTER_FOLDER}/{FILE}", Credentials(("hunter2",)).to_json())
CTL = etcdctl(["127.0.0.1"])
QUOTA = "--quota-backend-bytes=3000000"


def site() -> Site:
    return lab(backup=Backup(repository="sftp:backup@nas:/srv/backup", ssh_key="/nowhere"))


def settings():
    """The repository is a folder of the machine, not of a NAS."""
    own = documents.repository(REPOSITORY, documents.CLUSTER_FOLDER)
    return replace(documents.settings(site(), site().machines[0]), cluster_repository=own)


def install(machine):
    files = (*documents.program_files(settings()), CREDENTIALS)
    machine.does("base64 -d | tar -x --no-same-owner -C /", stdin=pack_documents(files))


def blank(sandbox: Sandbox, name: str, address: str) -> Machine:
    """A machine with restic, the programs of etcd, and the layer of the backup."""
    machine = sandbox.machine(name, address)
    (machine.root / "opt").mkdir()
    for program in ("etcd", "etcdctl", "etcdutl", "restic", API_SERVER):
        shutil.copy(real_program(program), machine.root / "opt")
        machine.program(program, f'#!/bin/sh\nexec /opt/{program} "$@"\n')
    machine.program("crictl", CRICTL)
    machine.program("kubectl", '#!/bin/sh\necho "$*" >>/run/asked\n')
    machine.write("/etc/hosts", "127.0.0.1 localhost\n")
    install(machine)
    return machine


def start_etcd(machine: Machine, flags: str = "") -> None:
    """Starts etcd with the flags that kubeadm writes for the first control plane."""
    own = f"https://{machine.address}"
    tls = " ".join(
        f"--{peer}trusted-ca-file={PKI}/ca.crt --{peer}cert-file={PKI}/server.crt "
        f"--{peer}key-file={PKI}/server.key --{peer}client-cert-auth"
        for peer in ("", "peer-")
    )
    machine.does(
        f"setsid etcd --name={machine.name} --data-dir=/var/lib/etcd {tls} {flags} "
        f"--initial-cluster={machine.name}={own}:2380 --initial-advertise-peer-urls={own}:2380 "
        f"--listen-peer-urls={own}:2380 --advertise-client-urls={own}:2379 "
        f"--listen-client-urls=https://127.0.0.1:2379,{own}:2379 >/run/etcd.log 2>&1 </dev/null &"
    )
    healthy = f"{CTL} endpoint health"
    wait_until(lambda: machine.sh(healthy).code == 0, f"etcd answers on {machine.name}")


def encryption(key: bytes) -> str:
    return str(apiserver.encryption(site(), base64.b64encode(key).decode()).text)


@pytest.fixture
def plane(sandbox: Sandbox, request: pytest.FixtureRequest) -> Machine:
    """A control plane with one object in etcd, and an empty repository."""
    machine = blank(sandbox, "cp1", "192.168.0.11")
    make_certificates(sandbox.folder / "pki", ["192.168.0.11"])
    for name in ("ca.crt", "ca.key", "server.crt", "server.key"):
        machine.write(f"{PKI}/{name}", (sandbox.folder / "pki" / name).read_text(), 0o600)
    for name in SHARED_PKI.split():
        if not machine.path(f"/etc/kubernetes/pki/{name}").exists():
            machine.write(f"/etc/kubernetes/pki/{name}", f"the text of {name}\n")
    machine.does("openssl genrsa -out /etc/kubernetes/pki/sa.key 2048")
    machine.write(apiserver.ENCRYPTION, encryption(KEY), 0o600)
    machine.write(f"{INVENTORY}/site.py", "the inventory\n")
    start_etcd(machine, getattr(request, "param", ""))
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "one"}}
    sealed = SecretBox(KEY).encrypt(json.dumps(secret).encode())
    machine.path("/run/secret").write_bytes(b"k8s:enc:secretbox:v1:key1:" + sealed)
    machine.does(f"{CTL} put {SECRET} </run/secret")
    # The drill only copies the program of the running API server. This one waits for its key for
    # ever: it reads the key from a pipe that nobody writes.
    machine.does(
        f"mkfifo /run/key; setsid /opt/{API_SERVER} --advertise-address={machine.address} "
        "--service-account-issuer=lab --service-account-signing-key-file=/run/key "
        f">/run/api.log 2>&1 </dev/null &\nuntil pgrep -x {API_SERVER}; do sleep 0.1; done"
    )
    make_repository(machine.path(REPOSITORY))
    return machine


def back_up(machine: Machine, *options: str) -> str:
    """Runs the backup as its timer does."""
    machine.write(f"{settings().timer_stamps}/stamp-a.timer", "")
    timer = "TRIGGER_UNIT=a.timer"
    said = machine.sh(f": >/run/asked; {timer} {PROGRAMS['backup']} {' '.join(options)}")
    turn = "gave up the turn\n" if "delete lease" in machine.read("/run/asked") else ""
    return f"{said.code} {turn}{said.out}{said.err}"


def test_a_backup_makes_the_cluster_again_on_a_blank_machine(
    plane: Machine, sandbox: Sandbox
) -> None:
    assert back_up(plane).startswith("0 backed up by cp1\n")
    assert not plane.path("/var/lib/homelab/backup").exists()
    assert "can be restored: 1 keys" in plane.does(PROGRAMS["drill"])
    assert plane.sh("pgrep -l drill-").out == ""
    assert not plane.path("/var/lib/homelab/drill").exists()
    plane.does("pkill -x etcd")

    new = blank(sandbox, "cp2", "192.168.0.12")
    shutil.copytree(plane.path(REPOSITORY), new.path(REPOSITORY))
    new.does(restore.read_script(site(), "latest"))
    assert new.read(f"{restore.FOLDER}/encryption.yaml") == encryption(KEY)
    assert new.read(f"{restore.FOLDER}/site.py") == "the inventory\n"
    new.does(from_backup.place_script("cp2", "192.168.0.12"))
    for name in SHARED_PKI.split():
        path = f"/etc/kubernetes/pki/{name}"
        assert new.read(path) == plane.read(path)
    make_certificates(sandbox.folder / "new", ["192.168.0.12"])
    for name in ("ca.crt", "server.crt", "server.key"):
        new.write(f"{PKI}/{name}", (sandbox.folder / "new" / name).read_text(), 0o600)
    start_etcd(new)
    got = new.does(f"{CTL} get {SECRET} -w fields")
    assert '"Value" : "k8s:enc:secretbox:v1:key1:' in got
    revision = next(line for line in got.splitlines() if line.startswith('"Revision"'))
    assert int(revision.split()[-1]) > 1_000_000_000


def test_a_snapshot_is_read_as_etcd_reads_it(plane):
    """With several levels of pages, values larger than a page, and deleted keys."""
    chance = random.Random(1)
    for _ in range(12):
        keys = [f"/registry/pods/{number}" for number in chance.sample(range(400), 120)]
        lines = [f"put {key} {'x' * chance.choice((1, 200, 9000))}" for key in keys[20:]]
        lines += [f"del {key}" for key in keys[:20]]
        plane.does(f"{CTL} txn", stdin="\n" + "\n".join(lines) + "\n\n\n")
    plane.does(f"{CTL} compact 4; {CTL} snapshot save /run/etcd.db")
    stored = json.loads(plane.does(f"{CTL} get /registry/ --prefix -w json"))["kvs"]
    found = etcd_file.objects(plane.path("/run/etcd.db"))
    assert len(found) > 200
    assert {f"/registry/{key}".encode(): bytes(value) for key, value in found.items()} == {
        base64.b64decode(item["key"]): base64.b64decode(item["value"]) for item in stored
    }


def test_a_look_needs_no_installed_program_and_leaves_nothing(plane):
    back_up(plane)
    plane.does(f"rm -r {documents.COMMANDS} {documents.CLUSTER_FOLDER}")
    script, tar = look.question(
        settings(), [CREDENTIALS], "show", "latest", "2100-01-01T00:00Z", "/no"
    )
    assert json.loads(plane.does(script, stdin=tar))["archive"]["objects"] == 1
    assert not list(plane.path("/var/lib").glob("homelab-*"))


def test_the_drill_notices_a_key_that_opens_no_secret(plane: Machine) -> None:
    plane.write(apiserver.ENCRYPTION, encryption(KEY[::-1]), 0o600)
    back_up(plane)
    said = plane.sh(PROGRAMS["drill"])
    assert said.code == 1
    assert "the Secrets in the newest backup can't be read with its key (500)" in said.err


def test_without_an_answer_there_is_no_backup_and_no_new_repository(plane: Machine) -> None:
    plane.does(f"mv {REPOSITORY} /srv/away")
    said = back_up(plane)
    assert said.startswith("1 gave up the turn\n")
    assert "no backup: restic could not write to the repository" in said
    assert not plane.path(REPOSITORY).exists()
    assert not plane.path("/var/lib/homelab/backup").exists()
    said = plane.sh(restore.read_script(site(), "latest")).err
    assert "the backup latest can't be read; nothing was wiped" in said
    plane.does("pkill -x etcd")
    assert "no backup: etcd on cp1 is not healthy" in back_up(plane)


def test_a_backup_is_not_repeated_because_old_ones_stay(plane: Machine) -> None:
    """systemd repeats a failed backup after ten minutes, but not with this exit code."""
    back_up(plane)
    (made,) = json.loads(plane.does(f"{RESTIC} snapshots --json"))
    for when in ("01 10", "01 11", "02 10", "03 10"):
        tags = ",".join(made["tags"])
        plane.does(f"{RESTIC} backup /etc/hosts -H lab --tag {tags} --time '2020-01-{when}:00:00'")
    failing = 'case "$*" in *" forget "*) exit 1 ;; esac'
    plane.program("restic", f'#!/bin/sh\n{failing}\nexec /opt/restic "$@"\n')
    said = back_up(plane)
    assert said.startswith(f"{NOT_PRUNED} backed up by cp1\n")
    assert "could not delete old backups" in said
    services = [d.text for d in backup_layer(site(), site().machines[0]).documents
                if d.path.endswith(".service")]  # fmt: skip
    assert all(f"\nRestartPreventExitStatus={NOT_PRUNED}\n" in text for text in services)


def test_a_missing_key_of_an_authority_is_no_backup(plane: Machine) -> None:
    plane.does("rm /etc/kubernetes/pki/ca.key")
    said = back_up(plane)
    assert said.startswith("1 gave up the turn\n")
    assert "ca.key" in said


def test_the_last_member_of_a_dead_cluster_can_be_saved(plane: Machine) -> None:
    plane.does(f"{CTL} member add cp2 --peer-urls=https://192.168.0.12:2380")  # which never starts
    assert "etcd on cp1 is not healthy" in back_up(plane)
    assert back_up(plane, "--without-quorum").startswith("0 backed up by cp1\n")
    assert "can be restored: 1 keys" in plane.does(PROGRAMS["drill"])


@pytest.mark.parametrize("plane", [QUOTA], indirect=True)
def test_a_full_etcd_is_saved_and_comes_back_with_room(plane: Machine) -> None:
    """Old revisions fill it. The restored one has the same quota."""
    lease = plane.does(f"{CTL} lease grant 9000").split()[1]
    plane.does(f"{CTL} put /registry/events/one x --lease={lease}; {CTL} put other y")
    lines = [f"put /registry/pods/{number} {'x' * number * 40}" for number in range(1, 121)]
    gone = [f"del /registry/pods/{number}" for number in range(1, 121, 7)]
    for _ in range(60):
        if any(plane.sh(f"{CTL} txn", stdin="\n" + "\n".join(part) + "\n\n\n").code
               for part in (lines, gone)):  # fmt: skip
            break
    assert "NOSPACE" in plane.does(f"{CTL} alarm list")
    everything = f"{CTL} get '' --prefix -w json"
    before = json.loads(plane.does(everything))

    plane.program("kubectl", f'#!/bin/sh\ncase "$*" in *" -f -") {CTL} put lease cp1 ;; esac\n')
    said = back_up(plane)
    assert said.startswith(f"{NOT_PRUNED} backed up by cp1\n")
    assert "etcd has no space" in said

    plane.does("pkill -KILL -x etcd; rm -r /var/lib/etcd")
    plane.does(restore.read_script(site(), "latest"))
    plane.does(from_backup.place_script("cp1", "192.168.0.11"))
    start_etcd(plane, QUOTA)
    after = json.loads(plane.does(everything))
    assert after["kvs"] == before["kvs"]
    assert after["header"]["revision"] > before["header"]["revision"]
    plane.does(f"{CTL} txn", stdin="\n" + "\n".join(lines) + "\n\n\n")
    assert lease in plane.does(f"{CTL} lease list")
    plane.does(f"{CTL} del /registry/pods/ --prefix")
    revision = json.loads(plane.does(everything))["header"]["revision"]
    plane.does(f"{CTL} compact --physical {revision}")
    assert plane.does(f"{CTL} alarm list") == ""
    assert back_up(plane).startswith("0 backed up by cp1\n")  # which has bbolt check all pages


def test_a_backup_by_hand_of_a_full_etcd_passes_the_drill(plane: Machine) -> None:
    raise_alarm(plane, "NOSPACE")
    assert plane.does(PROGRAMS["backup"]).startswith("backed up by cp1\n")
    assert "can be restored: 1 keys" in plane.does(PROGRAMS["drill"])


@pytest.mark.parametrize("alarms", [["CORRUPT"], ["NOSPACE", "CORRUPT"]])
def test_a_corrupt_etcd_is_not_saved(plane: Machine, alarms: list[str]) -> None:
    for alarm in alarms:
        raise_alarm(plane, alarm)
    assert "etcd on cp1 is not healthy" in back_up(plane)
    assert "the alarm CORRUPT" in plane.sh(f"{PROGRAMS['backup']} --without-quorum").err
    assert not list(plane.path(f"{REPOSITORY}/snapshots").iterdir())
    plane.does(f"{CTL} snapshot save /opt/saved.db")
    with pytest.raises(Failure, match="the alarm CORRUPT"):  # as in a restore, before the wipe
        etcd_space.make_room(plane.path("/opt/saved.db"))


def test_a_full_etcd_without_a_quorum_is_not_saved(plane: Machine) -> None:
    raise_alarm(plane, "NOSPACE")
    plane.does(f"{CTL} member add cp2 --peer-urls=https://192.168.0.12:2380")  # which never starts
    assert "etcd on cp1 is not healthy" in back_up(plane)


def raise_alarm(plane: Machine, alarm: str) -> None:
    """etcdctl has no command for it."""
    body = json.dumps({"action": "ACTIVATE", "memberID": "1", "alarm": alarm})
    tls = f"--cacert {PKI}/ca.crt --cert {PKI}/server.crt --key {PKI}/server.key"
    plane.does(f"curl -fsS {tls} -d '{body}' https://127.0.0.1:2379/v3/maintenance/alarm")
    assert alarm in plane.does(f"{CTL} alarm list")


def test_a_restored_etcd_is_another_cluster(plane: Machine) -> None:
    """Members of the old cluster that are switched on later must not be able to connect to it."""
    cluster_id = f"{CTL} endpoint status -w fields | grep ClusterID"
    old = plane.does(cluster_id)
    back_up(plane)
    plane.does("pkill -KILL -x etcd; rm -r /var/lib/etcd")
    plane.does(restore.read_script(site(), "latest"))
    plane.does(from_backup.place_script("cp1", "192.168.0.11"))
    start_etcd(plane)
    assert plane.does(cluster_id) != old


def test_a_lock_of_a_dead_control_plane_stops_nothing(plane: Machine) -> None:
    back_up(plane)
    plane.does(
        f"{{ sleep 60 | {RESTIC} key passwd; }} >/dev/null 2>&1 & "  # waits with an exclusive lock
        f'while [ -z "$(ls {REPOSITORY}/locks)" ]; do sleep 0.1; done; pkill -KILL -x restic'
    )
    assert "already locked exclusively" in plane.sh(f"{RESTIC} snapshots").err
    plane.does(restore.read_script(site(), "latest"))
    plane.does(PROGRAMS["drill"])
    assert back_up(plane).startswith("0 backed up by cp1\n")


def test_a_backup_with_encrypted_secrets_needs_a_site_that_encrypts(plane: Machine) -> None:
    back_up(plane)
    plain = site().replace(kubernetes=site().kubernetes.replace(encrypt_secrets=False))
    said = plane.sh(restore.read_script(plain, "latest"))
    assert said.code == 1
    assert "need encrypt_secrets=True" in said.err


def test_only_a_wrong_password_is_replaced(plane: Machine, tmp_path: Path) -> None:
    """The machine may have the last copy of the right one."""
    key = tmp_path / "key"
    key.touch()
    (tmp_path / "site.py").touch()
    declared = lab(backup=Backup(repository="sftp:backup@nas:/srv/backup", ssh_key=str(key)))

    def deploy(password: str) -> str:
        layer = archived_files(declared, f"RESTIC_PASSWORD={password}\n", tmp_path / "site.py")
        return plane.sh(apply_script(layer), stdin=pack_documents(layer.documents)).err

    assert "does not open" in deploy("edited")
    plane.does(f"mv {REPOSITORY} /srv/away; ln -s {REPOSITORY} {REPOSITORY}")  # no answer
    assert "the old one stays" in deploy("edited")
    plane.does(f"rm {REPOSITORY}; mv /srv/away {REPOSITORY}")
    assert plane.read(CREDENTIALS.path) == CREDENTIALS.text
    plane.write(CREDENTIALS.path, Credentials(("wrong",)).to_json(), 0o600)
    assert deploy("hunter2") == ""
    assert plane.read(CREDENTIALS.path) == CREDENTIALS.text


def test_before_an_upgrade_another_control_plane_saves_the_data(
    plane: Machine, sandbox: Sandbox
) -> None:
    other = blank(sandbox, "cp2", plane.address.replace(".11", ".12"))
    for name in ("ca.crt", "server.crt", "server.key"):
        other.write(f"{PKI}/{name}", plane.read(f"{PKI}/{name}"), 0o600)
    script = snapshot_script(plane.address)
    other.does(f"mkdir -p /var/lib/homelab\n{script}")
    saved = other.path(SNAPSHOT)
    assert saved.stat().st_mode & 0o777 == 0o600
    assert [file.name for file in saved.parent.iterdir()] == [saved.name]
    before = saved.read_bytes()
    plane.does("pkill -x etcd")
    failed = other.sh(script)
    assert failed.code == 1
    assert failed.err.startswith("no snapshot of etcd, so nothing was upgraded: Error: ")
    assert saved.read_bytes() == before
