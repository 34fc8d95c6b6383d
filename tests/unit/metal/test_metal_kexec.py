"""What prepares a running machine for the live system."""

import subprocess

from homelab import shell

PROGRAMS = {
    "debconf-set-selections": 'read -r line; echo "$line" >&2',
    "apt-get": 'echo "$1"',
    **dict.fromkeys(("rm", "mkdir", "base64"), ":"),
}


def test_kexec_tools_do_not_take_over_the_reboots(tmp_path):
    for name, body in PROGRAMS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    absent = str(tmp_path / "absent")
    script = shell.script("homelab_tools/metal/kexec.sh", claim=absent, folder=absent)
    words = ["/bin/sh", "-c", script.replace("/etc/", f"{absent}/")]
    done = subprocess.run(words, env={"PATH": str(tmp_path)}, capture_output=True, text=True)
    assert done.stderr == "update\nkexec-tools kexec-tools/load_kexec boolean false\ninstall\n"


def test_a_file_with_a_secret_key_is_not_carried(tmp_path):
    (network := tmp_path / "systemd/network").mkdir(parents=True)
    (network / "bond.netdev").write_text("[Bond]\nAdUserPortKey=1\n")
    (network / "tunnel.netdev").write_text("[WireGuard]\nPrivateKey = secret\n")
    folder = str(tmp_path / "new")
    script = shell.script("homelab_tools/metal/kexec.sh", claim=folder, folder=folder)
    script = "kexec() { :; }\n" + script.replace("/etc/", f"{tmp_path}/")
    lines = subprocess.check_output(["sh", "-c", script], text=True).splitlines()
    assert [line.split()[1] for line in lines] == ["bond.netdev"]
