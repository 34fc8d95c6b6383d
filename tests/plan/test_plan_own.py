"""The owner's own deploy files in plan, deploy and drift, on the machines of half_real.py."""

import json
import os
import re
import subprocess
import sys
from textwrap import dedent

import pytest

from facts.host.apt import AptState
from operations.pending import FOLDER
from tests.own_deploys import EXAMPLE, NAME, RETENTION
from tests.plan import answers, plans
from tests.plan.cli import REPO, pyinfra, save_kubeconfig
from tests.plan.screen import piped
from tests.plan.test_plan_patch import APT
from tests.unit.documents.document_sites import READER

SITE = """\
from homelab.site import hosts, load_site

_site = load_site({lab!r}).replace(deploys={deploys!r}, {more})
control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
"""
HALF_REAL = "\nfrom tests.plan import half_real as _half_real\n_half_real.install()\n"
IMPORTS = "from pyinfra import host\nfrom pyinfra.operations import files, server, systemd\n"
RESTART = "systemctl restart systemd-journald"
IN_TURN = ["w1", "w2", "cp1", "cp2", "cp3"]


class Owner:
    """The commands run in ``top``, and the inventory is in a folder below it."""

    def __init__(self, top):
        self.top, self.site = top, top / "my rack/site.py"
        self.answers = answers.declared(plans.site("lab"))
        save_kubeconfig(top, plans.site("lab").name)

    def write(self, files, *deploys, more=""):
        lab = str(plans.FILES["lab"])
        for name, text in {
            "site.py": SITE.format(lab=lab, deploys=deploys, more=more),
            **files,
        }.items():
            (path := self.site.parent / name).parent.mkdir(parents=True, exist_ok=True)
            path.write_text(dedent(text))

    def homelab(self, line, code=0):
        (self.top / "commands.log").write_text("")
        ran = piped(self.top, line, self.answers, site="own", more=HALF_REAL)
        assert ran.code == code, ran.out + ran.err
        return ran

    def plan(self):
        return {one["name"]: one for one in self.homelab("plan --json").json["machines"]}

    def drift(self, *words, code):
        (self.top / "commands.log").write_text("")
        done = subprocess.run(
            [sys.executable, "-m", "tests.plan.half_real", self.site, "--json", "-", *words],
            cwd=self.top,
            env=os.environ | {"PYTHONPATH": str(REPO)},
            capture_output=True,
            text=True,
        )
        assert done.returncode == code, done.stderr
        return json.loads(done.stdout)

    def got(self, *parts):
        """Machine and part of each command of the last run that has one of the parts."""
        log = map(json.loads, (self.top / "commands.log").read_text().splitlines())
        return [(machine, part) for machine, text in log for part in parts if part in text]

    def file(self, machine, path):
        return self.top / "machines" / machine / path[1:]


@pytest.fixture
def owner(tmp_path, monkeypatch):
    made = Owner(tmp_path)
    monkeypatch.setitem(plans.FILES, "own", made.site)
    return made


def changes(machine):
    return [step["name"] for step in machine["steps"] if not step["waits"]]


def findings(report):
    return {one["id"]: one["actual"] for one in report["findings"]}


def test_a_machines_plan_has_only_its_own_name_of_a_step(owner):
    step = 'files.file(name=f"Mark {host.name}", path="/etc/marked")'
    owner.write({"mark.py": IMPORTS + step}, "mark.py")
    for name, machine in owner.plan().items():
        assert [one for one in changes(machine) if "Mark" in one] == [f"mark.py:3: Mark {name}"]


def test_the_example_is_deployed_once_and_drift_finds_an_edit(owner):
    owner.write({NAME: EXAMPLE}, NAME)
    owner.homelab("deploy -y")
    assert owner.file("cp1", RETENTION).read_text() == "[Journal]\nMaxRetentionSec=90day\n"
    assert owner.file("w1", RETENTION).read_text() == "[Journal]\nMaxRetentionSec=30day\n"
    leave, end = "move-leader", f"rm -f {FOLDER}"
    turns = [(m, part) for m in IN_TURN for part in (leave, RESTART, end)[m.startswith("w") :]]
    assert owner.got(leave, RESTART, end) == turns
    assert not any(machine["steps"] for machine in owner.plan().values())

    owner.file("cp2", RETENTION).write_text("edited")
    found = findings(owner.drift(code=2))
    assert found == {
        "own.operation/cp2/deploys-tuning.py:-Limit-the-age-of-logs": f"a change ({NAME}:17)"
    }
    assert owner.file("cp2", RETENTION).read_text() == "edited"
    plan = owner.plan()
    assert [name for name in plan if plan[name]["steps"] or plan[name]["interruptions"]] == ["cp2"]
    assert changes(plan["cp2"])[0] == f"{NAME}:17: Limit the age of logs"
    (interruption,) = plan["cp2"]["interruptions"]
    assert interruption["what"] == "restart of systemd-journald; pods keep running"
    owner.homelab("deploy -y")
    assert owner.got(leave, RESTART) == [("cp2", leave), ("cp2", RESTART)]


def test_after_a_failed_restart_the_next_deploy_makes_up_for_it(owner):
    owner.write({NAME: EXAMPLE}, NAME)
    owner.answers["cp1"].insert(0, (RESTART, {"success": False}))
    said = owner.homelab("deploy -y", code=1).err
    assert f"{NAME}:23: restart systemd-journald on cp1" in " ".join(said.split())
    assert [machine for machine, _ in owner.got(RESTART)] == IN_TURN[:3]
    assert {machine for machine, _ in owner.got("upload /")} == {*IN_TURN}
    due = {f"own.restart/{machine}/restart-systemd-journald" for machine in IN_TURN[2:]}
    assert {*findings(owner.drift(code=2))} == due
    owner.answers["cp1"].pop(0)
    owner.homelab("deploy -y")
    assert owner.got(RESTART, "upload /") == [(machine, RESTART) for machine in IN_TURN[2:]]


def test_a_reboot_drains_the_node_and_replaces_its_restarts(owner):
    text = f"""{IMPORTS}from operations import guarded
guarded.restart("cron.service", after=files.file("/srv/own/all", _chdir="/"))
if host.name == "w2":
    guarded.reboot(after=[files.file("/srv/own/one")])
"""
    owner.write({"boot.py": text}, "boot.py")
    owner.answers["w2"].insert(0, (AptState().command(), APT))  # with which a fake skips the boot
    owner.homelab("deploy -y")
    restart, reboot = "systemctl restart cron", "touch /run/reboot-required"
    assert owner.got(restart, reboot) == [(m, reboot if m == "w2" else restart) for m in IN_TURN]
    assert [*owner.top.glob(f"machines/*{FOLDER}/*")] == []
    owner.file("w2", "/srv/own/one").unlink()
    planned = owner.plan()["w2"]
    assert changes(planned)[1:] == [
        "Reboot: pods of w2 move away", "Reboot: w2, record the start", "boot.py:6: reboot w2",
        "Reboot: w2 takes pods again", "Reboot: w2, record the end",
    ]  # fmt: skip
    assert [one["what"] for one in planned["interruptions"]] == [
        "pods move away, the machine reboots"
    ]


def test_the_name_of_a_mount_unit_reaches_systemctl_with_its_backslash(owner):
    unit = r"mnt-my\x2ddata.mount"
    text = f"""{IMPORTS}from operations import guarded
if host.name == "w1":
    guarded.restart({unit!r}, after=files.file("/srv/own/one"))
"""
    owner.write({"mount.py": text}, "mount.py")
    owner.homelab("deploy -y")
    restart, probe = f"systemctl restart '{unit}'", f"systemctl is-active '\"'\"'{unit}'"
    assert {*owner.got(restart, probe)} == {("w1", restart), ("w1", probe)}
    assert [*owner.top.glob(f"machines/*{FOLDER}/*")] == []


def test_a_file_that_pyinfra_runs_by_itself_imports_the_owners_modules(owner):
    text = f"{IMPORTS}from operations import mine\nserver.shell('true', name=mine.NAME)\n"
    owner.write({"operations/mine.py": "NAME = 'my step'", "tuning.py": text})
    file = os.path.relpath(owner.site.parent / "tuning", REPO / "deploys")
    ran = pyinfra(owner.top, owner.site, owner.answers, *plans.DRY, deploy=file)
    assert ran.code == 0, ran.err
    assert [entry["names"] for entry in ran.plan] == [["my step"]]


def test_kubelet_is_restarted_only_on_nodes_that_have_joined(owner):
    text = f"""{IMPORTS}from operations import guarded
guarded.restart("kubelet.service", after=server.shell("true"))
"""
    owner.write({"a.py": text}, "a.py")
    owner.answers["w2"] = answers.bare(plans.site("lab"))["w2"]
    ran = pyinfra(owner.top, owner.site, owner.answers, *plans.DRY)
    assert ran.code == 0, ran.err
    restarts = [name for name, _ in ran.changes if re.search(r"restart kubelet on \w+$", name)]
    assert restarts == [f"a.py:4: restart kubelet on {m}" for m in IN_TURN if m != "w2"]


MODULES = {
    "facts/__init__.py": '"""Mine."""',
    "facts/fans.py": """\
        from pyinfra.api import FactBase
        class Fans(FactBase):
            command = "ls /srv/own >/dev/null; echo 3"
        """,
    "operations/fans.py": """\
        from pyinfra import host
        from pyinfra.api import operation
        from facts.fans import Fans
        @operation()
        def fans(count):
            if host.get_fact(Fans) != str(count):
                yield f"touch /srv/own/{count}"
        """,
    # Both have their operation in the same line, and one line calls either.
    "deploys/big.py": "from operations.fans import fans\ndef run(): fans(4, name='big')",
    "deploys/small.py": "from operations.fans import fans\ndef run(): fans(2, name='small')",
    "deploys/part.py": f"{IMPORTS}files.put('deploys/note', '/srv/own/a')",
    "deploys/note": "beside the deploy",
    "files/note": "in files",
    "deploys/all.py": f"""{IMPORTS}import pyinfra.local
from deploys import big, small
from operations.fans import fans
if pyinfra.is_cli:
    (big if "control_plane" in host.groups else small).run()
    same = fans(3)
    server.shell("echo always")
    server.shell("echo never", _if=same.did_change)
    systemd.service("cron", running=None, daemon_reload=True)
    if host.name == "w1":
        pyinfra.local.include("./part.py")
        files.put("files/note", "/srv/own/b")
""",
}


def test_own_modules_extend_the_packages_and_drift_runs_no_operation(owner):
    owner.write(MODULES, "deploys/all.py")
    expected = {f"{m}/deploys-all.py:-{'small' if m[0] == 'w' else 'big'}" for m in IN_TURN}
    expected |= {"w1/deploys-all.py:-files.put", "w1/deploys-all.py:-files.put-2"}
    assert {*findings(owner.drift(code=2))} == {f"own.operation/{one}" for one in expected}
    assert owner.got("echo always", "echo never", "daemon-reload", "touch", "upload") == []
    always = ["deploys/all.py:9: server.shell", "deploys/all.py:11: systemd.service"]
    plan = owner.plan()
    assert changes(plan["cp1"]) == ["deploys/big.py:2: big", *always]
    assert changes(plan["w2"]) == ["deploys/small.py:2: small", *always]
    owner.homelab("deploy -y")
    assert (len(owner.got("echo always")), owner.got("echo never")) == (5, [])
    written = {file.name: file.read_text() for file in owner.file("w1", "/srv/own").iterdir()}
    assert written == {"2": "", "a": "beside the deploy", "b": "in files"}


def test_drift_keeps_a_variable_of_a_template_that_has_the_name_of_an_action(owner):
    text = f"""{IMPORTS}if host.name == "w1":
    files.template("files/a.j2", "/srv/own/same", upgrade="daily")
    files.template("files/a.j2", "/srv/own/other", upgrade="never", name="other")
"""
    owner.write({"a.py": text, "files/a.j2": "{{ upgrade }}"}, "a.py")
    owner.file("w1", "/srv/own").mkdir(parents=True)
    for name in ("same", "other"):
        owner.file("w1", f"/srv/own/{name}").write_text("daily")
    assert {*findings(owner.drift(code=2))} == {"own.operation/w1/a.py:-other"}


def test_what_pyinfra_calls_idempotent_but_always_runs_is_no_finding(owner):
    text = f"""{IMPORTS}from pyinfra.operations import gpg, pip, pipx, uv
if host.name == "w1":
    pip.packages("tool", latest=True, pip="/srv/own/pip", name="present")
    pip.packages("other", latest=True, pip="/srv/own/pip", name="missing")
    pip.packages(requirements="/srv/own/list", name="list")
    gpg.dearmor("/srv/own/key.asc", "/srv/own/key.gpg")
    pipx.upgrade_all()
    uv.tools_upgrade_all()
"""
    owner.write({"a.py": text}, "a.py")
    (pip := owner.file("w1", "/srv/own/pip")).parent.mkdir(parents=True)
    pip.write_text("#!/bin/sh\necho tool==1.0\n")
    pip.chmod(0o755)
    assert {*findings(owner.drift(code=2))} == {"own.operation/w1/a.py:-missing"}


BROKEN = {
    "syntax": ("x = (", "a.py:3: SyntaxError"),
    "import": ("import facts.nothing", "a.py:3: ModuleNotFoundError: No module named"),
    "module": ("import deploys.b", "deploys/b.py:2: ZeroDivisionError"),
    "argument": ("files.file(colour=1)", "a.py:3: TypeError"),
    "exit": ("raise SystemExit(0)", "a.py:3: SystemExit"),
    "fact": ("from pyinfra.facts.server import Command\nhost.get_fact(Command, 'fails here')",
             "a.py:4: a fact of w2 could not be read"),
    "reboot": ("server.reboot()", "a.py:3: DeployError: this operation would reboot all machines"),
    "after": ("from operations import guarded\nguarded.reboot(after=True)", "a.py:4: TypeError"),
    "source": ("files.put('nowhere', '/srv/own/a')", "a.py:3: OSError: No such file"),
    "command": ("server.shell('fails here')", "a.py:3: server.shell"),
}  # fmt: skip


@pytest.mark.parametrize("kind", BROKEN)
def test_an_error_names_file_and_line(owner, kind):
    text, said = BROKEN[kind]
    owner.write({"a.py": IMPORTS + text, "deploys/b.py": "\n1 / 0"}, "a.py")
    owner.answers["w2"].insert(0, ("fails here", {"success": False}))
    ran = pyinfra(owner.top, owner.site, owner.answers, "-y")
    assert ran.code == 1
    assert said in ran.err
    assert "Stage: health" not in ran.err


def test_drift_reports_a_broken_file_as_unknown_and_without_its_message(owner):
    owner.write({"a.py": f"{IMPORTS}assert host.name != 'w1', 'a secret'"}, "a.py")
    assert findings(owner.drift(code=1)) == {"own.error/w1/a.py": "a.py:3: AssertionError"}


def test_a_reader_lists_the_files_as_not_checked_and_keeps_their_findings(owner):
    text = f"{IMPORTS}if host.name == 'w1': files.file('/srv/own/a')"
    owner.write({"a.py": text}, "a.py", more=f"reader={READER!r}")
    (id,) = findings(owner.drift("--history", "history", code=2))
    (owner.site.parent / "a.py").unlink()  # a timer does not see it
    key = os.environ["HOMELAB_SSH_KEY"]
    report = owner.drift("--history", "history", "--reader", "--key", key, code=0)
    assert (report["not_checked"], owner.got("")) == (["a.py"], [])
    assert report["verdict"].endswith("; not checked: a.py")
    assert ([one["id"] for one in report["carried"]], report["gone"]) == ([id], [])


def test_new_machines_get_the_files_after_the_runtime_and_before_they_join(owner):
    owner.write({NAME: EXAMPLE}, NAME)
    ran = pyinfra(owner.top, owner.site, answers.bare(plans.site("lab")), *plans.DRY)
    assert ran.code == 0, ran.err
    assert all(len(entry["names"]) == 1 for entry in ran.plan)
    names = [name for name, _ in ran.changes]
    own = [at for at, name in enumerate(names) if name.startswith((NAME, "Restart: "))]
    assert own == [*range(own[0], own[-1] + 1)]
    before, after = " ".join(names[: own[0]]), " ".join(names[own[-1] :])
    assert ("Runtime: " in before, "etcd" in after, "join" in after.lower()) == (True,) * 3
