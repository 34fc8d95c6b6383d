"""restic.env: what its lines mean, and who gets them."""

from __future__ import annotations

import random
import shlex
import subprocess
from pathlib import Path

import pytest

from deploys.backup import credentials, secret_files
from deploys.backup.credentials import CLUSTER, VOLUMES
from deploys.backup.programs import Failure, env_file
from homelab.site import Backup
from homelab.site.rules.backup import weaknesses
from tests.unit.documents.document_sites import lab
from tests.unit.operations.sandbox import tool

S3 = Backup(repository="s3:https://s3.example.org/cluster", volumes=True)
APART = S3.replace(volumes_repository="s3:https://s3.example.org/volumes")


def read(folder: Path, typed: str) -> str:
    file = folder / "restic.env"
    file.write_bytes(typed.encode())
    return credentials.complete(credentials.read_file(file), (CLUSTER, VOLUMES), file)


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        *((f"RESTIC_PASSWORD={text}", text) for text in
          ("Xk3$v9QpL", "pa$$word", "correct horse", "ab&Xy9", "it's", "a\\b#=", "#a`b`", "비밀")),
        ("\ufeff export\tRESTIC_PASSWORD = abc  \r\n\r\n# a note\r\n", "abc"),
        ("RESTIC_PASSWORD=abc # of the NAS", "abc"),
        ("RESTIC_PASSWORD=' a $b # c' # of the NAS", " a $b # c"),
        ('RESTIC_PASSWORD="a$b\\"c"', 'a$b"c'),
        ("RESTIC_PASSWORD='it'\\''s'", "it's"),
    ],
)  # fmt: skip
def test_a_password_is_what_the_person_meant(tmp_path, typed, meant):
    (tmp_path / "file").write_bytes(typed.encode())
    assert credentials.of_cluster(credentials.read_file(tmp_path / "file")).passwords[0] == meant


@pytest.mark.parametrize(
    "typed",
    [
        *("hunter2", "hunter2==", "RESTIC_PASWORD=hunter2", "restic_password=hunter2"),
        *("# RESTIC_PASSWORD=hunter2", "RESTIC_PASSWORD: hunter2", "RESTIC_PASSWORD_FILE=hunter2"),
        *(f"RESTIC_PASSWORD={text}" for text in ("", "''", "'hunter2", "\u201chunter2\u201d",
          "hunter2 #1", "$(pass hunter2)", "hunter2\u200b", "hunter2\\", "'hunter2's'",
          "hunter2 AWS_REGION=eu")),
    ],
)  # fmt: skip
def test_no_password_is_invented_beside_a_line_that_is_not_understood(tmp_path, typed):
    with pytest.raises(Failure, match=r"restic\.env.* line 2") as refused:
        read(tmp_path, f"AWS_ACCESS_KEY_ID=one\n{typed}")
    assert "hunter2" not in str(refused.value)


def test_any_text_survives_quoting():
    chance = random.Random(1)
    for _ in range(2000):
        text = "".join(chance.choices("ab $'\"\\#=&;`é\t", k=chance.randint(1, 9)))
        assert env_file.passwords(env_file.parse(f"A={shlex.quote(text)}"), "A") == (text,)


def test_what_the_real_shell_made_of_a_line_is_still_tried(tmp_path):
    """Without a PATH, and these letters spell no command of the shell's own."""
    chance, compared = random.Random(2), 0
    for _ in range(400):
        line = "A=k" + "".join(chance.choices("qqqZZ77$$'\"\\#=;! &", k=chance.randint(1, 7)))
        (tmp_path / "env").write_text(f"{line}\n")
        script = [tool("dash"), "-c", 'set -a; . ./env; printf %s "$A"', "restic", "init"]
        done = subprocess.run(script, cwd=tmp_path, env={"PATH": "/none"}, capture_output=True)
        if done.stdout and "$$" not in line and " #" not in line and "\\" not in line[-2:]:
            assert done.stdout.decode() in env_file.passwords(env_file.parse(line), "A"), line
            compared += 1
    assert compared > 150


def test_a_password_that_the_release_added_below_an_export_line_counts(tmp_path):
    text = read(tmp_path, "export RESTIC_PASSWORD=mine\nRESTIC_PASSWORD=added\n")
    assert credentials.of_cluster(text).passwords == ("added", "mine")
    assert "line 1 does not count" in next(credentials.warnings(text))


def test_a_worker_gets_only_listed_variables(tmp_path):
    text = (
        "# RESTIC_PASSWORD=secret\nexport RESTIC_PASSWORD=secret\nVOLUMES_PASSWORD=v\nMINE=secret\n"
        "CONTROLLER_PASSWORD=secret\nB2_ACCOUNT_KEY=secret\nAWS_SECRET_ACCESS_KEY=all\nGOGC=20\n"
    )
    files = secret_files.volumes_files(lab(backup=S3), text)
    assert "secret" not in "".join(document.text for document in files.documents)
    assert [Path(path).name for path in files.absent] == ["restic.env", "ssh-key"]
    shared = {"AWS_SECRET_ACCESS_KEY": "all", "GOGC": "20"}
    assert credentials.of_volumes(text, S3).variables == shared
    with pytest.raises(Failure, match="no keys for backup"):
        credentials.of_volumes(text, APART)
    text += "VOLUMES_AWS_SECRET_ACCESS_KEY=own\nAWS_SESSION_TOKEN=secret\n"
    assert credentials.of_volumes(text, APART).variables == shared | {
        "AWS_SECRET_ACCESS_KEY": "own"
    }


def test_a_shared_account_and_a_backup_on_a_worker_get_a_warning():
    def warned(backup):
        return " ".join(weaknesses(lab(backup=backup)))

    one = Backup(repository="sftp:a@nas:/a", ssh_key="a", volumes=True)
    two = one.replace(volumes_repository="sftp:b@nas:/b", volumes_ssh_key="b")
    assert warned(two) == warned(APART) == warned(one.replace(volumes=False)) == ""
    same = two.replace(volumes_ssh_key="a"), two.replace(volumes_repository="sftp:a@nas:/b")
    assert all("every worker can delete" in warned(backup) for backup in (one, S3, *same))
    assert "the volumes of w1 would be lost" in warned(one.replace(repository="sftp:a@w1:/a"))
