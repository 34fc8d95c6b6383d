"""The VRRP advert by which a holder resigns: https://www.rfc-editor.org/rfc/rfc5798#section-5"""

from ipaddress import IPv4Address
from struct import pack

from homelab.site.model import Machine, Site

PROTOCOL = 112
VERSION_AND_TYPE = 0x31


def resignation(site: Site, holder: Machine, peer: Machine) -> bytes:
    """Priority 0. As in keepalived, the checksum includes the pseudo-header."""
    vip, source, to = (IPv4Address(a).packed for a in (site.api.vip, holder.address, peer.address))
    head = pack("!BBBBH", VERSION_AND_TYPE, site.api.vrrp_id, 0, 1, site.timings.advert_ms // 10)
    covered = source + to + pack("!HH", PROTOCOL, len(head) + 2 + len(vip)) + head + vip
    # The one's complement sum of 16-bit words is the remainder of the whole number.
    return head + pack("!H", -int.from_bytes(covered) % 0xFFFF) + vip
