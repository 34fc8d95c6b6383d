"""`init --git` for hosts that need no connection. tests/debian has a server."""

import subprocess

import pytest
from click.testing import CliRunner

from homelab.site import load_site
from homelab_tools.cli.init import command
from tests.install_page import PAGE, URL, commands
from tests.unit.docs_pages import fences


@pytest.fixture
def init(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    return lambda *words: CliRunner().invoke(command, ["rack", *words], catch_exceptions=False)


def git(line):
    return subprocess.check_output(f"git -C rack {line}", shell=True, text=True)


def test_the_page_has_at_most_ten_commands_and_one_deploy():
    assert {fence.info for fence in fences(PAGE)} == {"sh"}
    assert len(commands()) <= 10
    assert commands().count("homelab deploy") == 1


def test_a_private_repository_gets_a_key_addresses_and_a_commit(init, tmp_path):
    folder = tmp_path / "rack"
    folder.mkdir()
    (folder / "private notes").touch()
    said = init("--git", URL).output
    site = load_site(folder / "inventory.py")
    assert (site.platform.repository, site.platform.host_keys) == (URL, ())
    assert (folder / f"{site.platform.deploy_key}.pub").read_text() in said
    assert "https://github.com/me/rack/settings/keys/new" in said
    assert "  git push -u origin main\n" in said
    assert git("status --porcelain --ignored") == '?? "private notes"\n!! .homelab/\n'
    assert git("remote get-url origin") == f"{URL}\n"
    addresses = git("show main:gateway/addresses.yaml")
    assert '"192.168.10.239"  # of gateway' in addresses
    assert '"192.168.10.238"  # of names' in addresses
    assert "inventory.py exists" in init("--git", URL).output


def test_the_same_command_finishes_a_failed_run_with_the_same_key(init, tmp_path):
    (tmp_path / "rack").mkdir()
    (tmp_path / "rack/storage").touch()
    assert init("--git", URL).exit_code == 1
    key = (tmp_path / "rack/.homelab/homelab/deploy-key.pub").read_text()
    (tmp_path / "rack/storage").unlink()
    assert key in init("--git", URL).output
    assert "inventory.py" in git("ls-tree main")


@pytest.mark.parametrize(
    ("url", "more", "meant"),
    [
        ("git@nas.home.arpa:me/rack.git", "", "git@nas.home.arpa"),
        ("ssh://ann.b-c@nas.home.arpa/me/rack.git", "", "ann.b-c@nas.home.arpa"),
        ("git@nas.home.arpa:me/rack.git", "HostName 192.168.10.4", "git@192.168.10.4"),
    ],
)
def test_a_port_in_sshs_configuration_belongs_into_the_url(init, tmp_path, url, more, meant):
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/config").write_text(f"Host nas.home.arpa\n  Port 2222\n  {more}\n")
    done = init("--git", url)
    assert (done.exit_code, (tmp_path / "rack").exists()) == (1, False)
    assert f"Write ssh://{meant}:2222/me/rack.git" in done.output


def test_a_failed_commit_says_why(init, tmp_path):
    (tmp_path / "rack").mkdir()
    git("init -q")
    (hook := tmp_path / "rack/.git/hooks/pre-commit").write_text("#!/bin/sh\necho not today; false")
    hook.chmod(0o755)
    done = init("--git", URL)
    assert done.exit_code == 0
    assert "The files are not committed. git: not today\n" in done.output
    assert "git add . && git commit" in done.output


def test_a_repository_with_commits_gets_none_and_a_public_one_no_key(init, tmp_path):
    (tmp_path / "rack").mkdir()
    git("init -q; git -C rack -c user.name=a -c user.email=a@b commit -q --allow-empty -m mine")
    said = init("--git", "https://git.example.org/me/rack.git").output
    assert "git push https://git.example.org/me/rack.git HEAD:main" in said
    assert git("log --format=%s") == "mine\n"
    assert not (tmp_path / "rack/.homelab").exists()


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("https://me:hunter2@git.example.org/rack.git", "without a password"),
        ("https://hunter2@git.example.org/rack.git", "without a password"),
        ("ssh://git:hunter2@nas/rack.git", "without a password"),
        ("git@nas/rack.git", "write the repository's URL"),
        (
            "git@nas:2222/me/rack.git",
            "Write ssh://git@nas:2222/me/rack.git, or ssh://git@nas/2222/",
        ),
        ("github.com/me/rack", "write the repository's URL"),
        (f"{URL} --no-starter", "Omit one"),
        (f"{URL} --load-balancer-range 192.168.10.200-200", "two free addresses"),
    ],
)
def test_wrong_input_writes_nothing(init, tmp_path, words, said):
    done = init("--git", *words.split())
    assert (done.exit_code, [*tmp_path.iterdir()]) == (1, [])
    assert said in done.output
    assert "hunter2" not in done.output
