"""New boxes for a site that exists."""

from ipaddress import IPv4Address, IPv4Interface

from deploys.provisioning.programs.disks import Disk
from deploys.provisioning.programs.survey import Hardware
from homelab.site import Bond
from homelab_tools.init.dialogue import Proposer
from homelab_tools.init.found import Box, Port
from homelab_tools.init.propose import Wishes
from homelab_tools.metal.discover import Found, as_boxes
from homelab_tools.metal.joining import joining
from tests.unit.documents.document_sites import lab


def propose(disks, lease, **network):
    site = lab()
    site = site.replace(network=site.network.replace(bonds=(Bond(name="lan"),), **network))
    ports = tuple(Port(f"e{n}", f"52:54:00:00:00:0{n}", uplink=n == 1, link=True) for n in (1, 2))
    found = [Found(None, Box("live", IPv4Interface(lease), ports=ports), Hardware((), disks))]
    proposer = Proposer(list(as_boxes(found, "ops", site.machines)), lambda _: frozenset())
    proposal = joining(site, proposer, found, Wishes(site.kubernetes.version))
    return proposal.site.machines[0], " ".join(proposal.notes)


def test_a_new_box_fits_the_site():
    ranges = {"dhcp_range": "192.168.0.150-192.168.0.199"}
    ranges["load_balancer_range"] = "192.168.0.14-192.168.0.20"
    machine, notes = propose((Disk("/dev/sda", 10**11, serial="S"),), "192.168.0.150/24", **ranges)
    assert IPv4Address("192.168.0.21") < IPv4Address(machine.address) < IPv4Address("192.168.0.99")
    assert (machine.disk, machine.roles, machine.nics[0].bond) == ("S", ("worker",), "lan")
    assert "machines[4]" not in notes


def test_a_new_box_gets_no_address_of_an_external_range():
    ranges = {"dhcp_range": "192.168.0.150-192.168.0.199"}
    ranges["external_ranges"] = ("192.168.0.14-192.168.0.60",)
    machine, _ = propose((), "192.168.0.150/24", **ranges)
    assert IPv4Address(machine.address) > IPv4Address("192.168.0.60")


def test_what_does_not_fit_is_said():
    machine, notes = propose((), "192.168.0.21/24")
    assert machine.disk is None
    assert all(words in notes for words in ("none has 32 GB", "reserve it", "machines[4].address"))


def test_a_new_worker_gets_no_warning_about_etcd():
    _, notes = propose((Disk("/dev/sda", 10**11, serial="S", rotates=True),), "192.168.0.150/24")
    assert "spins" not in notes
