"""Which pods leave their Services."""

import pytest

from deploys.failover.programs import endpoints


def pod(**spec):
    conditions = [{"type": "Initialized", "status": "True"}, {"type": "Ready", "status": "True"}]
    about = {"name": "a", "namespace": "home", "uid": "a", "resourceVersion": "7"}
    return {
        "metadata": about | {"labels": {"app": "web", "role": "primary"}},
        "spec": spec,
        "status": {"conditions": conditions},
    }


def service(name="web", namespace="home", **spec):
    about = {"name": name, "namespace": namespace}
    return {"metadata": about, "spec": {"selector": {"app": "web"}} | spec}


def endpoint(uid, node, **conditions):
    return {"conditions": conditions, "nodeName": node, "targetRef": {"uid": uid}}


OWN, OTHER = endpoint("a", "w1", ready=True), endpoint("b", "w2", ready=True)


def listing(*listed, name="web", family="IPv4", ports=("http",), by=endpoints.CONTROLLER):
    labels = {endpoints.SERVICE: name, endpoints.MANAGER: by}
    return {
        "metadata": {"name": name, "namespace": "home", "labels": labels, "resourceVersion": "9"},
        "addressType": family,
        "ports": [{"name": port} for port in ports] or None,
        "endpoints": [*listed] or None,
    }


def leaves(one=None, services=None, slices=None, silent=("w1",)):
    slices = slices or [listing(OWN, OTHER)]
    return bool(endpoints.plan([one or pod()], services or [service()], slices, silent))


@pytest.mark.parametrize(
    "slices",
    [
        [listing(OWN, OTHER)],
        [listing(OWN), listing(OTHER), listing()],
        [listing(OWN, OTHER, ports=())],
        [listing(OWN, endpoint("b", "w2"))],  # no condition means ready
        [listing(endpoint("a", "w1", ready=False), OTHER)],  # another service was killed here
    ],
)
def test_a_pod_leaves_if_another_node_serves(slices):
    assert leaves(slices=slices)


@pytest.mark.parametrize(
    "slices",
    [
        [listing(OWN)],
        [listing(OWN, endpoint("b", "w1", ready=True))],
        [listing(OWN, endpoint("b", "w2", ready=False, serving=True, terminating=True))],
        [listing(OWN, ports=("http", "admin")), listing(OTHER)],
        [listing(OWN, OTHER), listing(OWN, family="IPv6")],
        [listing(OWN), listing(OTHER, by="a-mesh")],
        [listing(OWN), listing(OTHER, name="another")],
        [listing()],
    ],
)
def test_the_last_ready_endpoint_stays(slices):
    assert not leaves(slices=slices)


def test_an_endpoint_on_another_silent_node_replaces_nothing():
    assert not leaves(silent=("w1", "w2"))


def test_a_pod_that_one_service_needs_stays_in_all():
    services = [service(), service("primary", selector={"role": "primary"})]
    assert not leaves(services=services, slices=[listing(OWN, OTHER), listing(OWN, name="primary")])


@pytest.mark.parametrize(
    "spec",
    [
        {"volumes": [{"name": "a", "emptyDir": {}}, {"name": "b", "persistentVolumeClaim": {}}]},
        {"volumes": [{"name": "a", "ephemeral": {}}]},
        {"priorityClassName": "system-node-critical"},
    ],
)
def test_databases_and_agents_stay(spec):
    assert not leaves(pod(**spec))


@pytest.mark.parametrize(
    ("owner", "source", "is_agent"),
    [
        ("DaemonSet", "hostPath", True),
        ("DaemonSet", "secret", False),
        ("ReplicaSet", "hostPath", False),
    ],
)
def test_a_daemon_with_a_folder_of_the_node_is_an_agent(owner, source, is_agent):
    one = pod(volumes=[{"name": "a", source: {}}])
    one["metadata"]["ownerReferences"] = [{"kind": owner}]
    assert leaves(one) != is_agent


def test_a_pod_keeps_its_own_name_in_dns():
    assert not leaves(pod(subdomain="web"), [service(clusterIP="None")])
    assert leaves(pod(), [service(clusterIP="None")])
    assert leaves(pod(subdomain="web"), [service(clusterIP="10.96.0.7")])


@pytest.mark.parametrize(
    "one",
    [
        service(selector=None),
        service(selector={"app": "web", "role": "replica"}),
        service(namespace="other"),
        service(type="ExternalName"),
        service(publishNotReadyAddresses=True),
        service(internalTrafficPolicy="Local"),
    ],
)
def test_a_pod_stays_if_no_service_gains_by_it(one):
    assert not leaves(services=[one])


def test_a_service_that_ignores_readiness_is_not_patched():
    services = [service(), service("peers", publishNotReadyAddresses=True)]
    slices = [listing(OWN, OTHER), listing(OWN, name="peers")]
    (removal,) = endpoints.plan([pod()], services, slices, ["w1"])
    assert removal.slices == slices[:1]


def test_the_patches_change_only_readiness_and_fail_after_another_write():
    after = listing(endpoint("a", "w1", ready=False, serving=False), OTHER)
    assert endpoints.slice_patch(listing(OWN, OTHER), {"a"}) == {
        "metadata": {"resourceVersion": "9"},
        "endpoints": after["endpoints"],
    }
    assert endpoints.slice_patch(after, {"a"}) is None
    patch = endpoints.pod_patch(pod(), "2020-01-01T00:00:00Z")
    first, ready = patch["status"]["conditions"]
    assert (patch["metadata"], first["status"]) == ({"resourceVersion": "7"}, "True")
    assert (ready["status"], ready["reason"]) == ("False", endpoints.REASON)
    assert not leaves(pod() | {"status": patch["status"]})
