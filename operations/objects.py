"""Create, change and delete objects in the cluster."""

from __future__ import annotations

import json
import shlex
import time
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from typing import Any

from pyinfra import host, logger, state
from pyinfra.api import StringCommand, operation

from facts.kubernetes import applied
from facts.kubernetes.applied import MISSING, Applied, AppliedObjects, Change, Sources
from facts.kubernetes.kubectl import ADMIN
from facts.kubernetes.nodes import DEPLOY
from homelab.escape import make_visible
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, step_script

READ_S = 240  # for the comparison of all objects, on an emulated machine
FRESH_S = 30  # a person may take much longer to confirm a plan


@operation()
def set_objects(
    manifests: Sequence[dict[str, Any]], names: Sequence[str], are_current: Callable[[], bool]
) -> Generator[StringCommand]:
    """Apply the manifests on a control plane; without any, delete the objects with these names.

    .. code:: python

        objects.set_objects(name="…", manifests=[], names=["ciliumloadbalancerippools/homelab"],
                            are_current=lambda: False)
    """
    if are_current():
        host.noop("the objects are as wanted")
        return
    if manifests:
        text = shlex.quote("\n---\n".join(json.dumps(manifest) for manifest in manifests))
        apply = f"{KUBECTL} apply --server-side --force-conflicts --field-manager={DEPLOY} -f -"
        request = f"request() {{ echo {text} | {apply} >/dev/null; }}"
    else:
        request = f"request() {{ {KUBECTL} delete --ignore-not-found {' '.join(names)}; }}"
    yield StringCommand(step_script(AGAIN, request, "again request"))


def repair_script(sources: Sources, seconds: int) -> str:
    """Shell for a control plane; it waits ``seconds`` for new pods."""
    repair = applied.program(
        (*applied.MODULES, "operations.object_repair"), sources, seconds, ADMIN
    )
    return step_script(AGAIN, f"repair() {{ {repair}; }}", "again repair")


def planned_objects(sources: Sources) -> Applied:
    """The objects before the deploy's first change. A plan asks once for all ``sources``, because
    each question is a round trip."""
    if host.data.get("planned_objects") is None:
        host.data.planned_objects = host.get_fact(AppliedObjects, sources=sources, seconds=READ_S)
        host.data.objects_read_at = time.monotonic()
    found: Applied = host.data.planned_objects
    return found


def _read_applied(sources: Sources, wanted: Sources) -> Applied:
    if state.is_executing and not _is_plan_current():
        return host.get_fact(AppliedObjects, sources=wanted, seconds=READ_S)
    return planned_objects(sources)


def _is_plan_current() -> bool:
    """Whether the plan has just read all objects, and no step has run a command since."""
    planned = host.data.get("planned_objects")
    if planned is None or planned.unread or time.monotonic() - host.data.objects_read_at > FRESH_S:
        return False
    steps = (step for of_host in state.ops.values() for step in of_host.values())
    return not any(step.operation_meta.executed for step in steps)


def _replaced(objects: Mapping[str, Sequence[Change]]) -> Iterator[str]:
    """For the plan: the deploy does not read which of drift's findings are accepted."""
    for name, changes in objects.items():
        if changes and MISSING not in changes:
            fields = ", ".join(".".join(one.path) or "an immutable field" for one in changes)
            yield make_visible(
                f"{name} differs in {fields}: the deploy replaces it, even if drift accepts that"
            )


@operation()
def repair_objects(
    sources: Sources, names: Sequence[str], seconds: int, created: bool = False
) -> Generator[StringCommand]:
    """Make the objects of the sources with these ``names`` what the deploy has applied. The host is
    a control plane. ``created``: an earlier step creates those that a plan finds missing.

    .. code:: python

        objects.repair_objects(name="…", sources=sources(site), names=["addons"], seconds=300)
    """
    wanted = {name: source for name, source in sources.items() if name in names}
    found = _read_applied(sources, wanted).objects or {}
    if not state.is_executing:
        for source in wanted:
            for line in _replaced(found.get(source, {})):
                logger.warning(line)
    ignored = [(), (MISSING,)] if created and not state.is_executing else [()]
    differs = any(one not in ignored for name in wanted for one in found.get(name, {}).values())
    if differs or wanted.keys() - found.keys():  # without an answer, the repair compares again
        yield StringCommand(repair_script(wanted, seconds))
    else:
        host.noop("the objects are as applied")
