"""The lock file beside an inventory: versions and checksums that belong to its Kubernetes version.

``./nox -s lock -- inventories/homelab.py`` writes ``inventories/homelab.lock``
(:mod:`homelab_tools.relock`). A bundle that was built from source has its own lock file.

An inventory without either gets the pins of ``pins/``. Clusters run with them, so they never
change. Their checksums are from kubespray's table (kubernetes-sigs/kubespray at 46dbdd399), from
Cilium's signed chart, and for helm from copies of its release notes.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from homelab import formats, presence, versions
from homelab.hints import hint
from homelab.site.fault import Fault, SiteError, show_value
from homelab.site.model import Lock, Site
from homelab.site.rules import types
from homelab.site.spellings import plain
from homelab.site.text_file import TextFileError, read_text

OF_BUNDLE = "lock.json"
FIELDS = ("kubernetes", "versions", "files", "images")
FORMAT = 1
PINS = Path(__file__).with_name("pins")
# Of each part: the form of its values, what they are, and the fix for another one.
FORMS = {
    "kubernetes": (r"|\d+\.\d+\.\d+", "version", 'write it like "1.36.8"'),
    "versions": (r"\d[\w.+~-]{0,127}", "version", 'write it like "2.4.2"'),
    "files": (r"|[0-9a-f]{64}", "SHA-256", 'write its 64 digits, or "" to have it looked up'),
    "images": (
        r"\w[\w.+-]{0,127}(@sha256:[0-9a-f]+)?",
        "tag of an image",
        'write it like "3.10.2", or with @sha256: and its digest behind it',
    ),
}


def beside(inventory: Path) -> Path:
    """``inventories/homelab.py`` -> ``inventories/homelab.lock``."""
    return inventory.with_suffix(".lock")


def with_lock(site: Site, inventory: Path) -> Site:
    """The site with its lock: the file beside the inventory, else the bundle's, else the pins.

    SiteError for a file that can't be read.
    """
    file = beside(inventory)
    if presence.exists(file):
        return site.replace(lock=read(file))
    base = site.artefacts.base if getattr(site.artefacts, "source", "") == "bundle" else None
    bundled = Path(str(base or "")).expanduser() / OF_BUNDLE
    if base and presence.is_file(bundled):
        return site.replace(lock=read(bundled))
    version = getattr(site.kubernetes, "version", None)
    if site.lock == Lock() and isinstance(version, str):
        return site.replace(lock=pins(version))
    return site


@cache
def pins(version: str) -> Lock:
    """The toolkit's lock for a version of Kubernetes; an empty one if it has none of that minor
    version. For another patch release, it lacks the checksums of Kubernetes' own programs."""
    for file in PINS.glob("*.json"):
        if version.startswith(f"{file.stem}."):
            known = read(file)
            old, new = (f"dl.k8s.io/release/v{number}/" for number in (known.kubernetes, version))
            paths = (path.replace(old, new) for path in known.files)
            files = {path: known.files.get(path, "") for path in paths}
            return known.replace(kubernetes=version, files=files)
    return Lock()


def has_own_lock(site: Site) -> bool:
    """False if :func:`with_lock` has found no lock file, and has taken the pins."""
    return site.lock is not pins(site.kubernetes.version)


def missing_lock(site: Site) -> str:
    """Why nothing can be deployed yet; "" if the lock file belongs to the declared version."""
    version = site.kubernetes.version
    if not site.lock.kubernetes:
        return "there is no lock file yet"
    if site.lock.kubernetes != version:
        return f"the lock file is for Kubernetes {site.lock.kubernetes}"
    if older := versions.find_older(versions.NEEDED, version, used_versions(site)):
        return f"the lock file has {older}, which does not go with Kubernetes {version}"
    return ""


def used_versions(site: Site) -> dict[str, str]:
    """The locked versions of the container runtime and the pod network, if they have any."""
    used = (site.kubernetes.runtime, site.kubernetes.cni)
    return {name: version for name, version in site.lock.versions.items() if name in used}


def require_lock(site: Site, file: str) -> None:
    """SiteError if :func:`missing_lock` has a reason, or the version is too old."""
    field, value = "kubernetes.version", site.kubernetes.version
    if problem := versions.too_old(value):
        raise SiteError([Fault(field, value, problem, versions.UPGRADE, file=file, rule="lock")])
    if problem := missing_lock(site):
        fix = f"write it: {hint('lock', inventory=file)}"
        raise SiteError([Fault(field, value, problem, fix, file=file, rule="lock")])


def read(file: Path) -> Lock:
    """The lock in ``file``; SiteError if it is no lock file."""
    try:
        found: Any = json.loads(read_text(file), object_pairs_hook=_each_once)
        formats.require_known(found if isinstance(found, dict) else {}, file, FORMAT)
        lock = Lock(**{name: found[name] for name in FIELDS})
        for fault in types.faults(lock, Lock):
            raise TypeError(f"{fault.field} = {show_value(fault.value)} {fault.problem}")
        lock = _respell(lock)
        for problem, fix in _misspelt(lock):
            raise formats.FormatError(file, problem, fix)
        return lock
    except (TextFileError, formats.FormatError) as error:
        problem, fix = error.problem, error.fix
    except OSError as error:
        problem, fix = f"can't be read ({error.strerror})", "let this user read it"
    except (ValueError, LookupError, TypeError, RecursionError) as error:
        why = f"{type(error).__name__}: {error}"
        if isinstance(error, RecursionError):
            why = "it is nested deeper than its limit of 2 levels"
        problem = f"is no lock file ({why})"
        inventory = str(file.with_suffix(".py")) if file.name != OF_BUNDLE else None
        fix = "correct it or take it from Git, to keep its versions; or delete it, and "
        fix += f"write it again: {hint('lock', inventory=inventory)}"
    raise SiteError([Fault("", None, problem, fix, file=str(file), rule="lock")])


def _each_once(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """A merge may leave a key with two values, of which JSON's reader would take the last."""
    found = dict(pairs)
    for key, value in pairs:
        if value is not found[key] and value != found[key]:
            both = f"{show_value(value)} and {show_value(found[key])}"
            raise ValueError(f"{show_value(key)} is there twice, as {both}")
    return found


def _misspelt(lock: Lock) -> Iterator[tuple[str, str]]:
    """Problem and fix for each value that would only fail at a download, on a machine."""
    for part, (form, what, fix) in FORMS.items():
        values = getattr(lock, part)
        for key, value in ({None: values} if isinstance(values, str) else values).items():
            if not re.fullmatch(form, value, re.ASCII):
                field = part if key is None else f"{part}[{key!r:.200}]"
                yield f"{field} = {show_value(value)}: is no {what}", fix


def _respell(lock: Lock) -> Lock:
    """Versions as release pages show them, with a v, and checksums as GitHub and Windows do."""
    return lock.replace(
        kubernetes=_number(lock.kubernetes),
        versions={name: _number(version) for name, version in lock.versions.items()},
        files={path: plain(s).lower().removeprefix("sha256:") for path, s in lock.files.items()},
        images={name: plain(tag) for name, tag in lock.images.items()},
    )


def _number(version: str) -> str:
    return re.sub(r"^[vV](?=\d)", "", plain(version))


def text(lock: Lock) -> str:
    """The text of the lock file. It is sorted, so that a diff shows only real changes."""
    parts = {name: _sort(getattr(lock, name)) for name in FIELDS}
    return json.dumps({formats.KEY: FORMAT, **parts}, indent=2) + "\n"


def _sort(value: Any) -> Any:
    return value if isinstance(value, str) else dict(sorted(value.items()))
