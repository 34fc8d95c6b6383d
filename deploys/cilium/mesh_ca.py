"""The CA that all clusters of a mesh share. Cilium's chart signs each cluster's certificates by it.

Each member's folder on the controller has a copy, so the members can be deployed in any order.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import NameOID

from deploys.cilium.documents.cilium import CERTIFICATE_DAYS
from homelab import presence
from homelab.site import derived
from homelab.site.model import Site

FILE = "mesh-ca.pem"
LIFE = timedelta(days=CERTIFICATE_DAYS)  # the certificates that it signs never end before it
RENEW = LIFE / 2
SIGNS_CERTIFICATES = x509.KeyUsage(
    key_cert_sign=True, crl_sign=False, digital_signature=False, content_commitment=False,
    key_encipherment=False, data_encipherment=False, key_agreement=False, encipher_only=False,
    decipher_only=False,
)  # fmt: skip
Key = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey  # helm makes one with RSA, for Hubble


@dataclass(frozen=True, repr=False)
class CA:
    certificate: x509.Certificate
    key: Key

    @property
    def public(self) -> str:
        return self.certificate.public_bytes(serialization.Encoding.PEM).decode()

    @property
    def private(self) -> str:
        form, plain = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        return self.key.private_bytes(serialization.Encoding.PEM, form, plain).decode()

    @property
    def text(self) -> str:
        return self.public + self.private

    @property
    def end(self) -> datetime:
        return self.certificate.not_valid_after_utc

    def is_due(self, now: datetime) -> bool:
        return self.end - now < RENEW


def parse(text: bytes, where: object) -> CA:
    """Raises ValueError, with ``where`` and without the text."""
    try:
        certificate = x509.load_pem_x509_certificate(text)
        key = serialization.load_pem_private_key(text, None)
    except ValueError, TypeError:
        raise ValueError(f"{where} is no certificate with its key") from None
    if not isinstance(key, Key) or key.public_key() != certificate.public_key():
        raise ValueError(f"{where} has a key that does not belong to its certificate")
    return CA(certificate, key)


def own_file(site: Site) -> Path:
    return derived.out_folder(site) / FILE


def find(site: Site, in_cluster: Callable[[], str]) -> CA | None:
    """The newest copy of the CA that the member with the lowest id has. If the controller has no
    copy: the cluster's own CA, or None. Raises ValueError or OSError for a bad file."""
    ids = {site.name: site.mesh.id if site.mesh else 0, **{p.name: p.id for p in site.peers}}
    files = [own_file(site.replace(name=name)) for name in sorted(ids, key=ids.__getitem__)]
    copies = [parse(file.read_bytes(), file) for file in files if presence.exists(file)]
    if not copies:
        stored = in_cluster()
        return parse(stored.encode(), "the Secret kube-system/cilium-ca") if stored else None
    key = copies[0].key.public_key()
    return max((one for one in copies if one.key.public_key() == key), key=lambda one: one.end)


def issue(old: CA | None, now: datetime | None = None) -> CA:
    """A new CA, or the old one with a later end. Name and key stay, so a cluster with the old
    certificate accepts what the new one signs (RFC 5280, 6.1)."""
    now = now or datetime.now(UTC)
    key = old.key if old else ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "Cilium CA")])
    name = old.certificate.subject if old else name
    builder = x509.CertificateBuilder(
        issuer_name=name, subject_name=name, public_key=key.public_key(),
        serial_number=x509.random_serial_number(),
    )  # fmt: skip
    # a machine's clock may be behind the controller's
    builder = builder.not_valid_before(now - timedelta(days=1)).not_valid_after(now + LIFE)
    extensions = [(one.value, one.critical) for one in old.certificate.extensions] if old else [
        (x509.BasicConstraints(ca=True, path_length=0), True),
        (SIGNS_CERTIFICATES, True),
        (x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False),
    ]  # fmt: skip
    for value, is_critical in extensions:
        builder = builder.add_extension(value, is_critical)
    return CA(builder.sign(key, hashes.SHA256()), key)
