"""The starter's cloudflared/, external-dns/ and tailscale/ on a real API server, with Envoy
Gateway's controller, external-dns and Knot. Envoy, cloudflared and Tailscale do not run."""

import json
import re
import shutil
from pathlib import Path

import pytest
import yaml

from homelab.artefacts import starter
from homelab_tools.lab.recipes import golang
from homelab_tools.lab.recipes.parts import ENVOY_GATEWAY, image_version
from tests.built.programs import lend
from tests.built.test_graphs_and_load import APPLY, get
from tests.built.test_starter import build
from tests.built.test_starter_domain import edit
from tests.built.test_starter_rules import PORTS, control_plane, made
from tests.e2e.support import given
from tests.tunnels.dns import FOREIGN, Zone
from tests.unit.docs_pages import REPO, fences
from tests.unit.operations.sandbox import Sandbox, wait_until

PAGE = REPO / "docs/applications/tunnels.md"
GATEWAYS = "envoy-gateway-system"
PATIENCE_S = 400
PROGRAM = "bin/external-dns"
NEEDS = given.Needs(
    folders=("tailscale",), files=((PROGRAM, "the program in the image of platform/external-dns"),)
)
CONTROLLER = f"""set -e
envoy-gateway certgen --disable-topology-injector
mkdir -p /certs
for file in ca.crt tls.crt tls.key; do
    kubectl -n {GATEWAYS} get secret envoy-gateway \\
        -o go-template="{{{{index .data \\"$file\\" | base64decode}}}}" >/certs/$file
done
envoy-gateway server >/run/gateway.log 2>&1 &
"""


@pytest.fixture(scope="module")
def top(request, tmp_path_factory):
    given.require_marked(request.session.items, NEEDS)
    return NEEDS.copy_starter(tmp_path_factory.mktemp("git") / "rack")


def sync(plane, folder, leave_out=()):
    """As Argo CD does it. A pod that its namespace would refuse is a warning, and so an error."""
    spec = yaml.safe_load((folder / "application.yaml").read_text())["spec"]
    name = spec["destination"]["namespace"]
    if "CreateNamespace=true" in spec["syncPolicy"]["syncOptions"]:
        labels = spec["syncPolicy"].get("managedNamespaceMetadata", {})
        plane.does(APPLY, made("Namespace", metadata={"name": name, **labels}))
    objects = [one for one in build(folder) if not one["apiVersion"].startswith(leave_out)]
    plane.does(f"{APPLY} -n {name}" if folder.name == "example" else APPLY,
               "\n".join(map(json.dumps, objects)))  # fmt: skip


@pytest.fixture(scope="module")
def plane(top, tmp_path_factory):
    source = Path(golang.describe(ENVOY_GATEWAY, image_version("gateway"))["Dir"])
    files = sorted((source / "charts/gateway-helm/charts/crds/crds").rglob("*.yaml"))
    with Sandbox(tmp_path_factory.mktemp("tunnels")) as sandbox:
        plane = control_plane(sandbox)
        plane.does("kubectl create -f -", "\n---\n".join(file.read_text() for file in files))
        plane.does("kubectl wait --for=condition=Established crd --all --timeout=300s")
        sync(plane, top / "gateway", leave_out="cert-manager.io")
        for name in ("example", *starter.TUNNELS):
            sync(plane, top / name)
        examples = [one.text for one in fences(PAGE) if one.info == "yaml"]
        plane.does(f"{APPLY} -n example", "---\n".join(examples))
        yield plane


@pytest.fixture(scope="module")
def tunnel(plane):
    """The Service and the pods' template that Envoy Gateway makes for the gateway `tunnel`."""
    lend(plane, "envoy-gateway")
    plane.does(CONTROLLER)
    asked = f"sleep 3; kubectl -n {GATEWAYS} get service tunnel"
    wait_until(lambda: plane.sh(asked).code == 0, "the gateway's Service", PATIENCE_S)
    service = get(plane, f"-n {GATEWAYS} service tunnel")["spec"]
    selector = ",".join(map("=".join, service["selector"].items()))
    (deployment,) = get(plane, f"-n {GATEWAYS} deployments -l {selector}")["items"]
    return service, deployment["spec"]["template"]


def pod(plane, namespace):
    (deployment,) = get(plane, f"-n {namespace} deployments")["items"]
    return deployment["spec"]["template"]["spec"]


def test_cloudflared_reaches_its_gateway_which_has_no_address_in_the_lan(plane, top, tunnel):
    service, envoy = tunnel
    (port,) = service["ports"]
    assert (service["type"], "nodePort" in port) == ("ClusterIP", False)
    rules = yaml.safe_load((top / "cloudflared/config.yaml").read_text())["ingress"]
    assert rules == [{"service": f"http://tunnel.{GATEWAYS}.svc:{port['port']}"}]

    out = get(plane, "-n cloudflared networkpolicy cloudflared")["spec"]["egress"][0]
    into = get(plane, f"-n {GATEWAYS} networkpolicy tunnel")["spec"]
    for selector in (out["to"][0]["podSelector"], into["podSelector"]):
        assert selector["matchLabels"].items() <= envoy["metadata"]["labels"].items()
    metrics = int(envoy["metadata"]["annotations"]["prometheus.io/port"])
    allowed = [rule["ports"][0]["port"] for rule in (out, *into["ingress"])]
    assert allowed == [port["targetPort"], port["targetPort"], metrics]


@pytest.mark.usefixtures("tunnel")
def test_only_the_marked_route_is_behind_the_tunnel(plane):
    def accepted(kinds):
        plane.does("sleep 2")
        return {
            (one["metadata"]["name"], (each.get("parentRef") or each["ancestorRef"])["name"])
            for one in get(plane, f"-A {kinds}")["items"]
            for key in ("parents", "ancestors")
            for each in one.get("status", {}).get(key, ())
            if ("Accepted", "True") in {(c["type"], c["status"]) for c in each["conditions"]}
        }

    wait_until(lambda: ("public", "tunnel") in accepted("httproutes"), "the route", PATIENCE_S)
    assert [route for route, gateway in accepted("httproutes") if gateway == "tunnel"] == ["public"]
    for kind in ("clienttrafficpolicies", "backendtrafficpolicies"):
        wait_until(lambda kind=kind: ("tunnel", "tunnel") in accepted(kind), kind, PATIENCE_S)


def external_dns(plane, top, tmp_path, provider):
    """Its container, after the owner has chosen the provider."""
    folder = shutil.copytree(top / "external-dns", tmp_path / "external-dns")
    edit(folder / "kustomization.yaml", "  - {path: cloudflare", "  #- {path: cloudflare")
    edit(folder / "kustomization.yaml", f"#- {{path: {provider}", f"- {{path: {provider}")
    sync(plane, folder)
    (container,) = pod(plane, "external-dns")["containers"]
    return container


@pytest.mark.parametrize(("provider", "gateway"), [("rfc2136", "home"), ("cloudflare", "tunnel")])
def test_external_dns_may_read_only_routes_and_selects_the_marked_one(
    plane, top, tmp_path, provider, gateway
):
    container = external_dns(plane, top, tmp_path, provider)
    flags = dict(one.partition("=")[::2] for one in container["args"])
    assert flags["--provider"] == provider
    assert flags["--gateway-name"] == gateway
    zone = get(
        plane, f"-n external-dns configmap {container['envFrom'][0]['configMapRef']['name']}"
    )
    assert {*re.findall(r"\$\((\w+)\)", " ".join(container["args"]))} == {*zone["data"]}

    kubectl = "kubectl --as=system:serviceaccount:external-dns:external-dns get"
    plane.does(
        f"{kubectl} namespaces && {kubectl} -n {flags['--gateway-namespace']} gateway {gateway}"
    )
    marked = plane.does(f"{kubectl} httproutes -A -o name -l {flags['--label-filter']}")
    assert marked.split() == ["httproute.gateway.networking.k8s.io/public"]
    for kind in ("services", "secrets"):
        assert "Forbidden" in plane.sh(f"{kubectl} {kind} -A").err


@pytest.mark.usefixtures("tunnel")
def test_external_dns_publishes_a_marked_route_and_removes_only_its_own(plane, top, tmp_path):
    def assign(address):  # as Cilium does
        status = json.dumps({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}})
        of_home = "-l gateway.envoyproxy.io/owning-gateway-name=home"
        service = f"$(kubectl -n {GATEWAYS} get services {of_home} -o name)"
        plane.does(f"kubectl -n {GATEWAYS} patch {service} --subresource=status -p '{status}'")

    def route(name, *names, **labels):
        parents = [{"name": "home", "namespace": GATEWAYS}]
        metadata = {"name": name, "namespace": "example", "labels": labels}
        return made("HTTPRoute", "gateway.networking.k8s.io/v1", metadata,
                    parentRefs=parents, hostnames=names)  # fmt: skip

    domain = '[{"op": "add", "path": "/spec/listeners/1/hostname", "value": "*.example.org"}]'
    plane.does(f"""set -e; cd /tmp
        kubectl -n {GATEWAYS} patch gateway home --type=json -p '{domain}'
        openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=home -config /dev/null -keyout k -out c
        kubectl -n {GATEWAYS} create secret tls home --cert=c --key=k""")
    assign("192.168.0.200")
    names = ("wiki.example.org", "*.wiki.example.org")
    plane.does(APPLY, route("marked", *names, *FOREIGN, **{"homelab/external-dns": "true"}))
    plane.does(APPLY, route("unmarked", "private.example.org"))
    zone = Zone(plane, tmp_path / "knot")
    before = zone.records()
    zone.start(NEEDS.require().folder / PROGRAM, external_dns(plane, top, tmp_path, "rfc2136"))

    zone.wait_for(FOREIGN | dict.fromkeys(names, "192.168.0.200"))
    assign("192.168.0.201")
    zone.wait_for(FOREIGN | dict.fromkeys(names, "192.168.0.201"))
    plane.does("kubectl -n example label httproute marked homelab/external-dns-")
    zone.wait_for(FOREIGN)
    assert zone.records() == before


def test_each_program_reads_the_secret_that_the_manual_names(plane):
    rows = re.findall(r"^\| `([\w-]+)` \| `\1/([\w-]+)` \| (.*) \|$", PAGE.read_text(), re.M)
    assert tuple(row[0] for row in rows) == starter.TUNNELS
    for namespace, secret, keys in rows:
        text = json.dumps(pod(plane, namespace))
        assert re.findall(r'(?:"secretName": |"secretKeyRef": {[^}]*"name": )"(.*?)"', text) == [
            secret
        ]
        for key in re.findall("`(.*?)`", keys):
            assert re.search(rf'(/|"key": "){key}"', text), key
        assert get(plane, f"-n {namespace} secrets")["items"] == []  # none replaces the owner's


def test_tailscale_has_the_version_of_its_manifests_and_publishes_nothing_by_default(plane):
    (url,) = starter.URL.findall((starter.FOLDER / "tailscale/kustomization.yaml").read_text())
    (container,) = pod(plane, "tailscale")["containers"]
    env = {one["name"]: one.get("value") for one in container["env"]}
    tags = {one.partition(":v")[2] for one in (container["image"], env["PROXY_IMAGE"])}
    assert tags == {starter.version(url)}
    assert (env["APISERVER_PROXY"], env.get("OPERATOR_DEFAULT_LOAD_BALANCER")) == ("false", None)
    (ingress,), (kind,) = (get(plane, f"-A {one}")["items"] for one in ("ingress", "ingressclass"))
    assert ingress["spec"]["ingressClassName"] == kind["metadata"]["name"]
    assert not kind["metadata"].get("annotations")  # it is not the default class


def test_a_friend_can_neither_join_nor_reach_the_tailnet(plane):
    friends = next(yaml.safe_load_all((starter.FOLDER / "login/friends.yaml").read_text()))
    plane.does(APPLY, json.dumps(friends))
    marks = ({"tailscale.com/expose": "true"}, {"tailscale.com/tailnet-ip": "100.64.0.1"})
    services = [made("Service", metadata={"annotations": one}, ports=PORTS) for one in marks]
    services += [made("Service", type="LoadBalancer", loadBalancerClass="tailscale", ports=PORTS)]
    create, refusal = "kubectl create --dry-run=server -f - -n", "stays out of the tailnet"
    wait_until(lambda: plane.sh(f"sleep 1; {create} friends", services[0]).code, "the policy", 100)
    for service in services:
        assert refusal in plane.sh(f"{create} friends", service).err
        plane.does(f"{create} example", service)
    plane.does("kubectl create -f - -n friends", made("Service", ports=PORTS))
    annotate = "kubectl -n friends annotate service one"
    plane.does(f"{annotate} example.org/note=any")
    assert refusal in plane.sh(f"{annotate} tailscale.com/expose=true").err
