"""Commands for messages, written as this user types them: `homelab …`, or pyinfra and ./nox.

Never use them in a document: a machine's files must not depend on how the deploy was started.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sys
from pathlib import Path

from homelab import installation, manual

DEFAULT_INVENTORY = "inventory.py"
INVENTORY_VARIABLE = "HOMELAB_INVENTORY"
# `homelab` sets these two for itself and for the programs that it starts.
COMMAND_VARIABLE = "HOMELAB_COMMAND"
IN_USE_VARIABLE = "HOMELAB_INVENTORY_IN_USE"

DEPLOYS = {
    "deploy": "deploys/cluster.py",
    "plan": "deploys/cluster.py --dry",
    "deploy --network-only": "deploys/network.py",
    "restore": "deploys/restore.py",
    "restore-volumes": "deploys/restore_volumes.py",
    "patch": "deploys/patch.py",
    "reset": "deploys/reset.py",
    "off": "deploys/off.py",
}
SESSIONS = (
    *("check", "drift", "lock", "wake", "switch", "router", "lab"),
    *("prepare", "network", "bundle", "controller", "rehearse"),
)
WITHOUT_INVENTORY = ("lab", "controller", "init", "docs", "completion")

COMMANDS = {file: command for command, file in DEPLOYS.items()}
_WORD = r"""(?:'[^']*'|"'"|[\w@%+=:,./-])+(?<![.,:])"""  # as shlex.quote writes it
_FILES = "|".join(map(re.escape, sorted(COMMANDS, reverse=True)))
_OF_A_CLONE = re.compile(
    rf"(?:pyinfra (?P<inventory>{_WORD}) |(?<![\w/])(?<!Written by ))(?P<deploy>{_FILES})"
    rf"|\./nox -s (?P<session>{'|'.join(SESSIONS)}) --(?: INVENTORY|(?<=lab --))"
    r"|--data (?P<key>[a-z_]+)="
    r"|(?<![^\s(])docs/[a-z/-]+\.md(?:#[\w-]+)?"
)


def hint(command: str, *words: str, inventory: Path | str | None = None, **data: object) -> str:
    """``hint("reset", machine="w1")`` is `homelab reset --machine w1`, or the same for pyinfra.

    ``data`` are the --data keys of a deploy. The default inventory is that of this run.
    """
    inventory = inventory or os.environ.get(IN_USE_VARIABLE) or "INVENTORY"
    file = [] if command in WITHOUT_INVENTORY else [str(inventory)]
    homelab = program()
    if not homelab and command in DEPLOYS:
        pairs = [word for key, value in data.items() for word in ("--data", f"{key}={value}")]
        return shlex.join(["pyinfra", *file, *DEPLOYS[command].split(), *pairs, *words])
    if not homelab and command in SESSIONS:
        return shlex.join(["./nox", "-s", command, "--", *file, *words]).removesuffix(" --")
    options = [word for key, value in data.items() for word in _option(key, value)]
    named = _inventory_option(*file) if file else []
    rest = shlex.join([*command.split(), *named, *options, *words])
    return f"{homelab or './nox -s homelab --'} {rest}"


def option(key: str, value: str) -> str:
    """Return one option of a deploy: `--ignore-ceph w1`, or `--data ignore_ceph=w1` for pyinfra."""
    return " ".join(_option(key, value)) if program() else f"--data {key}={value}"


def page(path: str) -> str:
    """A page such as docs/recover/backup.md#s3: the command that shows it, or its file."""
    if file := manual.pages().get(name := manual.name_of(path)):
        if program():
            return f"`{hint('docs', name)}`"
        if not (installation.FILES / path.partition("#")[0]).exists():
            return str(file.relative_to(installation.FILES))
    return path


def reword(message: str, inventory: Path | str | None = None) -> str:
    """A fixed message, of a table or of a machine, with this user's commands.

    Such a message names a deploy file, a session, a key of --data or a page as in a clone. Hints
    in it stay as they are. Code on the workstation builds its messages with `hint` and `page`.
    """
    inventory, homelab = inventory or os.environ.get(IN_USE_VARIABLE), program()

    def own(found: re.Match[str]) -> str:
        if found["deploy"] and (homelab or inventory):
            named = shlex.split(found["inventory"])[0] if found["inventory"] else inventory
            return hint(COMMANDS[found["deploy"]], inventory=named)
        if found["session"] and (homelab or found["session"] != "lab"):
            return hint(found["session"], inventory=inventory)
        if found["key"] and homelab:
            return f"--{found['key'].replace('_', '-')} "
        return page(found[0]) if found[0].startswith("docs/") else found[0]

    if not installation.IS_CLONE:
        message = re.sub(
            r"(update this \w+): git pull", r"\1: see docs/operate/upgrade.md", message
        )
    return _OF_A_CLONE.sub(own, message)


def this_deploy() -> str:
    """In pyinfra: the command that starts this run again."""
    files = [file for file in COMMANDS if any(word.endswith(file) for word in sys.argv)]
    if not files or not program():
        return shlex.join(sys.argv)
    pairs = (re.fullmatch(r"(?:--data=)?([a-z_]+)=(.*)", word) for word in sys.argv)
    return hint(COMMANDS[files[0]], **{pair[1]: pair[2] for pair in pairs if pair})


def name_of(session: str) -> str:
    """The beginning of a usage line."""
    return f"{program()} {session}" if program() else f"./nox -s {session} --"


def program() -> str:
    """How the user starts `homelab`; "" if this run began with pyinfra or ./nox in a clone."""
    if started := os.environ.get(COMMAND_VARIABLE):
        return started
    return "" if installation.IS_CLONE else as_typed(Path(sys.executable).with_name("homelab"))


def as_typed(script: Path) -> str:
    """The name of a program if PATH leads to it, else its path."""
    found = shutil.which(script.name)
    if found and (not script.exists() or script.samefile(found)):
        return script.name
    return shlex.quote(str(script.absolute()))


def use_inventory(file: Path | str) -> None:
    """Name this inventory in all later hints."""
    os.environ[IN_USE_VARIABLE] = str(file)


def _inventory_option(file: str) -> list[str]:
    path, default = Path(file), Path(os.environ.get(INVENTORY_VARIABLE) or DEFAULT_INVENTORY)
    if path.resolve() == default.resolve():
        return []
    return ["-i", str(path.relative_to(Path.cwd())) if path.is_relative_to(Path.cwd()) else file]


def _option(key: str, value: object) -> list[str]:
    name = f"--{key.replace('_', '-')}"
    return [name] if value is True else [name, str(value)]
