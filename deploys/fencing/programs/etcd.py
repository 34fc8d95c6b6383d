"""Keys in etcd that the API server does not serve, so no pod's role can write or delete them.

https://etcd.io/docs/v3.6/dev-guide/api_grpc_gateway/
"""

from __future__ import annotations

import ssl
from base64 import b64decode, b64encode
from collections.abc import Mapping
from typing import Any

from .api import ANSWER_S, Api

PREFIX = "/homelab/fencing/"
PKI, PORT = "/etc/kubernetes/pki/etcd", 2379
Keys = dict[str, tuple[str, int]]  # by the name after PREFIX: the text and its revision


class Etcd:
    """The member on this control plane. Each answer needs the quorum."""

    def __init__(self, answer_s: float = ANSWER_S) -> None:
        self._api = Api("etcd", PORT, "localhost", _trust, answer_s)

    def read(self) -> Keys:
        end = f"{PREFIX[:-1]}0"  # "0" follows "/"
        every = {"key": _encode(PREFIX), "range_end": _encode(end)}
        return parse(self._api.request("POST", "/v3/kv/range", every))

    def write(self, name: str, text: str, revision: int | None = None) -> bool:
        """False if the key no longer has this ``revision``. A missing key has 0."""
        key = _encode(PREFIX + name)
        same = {"key": key, "target": "MOD", "result": "EQUAL", "mod_revision": revision}
        put = {"request_put": {"key": key, "value": _encode(text)}}
        change = {"compare": [] if revision is None else [same], "success": [put]}
        return bool(self._api.request("POST", "/v3/kv/txn", change).get("succeeded"))


def parse(answer: Mapping[str, Any]) -> Keys:
    """Also of ``etcdctl get -w json``."""
    return {
        b64decode(one["key"]).decode().removeprefix(PREFIX): (
            b64decode(one["value"]).decode(),
            int(one["mod_revision"]),
        )
        for one in answer.get("kvs", ())
    }


def _encode(text: str) -> str:
    return b64encode(text.encode()).decode()


def _trust(context: ssl.SSLContext) -> None:
    context.load_verify_locations(f"{PKI}/ca.crt")
    context.load_cert_chain(f"{PKI}/healthcheck-client.crt", f"{PKI}/healthcheck-client.key")
