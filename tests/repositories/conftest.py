"""Machines with Debian's own Python, restic and sshd, in a network of their own. Needs root."""

from __future__ import annotations

import shutil
import subprocess

import pytest

from homelab_tools.lab import debian, root
from tests import seaweedfs
from tests.unit.conftest import sandbox
from tests.unit.operations.sandbox import Machine

__all__ = ["sandbox"]


@pytest.fixture(scope="session", params=["bookworm", "trixie"])
def image(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp(request.param)
    packages = ("openssh-server", "python3", "restic")
    tar = root.bare(debian.Apt(request.param), f"backup-{request.param}-base", packages)
    subprocess.run(["tar", "-C", folder, "--numeric-owner", "-xf", tar], check=True)
    yield folder
    shutil.rmtree(folder)


@pytest.fixture
def boot(sandbox, image, tmp_path):
    """Makes a machine. Its files are visible only inside the sandbox: use ``does``."""
    (tmp_path / "hosts").write_text("127.0.0.1 localhost nas.home.arpa\n")
    assert sandbox.run("mount", "--bind", str(tmp_path / "hosts"), "/etc/hosts").code == 0

    def make(name):
        said = sandbox.run("sh", "-ec", f"""cd {tmp_path}; mkdir {name}
            mount -t tmpfs none {name}; cd {name}; mkdir -m 755 upper work root
            mount -t overlay none -o lowerdir={image},upperdir=upper,workdir=work root
            mount --rbind /dev root/dev; mount -t proc none root/proc
            mount -t tmpfs -o mode=755 none root/var/lib; cp /etc/hosts root/etc""")  # fmt: skip
        assert said.code == 0, said.err
        return Machine(sandbox, name, "127.0.0.1", tmp_path / name / "root")

    return make


@pytest.fixture(scope="session")
def weed():
    return seaweedfs.program()
