"""Slips in the notation: commas, brackets, quotes, types."""

from __future__ import annotations

from tests.unit.site.slips.inventory import LEGS, NETWORK, NICS, NTP, ROLE, VIP, Slip

COMMAS: list[Slip] = [
    (NTP, NTP.replace(",", ""), "network.ntp = '0.debian.pool.ntp.org1.debian.pool.ntp.org': is 2"),
    (f"({NTP})", f"({NTP.replace(',', '')}, 'x.org')", "write '0.debian.pool.ntp.org', '1.debian."),
    (f"({NTP})", '("a.org"\n  # one\n  "b.org"\n  "c.org",)', "write 'a.org', 'b.org', 'c.org'"),
    ('dns=("192.168.10.1",)', 'dns=("192.168.10.1" "9.9.9.9",)', "write '192.168.10.1', '9.9.9.9'"),
    ('("10.8.0.0/24",)', '("10.8.0.0/24" "10.9.0.0/24",)', "write '10.8.0.0/24', '10.9.0.0/24'"),
    ('roles=("worker",)', 'roles=("control_plane" "worker",)', "write 'control_plane', 'worker'"),
    ("_site = Site(", '_r = ("work" "er")\n_site = Site(name=_r,', "keyword argument repeated"),
    ("),\n        Machine(\n", ")\n        Machine(\n", "perhaps you forgot a comma"),
    (LEGS, LEGS.replace("),", ")"), "perhaps you forgot a comma"),
    (
        LEGS,
        LEGS.replace("),\n", ")\n(").replace('42"),', '42")),'),
        "write the comma that is missing",
    ),
    ('name="x99-4",', 'name="x99-4"  # new', "add a comma at the end of line"),
    ('"homelab/disk": "large"', '"a": "b" "c": "d"', "add a comma between the two texts"),
    ('"homelab/disk": "large"', '"a": "b"\n"c": "d"', "add a comma at the end of line"),
]
TUPLES: list[Slip] = [
    ('roles=("worker",)', 'roles=("worker")', "must be a list; write ('worker',)"),
    ('roles=("worker",)', 'roles="control_plane, worker"', "write ('control_plane', 'worker')"),
    ('dns=("192.168.10.1",)', 'dns="192.168.10.1"', "write ('192.168.10.1',)"),
    ('dns=("192.168.10.1",)', 'dns={"192.168.10.1"}', "must be a list"),
    ('dns=("192.168.10.1",)', 'dns=(["192.168.10.1"],)', "write '192.168.10.1' without"),
    ('dns=("192.168.10.1",)', "dns=(ip for ip in ['1.1.1.1'])", "write tuple(…) around it"),
    ('dns=("192.168.10.1",)', 'dns=map(str, ["1.1.1.1"])', "write tuple(…) around it"),
    ('roles=("worker",)', 'roles="control_plane|worker"', "write ('control_plane', 'worker')"),
    ('vip="192.168.10.10"', 'vip=ip_address("192.168.10.10")', "write '192.168.10.10'"),
    (f"{LEGS}\n", f"({LEGS}),\n", "remove the brackets around it"),
    (
        'subnet="192.168.10.0/24"',
        'subnet=("192.168.10.0/24",)',
        "write '192.168.10.0/24' without the comma behind it, or the brackets",
    ),
    (
        'artefacts=Artefacts(source="upstream")',
        "artefacts=(Artefacts(),)",
        "write Artefacts() without",
    ),
    ("\n)\n\ncontrol_plane =", "\n),\n\ncontrol_plane =", "remove the comma behind Site(…)"),
    ('labels={"homelab/disk": "large"}', 'labels={"homelab/disk", "large"}', "a dict of text"),
    ('labels={"homelab/disk": "large"}', 'labels=["disk=large"]', 'write {"key": "value"}'),
    ('labels={"homelab/disk": "large"}', 'labels={"gpu": 1}', "must be text; write '1'"),
    ('dns=("192.168.10.1",)', 'dns=("1.1.1.1, 9.9.9.9",)', "write '1.1.1.1', '9.9.9.9'"),
    (NTP, '"a.org b.org",', "write 'a.org', 'b.org'"),
    (NTP, '"0,debian.pool.ntp.org",', 'write "0.debian.pool.ntp.org"'),
    ('dns=("192.168.10.1",)', 'dns=("192.168.10,1",)', 'write "192.168.10.1"'),
    ('gateway="192.168.10.1"', 'gateway=("192.168.10.1", "9.9.9.9")', "write the router's address"),
    (VIP, "vip=_vip", "the comma behind _vip in line"),
    (VIP, 'vip=f"{_vip}"', "the comma behind _vip in line"),
]
VARIABLES: list[Slip] = [
    (VIP, 'vip=os.getenv("VIP")', "to 192.168.10.254 (in the environment variable VIP)"),
    (VIP, 'vip=os.environ.get("VIP", "")', "to 192.168.10.254 (in the environment variable VIP)"),
    (VIP, 'vip=os.environ["VIP"]', "set the environment variable VIP"),
    ("vrrp_id=51", 'vrrp_id=int(os.getenv("ID", ""))', "set the environment variable ID"),
    ("vrrp_id=51", "vrrp_id=int(sys.argv[9])", "write import sys at the top of the file"),
    (VIP, 'vip="192.168.10.{_end}"', "write f before the quotes: f'192.168.10.{_end}'"),
    (VIP, 'vip="192.168.10." + _end', 'write one text in quotes; with a value in it: f"'),
    ('name="x99-4",', "name=...,", "use up to 63 small letters"),
]
LOOPS: list[Slip] = [  # the same slip on each machine
    ('"0c:c4:7a:10:00:', '"0c:c4:7a:10:00:1', "is no MAC address (also on x99-2, x99-3, x99-4)"),
    ('address="192.168.10.', 'address="192.168.1.', "(also on x99-2, x99-3, x99-4); did you mean"),
    (
        'address="192.168.10.',
        'address="fd00::',
        "is IPv6: this toolkit is IPv4 only (also on x99-2",
    ),
    ('name="x99-', 'name="x99_', "is no RFC 1123 host name (also on x99_2, x99_3, x99_4)"),
    (
        "Nic(mac=",
        "Nic(bond=False, mac=",
        "stands for None (also on x99-2, x99-3, x99-4); remove it",
    ),
]
TWICE: list[Slip] = [
    ('"homelab/disk": "large"', '"a": "b", "a": "c"', "labels['a'] (x99-4) = 'c': is there twice"),
    ('"homelab/disk": "large"', '"a": "b", "a": "b"', "Python keeps the last"),
    ("hubble=True", 'kubelet_settings={"maxPods": 9, "maxPods": 8}', "is there twice"),
    ("hubble=True", 'cilium_values={"hubble": {"ui": {}, "ui": {}}}', "is there twice"),
    ("mtu=9000", "", ""),
]
TYPES: list[Slip] = [
    ('version="1.36.8"', "version=1.36", 'write the three numbers, in quotes: "1.36.8"'),
    ('version="1.36.8"', 'version="1.36"', 'write the three numbers, in quotes: "1.36.8"'),
    ('version="1.36.8"', "version=1.3", 'write the three numbers, in quotes: "1.36.8"'),
    ('version="1.36.8"', 'version="v1.36"', 'write the three numbers, in quotes: "1.36.8"'),
    ('version="1.36.8"', "version=136", 'write the three numbers, in quotes: "1.36.8"'),
    ('version="1.36.8"', 'version="1.368"', 'in quotes: "1.36.8"'),
    ('version="1.36.8"', 'version="1.19.0"', "is no longer supported"),
    ("vrrp_id=51", 'vrrp_id="51"', "write 51"),
    ("vrrp_id=51", 'vrrp_id="0"', "use 1 to 255"),
    ("vrrp_id=51", "vrrp_id=51.0", "write 51"),
    ("hubble=True", 'hubble="yes"', "write True"),
    ("hubble=True", "hubble=1", "write True"),
    (
        'Nic(mac="0c:c4:7a:10:00:41"',
        'Nic(speed_mbps="1G", mac="0c:c4:7a:10:00:41"',
        "1000 for 1 GbE",
    ),
    ('version="1.36.8"', 'version="1.63.4"', 'e.g. "1.36.8"'),
    ('roles=("worker",)', 'roles=("node",)', "write 'worker'"),
    *(
        (NETWORK, f"{NETWORK}        bonds=(Bond(mode={mode}),),\n", "write '802.3ad'")
        for mode in ("'LACP'", "'4'", "4")
    ),
    ('source="upstream"', 'source="bundle", base="http://a.lan/b"', 'write source="mirror"'),
    ('source="upstream"', 'source="mirror", base="/srv/b"', 'write source="bundle"'),
    ('"homelab/disk": "large"', '"gpu": True', "write 'true'"),
    ("vrrp_id=51", "vrrp_id=051", "without zeros before it"),
    ("hubble=True,\n    ),", "hubble=True,\n    ), disk_p99_ms='10,5',", "write 10.5"),
    ("hubble=True,\n    ),", "hubble=True,\n    ), disk_p99_ms=10,5,", "with a point: 10.5"),
    ('source="upstream"', 'source="Upstraem"', 'did you mean "upstream"?'),
    ('source="upstream"', 'base="http://a.lan/b"', 'write source="mirror"'),
    ('source="upstream"', 'source="http://a.lan/b"', 'write "mirror" here, and base="…"'),
    ('cni="cilium"', 'cni="flannel"', "write 'cilium'"),
    (ROLE, 'roles=("compute",)', "write 'worker'"),
    (ROLE, 'roles=("master",)', "write 'worker'"),  # a fourth control plane would be the next error
    (ROLE, "roles=None", "write ('worker',)"),
    ('("control_plane", "worker")', '("etcd", "worker")', "write 'control_plane'"),
    ('("control_plane", "worker")', '("control_plane", "etcd")', "write 'worker'"),
    (NICS, 'network="dhcp",\n', "write 'foreign'"),
    (NICS, "dhcp=True,\n", "write network='foreign'"),
    (NICS, f'{NICS} network="dhcp",\n', "write 'networkd'"),
    (NICS, f"{NICS} dhcp=True,\n", "Machine has no such key; remove it"),
    ('version="1.36.8"', "version=(1, 36, 8)", 'in quotes: "1.36.8"'),
    (
        'name="x99-4",',
        'name="x99-4", ssh_key=Path("/none"),',
        "'/none': does not exist; make one with ssh-keygen",
    ),
    ('cni="cilium"', 'cni="bridge"', "remove kube_proxy=False and hubble=True, or"),
]
