"""Writes the file of ``raftviz logs --figure``."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from pathlib import Path

import click

from raft.printable import printable
from raftviz.api.output_flags import checked_output
from raftviz.cli.console import fail, print_error, printable_lines
from raftviz.environment.exit_status import UNUSABLE
from raftviz.environment.export_mark import ExportKind
from raftviz.environment.extras import missing_extra
from raftviz.export.fonts.families import with_asian_fonts
from raftviz.export.fonts.missing import font_warning, undrawable_character
from raftviz.picture.figure.diagram import Diagram

PRINT_ZOOM = 3.0
"""Pixels per SVG unit, which makes a box about 1 cm wide at 300 dpi."""


def write_figure(diagram: Diagram, file: Path, inputs: Iterable[str]) -> None:
    """Write a figure in the format that the file's name asks for, or print an error and exit."""
    from raftviz.picture.figure.colours import BLACK_AND_WHITE  # these load Rich, which is slow
    from raftviz.picture.figure.drawer import draw_for_print

    suffix = file.suffix.lower()
    if suffix not in (".svg", ".png"):
        fail(f"--figure {file}: expected a name that ends in .svg or .png")
    output = checked_output(file, ExportKind("logs", suffix.removeprefix(".")), inputs=inputs)
    svg = draw_for_print(diagram, BLACK_AND_WHITE).svg
    content = _png(svg, diagram) if suffix == ".png" else svg.encode()
    try:
        output.write(content)
    except OSError as error:
        fail(f"{file}: {error.strerror or error}")
    click.echo(printable(f"Wrote {file}."), err=True)


def _png(svg: str, diagram: Diagram) -> bytes:
    from raftviz.slides.figures import FONT_FOLDER
    from raftviz.tui.output.screenshot import ScreenshotError, png_of  # slow to import

    render = partial(png_of, font_folder=FONT_FOLDER)
    labels = "".join(server.name for server in diagram.servers.values())
    try:
        if character := undrawable_character(labels, render):
            fail(f"found no font for '{character}'; install one, or write the figure as .svg")
        png = render(with_asian_fonts(svg), PRINT_ZOOM)
    except ScreenshotError:
        click.echo(printable_lines(missing_extra("png", "A figure as PNG")), err=True)
        raise click.exceptions.Exit(UNUSABLE) from None
    if warning := font_warning(svg, render):
        print_error(f"warning: {warning}")
    return png
