"""The second question to a machine, for the text of files that differ. It runs in a real shell."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from deploys.access.documents import fingerprint
from facts.layer import FileState, LayerState
from facts.view import Facts, Observed
from homelab.documents.document import Document, Layer
from homelab_tools.drift.admin_keys import admin_keys
from homelab_tools.drift.read import worth_a_diff
from homelab_tools.drift.transport import parse_texts, texts_script
from tests.unit.documents.document_sites import lab


def test_each_file_gets_its_own_text_even_if_it_is_empty(tmp_path: Path) -> None:
    """An empty file comes first: its line must not be mixed up with the next file's."""
    named = {"empty": "", "it's": "one\ntwo\n", "no-end": "x", "odd": "= =\n"}
    for name, text in named.items():
        (tmp_path / name).write_text(text)
    paths = [str(tmp_path / name) for name in (*named, "gone")]
    done = subprocess.run(
        ["sh"], input=texts_script(paths), capture_output=True, text=True, check=True
    )
    assert parse_texts(paths, done.stdout.splitlines()) == dict(
        zip(paths, (*named.values(), ""), strict=True)
    )


def test_an_incomplete_answer_is_refused() -> None:
    with pytest.raises(ValueError, match="shorter"):
        parse_texts(["/etc/hosts", "/etc/hostname"], ["= eA=="])


def test_the_text_of_private_files_is_not_requested() -> None:
    public, private = Document("/public", "x"), Document("/private", "x", mode=0o600)
    secret, same = Document("/secret", "x", secret=True), Document("/same", "x")
    documents = (public, private, secret, same, Document("/missing", "x"))
    files = {d.path: FileState("0" * 64, d.mode, "root", "root") for d in documents[:4]}
    files["/same"] = FileState(same.sha256, same.mode, "root", "root")
    facts = Facts(layers={"app": LayerState(files=files)})
    observed = Observed(
        lab().machines[0], facts, layers=(Layer("app", documents), Layer("other", (public,)))
    )
    assert worth_a_diff(observed) == ["/public"]


def test_the_readers_key_does_not_count_as_the_administrators(tmp_path: Path) -> None:
    """The site's own key may be on another controller; here only the reader's key was given."""
    keys = {}
    for name in ("admin", "drift"):
        file = tmp_path / name
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file], check=True)
        keys[name] = file.with_suffix(".pub").read_text().strip()
    site = lab(reader=keys["drift"])
    machine = site.machines[0].replace(ssh_key=str(tmp_path / "admin"))
    assert admin_keys(site, machine) == frozenset({fingerprint(keys["admin"])})
    assert admin_keys(site, machine.replace(ssh_key=str(tmp_path / "drift"))) is None
    assert admin_keys(lab(), machine.replace(ssh_key=str(tmp_path / "drift")))


def test_the_admins_key_is_known_with_a_passphrase_and_without_its_public_file(tmp_path):
    key = tmp_path / "admin"
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-a1", "-N", "phrase", "-f", key], check=True)
    key.with_suffix(".pub").unlink()
    shown = subprocess.run(["ssh-keygen", "-lf", key], capture_output=True, text=True).stdout
    assert admin_keys(lab(), lab().machines[0].replace(ssh_key=str(key))) == {shown.split()[1]}
