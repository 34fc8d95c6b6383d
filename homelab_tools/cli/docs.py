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
        click.echo_via_pager(_find(page).read_text(encoding="utf-8").rstrip("\n"))
    else:
        click.echo("\n\n".join(_group(title) for title in manual.GROUPS))


def _group(title: str) -> str:
    lines = [title]
    for name, file in pages().items():
        if name in manual.GROUPS[title]:
            heading = file.read_text(encoding="utf-8").partition("\n")[0].lstrip("# ")
            lines.append(f"  {name:17} {heading}")
    return "\n".join(lines)


def _find(page: str) -> Path:
    name = manual.name_of(page)
    if file := pages().get(name):
        return file
    heading = re.compile(rf"(?im)^#+ .*\b{re.escape(name)}\b")
    about = [one for one, file in pages().items() if heading.search(file.read_text("utf-8"))]
    meant = dict.fromkeys([*difflib.get_close_matches(name, pages(), 1), *about[:3]])
    like = f" Is it {' or '.join(meant)}?" if meant else ""
    raise click.ClickException(f"there is no page {page!r}.{like} All pages: {hints.hint('docs')}")
