"""A download from a server whose certificate can't be verified names the workstation's fault."""

import ssl
import subprocess

import pytest

from homelab.artefacts import fetch
from homelab.artefacts.errors import ArtefactError
from tests.power_switches import Plug

NEW = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout key -out"


@pytest.mark.parametrize(
    ("file", "said"), [("missing", "unset SSL_CERT_FILE SSL_CERT_DIR"), ("other", "CA of its own")]
)
def test_the_advice_is_not_to_try_again(file, said, tmp_path, monkeypatch):
    script = f"{NEW} other && {NEW} own && cat key own >pem"
    subprocess.run(script, shell=True, check=True, cwd=tmp_path, capture_output=True)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / file))
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path / "missing"))
    tries = []
    with Plug("shelly2", pem=tmp_path / "pem") as server:  # any server with TLS will do
        url = f"https://127.0.0.1:{server.port}/"
        with pytest.raises(ArtefactError) as raised:
            fetch.retry("it", lambda: tries.append(1) or fetch.open_url(url), pauses=(0,))
    assert said in str(raised.value)
    assert (len(tries), fetch.FIX in str(raised.value)) == (1, False)


def test_an_expired_certificate_may_be_the_clocks_fault():
    def attempt():
        error = ssl.SSLCertVerificationError("certificate has expired")
        error.verify_code = fetch.EXPIRED
        raise error

    with pytest.raises(ArtefactError, match="clock"):
        fetch.retry("it", attempt)
