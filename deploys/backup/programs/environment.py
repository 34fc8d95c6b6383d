"""What opens one repository. The controller parses restic.env, and a machine gets this as JSON."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

from . import env_file

FILE = "credentials.json"


@dataclass(frozen=True, repr=False)
class Credentials:
    """A new repository gets the first of ``passwords``. The others are what a shell made of the
    same line of restic.env: a repository of the release 33e5448 may have one of them."""

    passwords: tuple[str, ...]
    variables: dict[str, str] = field(default_factory=dict)  # the keys of a cloud

    def to_json(self) -> str:
        return json.dumps(asdict(self), indent=2, sort_keys=True) + "\n"

    @staticmethod
    def read(folder: Path) -> Credentials:
        old = folder / "restic.env"
        if old.exists() and not (folder / FILE).exists():  # as the release 33e5448 left it
            lines = env_file.parse(old.read_text(encoding="utf-8"), str(old))
            variables = {line.name: line.in_shell for line in lines}
            return Credentials((variables.pop("RESTIC_PASSWORD", ""),), variables)
        data = json.loads((folder / FILE).read_text())
        return Credentials(tuple(data["passwords"]), data["variables"])
