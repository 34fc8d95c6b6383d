"""A frozen container of a pod must not keep a lab's machine alive."""

from homelab_tools.lab import daemon


def test_only_the_groups_inside_the_machine_are_thawed(tmp_path, monkeypatch):
    monkeypatch.setattr(daemon, "CGROUPS", tmp_path)
    wanted = {"cp1": "FROZEN", "cp1/pods/etcd": "THAWED", "cp2/pods/etcd": "FROZEN"}
    files = {name: tmp_path / "freezer/lab" / name / "freezer.state" for name in wanted}
    for file in files.values():
        file.parent.mkdir(parents=True)
        file.write_text("FROZEN")
    daemon.thaw_below("/lab/cp1")
    assert {name: file.read_text() for name, file in files.items()} == wanted
