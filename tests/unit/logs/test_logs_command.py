"""`homelab logs` in a sandbox, where one of four machines is on and has a real journal.

The program `ssh` enters that machine's root. Drift logs in without it, and reaches no machine.
"""

import json
import sys
import tarfile
from dataclasses import dataclass
from pathlib import Path

import pytest

from homelab.installation import PACKAGES, VERSION
from homelab.site import lock
from homelab_tools.logs import archive
from tests.unit.locks import COMPLETE
from tests.unit.logs import planted
from tests.unit.operations.sandbox import PATH, Machine, tool, wait_until

SSH = """#!/bin/sh
for word; do login=$command; command=$word; done
[ "$login" != root@192.168.10.11 ] || exec chroot {root} sh -c "$command"
echo "ssh: connect to host ${{login#*@}} port 22: No route to host" >&2
exit 255
"""
INVENTORY = """
from homelab.site import hosts
from tests.unit.logs import planted

_site = planted.site().without("lock").without("switch")
control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""
ETCD = "/var/log/pods/kube-system_etcd-n1_1/etcd/0.log"
# The sandbox has no switch. test_logs_redact.py has its password.
PLANTED = [one for one in planted.planted() if one[0] != "the switch's password"]


@dataclass
class Workstation:
    machine: Machine
    folder: Path

    def run(self, *words):
        variables = (f"PATH={self.folder}/bin:{PATH}", f"PYTHONPATH={PACKAGES}")
        return self.machine.sandbox.run(
            "env", f"--chdir={self.folder}", f"HOME={self.folder}", *variables,
            sys.executable, "-m", "homelab_tools.cli", "logs", *words,
        )  # fmt: skip

    def unpack(self, said):
        assert said.out, said.err
        file = self.folder / said.out.strip()
        assert file.stat().st_mode & 0o777 == 0o600
        with tarfile.open(file) as tar:
            return {m.name.partition("/")[2]: tar.extractfile(m).read().decode() for m in tar}


@pytest.fixture
def workstation(machine, tmp_path):
    folder = tmp_path / "workstation"
    planted.write_files(folder)
    (folder / "inventory.py").write_text(INVENTORY)
    (folder / "inventory.lock").write_text(lock.text(COMPLETE))
    (folder / "bin").mkdir()
    (folder / "bin/ssh").write_text(SSH.format(root=machine.root))
    (folder / "bin/ssh").chmod(0o755)
    return Workstation(machine, folder)


def start_journal(machine):
    tool("journalctl")
    machine.write("/etc/machine-id", "1" * 32 + "\n")
    machine.write("/etc/systemd/journald.conf", "[Journal]\nReadKMsg=no\nAudit=\n")
    machine.path("/sys").mkdir()  # journald does not start without the control groups
    assert machine.sandbox.run("mount", "--rbind", "/sys", str(machine.path("/sys"))).code == 0
    machine.does("/lib/systemd/systemd-journald >/dev/null 2>&1 &")
    wait_until(machine.path("/run/systemd/journal/socket").exists, "the journal")


def log(machine, unit, text):
    """`journalctl -u` also shows root's messages about a unit."""
    fields = "".join(f"MESSAGE={line}\n" for line in text.splitlines())
    send = f'printf "%s\\nOBJECT_SYSTEMD_UNIT={unit}.service\\n" "$line" | logger --journald'
    machine.does(f"while IFS= read -r line; do {send}; done", f"{fields}MESSAGE=end of {unit}\n")
    wait_until(lambda: f"end of {unit}" in machine.sh("journalctl -n 1").out, "the last line")


def test_on_a_bad_day_the_archive_has_the_rest_and_no_secret(workstation, machine):
    text = "".join(f"{line}\n" for _, line, _ in PLANTED)
    start_journal(machine)
    log(machine, "haproxy", text)
    log(machine, "homelab-volumes", "a job has failed")
    log(machine, "my-application", "of an application")
    machine.write(ETCD, f"{text}end of etcd\n")
    machine.write("/var/log/pods/default_etcd-0_1/etcd/0.log", "of an application\n")
    machine.write(f"{ETCD}.20260102-030405", "rotated\n")
    machine.write("/etc/private", "behind a link\n")
    machine.path(ETCD).with_name("1.log").symlink_to("/etc/private")
    before = machine.files("/etc", "/var", "/tmp", "/root")

    said = workstation.run()
    files = workstation.unpack(said)

    everything = "".join([*files.values(), said.err])
    assert [kind for kind, _, secret in PLANTED if secret in everything] == []
    assert "end of haproxy" in files["machines/n1/haproxy.log"]
    assert "it said (hidden) twice" in files["machines/n1/haproxy.log"]
    assert "end of etcd" in files["machines/n1/etcd.log"]
    assert "rotated" in files["machines/n1/etcd.log"]
    assert "a job has failed" in files["machines/n1/jobs.log"]
    assert "of an application" not in everything
    assert "behind a link" not in everything
    assert "PRETTY_NAME" in files["machines/n1/system.txt"]
    assert "not met: kubelet is healthy" in files["machines/n1/conditions.txt"]
    assert f"homelab: {VERSION}" in files["versions.txt"]
    assert "192.168.10.14" in files["status.txt"]
    assert "read.machine" in {one["rule"] for one in json.loads(files["drift.json"])["findings"]}
    assert machine.files("/etc", "/var", "/tmp", "/root") == before

    assert said.code == 1
    assert "7 of 7: " in said.err
    assert (workstation.folder / ".homelab/.gitignore").exists()
    for told in (said.err, files["README.txt"]):
        assert "Missing: n2: all logs: ssh: connect to host 192.168.10.12 port 22: No rou" in told
        assert "Missing: status: nodes and workloads: no API server answers" in told
        assert "Missing: drift: answers of " in told
        assert "Missing: n1" not in told
        assert "IP and MAC addresses" in told


def test_what_the_clusters_programs_quote_from_applications_is_hidden(workstation, machine):
    entry = 'E0104 10:00:05.000000 1 a.go:1] "Hook failed" err="redis-cli -a plumjam" pod="shop/db"'
    start_journal(machine)
    for unit in ("kubelet", "containerd", "crio"):
        log(machine, unit, entry)
    planes = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
    for name in planes:
        file = f"/var/log/pods/kube-system_{name}-n1_1/{name}/0.log"
        machine.write(file, f"2027-01-04T10:00:05.1Z stderr F {entry}\n")
    for folder in ("etcd-backup_1/etcd", "etcd-n1_1/debugger-bcdfg", "coredns-mine_1/coredns"):
        machine.write(f"/var/log/pods/kube-system_{folder}/0.log", "plumjam\n")

    files = workstation.unpack(workstation.run())

    assert [name for name, text in files.items() if "plumjam" in text] == []
    for name in ("kubelet", "runtime", *planes):
        assert '"Hook failed" err="(hidden)" pod="shop/db"' in files[f"machines/n1/{name}.log"]


def test_a_program_that_hangs_or_fails_costs_only_its_own_log(workstation, machine):
    hangs = '#!/bin/sh\ncase "$*" in *kubelet) exec sleep 99;; *haproxy) exit 3;; esac\n'
    machine.program("journalctl", hangs)
    machine.write(ETCD, "first\nsecond\nthird\n")
    said = workstation.run("--wait=8", "--lines=2", "-o", "bug.tar.gz")
    assert workstation.unpack(said)["machines/n1/etcd.log"].endswith("<==\nsecond\nthird\n")
    assert "Missing: n1: kubelet.log: not complete after 8 s" in said.err
    assert "Missing: n1: haproxy.log: its command failed with exit code 3" in said.err


@pytest.mark.parametrize("file", ["inventory.py", "inventory.py/a.tar.gz", "/usr/a.tar.gz"])
def test_a_wrong_output_is_refused_before_a_machine_is_read(workstation, file):
    said = workstation.run("-o", file)
    assert said.code == 1
    assert said.err.startswith("Error: ")
    assert said.err.endswith("; name another file with --output\n")
    assert (workstation.folder / "inventory.py").read_text() == INVENTORY


def test_a_bug_in_one_part_and_drifts_report_are_packed_without_secrets(tmp_path, monkeypatch):
    def fails(*_):
        raise KeyError(planted.KNOWN["an S3 key"])

    monkeypatch.chdir(tmp_path)
    planted.write_files(tmp_path)
    report = json.dumps({"diff": ["+" + planted.KNOWN["restic's password"]]})
    monkeypatch.setattr(archive, "_drift", lambda *_: ({"drift.json": report}, []))
    for part in ("_status", "_machine"):
        monkeypatch.setattr(archive, part, fails)
    files, missing = archive.collect(planted.site(), Path("inventory.py"), 1, 1, print)
    assert files["errors/status.txt"].endswith("KeyError: '(hidden)'\n")
    assert "status: it failed, see errors/status.txt" in missing
    assert json.loads(files["drift.json"]) == {"diff": ["+(hidden)"]}
