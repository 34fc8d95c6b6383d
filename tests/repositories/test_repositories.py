"""SFTP and S3, set up by the commands and declarations of docs/recover/backup.md."""

from __future__ import annotations

import json
import re
import shlex
import sys
from pathlib import Path

import pytest

from deploys.backup import credentials, documents, secret_files
from deploys.backup.documents import CLUSTER_FOLDER, VOLUMES_FOLDER, command
from homelab.shell import ROOT
from homelab.site import Backup, derived
from operations.etcd import PKI
from operations.kubeadm import SHARED_PKI
from operations.layer import apply_script, pack_documents
from tests import seaweedfs
from tests.built.programs import real_program
from tests.unit.documents.document_sites import lab
from tests.unit.operations.etcd_cluster import make_certificates
from tests.unit.operations.sandbox import wait_until

REPOSITORY, VOLUME = command("repository"), "/var/lib/local-path/pvc-1_photos_data"
PASSWORD = "export RESTIC_PASSWORD=pa$$ w&rd\n"


def from_manual(heading):
    section = (
        (ROOT / "docs/recover/backup.md").read_text().split(f"### {heading}\n")[1].split("\n##")[0]
    )
    return re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)


class Rack:
    """A controller, a control plane with etcd, and a worker with one volume."""

    def __init__(self, sandbox, boot, home):
        self.sandbox, self.home, self.plane, self.worker = sandbox, home, boot("cp1"), boot("w1")
        (home / ".ssh").mkdir(parents=True)
        (home / "site.py").write_text("# the inventory\n")
        self.worker.does(f"mkdir -p {VOLUME}; echo good >{VOLUME}/file")
        make_certificates(home / "pki", ["127.0.0.1"])
        programs = " ".join(str(real_program(name)) for name in ("etcd", "etcdctl", "etcdutl"))
        self.here(f"""cd {self.plane.root}; cp {programs} usr/bin; mkdir -p .{PKI}; cd .{PKI}/..
            echo key | tee {SHARED_PKI}; cp ~/pki/* etcd
            mkdir ../encryption; echo key >../encryption/config.yaml""")
        url = "https://127.0.0.1:2379"
        self.plane.does(
            f"setsid etcd --cert-file={PKI}/server.crt --key-file={PKI}/server.key "
            f"--listen-client-urls={url} --advertise-client-urls={url} >/run/log 2>&1 </dev/null &"
        )
        put = f"etcdctl --endpoints={url} --cacert={PKI}/ca.crt put /registry/namespaces/one x"
        wait_until(lambda: self.plane.sh(put).code == 0, "etcd answers")

    def here(self, script):
        said = self.sandbox.run("env", f"HOME={self.home}", "sh", "-ec", f"cd; {script}")
        assert said.code == 0, said.out + said.err
        return said.out

    def deploy(self, declared, text):
        """The scripts of deploys/backup/steps.py, without the timers."""
        self.site = site = lab(backup=eval(declared, {"Backup": Backup}))
        self.text = credentials.complete(text, [credentials.VOLUMES], Path())
        for machine in (self.plane, self.worker):
            layers = [documents.programs(site, derived.machine(site, machine.name))]
            if machine is self.plane:
                layers.append(secret_files.cluster_files(site, self.text, Path("site.py")))
            for layer in (*layers, secret_files.volumes_files(site, self.text)):
                machine.does(apply_script(layer), stdin=pack_documents(layer.documents))
        assert self.status() == [["missing", "unsaved"]] * 2
        self.plane.does(f"{REPOSITORY} make cluster && {REPOSITORY} make volumes")
        self.plane.does(f"{REPOSITORY} save cluster {command('backup')}")
        self.worker.does(f"{REPOSITORY} save volumes {command('volumes')} backup --allow-anew")
        assert self.status() == [[], []]

    def status(self):
        pairs = ((self.plane, "cluster"), (self.worker, "volumes"))
        return [json.loads(machine.does(f"{REPOSITORY} status {kind}")) for machine, kind in pairs]

    def get_all_back(self, *options):
        self.worker.does(f"echo bad >{VOLUME}/file")
        self.worker.does(
            f"{command('volumes')} restore pvc-1_photos_data photos/data w1 9999-12-31"
        )
        assert self.worker.does(f"cat {VOLUME}/file") == "good\n"
        self.plane.does(f"{command('restic')} check --read-data")
        (self.home / "copy").write_text(re.sub("VOLUMES_.*\n", "", self.text))
        words = shlex.join((self.site.backup.repository, "../copy", *options))
        program = f"PYTHONPATH={ROOT} {sys.executable} -m deploys.backup.new_controller"
        self.here(f"mkdir new; cd new; HOME=$PWD {program} {words}; cmp site.py ../site.py")
        back = (self.home / "new/.homelab/lab/restic.env").read_text()
        assert credentials.values(back) == credentials.values(self.text)


@pytest.fixture
def rack(sandbox, boot, tmp_path, monkeypatch):
    made = Rack(sandbox, boot, tmp_path / "home")
    monkeypatch.setenv("HOME", str(made.home))
    monkeypatch.chdir(made.home)
    return made


def test_sftp(rack, boot):
    (keys, accounts, declared), nas = from_manual("SFTP"), boot("nas")
    rack.here(f"{keys}cp .ssh/*.pub {nas.root}")
    nas.does(f"set -e\n{accounts}ssh-keygen -A; mkdir -p /run/sshd; /usr/sbin/sshd")
    rack.deploy(declared, PASSWORD)

    def as_worker(program, user, *words, stdin=""):
        key = f"-i {VOLUMES_FOLDER}/ssh-key -o UserKnownHostsFile={VOLUMES_FOLDER}/known_hosts"
        login = f"{program} {key} -o BatchMode=yes backup-{user}@nas.home.arpa"
        return rack.worker.sh(" ".join((login, *words)), stdin)

    assert as_worker("sftp -b -", "volumes", stdin="get /restic/1/config").code == 0
    assert "Permission denied" in as_worker("sftp -b -", "cluster").err
    assert "sftp connections only" in as_worker("ssh", "volumes", "id").out
    for verb in ("get", "rm"):
        line = f"{verb} /srv/backup-cluster/restic/1/config"
        assert as_worker("sftp -b -", "volumes", stdin=line).code == 1
    assert rack.worker.sh(f"test -e {CLUSTER_FOLDER} || grep -r 'w&rd' /etc /usr/local").code == 1
    rack.get_all_back("--ssh-key", "../.ssh/backup-cluster")
    rack.here("cmp .ssh/backup-volumes new/.ssh/backup-volumes")

    nas.does("rm -r /srv/*/restic/1")  # both are lost
    rack.deploy(declared, PASSWORD)
    assert "photos/data" in rack.worker.does(f"{command('restic-volumes')} snapshots")

    # "If keys were stolen". A repository that refuses the key is not missing.
    nas.does("truncate -s 0 /etc/ssh/*.keys")
    assert rack.plane.sh(f"{REPOSITORY} status cluster").code == 1
    rack.here(f"rm .ssh/*\n{keys}cp .ssh/*.pub {nas.root}")
    nas.does("for key in *.pub; do cp $key /etc/ssh/${key%.pub}.keys; done")
    rack.deploy(declared.replace("/1", "/2"), "RESTIC_PASSWORD=one\nVOLUMES_PASSWORD=two\n")


def test_s3(weed, rack, boot):
    declared, text = from_manual("S3")
    keys = credentials.values(text)
    secrets = {
        "cluster": keys["AWS_SECRET_ACCESS_KEY"],
        "volumes": keys["VOLUMES_AWS_SECRET_ACCESS_KEY"],
    }
    identities = [
        {
            "name": name,
            "credentials": [{"accessKey": name, "secretKey": secret}],
            "actions": [f"{verb}:{name}" for verb in ("List", "Read", "Write")],
        }
        for name, secret in secrets.items()
    ]
    nas = boot("nas")  # SeaweedFS writes to /tmp, which is read-only outside of a machine
    rack.here(f"cp {weed} {nas.root}/usr/bin")
    nas.does("cat >s3.json", stdin=json.dumps({"identities": identities}))
    nas.does(
        "mkdir data; setsid weed server -dir=data -ip=127.0.0.1 -s3.config=s3.json "
        f"{seaweedfs.OPTIONS} >log 2>&1 </dev/null &"
    )
    server = "http://127.0.0.1:8333"
    wait_until(lambda: rack.sandbox.run("curl", server).code == 0, "SeaweedFS answers", 120)
    buckets = r"printf 's3.bucket.create -name %s\n' cluster volumes"
    nas.does(f"{buckets} | weed shell -master=127.0.0.1:9333")
    rack.deploy(declared, PASSWORD + text)

    own = json.loads(rack.worker.does(f"cat {VOLUMES_FOLDER}/credentials.json"))["variables"]
    user = shlex.quote("{AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}".format(**own))

    def as_worker(verb, bucket):
        return rack.here(
            f"curl -so /dev/null -w '%{{http_code}}' --aws-sigv4 aws:amz:us-east-1:s3 -u {user} "
            f"-X {verb} {server}/{bucket}/1/config"
        )

    assert as_worker("GET", "volumes") == "200"
    assert [as_worker(verb, "cluster") for verb in ("GET", "PUT", "DELETE")] == ["403"] * 3
    assert rack.worker.sh("grep -rE 'w&rd|first secret' /etc /usr/local").code == 1
    rack.get_all_back()
    # "The access key ID you provided does not exist" is no missing repository
    rack.plane.does(f'sed -i \'s/"cluster"/"revoked"/\' {CLUSTER_FOLDER}/credentials.json')
    assert rack.plane.sh(f"{REPOSITORY} status cluster").code == 1
