"""Whether the backups are on a machine of the site, however its address is spelt."""

import pytest

from homelab.site import Backup, derived
from homelab.site.rules.backup import weaknesses
from tests.unit.documents.document_sites import lab

FORMS = (
    "sftp:{}:/a", "sftp:b@{}:a", "sftp://b@{}/a", "sftp://b@{}:2222//a", "s3:{}/a", "s3://{}/a",
    "s3:{}:8333/a", "s3:http://{}:8333/a", "s3:https://{}/a", "rest:http://{}:8000/", "rest:HTTPS://{}",
)  # fmt: skip
SITE = lab()
W1, CP1 = derived.machine(SITE, "w1"), derived.machine(SITE, "cp1")
PLANES = {one.name for one in derived.control_planes(SITE)}


def holders(**backup):
    site = SITE.replace(backup=Backup(**backup))
    return {one.name for one in site.machines if derived.repository_on(site, one)}


@pytest.mark.parametrize(
    ("host", "found"),
    [
        *((host, {"w1"}) for host in ("w1", "W1", "w1.", "w1.home.arpa", "W1.Fritz.Box.")),
        (W1.address, {"w1"}),
        (f"{W1.address}.", {"w1"}),
        ("0x" + bytes(map(int, W1.address.split("."))).hex(), {"w1"}),
        *((host, PLANES) for host in (SITE.api.vip, SITE.api.name, f"{SITE.api.name.upper()}.")),
        *((host, {one.name for one in SITE.machines}) for host in ("localhost", "127.0.0.1")),
        *((host, set()) for host in ("nas", "w10", "w1-nas.lan", "nas.w1", f"{W1.address}0")),
    ],
)
def test_every_spelling(host, found):
    for address in (form.format(host) for form in FORMS):
        assert holders(repository=address) == found, address
        assert holders(repository="b2:a", volumes=True, volumes_repository=address) == found


def test_a_user_a_bucket_and_a_cloud_are_no_machine():
    for address in ("sftp:w1@nas:/w1", "b2:w1:a", "gs:w1:/", "s3:nas/w1"):
        assert holders(repository=address) == set()
    named = W1.replace(name="s3")
    assert not derived.is_server(SITE, named, "s3:s3.amazonaws.com/a")
    assert derived.is_server(SITE, named, "s3:s3.home.arpa/a")


def test_a_first_address_and_an_alias_count():
    site = SITE.replace(backup=Backup(repository="s3:http://10.1.1.1/a"))
    assert derived.repository_on(site, W1.replace(first_address="10.1.1.1"))
    assert derived.repository_on(site, W1, ["10.1.1.1"])
    assert not derived.repository_on(site, W1, ["10.1.1.2"])


@pytest.mark.parametrize(
    ("host", "said"),
    [
        ("CP1.lan", "backup.repository is on cp1,"),
        ("w1.lan", "the volumes of w1 would be lost"),
        ("10.1.1.5", "is on a Service"),
    ],
)
def test_check_warns(host, said):
    network = SITE.network.replace(load_balancer_range="10.1.1.1-10.1.1.9")
    backup = Backup(repository=f"s3:http://{host}:8333/a", volumes=True)
    assert said in " ".join(weaknesses(SITE.replace(network=network, backup=backup)))


@pytest.mark.parametrize("field", ["repository", "volumes_repository"])
def test_check_warns_that_debian_13_has_no_azure(field):
    places = {"repository": "b2:azure:a", "volumes_repository": "b2:azure:b", field: "azure:a:/"}
    (said,) = weaknesses(SITE.replace(backup=Backup(volumes=True, **places)))
    assert said.startswith(f"backup.{field} is at Azure, which the restic of Debian 13")
