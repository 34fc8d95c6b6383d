"""A workstation with each kind of secret, and log lines that have them."""

import base64
import hashlib
import json
from pathlib import Path
from urllib.parse import quote

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from pyrage import x25519

from homelab.site import Backup, Host, HostFile, Mirror, PowerSwitch, Switch
from tests.unit.site.example_site import example


def b64(data):
    return base64.b64encode(data if isinstance(data, bytes) else data.encode()).decode()


def noise(seed):
    return hashlib.sha256(seed.encode()).digest()


def pem(key, form):
    return key.private_bytes(
        serialization.Encoding.PEM, form, serialization.NoEncryption()
    ).decode()


CA_KEY = pem(ec.generate_private_key(ec.SECP256R1()), serialization.PrivateFormat.PKCS8)
DEPLOY_KEY = pem(ed25519.Ed25519PrivateKey.generate(), serialization.PrivateFormat.OpenSSH)
# No shape shows that these are secrets.
KNOWN = {
    "restic's password": 'correct "horse" battery/staple',
    "the volumes' password": "plum",
    "the workstation's password": "späte kirschen",
    "an S3 key's ID": "nasbackupuser",
    "an S3 key": "quiet-lake-morning",
    "ntfy's topic": "alerts-of-my-cellar",
    "the mail password": "blue fox",
    "the receiver's token": "tk_lowercaseonly",
    "the health check's URL": "5f0c-my-own-check",
    "Argo CD's password": "argonaut",
    "a registry's password": "pull:me&now",
    "a power switch's password": "1234x",
    "the switch's password": "Huawei@home",
    "a Host file's setting": "chap-words",
    "a Host file's line": "just a line of words",
    "a value of Cilium's chart": "mesh-words",
}
# The workstation does not have these. Each stands in its line at the braces.
SHAPED = {
    "a join token": ("kubeadm join with {} failed", "abc123.0123456789abcdef"),
    "a certificate key": ("using {}", noise("certificate").hex()),
    "etcd's encryption key": ("bad {}", b64(noise("etcd"))),
    "one without capitals": ("bad {}", "abc/" * 10 + "abc="),
    "an age key": ("identity {}", str(x25519.Identity.generate())),
    "a kubeconfig's key": ("    {}", b64(CA_KEY)),
    "a service account's token": ("got {}", "eyJhbGciOi.eyJzdWIiOi.c2ln"),
    "a bearer token": ("Authorization: Bearer {}", "opaquewords"),
    "a basic login": ("sent Basic {}", b64("me:secret")),
    "VRRP's password": ("    auth_pass {}", "vrrpword"),
    "a password in a URL": ("Fatal: rest:https://me:{}@nas.home.arpa/x", "urlword"),
    "a token in a query": ("GET http://192.168.10.31/cm?user=admin&p={}", "queryword"),
    "an old receiver": ("curl: https://ntfy.sh/{} failed", "oldtopic"),
    "a path like the API's": ("curl: https://up.example.org/api/v1/beat/{}", "beatword"),
    "an old S3 key's ID": ("denied for {}", "AKIA" + "EXAMPLE234567890"),
    "an old S3 key": ("signed with {}", b64(noise("s3"))[:40]),
    "a variable": ("RESTIC_PASSWORD={}", "oldword"),
    "a flag": ("fence_ipmilan --password {}", "flagword"),
    "quoted JSON": (r'msg="{{\"password\":\"{}\"}}"', "jsonword"),
}
FILES = {
    ".homelab/rack/restic.env": "RESTIC_PASSWORD='{}'\nexport VOLUMES_PASSWORD={} # short\n"
    'CONTROLLER_PASSWORD="{}"\nAWS_ACCESS_KEY_ID={}\nAWS_SECRET_ACCESS_KEY={}\n',
    "notify": 'url = "https://ntfy.sh/{}"\nuser = "me:{}"\nheader = "Authorization: Bearer {}"\n',
    "check.sh": "#!/bin/sh\ncurl -f https://hc.example.org/{}\n",
    ".homelab/rack/argo-cd-password": "{}",
    "login": "puller:{}\n",
    "plug": "{}\n",
    "switch": "{}",
    "iscsid.conf": "node.session.auth.password = {}\nportal = 192.168.10.1\n{}\n",
}


def write_files(folder):
    """FILES has a pair of braces for each value of KNOWN, in the same order."""
    values = iter(KNOWN.values())
    for name, text in FILES.items():
        file = Path(folder, name)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text.format(*(next(values) for _ in range(text.count("{}")))))
        file.chmod(0o700)


def site():
    """Its files are relative to the folder of write_files."""
    base = example()
    first, *others = (machine.replace(ssh_user="root") for machine in base.machines)
    plug = PowerSwitch(agent="tasmota", address="192.168.10.31", password_file="plug")
    return base.replace(
        machines=(first.replace(power=plug), *others),
        kubernetes=base.kubernetes.replace(
            mirrors=(
                Mirror(url="https://nas:5000", registries=("docker.io",), login_file="login"),
            ),
            cilium_values={"azure": {"clientSecret": KNOWN["a value of Cilium's chart"]}},
        ),
        backup=Backup(repository="s3:https://nas.home.arpa/rack"),
        switch=Switch(address="192.168.10.2", ssh_user="admin"),
        notify="notify",
        health_check="./check.sh",
        host=Host(files=(HostFile(path="/etc/iscsi/iscsid.conf", secret_file="iscsid.conf"),)),
    )


def planted():
    """The kind, a text for a log, and the part of it that must not be in the archive."""
    for kind, value in KNOWN.items():
        for form in (value, quote(value, safe=""), json.dumps(value)[1:-1], b64(value)):
            yield kind, f"it said {form} twice", form
    login = b64("puller:" + KNOWN["a registry's password"])
    yield "a registry's login", f"it sent {login}", login
    for kind, (line, value) in SHAPED.items():
        yield kind, line.format(value), value
    for kind, key in (("a CA's key", CA_KEY), ("the deploy key", DEPLOY_KEY)):
        lines = key.splitlines()
        for text in (key, json.dumps(key)):
            yield kind, text, lines[-3]
        yield f"{kind}, in a log that begins after its head", lines[-3], lines[-3]
