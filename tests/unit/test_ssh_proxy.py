"""What a jump host says about a dead machine reaches the command, with the real ssh."""

import pytest

from homelab_tools import ssh

SAYS = r"channel 0: open failed: connect failed: No route to host\nstdio forwarding failed\n"


@pytest.mark.parametrize("sharing", ["", "ControlMaster auto\nControlPersist 10m\n"])
def test_a_dead_machine_behind_a_jump_host_is_unreached(tmp_path, sharing):
    (tmp_path / "jump").write_text(f"printf '{SAYS}' >&2")
    config = tmp_path / "config"
    config.write_text(f"{sharing}ControlPath /nonexistent/%h\nProxyCommand sh {tmp_path}/jump\n")
    failure = ssh.run(ssh.Login("box.invalid", config_file=config), "true", 60).failure
    assert failure == "the jump host says: connect failed: No route to host"
    assert ssh.UNREACHED.search(failure)
