"""Docker Hub as its own mirror, which is how all nodes get a login for it."""

import tomllib

import pytest

from deploys.mirrors.documents import logins
from homelab.site import Mirror
from tests.unit.documents.document_sites import lab


@pytest.mark.parametrize("place", ["docker.io", "docker.io/v2/", "registry-1.docker.io"])
def test_containerd_gets_the_registry_and_not_the_web_site(place):
    hub = Mirror(url=f"https://{place}", registries=("docker.io",), login_file="login")
    site = lab(kubernetes=lab().kubernetes.replace(mirrors=(hub,)))
    (file,) = logins(site, {"login": "eDp5"}).documents
    assert [*tomllib.loads(file.text)["host"]] == ["https://registry-1.docker.io/v2"]
