"""Take the pods of a silent node out of their Services."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from datetime import UTC, datetime

from ...fencing.programs import say, taint
from ...fencing.programs.api import ANSWER_S, CONFLICT, NOT_FOUND, Api, ApiError
from . import endpoints
from .endpoints import Object, Removal

CORE, DISCOVERY = "/api/v1", "/apis/discovery.k8s.io/v1"
# The API server drops a write that it could not finish in this time, as when its machine froze:
# https://github.com/kubernetes/apiserver/blob/v0.36.0/pkg/endpoints/filters/request_deadline.go
DEADLINE = f"?timeout={ANSWER_S}s"
ATTEMPTS = 3  # of a write that got no answer, or met an overloaded API server


class TakeOut:
    """The work for one silence of one node. Each pod is taken out once, so that none flaps.

    The EndpointSlices come first, because their controller may have died with the node. The pods
    follow, so that the controller agrees. If this process dies between, the controller undoes it.
    """

    def __init__(self, name: str, address: str) -> None:
        self.name, self._address = name, address
        self._tried: set[str] = set()  # the UIDs of pods
        self._failures: Counter[str] = Counter()
        self._postponed: set[str] = set()  # until the other pods are out

    def run(self, api: Api, silent: Collection[str], confirm: Callable[[], None]) -> bool:
        """Return False if a write is to be repeated, so that a further call must follow at once.

        ``confirm`` runs before each write, and raises Failure if the reason for it may be gone.
        """
        removals = self._plan(api, silent)
        changed: set[str] = set()

        def write(path: str, patch: Object, concerned: Sequence[Removal]) -> bool:
            confirm()
            uids = {one.uid for one in concerned}
            try:
                api.request("PATCH", path + DEADLINE, patch)
            except ApiError as error:
                if error.status in (CONFLICT, NOT_FOUND):
                    changed.update(uids)
                else:  # an admission policy, or a webhook on that node, must not stop the others
                    self._tried |= uids
                    self._failures.update(uids)
                    if error.status in (0, 429) or error.status >= 500:
                        self._postponed |= {uid for uid in uids if self._failures[uid] < ATTEMPTS}
                    answer = error.status or "no answer"  # a webhook's message may quote the pod
                    say(f"some pods of {self.name} may stay in service: PATCH {path}: {answer}")
                return False
            return True

        for path, one in {
            _slice_path(s): s for removal in removals for s in removal.slices
        }.items():
            listed = [removal for removal in removals if one in removal.slices]
            if patch := endpoints.slice_patch(one, {removal.uid for removal in listed}):
                write(path, patch, listed)
        now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        # The endpoint that was to replace a pod may be gone from a slice that has changed.
        for removal in [one for one in removals if one.uid not in changed | self._tried]:
            namespace, pod = (removal.pod["metadata"][key] for key in ("namespace", "name"))
            path = f"{CORE}/namespaces/{namespace}/pods/{pod}/status"
            if write(path, endpoints.pod_patch(removal.pod, now), [removal]):
                self._tried.add(removal.uid)
                say(f"{self.name} is silent: {namespace}/{pod} is out of service")
        if changed:
            return False
        again, self._postponed = self._postponed, set()
        self._tried -= again
        return not again

    def _plan(self, api: Api, silent: Collection[str]) -> list[Removal]:
        node = api.items(taint.NODES).get(self.name)
        if node is None or not taint.has_address(node, self._address):
            return []  # a separate balancer, or the probes went to another machine
        pods = api.request("GET", f"{CORE}/pods?fieldSelector=spec.nodeName={self.name}")["items"]
        self._tried |= {pod["metadata"]["uid"] for pod in pods if endpoints.is_out(pod)}
        return endpoints.plan(
            [pod for pod in pods if pod["metadata"]["uid"] not in self._tried],
            api.request("GET", f"{CORE}/services")["items"],
            api.request("GET", f"{DISCOVERY}/endpointslices")["items"],
            silent,
        )


def _slice_path(endpoint_slice: Object) -> str:
    about = endpoint_slice["metadata"]
    return f"{DISCOVERY}/namespaces/{about['namespace']}/endpointslices/{about['name']}"
