"""The live system: its own files, its kernel's arguments, and the login to it."""

from __future__ import annotations

import base64
import io
import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterable
from contextlib import closing
from pathlib import Path

from paramiko import Message, SSHException

from deploys.provisioning.programs import LIVE, TOOLS
from homelab_tools.metal import PORT, MetalError
from homelab_tools.ssh import Login
from operations import key_files
from operations.pyinfra_inside.ssh_keys import Keys
from operations.ssh_config import Settings

KERNEL, INITRD, ROOT = "vmlinuz", "initrd.img", "root.squashfs"
# An installation deletes the files that have LIVE in their name.
FILES = {
    f"etc/systemd/system/{LIVE}.service": f"""\
[Unit]
Description=Make a host key, and say that this box is there
Before=ssh.service

[Service]
ExecStartPre=-ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key
ExecStart=python3 {TOOLS}/hello.py {PORT}
Restart=always

[Install]
WantedBy=multi-user.target
""",
    # By its MAC, a port gets the address that the firmware has had.
    f"etc/systemd/network/99-{LIVE}.network": """\
[Match]
Type=ether
Kind=!*

[Network]
DHCP=ipv4
LLDP=yes
LinkLocalAddressing=no
IPv6AcceptRA=no

[DHCPv4]
ClientIdentifier=mac
UseHostname=no
""",
    # All ports are in one subnet, and each shall answer for its own address only.
    f"etc/sysctl.d/99-{LIVE}.conf": (
        "net.ipv4.conf.all.arp_ignore = 1\nnet.ipv4.conf.all.arp_announce = 2\n"
    ),
    f"etc/udev/rules.d/99-{LIVE}.rules": (
        'ACTION=="add", SUBSYSTEM=="block", ENV{DEVTYPE}=="disk", KERNEL!="loop*", '
        'RUN+="/usr/sbin/blockdev --setro $devnode"\n'
    ),
    f"etc/issue.d/{LIVE}.issue": (
        "This computer has booted the live system of `homelab metal`, which runs in memory.\n"
        "If that was not meant, switch it off and on.\n\n"
    ),
}
ARGUMENTS = (
    "boot=live nonetworking panic=30 "
    "ethdevice-timeout=90 "  # spanning tree blocks a new link for 30 s
    "ras=cec_disable "  # that collector keeps corrected errors from the burn-in's ECC counters
    # Nothing looks for swap or file systems, and a hibernated laptop keeps its session.
    "noresume systemd.gpt_auto=0 systemd.mask=systemd-hibernate-clear.service"
)
EMBEDDED = "live-media=/medium toram"  # the root is a part of the initial RAM disk
LONGEST = 1800  # of 2048 bytes: COMMAND_LINE_SIZE in arch/x86/include/asm/setup.h
OPTIONS = re.compile(r"[\w .,:=/@+-]*", re.ASCII)  # plain words for iPXE, GRUB and sh
DEFAULT_KEYS = ("~/.ssh/id_ed25519", "~/.ssh/id_ecdsa", "~/.ssh/id_rsa")
ANY_HOST = "box.invalid"  # for a box without an address yet: only `Host *` fits


def arguments(keys: Iterable[str], medium: str, options: str) -> str:
    """The kernel's command line. The installed Debian keeps the owner's ``options``."""
    if not OPTIONS.fullmatch(options):
        raise MetalError(f"--kernel-options {options!r}: write plain words, like 'nomodeset a=b'")
    text = "".join(f"{' '.join(key.split()[:2])}\n" for key in sorted({*keys}))
    # systemd.system-credentials(7)
    key = f"systemd.set_credential_binary=ssh.authorized_keys.root:{_base64(text)}"
    line = f"{ARGUMENTS} {key} {medium}" + (f" --- {options}" if options.strip() else "")
    if len(line) > LONGEST:
        raise MetalError("the SSH keys are too long for the kernel's arguments. Use an ed25519 key")
    return line


def _base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def key_file(named: str | None, host: str = ANY_HOST) -> str | None:
    """The named file; or else the first one that ~/.ssh/config names for ``host``."""
    if named or not (settings := _settings(host)):
        return named
    # Without an IdentityFile, ssh lists its default keys.
    is_default = {*map(os.path.expanduser, DEFAULT_KEYS)} <= {*settings.paths("identityfile")}
    return None if is_default else next(iter(settings.files("identityfile")), None)


def _settings(host: str) -> Settings | None:
    try:
        return Login(host).settings()
    except SSHException as error:
        raise MetalError(str(error)) from None


def public_key(private: str | None, host: str = ANY_HOST) -> str:
    """Of that file; or of the key that ssh would offer first to ``host``."""
    private = key_file(private, host)
    for name in [private] if private else DEFAULT_KEYS:
        file = Path(name).expanduser()
        if (public := file.with_name(f"{file.name}.pub")).is_file():
            return _one_key(public.read_text(encoding="utf-8-sig", errors="replace"), str(public))
        if blob := key_files.public_half(str(file)):  # it needs no passphrase
            return _one_key(_line(blob), str(file))
        if file.is_file():
            return _one_key(_output("ssh-keygen", "-y", "-f", str(file)), str(file))
    if not private:
        with closing(Keys(None, _settings(host))) as keys:
            if of_agent := keys.agent.get_keys():
                return _one_key(_line(of_agent[0].asbytes()), "your SSH agent")
    where = f"there is no key {private}" if private else "you have no SSH key"
    raise MetalError(f"{where}. Make one: ssh-keygen -t ed25519" + f" -f {private}" * bool(private))


def _line(blob: bytes) -> str:
    kind = Message(blob).get_binary().decode(errors="replace")
    return f"{kind} {base64.b64encode(blob).decode()}"


def _one_key(text: str, source: str) -> str:
    if not (found := re.match(r"\s*((?:ssh|ecdsa|sk)-\S+ [A-Za-z0-9+/=]+)(\s|$)", text)):
        raise MetalError(f"{source} gives no public key as OpenSSH writes it. Name another key")
    return found[1]


def _output(*words: str) -> str:
    if not shutil.which(words[0]):
        raise MetalError("ssh is missing: sudo apt install openssh-client")
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    return "" if done.returncode else done.stdout


def login(address: str, key: str | None) -> Login:
    """A live system makes a new host key at each boot, and gets no secret."""
    option = f" with --ssh-key {shlex.quote(key)}" if key else ""
    fix = f"If the box has booted with another key, boot it again; write a USB stick anew{option}"
    return Login(address, "root", 22, key, "ignore", fix=fix)


def write_embedded(image: Path, out: io.BufferedIOBase) -> None:
    """An initial RAM disk with the root in it, so that the box needs no medium and no download."""
    with (image / INITRD).open("rb") as initrd:
        shutil.copyfileobj(initrd, out)
    out.write(bytes(-(image / INITRD).stat().st_size % 4))
    out.write(entry("medium") + entry("medium/live"))
    size = (image / ROOT).stat().st_size
    out.write(_header(f"medium/live/{ROOT}", 0o100644, size))
    with (image / ROOT).open("rb") as root:
        shutil.copyfileobj(root, out)
    out.write(bytes(-size % 4))


def entry(name: str, content: bytes | None = None) -> bytes:
    """A file or a folder for an initial RAM disk."""
    if content is None:
        return _header(name, 0o040755, 0)
    return _header(name, 0o100644, len(content)) + content + bytes(-len(content) % 4)


def _header(name: str, mode: int, size: int) -> bytes:
    """https://docs.kernel.org/driver-api/early-userspace/buffer-format.html"""
    fields = (0, mode, 0, 0, 1, 0, size, 0, 0, 0, 0, len(name.encode()) + 1, 0)
    head = f"070701{''.join(f'{field:08x}' for field in fields)}{name}\0".encode()
    return head + bytes(-len(head) % 4)
