"""Makes the files of figures without a slide, for ``export --to figure`` and ``logs --figure``."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from raftviz.cli.console import fail, print_error, progress_bar
from raftviz.environment.extras import has_renderer, has_typst, missing_extra
from raftviz.export.fonts.families import with_asian_fonts
from raftviz.export.fonts.missing import font_warning, no_font_message, undrawable_character
from raftviz.model.text.lists import alternatives

if TYPE_CHECKING:
    from raftviz.slides.deck import Picture

FIGURE_FORMATS = ("svg", "pdf", "png")
PRINT_ZOOM = 3.0
"""Pixels per SVG unit, which makes a box about 1 cm wide at 300 dpi."""


def figure_format(file: Path) -> str:
    """Return the format that a file's name asks for, or exit if it cannot be written here."""
    file_format = file.suffix.lower().removeprefix(".")
    if file_format not in FIGURE_FORMATS:
        suffixes = alternatives(tuple(f".{name}" for name in FIGURE_FORMATS))
        fail(f"{file}: for a figure, expected a name that ends in {suffixes}")
    if file_format == "pdf" and not has_typst():
        fail(missing_extra("pdf", "A figure as PDF"))
    if file_format == "png" and not has_renderer():
        fail(missing_extra("png", "A figure as PNG"))
    return file_format


def figure_files(pictures: Sequence[Picture], file_format: str, language: str = "") -> list[bytes]:
    """Return a PDF with a page for each figure, or else a file for each. All have one size."""
    from raftviz.picture.figure.drawer import of_one_size  # it loads Rich, which is slow

    drawings = of_one_size([picture.drawing for picture in pictures])
    sized = [replace(old, drawing=new) for old, new in zip(pictures, drawings, strict=True)]
    if file_format == "pdf":
        return [_pdf(sized, language)]
    if file_format == "png":
        return _pngs(sized)
    return [drawing.svg.encode() for drawing in drawings]


def _pdf(pictures: Sequence[Picture], language: str) -> bytes:
    from raftviz.slides.pdf.typesetter import pdf_of_figures  # it imports Typst

    pdf = pdf_of_figures(pictures, language)
    if pdf.lacks_letter:
        fail(f"{no_font_message(pdf.missing)}, or write the figure as .svg")
    if pdf.missing:
        print_error(f"warning: {no_font_message(pdf.missing)}")
    return pdf.data


def _pngs(pictures: Sequence[Picture]) -> list[bytes]:
    from raftviz.slides.figures import FONT_FOLDER
    from raftviz.tui.output.screenshot import png_of  # slow to import

    render = partial(png_of, font_folder=FONT_FOLDER)
    documents = [picture.drawing.svg for picture in pictures]
    characters = "".join(sorted(set().union(*documents)))
    if letter := undrawable_character("".join(filter(str.isalnum, characters)), render):
        fail(f"found no font for '{letter}'; install one, or write the figure as .svg")
    if warning := font_warning(characters, render):
        print_error(f"warning: {warning}")
    pngs = []
    with progress_bar("drawing  ") as show:
        for document in documents:
            pngs.append(render(with_asian_fonts(document), PRINT_ZOOM))
            show(len(pngs) / len(documents))
    return pngs
