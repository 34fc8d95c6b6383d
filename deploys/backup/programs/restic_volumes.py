"""restic itself, for the backup of the volumes."""

from __future__ import annotations

from .restic import Restic
from .settings import Settings


def main(settings: Settings, argv: list[str]) -> int:
    Restic(settings.volumes_repository).become(argv)
