"""Read objects from the Kubernetes API on a machine that has kubeadm's admin kubeconfig.

The machine runs it with Debian's python3: ``python3 -I -c THIS KUBECONFIG SECONDS NAME=PATH …``.
For each path it prints an answer for :func:`facts.questions.answers`: the object on one line, and
an exit code (0; NOT_FOUND; 1 for any other error). It replaces kubectl, which needs more time to
start than to read an object, and writes a cache into root's home.
"""

import base64
import http.client
import json
import os
import re
import signal
import ssl
import sys
import time
from typing import Any
from urllib.parse import quote, urlsplit

SECONDS = 10  # for one whole answer
KUBELET_SECONDS = 5  # for the answer of a kubelet, through the API server
NOT_FOUND = 4  # the exit code for an object that does not exist
LIMIT = 8_000_000  # bytes of one answer


def keep(value: Any) -> Any:
    return value


def api_address(variables: Any) -> list[Any]:
    """The variables with the API's address. All others are left out: they may contain secrets."""
    names = ("KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT")
    return [variable for variable in variables or () if variable.get("name") in names]


_NAME = {"name": keep, "namespace": keep, "generation": keep, "ownerReferences": keep}
_CONTAINER = {"name": keep, "image": keep, "env": api_address, "ports": keep,
              "securityContext": keep}  # fmt: skip
_WORKLOAD = {
    "metadata": _NAME,
    "spec": {"replicas": keep, "template": {"spec": {"containers": _CONTAINER}}},
    "status": keep,
}
# For kinds that may contain secrets: the fields that leave the machine. The owner of the reader's
# key can see them.
NEEDED: dict[str, Any] = {
    "Secret": {"metadata": {"name": keep}, "data": {"expiration": keep}},
    "Pod": {
        "metadata": _NAME,
        "spec": {
            "nodeName": keep, "hostNetwork": keep, "hostPID": keep, "hostIPC": keep,
            "containers": _CONTAINER, "initContainers": _CONTAINER,
            "ephemeralContainers": _CONTAINER, "volumes": {"hostPath": keep},
        },
        "status": {"phase": keep, "containerStatuses": {"name": keep, "imageID": keep}},
    },
    # the values of a Helm chart may be passwords
    "ApplicationList": {
        "metadata": {"name": keep},
        "status": {"resources": keep, "health": {"status": keep}, "sync": {"status": keep}},
    },
    "DaemonSet": _WORKLOAD,
    "Deployment": _WORKLOAD,
    "StatefulSet": {"metadata": _NAME, "spec": {"replicas": keep}, "status": keep},
    "Job": {"metadata": _NAME},
    "NamespaceList": {"metadata": {"name": keep}},  # of a single one, facts need the marks too
}  # fmt: skip


class Unanswered(Exception):
    def __init__(self, reason: str, code: int = 1) -> None:
        super().__init__(reason)
        self.code = code


# the exceptions of a request, and of an answer with an unexpected structure
FAILURES = (Unanswered, OSError, http.client.HTTPException,
            ValueError, LookupError, TypeError, AttributeError)  # fmt: skip


def main(kubeconfig: str, seconds: str, *requests: str) -> None:
    """Print the answers. After ``seconds`` no new request starts."""
    end = time.monotonic() + float(seconds)
    link: http.client.HTTPSConnection | None = None
    for name, path in (request.split("=", 1) for request in requests):
        text, code, failure = "", 0, ""
        try:
            if time.monotonic() > end:
                raise Unanswered("not requested, because earlier requests took too long")
            link = link or connection(kubeconfig)
            text = json.dumps(keep_needed(get_pages(link, path)))
        except FAILURES as error:
            code, failure = getattr(error, "code", 1), describe_error(error, link)
            if link:
                link.close()  # else the rest of a broken answer would be read as the next answer
        print(f"@@ask {name}\n{text}\n@@answer {code} {failure}", flush=True)


def connection(kubeconfig: str) -> http.client.HTTPSConnection:
    with open(kubeconfig) as file:  # noqa: PTH123 - pathlib loads slowly on an emulated machine
        text = file.read()

    def value(key: str) -> str:
        found = re.search(rf"^ *{key}: *(\S+)$", text, re.MULTILINE)
        if not found:
            raise Unanswered(f"{kubeconfig} has no {key}")
        return found[1]

    def data(key: str) -> str:
        """The path of a file in memory: ssl reads only files, and the key must not be on a disk."""
        file = os.memfd_create(key)
        os.write(file, base64.b64decode(value(key)))
        return f"/proc/self/fd/{file}"

    trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    trust.load_verify_locations(data("certificate-authority-data"))
    trust.load_cert_chain(data("client-certificate-data"), data("client-key-data"))
    server = urlsplit(value("server"))
    return http.client.HTTPSConnection(server.hostname or "", server.port, context=trust)


def get(link: http.client.HTTPSConnection, path: str) -> dict[str, Any]:
    # A socket's own time-out starts again with each byte.
    signal.signal(signal.SIGALRM, stop_late)
    signal.alarm(KUBELET_SECONDS if path.endswith("/configz") else SECONDS)
    try:
        link.request("GET", path, headers={"Accept": "application/json"})
        answer = link.getresponse()
        body = answer.read(LIMIT)
        if answer.read(1):
            raise Unanswered(f"more than {LIMIT} bytes")
    finally:
        signal.alarm(0)
    if answer.status != 200:
        failure = f"HTTP {answer.status} {answer.reason}: {reason(body)}"
        raise Unanswered(failure, NOT_FOUND if answer.status == 404 else 1)
    value = json.loads(body)
    if not isinstance(value, dict):
        raise Unanswered("the answer is not an object")
    return value


def get_pages(link: http.client.HTTPSConnection, path: str) -> dict[str, Any]:
    """One object, or a list with all of its pages: a ``path`` with ``limit=`` has several."""
    answer = page = get(link, path)
    while following := (page.get("metadata") or {}).get("continue"):
        page = get(link, f"{path}&continue={quote(following)}")
        answer["items"] += page["items"]
    return answer


def stop_late(*_: object) -> None:
    raise TimeoutError("timed out")


def reason(body: bytes) -> str:
    """The message of a Status object. A proxy in between may answer with any other text."""
    try:
        return str(json.loads(body)["message"])
    except (ValueError, LookupError, TypeError):
        return repr(body[:200])


def keep_needed(answer: dict[str, Any]) -> dict[str, Any]:
    """Only the fields in :data:`NEEDED`. Kinds that are not there contain no secrets, so they are
    complete."""
    kind = answer.get("kind", "")
    if kind == "Secret":
        raise Unanswered("a Secret stays on its machine")
    fields = NEEDED.get(str(kind), NEEDED.get(str(kind).removesuffix("List")))
    if fields is None:
        return answer
    return {"kind": kind, **pick(answer, {"items": fields} if "items" in answer else fields)}


def pick(value: Any, fields: Any) -> Any:
    """``value`` without the keys that ``fields`` does not name; lists item by item."""
    if callable(fields):
        return fields(value)
    if isinstance(value, list):
        return [pick(item, fields) for item in value]
    if value is None:
        return None
    return {key: pick(value[key], inner) for key, inner in fields.items() if key in value}


def describe_error(error: Exception, link: http.client.HTTPSConnection | None) -> str:
    """The place and the text of an error, on one line."""
    what = getattr(error, "strerror", None) or str(error) or type(error).__name__
    where = getattr(error, "filename", None)
    if not where and link and isinstance(error, OSError):
        where = f"{link.host}:{link.port}"
    return ascii(" ".join(f"{where}: {what}".split() if where else what.split()))[1:-1][:400]


if __name__ == "__main__":
    main(*sys.argv[1:])
