"""`homelab status` and `homelab init`, against the lab."""

import json
import os
import subprocess

from homelab.installation import python
from homelab.site.inventory import load_inventory
from homelab_tools.lab.paths import REPO
from tests.e2e.support.rig import INVENTORY


def homelab(rig, *words, code=0, timeout=600, inventory=INVENTORY):
    done = subprocess.run(
        [*python("homelab_tools.cli"), *map(str, words)], cwd=REPO, timeout=timeout, text=True,
        env={**os.environ, **rig.environment, "HOMELAB_INVENTORY": str(inventory)},
        stdin=subprocess.DEVNULL, capture_output=True,
    )  # fmt: skip
    assert code in (None, done.returncode), done.stdout + done.stderr
    return done.stdout


def status(rig, wait=30, code=None):
    return json.loads(homelab(rig, "status", "--json", "--wait", wait, code=code))


def init(rig, folder, *words):
    """The site that it has written."""
    one = rig.site.machines[0]
    login = ("--user", one.ssh_user, "--ssh-key", one.ssh_key, "--ssh-host-key", "ignore")
    homelab(rig, "init", folder, *login, *words)
    return load_inventory(folder / "inventory.py")
