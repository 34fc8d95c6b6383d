#!/usr/bin/python3
"""Approve kubelets' serving certificates, but only for the node's own names and addresses.

A timer runs this on control planes, with Python's standard library only. The table of names comes
from the site. A request for anything else is not approved; the journal has the reason, and an
administrator can decide.

Exit code 0, or 1 if kubectl has failed for RETRY_S seconds. An API server that has just started
refuses requests for a while, and without a retry this service would be failed for five minutes.
"""

from __future__ import annotations

import base64
import json
import re
import subprocess
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

TABLE = Path("/etc/kubernetes/homelab/serving-names.json")
KUBECTL = ("/usr/local/bin/kubectl", "--kubeconfig=/etc/kubernetes/admin.conf")
SIGNER = "kubernetes.io/kubelet-serving"
RETRY_S, PAUSE_S = 90.0, 10.0
# Usages that kube-controller-manager signs (k8s.io/api/certificates, KubeletServingSignerName)
USAGES = {"digital signature", "key encipherment", "server auth"}

Names = Mapping[str, Any]  # {"dns": [...], "ip": [...]}


def main() -> int:
    table = json.loads(TABLE.read_text())
    end = time.monotonic() + RETRY_S
    while True:
        try:
            approve(table)
        except subprocess.CalledProcessError as error:
            print(f"kubectl failed: {error.stderr.strip()}", file=sys.stderr)
            if time.monotonic() > end:
                return 1
            time.sleep(PAUSE_S)
        else:
            return 0


def approve(table: Mapping[str, Names]) -> None:
    requests = json.loads(kubectl("get", "csr", "-o", "json"))["items"]
    users = {}
    for request in requests:
        if not is_pending(request):
            continue
        name = request["metadata"]["name"]
        reason = refusal(request, table)
        if reason:
            print(f"{name}: not approved: {reason}")
            continue
        users[name] = request["spec"]["username"]
    if users:
        kubectl("certificate", "approve", "--", *users)  # a request's name may look like a flag
    for name, user in users.items():
        print(f"{name}: approved for {user}")


def kubectl(*arguments: str) -> str:
    command = [*KUBECTL, "--request-timeout=20s", *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def is_pending(request: Mapping[str, Any]) -> bool:
    """Whether this is a request for a kubelet's serving certificate without a decision."""
    conditions = request.get("status", {}).get("conditions")
    return request["spec"].get("signerName") == SIGNER and not conditions


def refusal(request: Mapping[str, Any], table: Mapping[str, Names]) -> str | None:
    """Why this request must not be approved; None if it is for the node's own names only."""
    spec = request["spec"]
    user = spec.get("username", "")
    node = user.removeprefix("system:node:")
    if node == user or node not in table:
        return f"{user!r} is no node of this site"
    if "system:nodes" not in spec.get("groups", []):
        return f"{user} is not in the group system:nodes"
    if "server auth" not in spec.get("usages", []) or not set(spec["usages"]) <= USAGES:
        return f"usages {spec.get('usages')} are not those of a serving certificate"
    try:
        subject, names = parse(base64.b64decode(spec["request"]))
    except (ValueError, subprocess.CalledProcessError) as error:
        return f"unreadable request: {error}"
    if subject != {f"CN={user}", "O=system:nodes"}:
        return f"subject {sorted(subject)} is not {user}'s own"
    allowed = {f"DNS:{name}" for name in table[node]["dns"]}
    allowed |= {f"IP Address:{address}" for address in table[node]["ip"]}
    if not names:
        return "it has no names or addresses"
    if foreign := sorted(names - allowed):
        return f"{', '.join(foreign)}: no name or address of {node}"
    return None


def parse(pem: bytes) -> tuple[set[str], set[str]]:
    """The request's subject parts and its names, ``{"DNS:cp1", "IP Address:192.0.2.1"}``.

    Raises ValueError if its signature is not valid, or if openssl's output has another form.
    """
    command = ["openssl", "req", "-noout", "-verify", "-subject", "-text"]
    command += ["-nameopt", "RFC2253"]
    done = subprocess.run(command, input=pem, check=True, capture_output=True)
    text = done.stdout.decode(errors="replace")
    if "verify OK" not in done.stderr.decode() + text:
        raise ValueError("its signature is not valid")
    subject = re.search(r"^subject=(.*)$", text, re.MULTILINE)
    if not subject:
        raise ValueError("openssl shows no subject")
    parts = set(re.split(r"(?<!\\)[,+]", subject[1].strip()))
    found = re.findall(r"X509v3 Subject Alternative Name:.*\n\s*(.*)\n", text)
    if len(found) > 1:
        raise ValueError("more than one list of names")
    names = set(found[0].strip().split(", ")) if found else set()
    return parts, names


if __name__ == "__main__":
    sys.exit(main())
