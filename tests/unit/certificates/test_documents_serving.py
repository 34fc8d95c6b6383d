"""Approving serving certificates: with real requests from openssl, valid and malicious ones."""

from __future__ import annotations

import base64
import importlib.util
import json
import subprocess
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from deploys.certificates.documents.serving import SCRIPT, TABLE, serving
from tests.unit.documents.document_sites import document, lab, shell, tool

SITE = lab()
LAYER = serving(SITE, SITE.machines[0])
NAMES = json.loads(document(LAYER, TABLE).text)


@pytest.fixture(scope="module")
def approver(tmp_path_factory: pytest.TempPathFactory) -> ModuleType:
    """The script as it is installed on a machine, imported from its file."""
    tool("openssl")
    path = tmp_path_factory.mktemp("script") / "approve.py"
    path.write_text(document(LAYER, SCRIPT).text)
    spec = importlib.util.spec_from_file_location("approve", path)
    assert spec
    assert spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def pem(
    subject: str = "/O=system:nodes/CN=system:node:cp1", names: str = "DNS:cp1,IP:192.168.0.11"
) -> bytes:
    command = ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
    command += ["-nodes", "-keyout", "/dev/null", "-subj", subject]
    if names:
        command += ["-addext", f"subjectAltName={names}"]
    return subprocess.run(command, check=True, capture_output=True).stdout


def csr(made: bytes | None = None, **changes: Any) -> dict[str, Any]:
    """A CertificateSigningRequest in the form of ``kubectl get csr -o json``."""
    spec = {
        "signerName": "kubernetes.io/kubelet-serving",
        "username": "system:node:cp1",
        "groups": ["system:nodes", "system:authenticated"],
        "usages": ["digital signature", "key encipherment", "server auth"],
        "request": base64.b64encode(pem() if made is None else made).decode(),
    }
    return {"metadata": {"name": "csr-1"}, "spec": spec | changes, "status": {}}


def test_a_request_for_the_nodes_own_names_is_approved(approver: ModuleType) -> None:
    assert approver.refusal(csr(), NAMES) is None
    assert approver.refusal(csr(pem(names="IP:192.168.0.11")), NAMES) is None
    assert approver.refusal(csr(usages=["digital signature", "server auth"]), NAMES) is None


@pytest.mark.parametrize(
    ("request_", "changes", "reason"),
    [
        (
            pem,
            {"names": "DNS:cp1,IP:192.168.0.12"},
            "IP Address:192.168.0.12: no name or address of cp1",
        ),
        (
            pem,
            {"names": "DNS:cp1,DNS:api.lab.internal"},
            "DNS:api.lab.internal: no name or address of cp1",
        ),
        (pem, {"names": "DNS:*.lab.internal"}, "no name or address of cp1"),
        (
            pem,
            {"names": "email:root@lab.internal"},
            "email:root@lab.internal: no name or address of cp1",
        ),
        (pem, {"names": "URI:spiffe://lab/cp1"}, "no name or address of cp1"),
        (pem, {"names": ""}, "no names or addresses"),
        (pem, {"subject": "/O=system:nodes/CN=system:node:cp2"}, "is not system:node:cp1's own"),
        (pem, {"subject": "/O=system:masters/CN=system:node:cp1"}, "is not"),
        (pem, {"subject": "/O=system:nodes/O=system:masters/CN=system:node:cp1"}, "is not"),
        (pem, {"subject": "/O=system:nodes/CN=system:node:cp1/CN=admin"}, "is not"),
        (pem, {"subject": "/CN=system:node:cp1"}, "is not"),
    ],
)
def test_a_request_for_other_names_is_not_approved(
    approver: ModuleType, request_: Any, changes: dict[str, str], reason: str
) -> None:
    assert reason in approver.refusal(csr(request_(**changes)), NAMES)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"username": "system:node:stranger"}, "no node of this site"),
        ({"username": "system:admin"}, "no node of this site"),
        ({"username": "cp1"}, "no node of this site"),
        ({"groups": ["system:authenticated"]}, "not in the group system:nodes"),
        ({"usages": ["digital signature", "client auth"]}, "usages"),
        ({"usages": ["digital signature", "server auth", "client auth"]}, "usages"),
        ({"usages": ["digital signature", "key encipherment"]}, "usages"),
        ({"request": base64.b64encode(b"garbage").decode()}, "unreadable request"),
        ({"request": "%%%"}, "unreadable request"),
    ],
)
def test_a_request_of_another_user_or_for_another_usage(
    approver: ModuleType, changes: dict[str, Any], reason: str
) -> None:
    assert reason in approver.refusal(csr(**changes), NAMES)


def test_a_request_with_a_wrong_signature_is_invalid(approver: ModuleType) -> None:
    body = pem().decode().splitlines()
    raw = bytearray(base64.b64decode("".join(body[1:-1])))
    raw[-1] ^= 1  # the last byte of the signature
    text = base64.encodebytes(bytes(raw)).decode()
    broken = f"{body[0]}\n{text}{body[-1]}\n".encode()
    assert "unreadable request" in approver.refusal(csr(broken), NAMES)


def test_only_pending_requests_of_this_signer_are_checked(approver: ModuleType) -> None:
    assert approver.is_pending(csr())
    assert not approver.is_pending(csr(signerName="kubernetes.io/kube-apiserver-client-kubelet"))
    for kind in ("Approved", "Denied", "Failed"):
        assert not approver.is_pending(csr() | {"status": {"conditions": [{"type": kind}]}})


def test_the_table_has_exactly_the_nodes() -> None:
    assert NAMES["w1"] == {"dns": ["w1"], "ip": ["192.168.0.21"]}
    assert set(NAMES) == {"cp1", "cp2", "cp3", "w1"}
    assert not any(SITE.api.vip in names["ip"] for names in NAMES.values())


def run_script(
    folder: Path, requests: list[dict[str, Any]], refused: int = 0
) -> tuple[str, list[str]]:
    """Runs the whole script with a fake kubectl, which answers from a file and records its calls.

    The first ``refused`` calls fail, as with an API server that has just started.
    """
    (folder / "csrs").write_text(json.dumps({"items": requests}))
    (folder / "table").write_text(json.dumps(NAMES))
    kubectl = folder / "kubectl"
    kubectl.write_text(
        f"#!/bin/sh\nno=$(cat {folder}/no 2>/dev/null || echo 0)\n"
        f"[ $no -ge {refused} ] || {{ echo $((no + 1)) > {folder}/no; exit 1; }}\n"
        f'case "$*" in\n*"get csr"*) cat {folder}/csrs ;;\n'
        f'*) echo "$*" >> {folder}/calls ;;\nesac\n'
    )
    kubectl.chmod(0o755)
    script = folder / "script"
    text = document(LAYER, SCRIPT).text.replace(TABLE, f"{folder}/table")
    assert "90.0, 10.0" in text
    text = text.replace("90.0, 10.0", "90.0, 0.1")
    script.write_text(text.replace("/usr/local/bin/kubectl", str(kubectl)))
    script.chmod(0o755)
    said = shell(str(script))
    calls = folder / "calls"
    return said, calls.read_text().splitlines() if calls.exists() else []


def test_the_script_approves_only_the_valid_request(tmp_path: Path) -> None:
    thief = csr(pem(names="DNS:api.lab.internal")) | {"metadata": {"name": "csr-2"}}
    said, calls = run_script(tmp_path, [csr(), thief, csr() | {"metadata": {"name": "--force"}}])
    assert [line.partition("certificate ")[2] for line in calls] == ["approve -- csr-1 --force"]
    assert "csr-1: approved for system:node:cp1" in said
    assert "csr-2: not approved: DNS:api.lab.internal: no name or address of cp1" in said


def test_a_failed_call_to_the_api_is_retried(tmp_path: Path) -> None:
    """Otherwise the service would stay failed until the next run of its timer."""
    said, calls = run_script(tmp_path, [csr()], refused=3)
    assert len(calls) == 1
    assert "csr-1: approved" in said
