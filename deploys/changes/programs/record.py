"""The machine's record, and the commands of config-record.

A deploy and dpkg call ``begin`` before they write, and ``end`` afterwards. The record then takes
over what has changed between the two, and nothing that had changed before.
"""

from __future__ import annotations

import fcntl
import os
import sys
import time
from collections.abc import Collection, Iterator
from contextlib import suppress

from . import compare, items
from .files import LEFT_OUT
from .items import ABSENT, Item, Items, Key
from .machine import ON_DISK, Machine
from .software import AUTOMATIC

SALT, BOOT, WRITTEN, AS_FOUND, WRITER = (
    ("meta", name) for name in ("salt", "boot", "written", "as-found", "writer")
)
AFTER = "after "  # before a kind: a change without a time of its own came after this one
LONGEST_RUN_S = 6 * 3600
ROLLBACK = "homelab-network-back"  # the timer of deploys/networking/programs/network_trial.sh
USAGE = "usage: config-record report | start | begin WRITER | end WRITER | boot"


class Record:
    def __init__(self, folder: str, machine: Machine) -> None:
        self.machine = machine
        self.file, self.before, self.mark = (f"{folder}/{n}" for n in ("record", "before", "old"))

    def start(self) -> None:
        """Record the machine as it is, unless it has a record that can be read."""
        with suppress(ValueError):
            items.load(self.file)
            return
        salt, now = os.urandom(16).hex(), str(int(time.time()))
        found, kinds, _ = self.machine.read(salt, {})
        record = compare.take_over({}, {}, found, kinds)
        record |= {SALT: Item(salt), BOOT: Item(self.machine.boot_id()), WRITTEN: Item(now)}
        if os.path.exists(self.mark):
            record[AS_FOUND] = Item(now)
        self._forget_writer()
        items.save(self.file, record)
        open(self.mark, "w").close()  # a further record is not that of a new machine

    def begin(self, writer: str, declared: Collection[Key] = ()) -> None:
        """Note what has changed so far. A dpkg that a deploy runs is part of that deploy."""
        self.boot()
        record, before = items.load(self.file), self._writing()
        if before and (writer.isdigit() or writer == before[WRITER].value):
            return
        if before and before[WRITER].value.isdigit():
            self.end(before[WRITER].value)
            record = items.load(self.file)
        now, kinds, _ = self.machine.read(record[SALT].value, record)
        foreign = {
            key: now.get(key, ABSENT)
            for key in compare.changes(record, now, kinds, self.machine.is_older)
            if key[0] == LEFT_OUT or not compare.is_declared(key, record.get(key, ABSENT), declared)
        }
        foreign |= {("read", kind): Item("yes") for kind in kinds}
        items.save(self.before, foreign | {WRITER: Item(writer, since=int(time.time()))})

    def end(self, writer: str) -> None:
        """Take over what the writer has changed."""
        before = self._before()
        if before and before[WRITER].value == writer:
            self._take_over(before, self.machine.is_settled())

    def boot(self) -> None:
        """Note the kernel's settings once after a boot, and finish what a power cut has ended."""
        if items.load(self.file)[BOOT].value == self.machine.boot_id():
            return
        before = self._before()
        # A dpkg that fails calls no hook either, and its note may be old.
        if before and (not before[WRITER].value.isdigit() or self.machine.is_dpkg_interrupted()):
            before.pop(("read", "password"), None)
            self._take_over(before, is_settled=False)
        self._forget_writer()
        record = items.load(self.file)
        now, _, _ = self.machine.read(record[SALT].value, record)
        items.save(
            self.file, compare.after_boot(record, now) | {BOOT: Item(self.machine.boot_id())}
        )

    def report(self) -> Iterator[tuple[object, ...]]:
        """Yield the rows that facts/host/changes.py reads."""
        record = items.load(self.file)
        now, kinds, unread = self.machine.read(salt := record[SALT].value, record)
        if record[BOOT].value != self.machine.boot_id():
            kinds -= {*compare.SET_AT_BOOT, "unit"}
            if self.machine.is_settled():
                unread["kernel"] = "homelab-config-record.service has not run at this boot"
        before = self._writing()
        if AS_FOUND in record:
            yield "as-found", record[AS_FOUND].value
        yield from (("unread", kind, reason) for kind, reason in unread.items())
        yield from ((LEFT_OUT, n, one.value) for (kind, n), one in now.items() if kind == LEFT_OUT)
        for key in compare.changes(record, now, kinds - {LEFT_OUT}, self.machine.is_older):
            if before and key not in before:
                continue  # the writer's own
            old, new = record.get(key, ABSENT), now.get(key, ABSENT)
            words, same = compare.difference(old, new)
            # An accepted package stays so when it is upgraded.
            value = new.value.partition(" ")[2] if key[0] == "package" else new.value
            mark = items.digest(salt, os.fsencode(f"{key}{bool(new.value)}{value}{same}"), 4)
            after = record.get((AFTER + key[0], key[1]), record[WRITTEN]).value
            is_exact = key[0] != "package" or not old.value  # a hold leaves no time
            yield "change", *key, old.value, new.value, words, mark, new.since * is_exact, after

    def _take_over(self, before: Items, is_settled: bool) -> None:
        record = items.load(self.file)
        now, kinds, _ = self.machine.read(record[SALT].value, record)
        kinds = {kind for kind in kinds if ("read", kind) in before}
        is_dpkg = before[WRITER].value.isdigit()
        if not is_settled:
            kinds &= {*ON_DISK}
        # A network change that was not confirmed is about to be rolled back.
        if is_dpkg or os.path.exists(f"/run/systemd/transient/{ROLLBACK}.timer"):
            kinds -= {"network", "nic", "mount"}
        latest = before[WRITER].since + LONGEST_RUN_S
        before |= {key: item for key, item in now.items() if item.since > latest}
        if is_dpkg:  # only its upgrades are no change
            by_hand = compare.changes(record, now, kinds & {"package"}, self.machine.is_older)
            before |= {key: now.get(key, ABSENT) for key in by_hand}
            # apt drops this mark before it removes a package.
            known = (key for key in record.keys() & now.keys() if key[0] == "package")
            marked = (key for key in known if AUTOMATIC in record[key].value)
            before |= {key: now[key] for key in marked if AUTOMATIC not in now[key].value}
        new = compare.take_over(record, before, now, kinds)
        if new != record:
            new = {key: item for key, item in new.items() if not key[0].startswith(AFTER)}
            for kind, name in before:
                if kind in kinds and not now.get((kind, name), ABSENT).since:
                    new[AFTER + kind, name] = record.get((AFTER + kind, name), record[WRITTEN])
            items.save(self.file, new | {WRITTEN: Item(str(int(time.time())))})
        self._forget_writer()

    def _before(self) -> Items:
        with suppress(ValueError):
            return items.load(self.before)
        return {}

    def _writing(self) -> Items:
        """Return what ``begin`` has noted, unless that writer was killed before its ``end``."""
        before = self._before()
        return before if before and self.machine.is_running(before[WRITER].value) else {}

    def _forget_writer(self) -> None:
        with suppress(FileNotFoundError):
            os.remove(self.before)
            items.sync_folder(self.before)


def main(folder: str, command: str = "", writer: str = "", *_: str) -> None:
    os.umask(0o077)
    record = Record(folder, Machine())
    if command == "start":
        os.makedirs(folder, exist_ok=True)
    try:
        with suppress(FileNotFoundError):  # then the record is missing
            lock = os.open(folder, os.O_RDONLY)
            fcntl.flock(lock, fcntl.LOCK_SH if command == "report" else fcntl.LOCK_EX)
        if command == "report":
            rows = [items.join(*row) for row in record.report()]
            sys.stdout.write(f"{items.FORMAT}\n{''.join(rows)}")
        elif command == "begin" and writer:
            lines = [] if writer.isdigit() else sys.stdin.read().splitlines()
            record.begin(writer, {(row[0], row[-1]) for row in map(items.split, lines)})
        elif command == "end" and writer:
            record.end(writer)
        elif command in ("start", "boot"):
            getattr(record, command)()
        else:
            sys.exit(USAGE)
    except ValueError as error:  # drift says so; a deploy, dpkg and a boot go on without it
        sys.stdout.write(f"{items.FORMAT}\n{items.join('unusable', error)}")
