"""Tell the owner what becomes of the files and sysctls that are no longer declared."""

from __future__ import annotations

from collections.abc import Iterator

from deploys.host_settings.documents import ORIGINALS

_LEFT = "the deploy leaves it, because it is not what the deploy wrote"
# By the words of programs/preview.sh
OUTCOMES = {
    "delete": "the deploy deletes it",
    "restore": "the deploy restores the original file",
    "gone": "the deploy finds no such file. A disk that was mounted there later may hide it",
    "leave": f"{_LEFT}. Delete it yourself if you don't need it",
    "leave-both": f"{_LEFT}. The original file goes to {{original}}",
    "sysctl": "the deploy leaves it, because something else has set its value since",
}


def warnings(preview: str) -> Iterator[str]:
    """Yield a sentence for each line that ``documents.preview_script`` has printed."""
    for action, _, name in (line.partition(" ") for line in preview.splitlines()):
        if action in OUTCOMES:
            original = f"{ORIGINALS}/{name.replace('/', '%')}"
            yield f"{name} is no longer declared: {OUTCOMES[action].format(original=original)}"
