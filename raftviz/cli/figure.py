"""Writes the file of ``raftviz logs --figure``."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

import click

from raft.printable import printable
from raftviz.api.output_flags import checked_output
from raftviz.cli.console import fail, print_error, printable_lines
from raftviz.environment.exit_status import UNUSABLE
from raftviz.environment.export_mark import ExportKind
from raftviz.environment.extras import missing_extra
from raftviz.export.figure.content import LogsFigure
from raftviz.export.figure.drawing import figure_svg
from raftviz.export.figure.fonts import font_warning, undrawable_character

PRINT_ZOOM = 3.0
"""Pixels per SVG unit, which makes a box 1 cm wide at 300 dpi."""


def write_figure(figure: LogsFigure, file: Path, inputs: Iterable[str]) -> None:
    """Write a figure in the format that the file's name asks for, or print an error and exit."""
    suffix = file.suffix.lower()
    if suffix not in (".svg", ".png"):
        fail(f"--figure {file}: expected a name that ends in .svg or .png")
    output = checked_output(file, ExportKind("logs", suffix.removeprefix(".")), inputs=inputs)
    content = _png(figure) if suffix == ".png" else figure_svg(figure).encode()
    try:
        output.write(content)
    except OSError as error:
        fail(f"{file}: {error.strerror or error}")
    click.echo(printable(f"Wrote {file}."), err=True)


def _png(figure: LogsFigure) -> bytes:
    from raftviz.tui.output.screenshot import ScreenshotError, png_of  # slow to import

    try:
        if character := undrawable_character(figure, png_of):
            fail(f"found no font for '{character}'; install one, or write the figure as .svg")
        svg = figure_svg(figure)
        png = png_of(svg, PRINT_ZOOM)
    except ScreenshotError:
        click.echo(printable_lines(missing_extra("png", "A figure as PNG")), err=True)
        raise click.exceptions.Exit(UNUSABLE) from None
    if warning := font_warning(svg, png_of):
        print_error(f"warning: {warning}")
    return png
