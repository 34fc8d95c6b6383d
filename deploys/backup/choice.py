"""With what a new cluster begins: with a backup that the person has seen, or knowingly empty."""

from __future__ import annotations

import re
import shlex
from datetime import UTC, datetime

from pyinfra import host, logger
from pyinfra.api.exceptions import DeployError

from deploys.backup.look import look
from deploys.backup.programs import Failure, archive
from deploys.backup.programs.restore import CHOSEN
from deploys.backup.programs.settings import Settings
from homelab.artefacts import images
from homelab.documents.fixed_settings import fixed_settings
from homelab.hints import hint
from homelab.site import derived
from homelab.site.model import Site
from operations.errors import WrongValue
from operations.ipam import with_ipam_of
from operations.kubeadm import new_encryption_key
from operations.pyinfra_inside.command_line import typed_data
from operations.run import Run, once

RECORD = str(Settings.state / CHOSEN)


@once
def start_over(run: Run) -> None:
    """Plan this run as the first one of a new cluster. DeployError if it is not clearly wanted."""
    site, authorities = run.site, _switch("authorities", "new")
    if site.backup is None:
        raise DeployError(
            "the inventory has no backup: declare backup=Backup(…), see docs/recover/backup.md"
        )
    wanted, needs, saves = _wanted(run), required(site), saves_first()
    # Not run.members, which leaves out the control planes that etcd knows by another address.
    members = ", ".join(
        node.name
        for node in derived.nodes(site)
        if run.surveys[node.name].membership(site.name) == "ours"
    )
    run.forgotten = frozenset(machine.name for machine in derived.nodes(site))
    try:
        shown = look(run, "show", wanted, datetime.now(UTC).isoformat(), RECORD)
    except Failure as failure:
        text = f"no backup to restore, and nothing was changed. {failure}"
        raise DeployError(text + _with_offered(str(failure))) from None
    found, chosen = archive.Archive(**shown["archive"]), shown["id"][:8]
    logger.info(f"restore: snapshot {shown['about']}")
    version = found.made_with.get(archive.VERSION, "of an unknown version")
    logger.info(
        f"  has: {found.size / 2**20:.1f} MiB, {found.objects} objects, Kubernetes {version}"
    )
    lost = f"all objects and keys of the cluster on {members}; no volume" if members else "nothing"
    logger.info(f"  overwrites: {lost}")
    if members:
        first = "a pinned backup of that cluster, if its etcd answers" if saves else "NO backup"
        logger.info(f"  before that: {first}")
    for note in shown["notes"]:
        logger.warning(f"  {note}")
    _compare(chosen, found.made_with, needs)
    if members and _typed("cluster") != site.name:
        raise DeployError(
            f"{members}: the cluster on them would be wiped, with all that has changed "
            f"since the backup. If this is what you want: --data cluster={site.name}"
        )
    if authorities and site.kubernetes.encrypt_secrets:
        run.encryption_key = new_encryption_key()
    run.site = with_ipam_of(site, [found.made_with])
    run.snapshot, run.authorities = chosen, authorities


@once
def refuse_empty_cluster(run: Run) -> None:
    """DeployError if this run would begin an empty cluster where a restore is probably meant."""
    if run.snapshot:
        return
    for machine, again in _interrupted(run).items():
        raise DeployError(
            f"{machine}: a restore was interrupted, and has begun to wipe the old cluster."
            f" Finish the restore: {command('restore')} {again}"
        )
    if run.site.backup is None or _switch("start", "empty") or not run.founding:
        return
    empty = f"begin an empty cluster; all backups stay: {command('cluster')} --data start=empty"
    if run.members:  # workers of the lost cluster, beside which no second one may begin
        empty = f"take the rest down with {hint('reset', cluster=run.site.name)}\nand then {empty}"
    try:
        found = look(run, "list")
    except Failure as failure:
        raise DeployError(
            f"it is not known whether this cluster has backups, so nothing was changed. {failure}\n"
            f"Correct the repository or {derived.out_folder(run.site)}/restic.env, and run the "
            f"same command again.\nOr {empty}"
        ) from None
    if found:
        raise DeployError(
            f"no machine runs this cluster, but it has backups; the last of {len(found)} is "
            f"{found[-1]}. Nothing was changed.\n"
            f"Get the cluster back: {command('restore')} --data snapshot=latest\nOr {empty}"
        )


def declared(site: Site) -> dict[str, str]:
    """The values of the inventory that must fit a backup."""
    return {
        archive.VERSION: site.kubernetes.version,
        archive.ETCD_VERSION: images.tag(site, "etcd"),
        archive.ENCRYPTS: str(site.kubernetes.encrypt_secrets),
        **fixed_settings(site),
    }


def required(site: Site) -> dict[str, str]:
    """:func:`declared`, without the names of ``--data accept=``."""
    values, accepted = declared(site), {*_typed("accept").split(",")} - {""}
    possible = values.keys() - {archive.ENCRYPTS}
    if accepted - possible:
        names = ",".join(sorted(possible))
        raise WrongValue("accept", _typed("accept"), f"name some of {names}")
    return {name: value for name, value in values.items() if name not in accepted}


def saves_first() -> bool:
    return not _switch("save", "no")


def flags(run: Run) -> str:
    """The flags of the command line that starts this restore again."""
    data = {"snapshot": run.snapshot, "cluster": run.site.name}
    data |= {key: _typed(key) for key in ("authorities", "accept", "save")}
    return " ".join(f"--data {key}={value}" for key, value in data.items() if value)


def command(deploy: str) -> str:
    return f"pyinfra {shlex.quote(host.data.site_file)} deploys/{deploy}.py"


def _with_offered(refusal: str) -> str:
    """This run's command, with the backup that the refusal offers, if that is only one."""
    if len(offered := re.findall(r"--data snapshot=(\w+) \(", refusal)) != 1:
        return ""
    typed = {key: _typed(key) for key in ("cluster", "authorities", "accept", "save")}
    more = "".join(f" --data {key}={shlex.quote(value)}" for key, value in typed.items() if value)
    return f"\nTo restore that one: {command('restore')} --data snapshot={offered[0]}{more}"


def _wanted(run: Run) -> str:
    wanted = _typed("snapshot")
    if not re.fullmatch(r"latest|[0-9a-f]+", wanted):
        raise DeployError("name the backup: --data snapshot=latest, or an id of `restic snapshots`")
    begun = re.search(r"snapshot=(\w+)", " ".join(_interrupted(run).values()))
    return begun[1] if begun and wanted == "latest" else wanted


def _interrupted(run: Run) -> dict[str, str]:
    """The flags of a restore that has begun to wipe, by the machine that has recorded them."""
    planes = derived.control_planes(run.site)
    found = {m.name: run.surveys[m.name].restoring for m in planes if run.unfinished(planes)}
    return {name: again for name, again in found.items() if again}


def _compare(snapshot: str, made_with: dict[str, str], needs: dict[str, str]) -> None:
    if names := archive.conflicts(made_with, needs):
        lines = "".join(f"  {n} is {made_with[n]}, the inventory says {needs[n]}\n" for n in names)
        anyway = f" Or, if you know that it works: --data accept={','.join(names)}"
        raise DeployError(
            f"the backup {snapshot} does not fit the inventory, and nothing was changed:\n{lines}"
            "Declare the backup's values, with the lock file of its version."
            + ("" if archive.ENCRYPTS in names else anyway)
        )


def _switch(key: str, only: str) -> str:
    if (value := _typed(key)) != only and host.data.get(key) is not None:
        raise WrongValue(key, value, f"the only value is {only}")
    return value


def _typed(key: str) -> str:
    return typed_data(key) or str(host.data.get(key) or "")
