"""Functions for all documents: header, YAML, merged settings, systemd units, installed programs."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Mapping, Set
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

import yaml

from homelab import shell
from homelab.aliases import present_name
from homelab.site.model import Site


def header(site: Site, module: str, comment: str = "#") -> str:
    """The first line of every document that can have comments. It names the source of the text.

    ``module`` is a module's ``__name__``, or its released name in ``homelab.documents``.
    """
    source = module if "." in module else present_name(f"homelab.documents.{module}")
    return (
        f"{comment} Written by deploys/cluster.py for site {site.name!r}; "
        f"source: {source.replace('.', '/')}.py. Local changes are overwritten.\n"
    )


def program(site: Site, module: str, file: str, **values: str | int) -> str:
    """The text of an installed program: header, variables, and the script ``file``.

    ``file`` is a path in the repository, or a name in the ``programs`` of a subject.
    """
    path = file if "/" in file else str(next(shell.ROOT.glob(f"deploys/*/programs/{file}"), file))
    shebang = (shell.ROOT / path).read_text().partition("\n")[0]
    return f"{shebang}\n{header(site, module)}{shell.script(path, **values)}"


def remove_undeclared(module: str, folder: str, keep: Iterable[str]) -> str:
    """Shell that deletes files below ``folder`` that ``module`` has written, except ``keep``."""
    paths = (path for path in keep if path.startswith(f"{folder}/"))
    sweep = shlex.join(("sweep", module, folder, *paths))
    return shell.script("homelab/documents/sweep.sh") + sweep


def record_loaded(name: str, *paths: str) -> str:
    """A command for ExecStartPost and ExecReload: it records the files that the service has read.

    With "-" the service runs even if this command fails.
    """
    record = f"mkdir -p /run/homelab; sha256sum {' '.join(paths)} >/run/homelab/{name}.loaded"
    return f"-/bin/sh -c '{record}'"


def has_loaded(name: str) -> str:
    """Shell: whether the service runs with its files as they are now.

    Compares their content, because a person can restore a file with its old time stamp.
    """
    return (
        f"sha256sum --status --check /run/homelab/{name}.loaded 2>/dev/null || "
        f"{{ echo '{name} runs with other settings than its files have'; exit 1; }}"
    )


def mark_loaded(name: str) -> str:
    """Shell that records the service's files again, after only their comments have changed."""
    record = f"/run/homelab/{name}.loaded"
    return f"sha256sum $(cut -c67- {record}) >{record}.new\nmv -f {record}.new {record}"


def enable_unit(name: str) -> str:
    """Shell that enables a new unit and reloads systemd.

    Without ``--no-reload`` systemd would read all units twice.
    """
    return f"systemctl --quiet enable --no-reload {name}\nsystemctl daemon-reload\n"


def split_enabling(script: str) -> tuple[list[str], str]:
    """The units that ``script`` enables by :func:`enable_unit`, and the script without that."""
    before, after = map(re.escape, enable_unit("UNITS").split("UNITS"))
    enabling = re.compile(f"^{before}(.+){after}", re.MULTILINE)
    return " ".join(enabling.findall(script)).split(), enabling.sub("", script)


class _Dumper(yaml.SafeDumper):
    """Indents lists below their key and writes no anchors, as in kubeadm's examples."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, False)

    def ignore_aliases(self, data: Any) -> bool:
        return True


def dump_yaml(*documents: Any) -> str:
    """One YAML text of one or more documents, keys in the order given."""
    return _dump(_Documents(repr(documents), documents))


@dataclass(frozen=True)
class _Documents:
    """Plain data as a cache's key."""

    text: str
    documents: tuple[Any, ...] = field(compare=False)


@lru_cache(maxsize=64)
def _dump(key: _Documents) -> str:
    """Cached: a plan writes the same documents many times, which would take half of its time."""
    text = yaml.dump_all(key.documents, Dumper=_Dumper, sort_keys=False, default_flow_style=False)
    return str(text)


def merge_tables(defaults: Mapping[str, Any], declared: Mapping[str, Any]) -> dict[str, Any]:
    """Merge nested tables; ``declared`` overrides ``defaults``. Its order does not matter."""
    merged = dict(defaults)
    for key, value in sorted(declared.items(), key=str):
        are_tables = isinstance(value, Mapping) and isinstance(merged.get(key), Mapping)
        merged[key] = merge_tables(merged[key], value) if are_tables else _thaw(value)
    return merged


def remove_keys(table: Mapping[str, Any], removed: Set[str]) -> dict[str, Any]:
    """The nested table without the keys ``removed``, at any depth."""
    return {
        key: remove_keys(value, removed) if isinstance(value, Mapping) else value
        for key, value in table.items()
        if key not in removed
    }


def _thaw(value: Any) -> Any:
    """A site's immutable value as dicts and lists, which YAML can write."""
    if isinstance(value, Mapping):
        return merge_tables({}, value)
    return [_thaw(item) for item in value] if isinstance(value, list | tuple) else value


@lru_cache(maxsize=8)
def load_yaml(text: str) -> Any:
    """One parsed document. Do not change it: it is cached, because many machines have the same.

    PyYAML's own parser takes a millisecond for 30 lines. libyaml's is faster, but deeply nested
    text crashes it, and a machine must not be able to do that.
    """
    return yaml.safe_load(text)


def unit(site: Site, module: str, body: str) -> str:
    """A systemd unit or drop-in with the header on top."""
    return header(site, module) + body.strip() + "\n"
