"""`homelab docs`: the manual of the installed version."""

from __future__ import annotations

import difflib
import re
from pathlib import Path

import click

from homelab import hints, manual
from homelab_tools.cli.common import Command, flag

FOLDER = manual.FOLDER
pages = manual.pages


def _complete(ctx: click.Context, argument: click.Parameter, begun: str) -> list[str]:
    return [name for name in pages() if name.startswith(begun)]


@click.command("docs", cls=Command, example="homelab docs backup")
@click.argument("page", required=False, shell_complete=_complete)
@flag("--path", "Print where the page is, or the manual's folder.")
def command(page: str | None, path: bool) -> None:
    """Read a page of the manual, or list the pages."""
    if path:
        click.echo(_find(page) if page else FOLDER)
    elif page:  # not rendered: that would wrap long commands, which are there to be pasted
        click.echo_via_pager(_with_commands(_find(page)).rstrip("\n"))
    else:
        click.echo("\n\n".join(_group(title) for title in manual.GROUPS))


def _with_commands(file: Path) -> str:
    """Return the page, with the command that shows another page in place of each link to it."""

    def shown(link: re.Match[str]) -> str:
        target = (file.parent / link["path"]).resolve()
        if target.suffix == ".md" and (name := target.stem.lower()) in pages():
            return f"]({hints.hint('docs', name)})"
        return f"]({target})"

    relative = r"\]\((?P<path>[\w./-]+)(#[^)\s]*)?\)"
    return re.sub(relative, shown, file.read_text(encoding="utf-8"))


def _title(file: Path) -> str:
    return file.read_text(encoding="utf-8").partition("\n")[0].lstrip("# ")


def _group(title: str) -> str:
    lines = [title]
    for name, file in pages().items():
        if name in manual.GROUPS[title]:
            lines.append(f"  {name:17} {_title(file)}")
    return "\n".join(lines)


def _find(page: str) -> Path:
    name = manual.name_of(page)
    if file := pages().get(name):
        return file
    word = rf"\b{' ?'.join(map(re.escape, name))}\b"  # "shutdown" is also "shut down"
    titled = [file for file in pages().values() if re.search(word, _title(file), re.IGNORECASE)]
    if len(titled) == 1:
        return titled[0]
    heading = re.compile(rf"(?im)^#+ .*{word}")
    about = [one for one, file in pages().items() if heading.search(file.read_text("utf-8"))]
    meant = dict.fromkeys([*difflib.get_close_matches(name, pages(), 1), *about[:3]])
    like = f" Is it {' or '.join(meant)}?" if meant else ""
    raise click.ClickException(f"there is no page {page!r}.{like} All pages: {hints.hint('docs')}")
