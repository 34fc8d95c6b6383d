"""Each kind of secret is hidden, and what a reader needs stays."""

import json
from pathlib import Path

import pytest

from homelab_tools.logs import known
from homelab_tools.logs.redact import Redactor
from homelab_tools.screens.files import HIDDEN
from tests.unit.logs import planted

PLANTED = [*planted.planted()]


@pytest.fixture
def redactor(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("SWITCH_PASSWORD", planted.KNOWN["the switch's password"])
    planted.write_files(tmp_path)
    values, unread = known.secrets(planted.site())
    assert unread == []
    return Redactor(values, "api.home.arpa")


@pytest.mark.parametrize(("kind", "text", "secret"), PLANTED, ids=[one[0] for one in PLANTED])
def test_a_secret_is_hidden(redactor, kind, text, secret):
    assert secret in text
    assert secret not in redactor.text(text)
    (inside,) = json.loads(redactor.json(json.dumps({"diff": [text]})))["diff"]
    assert secret not in inside


@pytest.mark.parametrize(
    "by",
    [
        'admission webhook "a.home" denied the request',
        "ValidatingAdmissionPolicy 'a' with binding 'a' denied request",
    ],
)
def test_a_refusal_that_the_fencing_service_has_logged_quotes_no_pod(redactor, by):
    line = f"w1 has the taint, but 1 pods are left: DELETE /api/v1/namespaces/a/pods/b: {by}: "
    assert redactor.text(f"{line}it runs mysql -ptulip") == line + HIDDEN


@pytest.mark.parametrize(
    "line",
    [
        'E1231 02:03:04.5 812 kubelet.go:3117] "Node not ready" reason="NetworkPluginNotReady"',
        'Get "https://api.home.arpa:8443/api/v1/nodes/n1": dial tcp 192.168.10.10:8443: refused',
        '{"level":"warn","msg":"lost leader","remote-peer-urls":["https://192.168.10.12:2380"]}',
        "/var/lib/kubelet/pods/0b7c1a52-33de-4c7e-9f0a-5d2f6c8e1b44/volumes is plumbed",
        "MountVolume.SetUp failed: NodeHasInsufficientMemory, ValidatingAdmissionPolicyBinding",
        f"pulling quay.io/cilium/cilium@sha256:{planted.noise('image').hex()}",
        "failed to fetch anonymous token: x509: certificate signed by unknown authority",
        "failed to fetch token: connection refused",
        'err="[invalid bearer token, service account token has expired]"',
        "default via 192.168.10.1 dev bond0\tproto static, 홈",
    ],
)
def test_an_ordinary_line_stays(redactor, line):
    assert redactor.text(line) == line


def test_a_container_can_be_followed_through_the_logs(redactor):
    one, other = planted.noise("one").hex(), planted.noise("other").hex()
    assert redactor.text(f"{one} {other}") == "(hidden 1) (hidden 2)"
    assert redactor.text(f"cri-containerd-{other}.scope") == "cri-containerd-(hidden 2).scope"


def test_a_log_can_not_control_the_terminal(redactor):
    assert redactor.text("\x1b[2Ja\r") == r"\x1b[2Ja\x0d"


def test_the_password_password_does_not_uncover_another_one():
    hidden = Redactor(["password"], "api").text("tried password\npassword=other")
    assert "other" not in hidden
    assert hidden.startswith("tried (hidden)")


def test_a_broken_file_is_still_used_and_an_unreadable_one_is_named(redactor):
    Path(".homelab/rack/restic.env").write_text("no assignment\nRESTIC_PASSWORD='plum'\n")
    Path("plug").unlink()
    values, unread = known.secrets(planted.site())
    assert "plum" in values
    assert unread == ["plug: No such file or directory"]
