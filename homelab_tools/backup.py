"""Make and list backups from the controller. The machines' own programs do the work."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import click

from deploys.backup import timers
from deploys.backup.documents import command, saves_ceph
from deploys.backup.programs import catalogue
from deploys.backup.programs.restic import Snapshot
from facts.kubernetes.etcd import NOSPACE, local_etcdctl
from homelab import shell
from homelab.documents.job import Job
from homelab.escape import make_visible
from homelab.hints import hint
from homelab.site import Site, derived
from homelab_tools import ssh
from homelab_tools.planes import first_plane, require, require_member
from homelab_tools.wording import table

FORMAT = "homelab-backups/1"


def save_cluster(site: Site, pin: bool) -> bool:
    """Returns whether it has worked, as the next two do."""
    etcdctl = local_etcdctl(seconds=15)
    no_space = f"""grep '"alarm":{NOSPACE}[,}}]'"""  # in JSON, an alarm is its number
    or_full = f"{{ {etcdctl} endpoint health || {etcdctl} alarm list | {no_space}; }}"
    healthy = require(or_full, "its etcd is not healthy")
    login, _ = first_plane(site, "make a backup", _installed() + healthy)
    if pin:
        return _do("cluster", login, f"{command('backup')} --pin 2>&1")
    return _do_job("cluster", site, login, timers.BACKUP)


def save_volumes(site: Site) -> bool:
    """One node after the other, so that the replicas of an application don't pause together."""
    done = [
        _do_job(f"volumes of {machine.name}", site, ssh.login_of(machine), timers.VOLUMES)
        for machine in derived.nodes(site)
    ]
    if plane := saves_ceph(site):
        done.append(_do_job("volumes in Ceph", site, ssh.login_of(plane), timers.CEPH_VOLUMES))
    return all(done)


def unpin(site: Site, snapshot: str) -> bool:
    login, _ = first_plane(site, "unpin a backup", _installed())
    return _do("unpin", login, f"{command('backup')} --unpin={shlex.quote(snapshot)} 2>&1")


def read(site: Site, kind: str) -> list[dict[str, Any]]:
    """The snapshots of the "cluster" or of the "volumes", the oldest one first."""
    of_cluster = f"{command('restic')} --no-lock snapshots --json --host {site.name}"
    script = of_cluster if kind == "cluster" else f"{command('volumes')} list"
    job = f"list the backups of the {kind}"
    login, text = first_plane(site, job, _installed() + script, catalogue.LIST_S)
    try:
        items = sorted(json.loads(text) or (), key=lambda item: Snapshot.parse(item).time)
    except ValueError, LookupError, TypeError, AttributeError:
        raise click.ClickException(f"{login} did not {job}, but said {text[:80]!r}") from None
    if kind == "cluster":
        return [{"id": i["id"], "time": i["time"], "tags": i.get("tags") or []} for i in items]
    return items


def lines(kind: str, items: list[dict[str, Any]], now: datetime) -> Iterator[str]:
    """Of volumes, the newest snapshot of each."""
    yield f"Backups of the {kind}: {len(items) or 'none'}"
    if kind == "cluster":
        yield from (catalogue.describe(Snapshot.parse(item), now) for item in items)
    elif items:
        rows = [("claim", "machine", "newest", "time (UTC)", "kind")]
        for place, item in sorted({(i["claim"], i["machine"]): i for i in items}.items()):
            one = Snapshot.parse(item)
            rows.append((*place, one.short_id, f"{one.time.astimezone(UTC):%F %R}", item["kind"]))
        yield table(rows)


def _installed() -> str:
    """The shell scripts of the release 33e5448 would make a backup for any option."""
    why = f"the backup's programs are missing or old: {hint('deploy')}"
    return require(f"grep '^#!.*python' {command('backup')}", why)


def _do_job(what: str, site: Site, login: ssh.Login, job: Job) -> bool:
    script = require_member(site) + _installed()
    script += require(f"systemctl cat {job.name}", f"it has no {job.name} yet: {hint('deploy')}")
    script += shell.script("homelab_tools/backup_now.sh", job=job.name)
    if not (done := _do(what, login, script)):
        sudo = "" if login.user == "root" else " sudo"
        click.echo(f"  See more: {login.typed('ssh')}{sudo} journalctl -n 30 -u {job.name}")
    return done


def _do(what: str, login: ssh.Login, script: str) -> bool:
    click.echo(f"{what}: ", nl=False)
    reply = ssh.run(login, script, None)
    click.echo(f"failed on {login.host}: {reply.failure}" if reply.failure else "done")
    for line in make_visible(reply.output, lines=True).splitlines():
        click.echo(f"  {line}")
    return not reply.failure
