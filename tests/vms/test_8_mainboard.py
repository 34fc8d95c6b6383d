"""A machine's disk boots with other NICs and another UUID, and its owner follows the manual."""

import re
import uuid

import pytest

from tests.e2e.support import manual, sites
from tests.e2e.support.pyinfra import changes
from tests.e2e.support.waiting import Condition, wait_for
from tests.vms.bond import bond
from tests.vms.twin import BOOTED_S, MACHINE, apply, settle, vms

pytestmark = pytest.mark.long


def replace_mainboard(rig, macs):
    libvirt, file = vms(rig).libvirt, rig.folder / "mainboard.xml"
    domain = libvirt.domain(MACHINE)
    rig.root(MACHINE, "sync")
    libvirt.virsh("destroy", domain)
    text = re.sub("(?<=<uuid>)[^<]+", str(uuid.uuid4()), libvirt.virsh("dumpxml", domain))
    for old, new in macs.items():
        text = text.replace(old, new)
    file.write_text(text)
    libvirt.virsh("undefine", domain)
    libvirt.virsh("define", file)
    rig.lab.start(MACHINE)
    wait_for([Condition("it boots", lambda: "" if bond(rig, MACHINE) else "no bond")], BOOTED_S)


def test_a_new_mainboard_as_the_manual_describes_it(rig):
    (machine,) = rig.site.machines
    macs = {nic.mac: f"02:b0:00:00:00:0{number}" for number, nic in enumerate(machine.nics)}
    nics = f"tuple(nic.replace(mac={macs!r}[nic.mac]) for nic in _lab.machines[0].nics)"
    site = sites.changed(rig, "mainboard", f"machines=(_lab.machines[0].replace(nics={nics}),)")
    replace_mainboard(rig, macs)
    assert not bond(rig, MACHINE).legs
    port = rig.root(MACHINE, f"ip -br link | grep {macs[machine.nics[0].mac]}").split()[0]
    (at_console,) = manual.commands("operate/nodes.md", "Replace a mainboard")
    rig.root(MACHINE, at_console.replace("enp3s0", port), BOOTED_S)
    rig.root(MACHINE, f"until ping -c1 -W1 {rig.site.network.gateway}; do sleep 1; done")
    done = apply(rig, "mainboard", site, "--data", f"new_hardware={MACHINE}")
    assert done.returncode == 0, done.output[-5000:]
    settle(rig)
    again = apply(rig, "mainboard-again", site, "--json")
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made
