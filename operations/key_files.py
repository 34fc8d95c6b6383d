"""Read SSH key files in the formats that ssh reads. paramiko lacks PKCS #8, and the public half of
a key with a passphrase.

https://github.com/openssh/openssh-portable/blob/master/PROTOCOL.key
"""

from __future__ import annotations

import base64
import io
import re
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from paramiko import ECDSAKey, Ed25519Key, Message, PKey, RSAKey

_OPENSSH = re.compile(rb"BEGIN OPENSSH PRIVATE KEY-----(.*?)-----END", re.DOTALL)
_MAGIC = b"openssh-key-v1\0"


def _read(file: str) -> bytes:
    try:
        return Path(file).read_bytes()
    except OSError:
        return b""


def _header(text: bytes) -> tuple[bytes, bytes] | None:
    """The cipher and the public key, which OpenSSH's own format does not encrypt."""
    found = _OPENSSH.search(text)
    with suppress(ValueError):
        if found and (body := base64.b64decode(found[1])).startswith(_MAGIC):
            fields = Message(body.removeprefix(_MAGIC))
            cipher, _kdf, _kdf_options = (fields.get_binary() for _ in range(3))
            fields.get_int()  # the number of keys, always 1
            return cipher, fields.get_binary()
    return None


def has_passphrase(file: str) -> bool:
    text = _read(file)
    header = _header(text)
    return header[0] != b"none" if header else bool(re.search(rb"[, ]ENCRYPTED\s", text))


def needs_agent(file: str) -> bool:
    """Whether the key has a passphrase, or is on a FIDO device, which only OpenSSH can ask."""
    header = _header(_read(file))
    return has_passphrase(file) or bool(header and Message(header[1]).get_binary()[:3] == b"sk-")


def public_half(file: str) -> bytes | None:
    """The public key in SSH's wire format. ``file`` may be the private or the public one."""
    for name in (file, f"{file}.pub"):
        if found := re.match(rb"\s*(?:ssh|ecdsa|sk)-\S+\s+(\S+)", _read(name)):
            with suppress(ValueError):
                return base64.b64decode(found[1], validate=True)
    if header := _header(_read(file)):
        return header[1]
    key = private_key(file)
    return key.asbytes() if key else None


def private_key(file: str, passphrase: str | None = None) -> PKey | None:
    """None if the file is missing, locked, or of a type that paramiko lacks, such as DSA."""
    return _decode(_read(file), passphrase.encode()) if passphrase else _decode_once(_read(file))


@lru_cache
def _decode_once(text: bytes) -> PKey | None:
    """OpenSSL's check of an RSA key is too slow to repeat for each machine."""
    return _decode(text, None)


def _decode(text: bytes, passphrase: bytes | None) -> PKey | None:
    key: object
    try:
        if _OPENSSH.search(text):
            key = serialization.load_ssh_private_key(text, passphrase)
        else:
            key = serialization.load_pem_private_key(text, passphrase)
    except TypeError, UnsupportedAlgorithm, ValueError:
        return None
    if isinstance(key, rsa.RSAPrivateKey):
        return RSAKey(key=key)
    if isinstance(key, ec.EllipticCurvePrivateKey) and key.curve.name.endswith("r1"):
        return ECDSAKey(vals=(key, key.public_key()))
    if isinstance(key, ed25519.Ed25519PrivateKey):  # paramiko takes it only as text
        form = serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH
        plain = key.private_bytes(*form, serialization.NoEncryption())
        return Ed25519Key(file_obj=io.StringIO(plain.decode()))
    return None
