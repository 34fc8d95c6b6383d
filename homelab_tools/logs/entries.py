"""Split the log of a Kubernetes program or of the container runtime into its entries.

An entry may have many lines, and may quote an application's output, which can look like an entry.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from operations.harmless import NODE_LINES

# What journalctl or the runtime puts before each line. Both end their lines only with "\n".
STAMP = re.compile(r"\d{4}-\d\d-\d\dT\S+ (?:std(?:out|err) [FP] |(?P<program>\S+?)(?:\[\d+\])?: ?)")
SYSTEMD = re.compile(r"systemd(-journald)?|\(\w+\)")  # the last one is its child, before exec
# klog, logrus (containerd, CRI-O) and zap (the API server's client of etcd)
HEADER = re.compile(
    r"[IWEF]\d{4} [\d:.]{15} +\d+ (?P<source>[\w.-]+\.go):\d+\] ?"
    r'|time="[\d:.TZ +-]+" level=[a-z]+ (?P<logrus>msg=)?'
    r'|(?P<zap>\{"level":"[a-z]+","ts":"[\d:.TZ+-]+","logger":"etcd-client",)'
)
CLOCK = re.compile(r"[ T]\d\d:(\d\d):(\d\d(?:\.\d{1,6})?)")
QUARTER_S = 900  # time zones differ by multiples of this
LONG = 16_000  # bytes. The runtime splits a line at 16 KiB, and journald at 48 KiB.
QUOTED = r'"(?:[^"\\\n]|\\.)*+"'
# klog indents a value of several lines by a tab, which journalctl prints as spaces:
# writeStringValue in k8s.io/klog/v2/internal/serialize/keyvalues.go.
BLOCK = r"<\n(?:(?:\t| {8}|\[[\w.]+ blob data\]).*\n)*+ >"
FIELD = re.compile(rf'(?:^| )([\w.-]+)=({BLOCK}|(?!<$)(?:{QUOTED}|[^\s"])*+)(?= |$)', re.MULTILINE)
MESSAGE = re.compile(rf"{QUOTED}(?= [\w.-]+=|\Z)")
WORD = re.compile(rf"{QUOTED}|[\w.]*")


@dataclass(frozen=True)
class Parts:
    """What follows an entry's header. Values keep their quotes. ``rest`` is free text."""

    message: str
    fields: list[tuple[str, str]]
    rest: str


@dataclass
class Entry:
    """``lines`` are pairs of a stamp and a text. Without ``header``, their origin is unknown,
    except for a notice: one line of systemd, or of harmless.NODE_LINES."""

    header: re.Match[str] | None
    lines: list[tuple[str, str]] = field(default_factory=list)
    is_notice: bool = False

    def parts(self) -> Parts:
        text = "\n".join(text for _, text in self.lines)
        if not self.header or self.header["zap"]:
            return Parts("", [], text)
        text, message = text[self.header.end() :], ""
        if self.header["source"] or self.header["logrus"]:
            found = (MESSAGE if self.header["source"] else WORD).match(text.partition("\n")[0])
            if not found:
                return Parts("", [], text)
            message = found[0]
        fields, end = [], len(message)
        while one := FIELD.match(text, end):
            fields.append((one[1], one[2]))
            end = one.end()
        return Parts(message, fields, text[end:])

    def is_complete(self) -> bool:
        """Whether its format shows that the entry ends here."""
        if any(len(text.encode()) >= LONG for _, text in self.lines):
            return False
        parts = self.parts()
        return bool(self.header and (self.header["zap"] or (parts.message and not parts.rest)))


def split(lines: list[str], is_cut: bool) -> Iterator[Entry]:
    """The entries of one file or journal. ``is_cut``: it may begin in the middle of an entry.

    Where an entry may go on, a header counts only if its time lies between the beginning of that
    entry and the line's arrival. A quoted text is older than the entry that quotes it.
    """
    entry: Entry | None = None
    since = _clock(lines[0]) if is_cut and lines else None  # None: no entry may go on
    for line in lines:
        stamp = STAMP.match(line)
        before, text = (stamp[0], line[stamp.end() :]) if stamp else ("", line)
        of_systemd = stamp and SYSTEMD.fullmatch(stamp["program"] or "")
        if of_systemd or (since is None and NODE_LINES.match(text)):
            yield from filter(None, (entry, Entry(None, [(before, text)], is_notice=True)))
            entry = None
            if text.startswith("Starting "):  # a new process continues no entry
                since = None
            continue
        header = HEADER.match(text) if stamp else None
        if header and (since is None or _is_between(since, _clock(text), _clock(before))):
            yield from filter(None, [entry])
            entry, since = Entry(header), _clock(text)
        elif entry is None or since is None:
            yield from filter(None, [entry])
            entry, since = Entry(None), _clock(before) - 1 if since is None else since
        entry.lines.append((before, text))
        if (len(entry.lines) == 1 or text.startswith(" >")) and entry.is_complete():
            since = None
    yield from filter(None, [entry])


def _clock(text: str) -> float:
    """The seconds since the full hour, of the first time in a text."""
    found = CLOCK.search(text)
    return 60 * int(found[1]) + float(found[2]) if found else 0.0


def _is_between(first: float, time: float, last: float) -> bool:
    return (time - first) % QUARTER_S <= (last - first) % QUARTER_S
