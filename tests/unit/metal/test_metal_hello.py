"""Where a live system says that it is there."""

from homelab_tools.metal import hello


def test_the_legs_of_a_bond_are_silent(tmp_path, monkeypatch):
    names = ["leg1", "leg2", "beside", "bond0"]
    for name in names:
        (tmp_path / name).mkdir()
    for leg in names[:2]:
        (tmp_path / leg / "master").symlink_to("../bond0")
    monkeypatch.setattr(hello, "NET", tmp_path)
    monkeypatch.setattr(hello.socket, "if_nameindex", lambda: [*enumerate(names)])
    assert hello.ports() == ["beside", "bond0"]
