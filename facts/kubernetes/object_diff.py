"""Compare objects in the cluster with those that the deploy has applied. It runs on a control
plane, so Secrets stay there; :func:`facts.kubernetes.applied.program` sends it.

The API server says what an object would be if the applied one replaced it, by a dry run, which
stores nothing. So its defaults are on both sides, and every other difference is a change.
https://kubernetes.io/docs/reference/using-api/api-concepts/#dry-run
"""

import base64
import copy
import gzip
import http.client
import json
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from facts.kubernetes.api_get import (
    FAILURES,
    SECONDS,
    Unanswered,
    connection,
    describe_error,
    reason,
    stop_late,
)

Object = dict[str, Any]
Change = tuple[list[str], str, str]  # the field's path, the applied and the actual value
SYSTEM = "kube-system"
RECORD = "objects.json.gz"  # the key in a ConfigMap that records a List
MISSING: Change = ([], "there", "missing")
RECREATED: Change = ([], "as applied", "an immutable field differs")
IMMUTABLE = re.compile("field is immutable|cannot change roleRef|may not change once set")
# Annotations that controllers and tools write for themselves.
NOTES = (
    "argocd.argoproj.io/", "deployment.kubernetes.io/", "deprecated.daemonset.template.generation",
    "kubeadm.kubernetes.io/", "kubectl.kubernetes.io/last-applied-configuration",
    "kubectl.kubernetes.io/restartedAt", "kubernetes.io/change-cause",
    "notified.notifications.argoproj.io",
)  # fmt: skip
STATE = ("status", "operation")  # the second is Argo CD's, during a sync
# Values below these keys may be passwords.
PRIVATE = {"annotations", "args", "binaryData", "command", "data", "env", "httpHeaders", "source"}


class Refused(Unanswered):  # ``code`` is the HTTP status
    pass


class Api:
    """One connection. After ``seconds`` no new request starts."""

    def __init__(self, kubeconfig: str, seconds: float) -> None:
        self.kubeconfig, self.end = kubeconfig, time.monotonic() + seconds
        self.link: http.client.HTTPSConnection | None = None
        self.resources: dict[str, list[Object]] = {}

    def send(self, method: str, path: str, body: Object | None = None) -> Object:
        if time.monotonic() > self.end:
            raise Unanswered("not requested, because earlier requests took too long")
        self.link = self.link or connection(self.kubeconfig)
        form = "apply-patch+yaml" if method == "PATCH" else "json"
        headers = {"Accept": "application/json", "Content-Type": f"application/{form}"}
        signal.signal(signal.SIGALRM, stop_late)
        signal.alarm(SECONDS)
        try:
            self.link.request(method, path, json.dumps(body) if body else None, headers)
            answer = self.link.getresponse()
            text = answer.read()
        except FAILURES:
            self.link.close()  # else the rest of this answer would be read as the next one
            raise
        finally:
            signal.alarm(0)
        if answer.status >= 300:
            # the reason for an invalid object quotes its values
            why = reason(text)
            if answer.status in (400, 422):
                why = found[0] if (found := IMMUTABLE.search(why)) else why.partition(":")[0]
            where = path.partition("?")[0]
            raise Refused(f"{where}: HTTP {answer.status} {answer.reason}: {why}", answer.status)
        return dict(json.loads(text))

    def find(self, path: str) -> Object | None:
        try:
            return self.send("GET", path)
        except Refused as error:
            if error.code == 404:
                return None
            raise

    def path(self, item: Object) -> str | None:
        """None if the server does not know the object's kind."""
        base = f"/api{'s' if '/' in item['apiVersion'] else ''}/{item['apiVersion']}"
        if base not in self.resources:
            self.resources[base] = (self.find(base) or {}).get("resources", [])
        for one in self.resources[base]:
            if one["kind"] == item["kind"] and "/" not in one["name"]:
                namespace = item["metadata"].get("namespace") or SYSTEM
                scope = f"/namespaces/{namespace}" if one["namespaced"] else ""
                return f"{base}{scope}/{one['name']}/{item['metadata']['name']}"
        return None


# What the deploy has applied is unknown; the arguments are a name and the reason. As the only
# statement of the class, a docstring would be sent to the machines (homelab/shell.py).
class NoRecord(Exception):
    pass


def applied(api: Api, source: Object) -> list[Object]:
    """The objects of a source: see operations/subject.py."""
    if "addons" in source:
        return [one for name in source["addons"] for one in _of_kubeadm(name, source["config"])]
    if "release" in source:
        return _of_helm(api, source["release"])
    if "record" in source:
        found = api.find(f"/api/v1/namespaces/{SYSTEM}/configmaps/{source['record']}") or {}
        if RECORD not in found.get("binaryData", {}):
            raise NoRecord(f"configmap/{source['record']}", "missing")
        return list(_unpack(found["binaryData"][RECORD])["items"])
    return list(source["items"])


def _of_kubeadm(addon: str, config: str) -> list[Object]:
    text = _run(
        ["kubeadm", "init", "phase", "addon", addon, "--config", config, "--print-manifest"]
    )
    return _parse_yaml(printed_manifests(text))


def printed_manifests(text: str) -> str:
    """The YAML in the output of kubeadm's --print-manifest. Messages come first, and no newline
    follows the separator before an object that can be patched: CoreDNS's Deployment, and from 1.37
    on kube-proxy's DaemonSet."""
    return re.sub("(?m)^---", "---\n", text.partition("---")[2])


def _of_helm(api: Api, name: str) -> list[Object]:
    """helm keeps each revision in a Secret (pkg/storage/driver), and adds the marks of ownership
    after it has rendered the manifest (pkg/action/validate.go)."""
    path = f"/api/v1/namespaces/{SYSTEM}/secrets?labelSelector=owner%3Dhelm,name%3D{name}"
    revisions = api.send("GET", path)["items"]
    if not revisions:
        raise NoRecord(f"release/{name}", "missing")
    last = max(revisions, key=lambda one: int(one["metadata"]["labels"]["version"]))
    release = _unpack(base64.b64decode(last["data"]["release"]))
    if (status := release["info"]["status"]) != "deployed":
        raise NoRecord(f"release/{name}", f"its last revision is {status}")
    if not release["info"].get("description", "").startswith("homelab "):
        raise NoRecord(f"release/{name}", "no deploy has made its last revision")
    owner = {"meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": SYSTEM}
    items = _parse_yaml(release["manifest"])
    for metadata in (item["metadata"] for item in items):
        metadata["annotations"] = (metadata.get("annotations") or {}) | owner
        metadata["labels"] = (metadata.get("labels") or {}) | {
            "app.kubernetes.io/managed-by": "Helm"
        }
    return items


def _unpack(packed: str | bytes) -> Object:
    return dict(json.loads(gzip.decompress(base64.b64decode(packed))))


def _parse_yaml(text: str) -> list[Object]:
    """Python's standard library has no YAML. With --local, kubectl uses no server and no cache."""
    words = ["patch", "--local", "--type=merge", "--patch={}", "--filename=-", "--output=json"]
    rest, items = _run(["kubectl", "--kubeconfig=/dev/null", *words], text).strip(), []
    while rest:
        item, end = json.JSONDecoder().raw_decode(rest)
        items.append(item)
        rest = rest[end:].lstrip()
    if not items:
        raise Unanswered("the manifests have no object")
    return items


def _run(words: list[str], stdin: str = "") -> str:
    try:
        done = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=60)
    except subprocess.TimeoutExpired:
        raise Unanswered(f"{words[0]}: timed out") from None
    if done.returncode:  # an error about the input may quote a Secret
        why = "" if stdin else done.stderr[-300:]
        raise Unanswered(f"{words[0]}: exit code {done.returncode} {why}")
    return done.stdout


def name_of(item: Object) -> str:
    """For example daemonset/cilium; with its namespace before it, unless that is kube-system."""
    namespace = item["metadata"].get("namespace") or SYSTEM
    prefix = "" if namespace == SYSTEM else f"{namespace}/"
    return f"{prefix}{item['kind'].lower()}/{item['metadata']['name']}"


class Comparison(NamedTuple):
    changes: list[Change]
    replacement: Object  # for the object in the cluster


def compare(api: Api, source: Object, item: Object) -> Comparison:
    """Tries again if a controller writes the object's status in between."""
    for _ in range(4):
        try:
            return _compare(api, source, item)
        except Refused as error:
            if error.code != 409:
                raise
    return _compare(api, source, item)


def _compare(api: Api, source: Object, item: Object) -> Comparison:
    path = api.path(item)
    live = api.find(path) if path else None
    if live is None:
        return Comparison([MISSING], item)
    from_git = "argocd.argoproj.io/tracking-id" in live["metadata"].get("annotations", {})
    if from_git and source.get("argo_cd"):
        return Comparison([], live)
    wanted = replacement(item, live)
    if "addons" in source:
        _keep_settings(wanted, live)
    if _essence(wanted) == _essence(live):
        return Comparison([], wanted)
    try:
        stored = api.send("PUT", f"{path}?dryRun=All", wanted)
    except Refused as error:
        if error.code == 422 and IMMUTABLE.search(str(error)):
            return Comparison([RECREATED], wanted)
        raise
    return Comparison(list(changes(_essence(stored), _essence(live), [])), wanted)


def replacement(item: Object, live: Object) -> Object:
    """``item`` with what belongs to the cluster in ``live``."""
    wanted = copy.deepcopy(item) | {key: live[key] for key in STATE if key in live}
    for key in ("resourceVersion", "finalizers", "namespace"):
        wanted["metadata"].pop(key, None)
        if key in live["metadata"]:
            wanted["metadata"][key] = live["metadata"][key]
    if wanted.get("aggregationRule"):
        wanted["rules"] = live.get("rules")
    _keep_notes(wanted, live)
    if template := (wanted.get("spec") or {}).get("template"):
        _keep_notes(template, live["spec"].get("template", {}))
    return wanted


def _keep_notes(wanted: Object, live: Object) -> None:
    found = live.get("metadata", {}).get("annotations", {})
    if notes := {key: text for key, text in found.items() if key.startswith(NOTES)}:
        metadata = wanted["metadata"] = wanted.get("metadata") or {}
        metadata["annotations"] = notes | (metadata.get("annotations") or {})


def _keep_settings(wanted: Object, live: Object) -> None:
    """What the rules addon.config and addon.image compare. People accept their findings, for
    example for their own Corefile, and so no deploy may undo these changes."""
    if wanted["kind"] == "ConfigMap":
        wanted["data"] = live.get("data")
    elif wanted["kind"] == "Service":
        ports = [_without(port, "nodePort") for port in live["spec"].get("ports", ())]
        wanted["spec"]["ports"] = ports or wanted["spec"]["ports"]
        wanted["spec"]["selector"] = live["spec"].get("selector")
    elif wanted["kind"] in ("Deployment", "DaemonSet"):
        own = wanted["spec"]["template"]["spec"]["containers"][0]
        for one in live["spec"]["template"]["spec"]["containers"]:
            if one["name"] == own["name"]:
                own["image"] = one["image"]
                # kubeadm gives kube-proxy its own proxy variables, but does not print them
                proxies = [v for v in one.get("env", ()) if v["name"].lower().endswith("_proxy")]
                own["env"] = [*own.get("env", ()), *proxies]


def _without(item: Object, *keys: str) -> Object:
    return {key: value for key, value in item.items() if key not in keys}


def _essence(item: Object) -> Any:
    marks = {key: item["metadata"].get(key) for key in ("labels", "annotations", "ownerReferences")}
    notes = marks["annotations"] or {}  # the server counts some of them up, also in a dry run
    marks["annotations"] = {key: text for key, text in notes.items() if not key.startswith(NOTES)}
    return _pruned(_without(item, *STATE) | {"metadata": marks})


def _pruned(value: Any) -> Any:
    """Without empty fields: clients in Go add and drop them when they write an object back."""
    if isinstance(value, list):
        return [_pruned(one) for one in value]
    if isinstance(value, dict):
        pairs = ((key, _pruned(inner)) for key, inner in value.items())
        return {key: inner for key, inner in pairs if inner not in (None, {}, [])}
    return value


def changes(wanted: Any, actual: Any, path: list[str]) -> Iterator[Change]:
    if wanted == actual:
        return
    if all(one is None or isinstance(one, dict) for one in (wanted, actual)):
        for key in sorted({*(wanted or ()), *(actual or ())}):
            yield from changes((wanted or {}).get(key), (actual or {}).get(key), [*path, key])
        return
    if isinstance(wanted, list) and isinstance(actual, list):
        ours, theirs = _by_name(wanted), _by_name(actual)
        if ours and theirs and ours != theirs:
            yield from changes(ours, theirs, path)
            return
        if len(wanted) == len(actual) and not (ours and theirs):
            for number, pair in enumerate(zip(wanted, actual, strict=True)):
                yield from changes(pair[0], pair[1], [*path, str(number)])
            return
    yield path, _shown(wanted, path, "as applied"), _shown(actual, path, "another value")


def _by_name(items: list[Any]) -> Object | None:
    named = {one["name"]: one for one in items if isinstance(one, dict) and "name" in one}
    return named if len(named) == len(items) else None


def _shown(value: Any, path: list[str], hidden: str) -> str:
    """Only numbers, switches and single words leave the machine."""
    if value is None:
        return "not set"
    text = value if isinstance(value, str) else json.dumps(value)
    is_word = re.fullmatch(r"[\w%.-]{1,40}", text, re.ASCII)
    return text if is_word and PRIVATE.isdisjoint(path) else hidden


def differences(api: Api, source: Object) -> Object:
    try:
        items = applied(api, source)
    except NoRecord as error:
        return {"objects": {}, "unrecorded": dict([error.args])}
    found = {name_of(item): compare(api, source, item).changes for item in items}
    return {"objects": found, "unrecorded": {}}


def main(kubeconfig: str, seconds: str, sources: str) -> None:
    """Print an answer for each source, for :func:`facts.questions.answers`."""
    api = Api(kubeconfig, float(seconds))
    for name, source in json.loads(sources).items():
        text, code, failure = "", 0, ""
        try:
            text = json.dumps(differences(api, source))
        except (*FAILURES, EOFError) as error:
            code, failure = 1, describe_error(error, api.link)
        print(f"@@ask {name}\n{text}\n@@answer {code} {failure}", flush=True)
