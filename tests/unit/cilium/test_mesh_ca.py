"""All clusters of a mesh get one CA, in whichever order they are deployed."""

import random
import subprocess
from datetime import UTC, datetime, timedelta

import pytest

from deploys.cilium import mesh_ca
from homelab.site.model import Mesh, Peer
from operations.controller import write_file
from tests.unit.documents.document_sites import rack

NOW = datetime.now(UTC)
NAMES = {"east": 2, "west": 1, "north": 3}


def member(name):
    others = [Peer(name=other, id=number) for other, number in NAMES.items() if other != name]
    return rack().replace(name=name, mesh=Mesh(id=NAMES[name]), peers=tuple(others))


@pytest.fixture(autouse=True)
def controller(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("seed", range(40))
def test_one_deploy_of_each_gives_all_one_key_and_a_second_changes_nothing(seed):
    """After any deploys, years and lost files before."""
    chance, now = random.Random(seed), NOW
    clusters = {name: chance.choice(("", mesh_ca.issue(None, now).text)) for name in NAMES}

    def deploy(name):
        found = mesh_ca.find(member(name), lambda: clusters[name])
        ca = found if found and not found.is_due(now) else mesh_ca.issue(found, now)
        write_file(mesh_ca.own_file(member(name)), ca.text)
        clusters[name] = ca.text
        return ca

    for name in chance.choices([*NAMES], k=chance.randrange(8)):
        deploy(name)
        now += timedelta(days=chance.randrange(1500))
        mesh_ca.own_file(member(chance.choice([*NAMES]))).unlink(missing_ok=True)
    order = chance.sample([*NAMES], len(NAMES))
    assert len({deploy(name).private for name in order}) == 1
    before = dict(clusters)
    assert not any(deploy(name).is_due(now) for name in order)
    assert clusters == before


def test_the_old_and_the_renewed_ca_accept_what_the_other_has_signed(tmp_path):
    old = mesh_ca.issue(None, NOW - timedelta(days=2000))
    new = mesh_ca.issue(old)
    assert (old.is_due(NOW), new.is_due(NOW)) == (True, False)
    for name, ca in (("old", old), ("new", new), ("other", mesh_ca.issue(None))):
        (tmp_path / name).write_text(ca.text)

    def accepts(signer, judge):
        sign = f"openssl req -x509 -newkey ed25519 -noenc -keyout key -subj /CN=a -CA {signer}"
        subprocess.run([*sign.split(), "-out", "leaf"], check=True, capture_output=True)
        check = ["openssl", "verify", "-CAfile", judge, "leaf"]
        return subprocess.run(check, capture_output=True).returncode == 0

    assert [accepts("old", "new"), accepts("new", "old"), accepts("other", "new")] == [1, 1, 0]


@pytest.mark.parametrize("part", ["public", "private", "mixed"])
def test_a_bad_file_is_named_and_not_replaced(part):
    one, other = mesh_ca.issue(None), mesh_ca.issue(None)
    text = one.public + other.private if part == "mixed" else getattr(one, part)
    write_file(mesh_ca.own_file(member("west")), text)
    with pytest.raises(ValueError, match=r"^\.homelab/west/mesh-ca\.pem [a-z ]+$"):
        mesh_ca.find(member("east"), lambda: other.text)
