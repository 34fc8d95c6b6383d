"""Settings of Kubernetes and Cilium that the site sets: do they exist, and may it set them?"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from homelab.site.fault import Fault, show_value
from homelab.site.model import Site
from homelab.site.owners import owners
from homelab.site.rules.rule import rule, suggest_name
from homelab.site.upstream import (
    describe_type,
    is_complete,
    mistyped_values,
    upstream_settings,
    version,
)

FLAGS = {
    "api_server_args": "kube-apiserver",
    "controller_manager_args": "kube-controller-manager",
    "scheduler_args": "kube-scheduler",
}
PARTS = {**FLAGS, "kubelet_settings": "kubelet", "cilium_values": "cilium"}
FLAG = re.compile(r"[a-z0-9]+([.-][a-z0-9]+)*")
FILE = re.compile(r"(-file|-config|^config|-authority)$")  # flags that name a file to read
MOUNTED = ("/etc/kubernetes/pki/", "/etc/ssl/certs/")  # folders that kubeadm mounts into its pods
REFERENCE = "https://kubernetes.io/docs/reference"
LISTS = {part: f"{REFERENCE}/command-line-tools-reference/{part}/" for part in FLAGS.values()}
LISTS["kubelet"] = f"{REFERENCE}/config-api/kubelet-config.v1beta1/"
LISTS["cilium"] = "https://docs.cilium.io/en/stable/helm-reference/"


@dataclass(frozen=True)
class Setting:
    """One value of the site's own settings; also a dict, if its keys can be any names. ``type`` is
    that of upstream.json; None for an unknown name."""

    part: str  # "kubelet", …
    field: str  # kubernetes.kubelet_settings['maxPods']
    name: str
    value: Any
    type: Any
    siblings: Mapping[str, Any]  # all names that upstream knows beside it, with their types
    owner: str  # who sets it, if not the site itself: see homelab/site/owners.py


@rule
def flag_name(site: Site) -> Iterator[Fault]:
    """A flag is written without its dashes, because kubeadm adds them."""
    for field in FLAGS:
        for name, value in getattr(site.kubernetes, field).items():
            if not FLAG.fullmatch(name):
                bare = name.lstrip("-").partition("=")[0].replace("_", "-")
                bare = re.sub("(?<=[a-z0-9])(?=[A-Z])", "-", bare).lower()  # oidcIssuerUrl
                fix = f'write {{"{bare}": "value"}}'
                yield Fault(
                    f"kubernetes.{field}[{show_value(name)}]", value, "is no flag's name", fix
                )


@rule
def setting_owned(site: Site) -> Iterator[Fault]:
    """A site does not set what the toolkit sets, because many of these settings depend on each
    other."""
    for setting in _settings(site):
        if " " in setting.owner:
            problem = f"is set by the toolkit: {setting.owner}"
            yield Fault(setting.field, setting.value, problem, "leave it out")
        elif setting.owner:
            problem = f"is set by {setting.owner}"
            yield Fault(setting.field, setting.value, problem, "change that, and leave this out")


@rule
def setting_unknown(site: Site) -> Iterator[Fault]:
    """A setting exists: helm and kubelet ignore unknown ones, and an API server does not start."""
    for setting in _settings(site):
        if setting.type is None and not setting.owner and is_complete(site, setting.part):
            fix = suggest_name(
                setting.name, setting.siblings, f"{LISTS[setting.part]} has them all"
            )
            names = _split_name(setting.name, setting.siblings)
            if names[1:] and names[0] in setting.siblings:  # with dots, as for helm's --set
                inner = ": {".join(f'"{name}"' for name in names)
                fix = f"write {{{inner}: …{'}' * len(names)}"
            problem = f"{setting.part} {version(setting.part)} has no such setting"
            yield Fault(setting.field, setting.value, problem, fix)


def _split_name(name: str, types: Any) -> list[str]:
    """``debug.enabled`` -> debug, enabled. But ``evictionHard.memory.available`` has two parts: its
    second one can be any name, also with dots."""
    first, _, rest = name.partition(".")
    if not rest or (isinstance(types, Mapping) and "*" in types):
        return [name]
    return [first, *_split_name(rest, types.get(first) if isinstance(types, Mapping) else None)]


@rule
def setting_type(site: Site) -> Iterator[Fault]:
    """A setting has the type that its program expects."""
    for setting in _settings(site):
        if setting.type is None or setting.owner:
            continue
        flag = setting.part in FLAGS.values()
        for field, value, wanted in mistyped_values(
            setting.field, setting.value, setting.type, flag
        ):
            what, example = describe_type(wanted, flag)
            yield Fault(field, value, f"is not {what}", f"write it like {example}")


@rule
def admission_plugins(site: Site) -> Iterator[Fault]:
    """NodeRestriction stays among the admission plugins, because without it a kubelet could change
    other nodes.

    https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/#noderestriction
    """
    for flag, has_it in (("enable-admission-plugins", True), ("disable-admission-plugins", False)):
        given = site.kubernetes.api_server_args.get(flag)
        names = re.findall(r"[^,\s]+", given or "")
        fixed = ["NodeRestriction"] * has_it + [name for name in names if name != "NodeRestriction"]
        if given is None:
            continue
        if ("NodeRestriction" in names) != has_it:
            problem = (
                "leaves out NodeRestriction, which prevents kubelets from changing other nodes"
            )
        elif re.search(r"\s", given):
            problem = "has a space, which the API server reads as a part of a name"
        else:
            continue
        fix = f'write "{",".join(fixed)}"' if fixed else "leave it out"
        yield Fault(f"kubernetes.api_server_args[{flag!r}]", given, problem, fix)


@rule
def admission_configuration(site: Site) -> Iterator[Fault]:
    """An admission plugin without defaults has its configuration (plugin/pkg/admission)."""
    flags, flag = site.kubernetes.api_server_args, "enable-admission-plugins"
    needy = {"EventRateLimit", "ImagePolicyWebhook"} & {*flags.get(flag, "").split(",")}
    if needy and not flags.get("admission-control-config-file"):
        problem = f"has {min(needy)}, with which the API server starts only if it is configured"
        fix = "add the flag admission-control-config-file, or leave the plugin out"
        yield Fault(f"kubernetes.api_server_args[{flag!r}]", flags[flag], problem, fix)


@rule
def bind_address(site: Site) -> Iterator[Fault]:
    """``bind-address`` is an address that every control plane has, because all of them get the same
    flag."""
    for field in ("controller_manager_args", "scheduler_args"):
        given = getattr(site.kubernetes, field).get("bind-address", "0.0.0.0")
        if given not in ("0.0.0.0", "127.0.0.1"):
            problem = "is no address that every control plane has"
            fix = 'write "0.0.0.0" for all addresses of the machine, or leave it out'
            yield Fault(f"kubernetes.{field}['bind-address']", given, problem, fix)


@rule
def flag_file(site: Site) -> Iterator[Fault]:
    """A file in a flag is in a folder that kubeadm mounts into the component's pod
    (cmd/kubeadm/app/phases/controlplane/volumes.go)."""
    for setting in _settings(site):
        is_file = setting.part in FLAGS.values() and FILE.search(setting.name)
        mounted = () if setting.part == "kube-scheduler" else MOUNTED
        path = str(setting.value)
        if is_file and not setting.owner and path.startswith("/") and not path.startswith(mounted):
            problem = f"is a file that the pod of {setting.part} can't read"
            fix = f"put the file into {MOUNTED[0]} of each control plane"
            yield Fault(setting.field, setting.value, problem, fix if mounted else "leave it out")


def _settings(site: Site) -> Iterator[Setting]:
    for field, part in PARTS.items():
        if part != "cilium" or site.kubernetes.cni == "cilium":
            yield from _settings_of_part(site, field, part)


def _settings_of_part(site: Site, field: str, part: str) -> Iterator[Setting]:
    owned = owners(site, part)

    def search(given: Mapping[str, Any], types: Any, field: str, prefix: str) -> Iterator[Setting]:
        """``prefix`` is the path in ``part``: "hubble.relay."; ``types`` are those of its names."""
        known = types if isinstance(types, Mapping) else {"*": "any"}
        for name, value in given.items():
            path, inner_field = f"{prefix}{name}", f"{field}[{show_value(name)}]"
            kind, owner = known.get(name, known.get("*")), owned.get(path, "")
            has_owned = any(key.startswith(f"{path}.") for key in owned)
            is_tree = has_owned or isinstance(kind, Mapping)
            if isinstance(value, Mapping) and is_tree and not owner:
                yield from search(value, kind, inner_field, f"{path}.")
                continue
            if value is None and part == "cilium":  # None makes helm delete the whole default
                kind = kind and "any"
                owner = owner or ("it contains settings of the toolkit" if has_owned else "")
            yield Setting(part, inner_field, name, value, kind, known, owner)

    given = getattr(site.kubernetes, field)
    if field in FLAGS:
        given = {name: value for name, value in given.items() if FLAG.fullmatch(name)}
    return search(given, upstream_settings()[part], f"kubernetes.{field}", "")
