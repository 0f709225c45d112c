"""The command line's side of ``raftviz.environment.outputs``: ``--overwrite``, and the refusal."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from raft.printable import printable
from raftviz.environment.exit_status import UNUSABLE
from raftviz.environment.outputs import NamedOutput

if TYPE_CHECKING:
    from raftviz.environment.export_mark import ExportKind

_OVERWRITE = "raftviz.overwrite"
"""The key in a click context's ``meta`` that says that ``--overwrite`` was typed."""


class OutputPath(click.Path):
    """The type of an option that names an output. Its command calls ``checked_output``."""

    def __init__(self, *, dir_okay: bool = False) -> None:
        super().__init__(dir_okay=dir_okay, readable=False, path_type=Path)


def _remember(context: click.Context, parameter: click.Parameter, is_given: bool) -> None:
    if is_given:
        context.meta[_OVERWRITE] = True


overwrite_option = partial(
    click.option, "--overwrite", is_flag=True, expose_value=False, callback=_remember
)
"""A factory for the click option ``--overwrite``. The caller supplies the ``help`` text."""


def checked_output(
    path: Path, kind: ExportKind | None = None, *, inputs: Iterable[Path | str] = ()
) -> NamedOutput:
    """Return an output of the current command, or say why it is refused and exit with status 2."""
    overwrite = _OVERWRITE in click.get_current_context().meta
    output = NamedOutput(path, kind, overwrite, tuple(map(Path, inputs)))
    try:
        output.check()
    except OSError as error:
        click.echo(printable(f"{path}: {error.strerror}"), err=True)
        raise click.exceptions.Exit(UNUSABLE) from None
    return output
