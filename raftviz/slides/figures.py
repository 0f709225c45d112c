"""Makes the pictures of pages from their diagrams."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from raftviz.picture.figure.colours import BLACK_AND_WHITE
from raftviz.picture.figure.diagram import Diagram
from raftviz.picture.figure.drawer import draw_for_print, draw_pages
from raftviz.picture.figure.sequence import SequenceDiagram
from raftviz.slides.colours import figure_colours
from raftviz.slides.deck import Picture
from raftviz.slides.description import description_of
from raftviz.slides.sequences import sequence_picture

FONT_FOLDER = Path(__file__).parent / "pdf" / "fonts"
"""It holds the font with whose widths figures are laid out."""
HEIGHT_ABOVE_CAPTION = 380
"""The height of a figure whose page has two or three lines of text."""


def pictures_of(
    diagrams: Sequence[Diagram | SequenceDiagram], theme: str, height: float
) -> list[Picture]:
    """Draw some pages. Each sequence diagram has its own layout."""
    states = [diagram for diagram in diagrams if isinstance(diagram, Diagram)]
    of_states = iter(_pictures_of_states(states, theme, height))
    return [
        next(of_states)
        if isinstance(diagram, Diagram)
        else sequence_picture(diagram, theme, height)
        for diagram in diagrams
    ]


def _pictures_of_states(diagrams: Sequence[Diagram], theme: str, height: float) -> list[Picture]:
    """Draw some pages with one layout, so that their servers keep their places.

    If one page needs the logs, all have them, and all descriptions list them.
    """
    if any(diagram.is_about_logs for diagram in diagrams):
        diagrams = [replace(diagram, is_about_logs=True) for diagram in diagrams]
    figures = draw_pages(diagrams, figure_colours(theme), height)
    descriptions = map(description_of, diagrams)
    return list(map(Picture, figures, descriptions))


def picture_for_print(diagram: Diagram) -> Picture:
    """Draw a whole diagram in black and white."""
    return Picture(draw_for_print(diagram, BLACK_AND_WHITE), description_of(diagram))
