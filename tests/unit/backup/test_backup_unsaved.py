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
