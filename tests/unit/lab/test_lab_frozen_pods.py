"""A frozen container of a pod must not keep a lab's machine alive."""

import pytest

from homelab_tools.lab import daemon


@pytest.mark.parametrize("group", ["lab/ab12", "system.slice/docker-ab12.scope"])
def test_only_the_groups_inside_the_machine_are_thawed(tmp_path, monkeypatch, group):
    monkeypatch.setattr(daemon, "CGROUPS", tmp_path)
    wanted = {group: "FROZEN", f"{group}/pods/etcd": "THAWED", "lab/cd34/pods/etcd": "FROZEN"}
    files = {name: tmp_path / "freezer" / name / "freezer.state" for name in wanted}
    for file in files.values():
        file.parent.mkdir(parents=True)
        file.write_text("FROZEN")
    daemon.thaw_below("ab12")
    assert {name: file.read_text() for name, file in files.items()} == wanted
