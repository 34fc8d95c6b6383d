"""Chapter 13: a friend logs in by Keycloak, and may do what the role says, and no more."""

from __future__ import annotations

import base64
import json
import shlex
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from homelab.site import derived
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.recipes import golang
from homelab_tools.lab.recipes.parts import KUBELOGIN
from tests.e2e.support.platform import SYNCED_S, Platform, install
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.rig import OUTSIDE, Rig, in_network
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

ISSUER = "https://login.home.internal/realms/home"
PASSWORD = "speak, friend"
ANN = {
    "username": "ann",
    "enabled": True,
    "email": "ann@home.internal",
    "firstName": "Ann",
    "lastName": "Friend",
    "groups": ["/friends"],
    "credentials": [{"type": "password", "value": PASSWORD}],
}
# On the friend's computer, which is a control plane here: it can resolve the names.
FOLDER, CACHE = "/root/friend", "/root/.kube/cache/oidc-login"
ASK = f"PATH=$PATH:{FOLDER} kubectl --kubeconfig={FOLDER}/config"
LOG_IN = f"""\
cd {FOLDER}
pkill kubectl-oidc_lo || :  # of an attempt that failed; procfs has 15 characters of a name
rm -rf {CACHE} said
{ASK} auth whoami -o json >who 2>said &
until grep -qs http://localhost:8000 said; do
  sleep 0.2
  kill -0 $! || {{ cat said >&2; exit 1; }}
done
export PASSWORD={shlex.quote(PASSWORD)}
python3 browser.py http://localhost:8000 home.crt ann >page || {{ kill $!; exit 1; }}
wait $! || {{ cat said >&2; exit 1; }}
cat who
"""


@pytest.fixture(scope="module")
def friend(rig: Rig, platform: Platform) -> Iterator[str]:
    """The machine from which the friend logs in."""
    install(platform)
    with platform.application("cloudnative-pg", "login"):
        get = "-n envoy-gateway-system get secret authority"
        get += " -o jsonpath={.data.ca\\\\.crt} | base64 -d"
        authority = rig.folder / "home.crt"
        authority.write_text(platform.kubectl(get))
        get = "-n envoy-gateway-system get service gateway"
        address = platform.kubectl(f"{get} -o jsonpath={{.status.loadBalancer.ingress[0].ip}}")
        login = (
            f", login=Login(issuer={ISSUER!r}, address={address!r}, "
            f"authority=open({str(authority)!r}).read())"
        )
        inventory = platform.changed("login", login)
        done = deploy(rig, "login", inventory=inventory)
        assert done.returncode == 0, done.output[-3000:]
        again = deploy(rig, "login-again", "--json", inventory=inventory)
        assert again.returncode == 0, again.output[-3000:]
        assert not changes(again).made

        machine = rig.control_planes[0]
        with in_network(OUTSIDE):
            kubelogin = golang.built(KUBELOGIN, KUBELOGIN.version) / "kubelogin"
        folder = Path(f"/proc/{rig.lab.pid(machine)}/root{FOLDER}")
        folder.mkdir()
        shutil.copy(kubelogin, folder / "kubectl-oidc_login")
        shutil.copy(REPO / derived.out_folder(rig.site) / "friends.conf", folder / "config")
        shutil.copy(authority, folder)
        shutil.copy(REPO / "tests/e2e/support/browser.py", folder)
        yield machine
        rig.root(machine, f"rm -r {FOLDER} {CACHE}")


def can_log_in(rig: Rig, friend: str) -> Condition:
    def unmet() -> str:
        who = json.loads(rig.root(friend, LOG_IN))["status"]["userInfo"]
        is_ann = who["username"] == "login:ann" and "login:friends" in who["groups"]
        return "" if is_ann else str(who)

    return Condition("the login", unmet)


def test_a_friend_logs_in_and_may_do_what_the_role_says(
    rig: Rig, platform: Platform, friend: str
) -> None:
    new = base64.b64encode(
        json.dumps({"ifResourceExists": "SKIP", "users": [ANN]}).encode()
    ).decode()
    kcadm = "/opt/keycloak/bin/kcadm.sh"
    server = "--server http://localhost:8080 --realm master"
    log_in = f"export HOME=/tmp; {kcadm} config credentials {server} --user admin"
    create = f"echo {new} | base64 -d | {kcadm} create partialImport -r home -f -"
    script = f'{log_in} --password "$KC_DB_PASSWORD" && {create}'
    platform.kubectl(f"-n login exec keycloak-0 -- sh -c {shlex.quote(script)}", timeout=120)

    wait_for([can_log_in(rig, friend)], SYNCED_S)

    def may(words: str) -> str:
        return rig.root(friend, f"{ASK} auth can-i {words} 2>/dev/null || :").strip()

    assert may("create deployments -n friends") == "yes"
    assert may("create rolebindings -n friends") == "no"
    assert may("create deployments -n default") == "no"
    assert may("get nodes") == "no"


def test_the_gateway_leads_to_the_login_alone(rig: Rig, friend: str) -> None:
    def status(path: str) -> str:
        curl = f"curl -s --path-as-is -m20 --cacert {FOLDER}/home.crt -o /dev/null"
        return rig.root(friend, f"{curl} -w '%{{http_code}}' 'https://login.home.internal{path}'")

    assert status("/realms/home").strip() == "200"
    for path in ("/admin/master/console/", "/realms/master", "/realms/home/../master"):
        assert status(path).strip() == "404", path


def test_a_friends_pod_reaches_its_own_service_and_no_other(
    rig: Rig, platform: Platform, friend: str
) -> None:
    ask = f"{ASK} -n friends"
    web = f"web --image={platform.busybox} --port=80 --expose -- httpd -f -p 80 -h /etc"
    rig.root(friend, f"{ask} run {web}")
    rig.root(friend, f"{ask} run client --image={platform.busybox} -- sleep 9999")
    platform.kubectl(f"run client --image={platform.busybox} -- sleep 9999")
    mine, keycloak = (
        platform.kubectl(f"get service {name} -o jsonpath={{.spec.clusterIP}}").strip()
        for name in ("web -n friends", "keycloak -n login")
    )
    get, other = "exec client -- timeout 5 wget -qO-", f"http://{keycloak}/realms/home"
    named = platform.prints("-n friends exec client -- nslookup web || :", mine)
    own = platform.prints(f"-n friends {get} http://{mine}/hostname", "web")
    wait_for([named, own, platform.prints(f"{get} {other}", "public_key")], SYNCED_S)
    assert "public_key" not in platform.kubectl(f"-n friends {get} {other} || :")
    rig.root(friend, f"{ask} delete pod/web pod/client service/web --now")
    platform.kubectl("delete pod client --now")


def test_drift_is_clean(platform: Platform, friend: str) -> None:
    assert platform.drift_findings("login") == set()


def sql(platform: Platform, text: str) -> str:
    get = "-n login get clusters.postgresql.cnpg.io database -o jsonpath={.status.currentPrimary}"
    psql = f"-c postgres -- psql -At -d keycloak -c {shlex.quote(text)}"
    return f"-n login exec {platform.kubectl(get).strip()} {psql}"


def test_without_the_login_server_the_administrator_can_work(platform: Platform) -> None:
    """At its next start, Keycloak limits guesses also in realms that did not."""
    limit = "name = 'bruteForceProtected' AND value = 'true'"
    switch_off = sql(platform, f"UPDATE realm_attribute SET value = 'false' WHERE {limit}")
    assert platform.kubectl(switch_off).strip() == "UPDATE 2"
    platform.kubectl("-n login delete pods -l app=keycloak --wait=false")
    assert "Ready" in platform.kubectl("get nodes")
    count = sql(platform, f"SELECT count(*) FROM realm_attribute WHERE {limit}")
    wait_for([platform.prints(count, "2")], SYNCED_S)


def test_friends_can_log_in_again_after_a_machine_died(
    rig: Rig, platform: Platform, friend: str
) -> None:
    """The machine with the database's primary. Half of all other pods were there, too."""
    ready = "-n login get statefulset keycloak -o jsonpath={.status.readyReplicas}"
    wait_for([platform.prints(ready, "2")], SYNCED_S)
    get = "-n login get clusters.postgresql.cnpg.io database -o jsonpath={.status.currentPrimary}"
    get = f"-n login get pod {platform.kubectl(get).strip()} -o jsonpath={{.spec.nodeName}}"
    dead = platform.kubectl(get).strip()
    wait_for([can_log_in(rig, friend)], SYNCED_S)
    rig.lab.kill(dead)
    try:
        time.sleep(5)  # until the database's connections have noticed it
        seconds = 5 + wait_for([can_log_in(rig, friend)], SYNCED_S)
        print(f"friends could log in {seconds:.0f} s after {dead} had died")
    finally:
        rig.lab.start(dead)
    print(f"all applications were healthy {platform.wait_until_synced():.0f} s after it was back")
