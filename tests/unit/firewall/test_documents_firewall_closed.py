"""If the rules are damaged, the firewall blocks most connections; flushed rules are restored."""

from __future__ import annotations

from pathlib import Path

import pytest

from deploys.firewall.documents import CLOSED, RULES, SCRIPT, closed_ruleset, firewall, ruleset
from deploys.firewall.operations import confirm_command
from homelab.documents.document import Document, Layer
from tests.unit.documents.document_sites import BARE, document, lab, shell, tool

DAMAGED = {
    "empty": ": >{proven}",
    "truncated": "head -c 700 {proven} >{proven}.cut; mv {proven}.cut {proven}",
    "without its table": "sed -i '/^table inet homelab {{/,$d' {proven}",
    "deleted": "{script} load; nft flush ruleset; rm {proven}",
    "deleted with its folder": "{script} load; nft flush ruleset; rm -r $(dirname {proven})",
}
FLUSHED = (
    "delete table inet homelab",
    "flush ruleset",
    "flush table inet homelab",
    "flush chain inet homelab input",
    "flush chain inet homelab node_ports",
)


def install(folder: Path) -> tuple[Path, Path]:
    """The real script on a machine whose rules are proven, with all paths below ``folder``."""
    tool("nft")
    site = lab()
    script, proven = folder / "firewall", folder / "lib/firewall.proven"
    text = document(firewall(site, site.machines[0], BARE), SCRIPT).text
    for path in (CLOSED, RULES):
        text = text.replace(path, str(folder / Path(path).name))
    text = text.replace("/var/lib/homelab", str(proven.parent)).replace("watch=5", "watch=0.1")
    script.write_text(text.replace("/run/homelab-firewall", str(folder / "run")))
    script.chmod(0o755)
    (folder / Path(CLOSED).name).write_text(closed_ruleset(site, site.machines[0]))
    proven.parent.mkdir()
    rules = folder / Path(RULES).name
    rules.write_text(ruleset(site, site.machines[0]))
    proven.write_text(rules.read_text())
    return script, proven


@pytest.mark.parametrize("damage", DAMAGED.values(), ids=DAMAGED)
def test_with_damaged_rules_the_machine_is_closed(tmp_path: Path, damage: str) -> None:
    script, proven = install(tmp_path)
    listed = shell(
        f"{damage.format(proven=proven, script=script)}; {script} load 2>&1; "
        f"nft list table inet homelab; cp {proven} {tmp_path}/homelab.nft; ! {script} proven",
        namespace=True,
    )
    assert "is damaged" in listed
    assert "policy drop" in listed
    assert "ip saddr @subnet tcp dport 22 accept" in listed
    assert "6443" not in listed


@pytest.mark.parametrize("flush", FLUSHED)
def test_flushed_rules_are_restored(tmp_path: Path, flush: str) -> None:
    script, _ = install(tmp_path)
    shell(
        f"""{script} watch & watch=$!; trap 'kill $watch' EXIT
        wait_for() {{ for n in $(seq 100); do {script} proven && return; sleep 0.1; done; exit 1; }}
        wait_for
        nft {flush}
        wait_for""",
        namespace=True,
    )


def test_a_flush_during_the_load_does_not_close_the_machine(tmp_path: Path) -> None:
    script, _ = install(tmp_path)
    (nft := tmp_path / "nft").write_text(
        f"""#!/bin/sh
        {tool("nft")} "$@" || exit
        [ "$1" != -f ] || ! mkdir {tmp_path}/flushed 2>/dev/null || {tool("nft")} flush ruleset"""
    )
    nft.chmod(0o755)
    shell(f"PATH={tmp_path}:$PATH {script} load && {script} proven", namespace=True)
    assert (tmp_path / "flushed").exists()


def test_rules_that_somebody_has_added_are_kept(tmp_path: Path) -> None:
    """Drift reports them."""
    script, _ = install(tmp_path)
    listed = shell(
        f"""{script} load
        nft insert rule inet homelab input tcp dport 9999 accept
        timeout 1 {script} watch
        nft list table inet homelab""",
        namespace=True,
    )
    assert "dport 9999" in listed


def run_trial(folder, commands, after_nft=":"):
    """Return the kernel's table after these commands, with new rules that open the port 9999."""
    script, _ = install(folder)
    rules = folder / Path(RULES).name
    rules.write_text(rules.read_text().replace("dport 6443", "dport 9999"))
    programs = dict.fromkeys(("systemctl", "systemd-run", "logger"), ":")
    programs["nft"] = f'{tool("nft")} "$@" || exit\n{after_nft}'
    for name, text in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    start = f"set -e; PATH={folder}:$PATH; {script.name} load"
    return shell(f"{start}\n{commands}\nnft list table inet homelab", namespace=True)


def test_the_watcher_does_not_take_new_rules_for_flushed_ones(tmp_path):
    """nft returns late, so the watcher looks between the load and the record of the rules."""
    listed = run_trial(
        tmp_path,
        """timeout 3 firewall watch &
        firewall try; wait; firewall confirm; firewall proven""",
        after_nft='[ "$1" != -f ] || sleep 0.5',
    )
    assert "dport 9999" in listed


@pytest.mark.parametrize(("end", "port"), [("confirm", 9999), ("rollback", 6443)])
def test_a_flush_during_a_trial_does_not_decide_it(tmp_path, end, port):
    listed = run_trial(tmp_path, f"firewall try; nft flush ruleset; firewall load; firewall {end}")
    assert f"dport {port}" in listed


def test_a_trial_that_was_rolled_back_is_not_confirmed(tmp_path):
    """systemd's timer is still active while its service runs."""
    listed = run_trial(
        tmp_path, "firewall try; firewall rollback; if firewall confirm; then exit 1; fi"
    )
    assert "dport 9999" not in listed


@pytest.mark.parametrize(("before", "port"), [(":", 9999), ("firewall rollback", 6443)])
def test_only_the_declared_rules_are_confirmed(tmp_path, before, port):
    """A killed run's trial may end between the installation of the new rules and their trial."""
    site = lab()
    text = ruleset(site, site.machines[0]).replace("dport 6443", "dport 9999")
    confirm = confirm_command(Layer(name="firewall", documents=(Document(RULES, text),)))
    confirm = confirm.replace(RULES, str(tmp_path / Path(RULES).name)).replace(SCRIPT, "firewall")
    commands = f"{before}; firewall try; ({confirm}\n) 2>&1 || echo refused"
    output = run_trial(tmp_path, commands)
    assert f"dport {port}" in output
    assert ("run it again\nrefused" in output) == (port == 6443)
