"""The end of the admin kubeconfig on this controller."""

from __future__ import annotations

from base64 import b64decode
from datetime import datetime

import yaml
from cryptography import x509

from homelab.site import derived
from homelab.site.model import Site


def valid_until(site: Site) -> datetime | None:
    """None if this computer has no such file in which drift can read a certificate."""
    try:
        users = yaml.safe_load((derived.out_folder(site) / "admin.conf").read_bytes())["users"]
        texts = filter(None, (user["user"].get("client-certificate-data") for user in users))
        return min(x509.load_pem_x509_certificate(b64decode(t)).not_valid_after_utc for t in texts)
    except OSError, ValueError, LookupError, TypeError, AttributeError, yaml.YAMLError:
        return None
