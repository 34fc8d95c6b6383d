"""A container disk for KubeVirt that boots in seconds without KVM: Debian's kernel, and busybox."""

import lzma
import shutil
import subprocess
from pathlib import Path

from homelab_tools.lab import cache
from homelab_tools.lab.debian import Apt
from homelab_tools.lab.recipes import archive
from homelab_tools.lab.shell import run

IMAGE = "localhost/guest:1"
INIT = Path(__file__).with_suffix(".sh")
KERNEL = "linux-image-cloud-amd64"
MODULES = ("failover", "net_failover", "virtio_net", "virtio_blk", "button", "evdev")
SECTOR, MIB = 512, 2**20


def image() -> Path:
    """The archive of :data:`IMAGE`."""
    place = cache.place("image-guest", cache.key([Path(__file__), INIT], {}))
    return cache.built(place, _build) / "guest.tar"


def _build(folder: Path) -> None:
    work, apt = folder / "work", Apt("trixie")
    debian, disk = work / "debian", work / "image/disk/guest.img"
    apt.unpack([KERNEL, "busybox-static"], work / "first", debian)
    (package,) = work.glob(f"first/{KERNEL}_*")
    apt.unpack(run(["dpkg-deb", "--field", package, "Depends"]).split()[:1], work / "next", debian)
    (kernel,) = debian.glob("boot/vmlinuz-*")
    disk.parent.mkdir(parents=True)
    disk.write_bytes(_bootable(kernel.read_bytes(), _initrd(debian, work / "initrd"), work))
    archive.image(work / "image", folder / "guest.tar", IMAGE, "amd64", {})
    shutil.rmtree(work)


def _initrd(debian: Path, root: Path) -> bytes:
    for name in ("bin", "dev", "modules"):
        (root / name).mkdir(parents=True)
    busybox = shutil.copy(debian / "usr/bin/busybox", root / "bin")
    shutil.copyfile(INIT, root / "init").chmod(0o755)
    for number, name in enumerate(MODULES):
        (module,) = debian.rglob(f"{name}.ko.xz")
        (root / f"modules/{number}.ko").write_bytes(lzma.decompress(module.read_bytes()))
    names = "".join(f"{path.relative_to(root)}\n" for path in sorted(root.rglob("*")))
    return subprocess.check_output([busybox, "cpio", "-oHnewc"], input=names.encode(), cwd=root)


def _bootable(kernel: bytes, initrd: bytes, work: Path) -> bytes:
    """A disk without partitions. GRUB is in its first MiB, and reads the rest by sectors."""
    kernel, initrd = _padded(kernel), _padded(initrd)
    (work / "grub.cfg").write_text(
        f"linux (hd0){MIB // SECTOR}+{len(kernel) // SECTOR} console=ttyS0 quiet no_timer_check\n"
        f"initrd (hd0){(MIB + len(kernel)) // SECTOR}+{len(initrd) // SECTOR}\nboot\n"
    )
    run(["grub-mkimage", "-Oi386-pc", "-p/", "-cgrub.cfg", "-ocore", "biosdisk", "linux"], cwd=work)
    first = Path("/usr/lib/grub/i386-pc/boot.img").read_bytes()
    return _padded(first + (work / "core").read_bytes()) + kernel + initrd


def _padded(data: bytes) -> bytes:
    return data + bytes(-len(data) % MIB)
