"""Words of messages: lists and tables that fit a screen, and the errors of sudo."""

import re
from collections.abc import Iterable, Sequence


def few(items: Iterable[object], most: int = 4) -> str:
    """The first ones, and the number of the others."""
    words = [str(item) for item in items]
    return ", ".join(words[:most]) + (f" and {len(words) - most} more" if words[most:] else "")


def table(rows: Sequence[tuple[str, ...]]) -> str:
    """Format rows as a table. Empty columns are omitted."""
    columns = [c for c in zip(*rows, strict=True) if any(c[1:])]
    widths = [max(len(word) for word in column) for column in columns]
    lines = zip(*columns, strict=True)
    return "\n".join(
        "  ".join(word.ljust(w) for word, w in zip(line, widths, strict=True)).rstrip()
        for line in lines
    )


def is_about_sudo(error: str) -> bool:
    """Whether a login has failed because sudo is missing or refuses. env quotes the name."""
    return bool(re.search(r"\bsudo'?: |\bsudoers file|may not run sudo", error))
