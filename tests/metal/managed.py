"""A switch with LACP and LLDP between a box and the rack's bridge."""

from homelab_tools.lab.paths import Paths
from homelab_tools.lab.vms.switch import BRIDGE, Switch
from tests.metal.rack import PORT, SWITCH


class Managed(Switch):
    """It begins with plain ports."""

    def __init__(self, rack, box):
        super().__init__(Paths(SWITCH.removeprefix("homelab-")))
        self.folder, self.box = rack.folder / "switch", box
        self.folder.mkdir()
        rack.callback(self.stop)
        self._start_database()
        self.power_on()
        self._inside("ip", "address", "flush", "dev", BRIDGE)  # it is not the router
        self._inside("ip", "link", "set", BRIDGE, "master", PORT)
        self._lay_cables(box)
        self.bundle(box, "none")
        self.announce(box)

    def group(self):
        """From here on, nothing passes without LACP."""
        self.bundle(self.box, "lacp")
        self._vsctl("set", "port", self.box.name, "other_config:lacp-fallback-ab=false")

    def legs_in_use(self):
        return self._inside("ovs-appctl", "lacp/show").count("current attached")
