"""The files of an etcd that does not answer outlive a restore's wipe."""

import json
import shutil
from pathlib import Path

from deploys.backup.programs import restore
from tests.unit.backup.control_plane import Plane


def test_each_data_is_kept_once_and_replaces_no_other(tmp_path, monkeypatch):
    plane = Plane(tmp_path, monkeypatch)
    member, kept = plane.settings.etcd / "member", {}
    for text in ("the owner's", "of an interrupted restore"):
        (member / "snap").mkdir(parents=True)
        (member / "snap/db").write_text(text)
        said = plane.run(restore, "keep")
        assert plane.run(restore, "keep") == said
        kept[text] = Path(json.loads(said[1])["kept"])
        shutil.rmtree(member)
        assert plane.run(restore, "keep") == (0, '{"kept": null}\n')
    for text, folder in kept.items():
        assert (folder / "member/snap/db").read_text() == text
        assert (folder / "pki/ca.key").read_text() == (plane.settings.pki / "ca.key").read_text()


def test_an_etcd_that_has_run_since_is_kept_with_its_new_log(tmp_path, monkeypatch):
    plane = Plane(tmp_path, monkeypatch)
    member = plane.settings.etcd / "member"
    for folder in ("snap", "wal"):
        (member / folder).mkdir(parents=True)
    (member / "snap/db").write_text("data")
    for log in ("wal/0.wal", "wal/1.wal", "wal/2.wal"):
        (member / log).write_text(log)
        said = plane.run(restore, "keep")
        (member / log).unlink()  # etcd purges old logs
        assert Path(json.loads(said[1])["kept"], "member", log).read_text() == log
    assert len(list(plane.settings.etcd.glob("unsaved-*"))) == 3
