"""The files of ``Site.deploys`` in the inventory's folder, and all that they need there.

Nothing here runs them, so a broken one stops neither a restore nor `homelab status`.
"""

from __future__ import annotations

import ast
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from homelab import installation
from homelab.old_names import DISSOLVED, MOVED
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.own_modules import PACKAGES
from homelab.site.rules.rule import closest_name
from homelab.site.text_file import SAVE_AS_UTF8

OF_PYINFRA = ("files", "group_data", "templates")


def folder_of(inventory: Path | str) -> Path:
    return Path(inventory).resolve().parent


def is_own(file: str, folder: Path) -> bool:
    """The folder may also hold a virtual environment, or a clone of the toolkit."""
    path = Path(file)
    ours = (installation.PACKAGES / name for name in (*PACKAGES, "homelab", "homelab_tools"))
    is_foreign = "site-packages" in path.parts or any(map(path.is_relative_to, ours))
    return path.is_relative_to(folder) and not is_foreign


def needed(site: Site, inventory: Path | str) -> list[Path]:
    """For a backup: the files, what they import or name, and pyinfra's usual folders."""
    if not site.deploys:
        return []
    folder = folder_of(inventory)
    usual = [file for name in (*PACKAGES, *OF_PYINFRA) for file in _files_in(folder / name)]
    return sorted(_reach([*(folder / name for name in site.deploys), *usual], folder, named=True))


def faults(site: Site, inventory: Path | str) -> list[Fault]:
    """What is wrong with the files, as far as that shows without running them."""
    folder = folder_of(inventory)
    found: list[tuple[str, str | None, str, str]] = []
    for number, name in enumerate(site.deploys):
        field, file = f"deploys[{number}]", folder / name
        if not os.path.isfile(file):  # noqa: PTH113 (never raises)
            found.append((field, name, f"is no file in {folder}", _fix_path(name, folder)))
        elif not is_own(str(file), folder):
            fix = "keep the inventory and your files in another folder, such as inventories/"
            found.append((field, name, "is among the toolkit's own files", fix))
        else:
            found += [(field, name, *wrong) for wrong in _syntax_faults(file, folder)]
    if site.deploys and folder != installation.PACKAGES:
        found += [("", None, *wrong) for wrong in _clashes(folder)]
    return [Fault(*one, file=str(inventory), rule="own-deploy") for one in found]


def _fix_path(name: str, folder: Path) -> str:
    path = Path(name)
    with suppress(OSError, ValueError):  # a path that no folder can have
        beside = (file.stem for file in (folder / path.parent).glob("*.py") if file.is_file())
        if like := closest_name(path.stem, beside):
            return f'did you mean "{path.parent / like}.py"?'
    return "create it, or correct the path"


def _syntax_faults(first: Path, folder: Path) -> Iterator[tuple[str, str]]:
    for file in sorted(_reach([first], folder, named=False)):
        shown = file.relative_to(folder)
        try:
            if b"\0" in (data := file.read_bytes()):
                yield f"{shown} has zero bytes, as in UTF-16", SAVE_AS_UTF8
            else:
                compile(data, file, "exec", dont_inherit=True)
        except OSError as error:
            yield f"{shown} can't be read ({error.strerror})", "check its owner and mode"
        except (SyntaxError, ValueError) as error:
            line, what = getattr(error, "lineno", None) or 1, getattr(error, "msg", error)
            fix = SAVE_AS_UTF8 if "utf-8" in str(what).lower() else "fix that line"
            yield f"{shown}:{line}: {type(error).__name__}: {what}", fix


def _clashes(folder: Path) -> Iterator[tuple[str, str]]:
    """Python would import the toolkit's module, and never the owner's."""
    for package in PACKAGES:
        ours = {path.stem for path in (installation.PACKAGES / package).iterdir()}
        files = (file for file in _files_in(folder / package) if file.suffix == ".py")
        for top in sorted({file.relative_to(folder / package).parts[0] for file in files}):
            name = f"{package}.{top.removesuffix('.py')}"
            if top == "__init__.py":
                if _has_code(folder / package / top):
                    problem = f"{package}/{top} has code, but only the toolkit's own is run"
                    yield problem, "move the code into another module"
            elif top.removesuffix(".py") in ours or name in MOVED or name in DISSOLVED:
                yield f"{package}/{top} has the name of the toolkit's {name}", "rename it"


def _has_code(file: Path) -> bool:
    try:
        module = ast.parse(file.read_bytes())
    except OSError, SyntaxError, ValueError:
        return True
    return len(module.body) > (ast.get_docstring(module) is not None)


def _files_in(folder: Path) -> Iterator[Path]:
    """Without Python's caches and editors' copies, which would change each backup."""
    for top, folders, names in os.walk(folder):
        folders[:] = [name for name in folders if name not in ("__pycache__", ".git")]
        yield from (Path(top, name) for name in names if not name.endswith(("~", ".swp")))


def _reach(files: list[Path], folder: Path, named: bool) -> set[Path]:
    """These files and their imports, in any branch. ``named``: also files that a string names."""
    found: set[Path] = set()
    while files:
        file = Path(os.path.normpath(files.pop()))
        if file not in found and os.path.isfile(file) and is_own(str(file), folder):  # noqa: PTH113
            found.add(file)
            if file.suffix == ".py":
                with suppress(OSError, SyntaxError, ValueError):  # faults() reports them
                    files += _mentioned(file, folder, named)
    return found


def _mentioned(file: Path, folder: Path, named: bool) -> Iterator[Path]:
    """Paths that may exist."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import | ast.ImportFrom):
            base, start = folder, []
            if isinstance(node, ast.ImportFrom):
                base = file.parent.joinpath(*[".."] * (node.level - 1)) if node.level else folder
                start = node.module.split(".") if node.module else []
            for alias in node.names:
                path = base
                for part in (*start, *alias.name.split(".")):
                    yield path / f"{part}.py"
                    path /= part
                    yield path / "__init__.py"
        elif named and isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield from (folder / node.value, file.parent / node.value)
