"""An S3 server for the tests."""

import shutil
import subprocess

from homelab_tools.lab.paths import cache_root

VERSION = "4.18"
OPTIONS = "-s3 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=40"


def program():
    """From conda-forge: Debian has no package of it."""
    folder = cache_root() / f"seaweedfs-{VERSION}"
    if not (folder / "bin/weed").exists():
        assert shutil.which("micromamba"), "this suite needs micromamba: mamba.readthedocs.io"
        source = ("--override-channels", "-c", "conda-forge", f"seaweedfs={VERSION}")
        subprocess.run(["micromamba", "create", "-qy", "-p", folder, *source], check=True)
    return folder / "bin/weed"
