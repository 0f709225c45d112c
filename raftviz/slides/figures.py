"""Makes the pictures of pages from their diagrams."""

from __future__ import annotations

from collections.abc import Sequence

from raftviz.picture.figure.colours import DiagramColours
from raftviz.picture.figure.diagram import Diagram
from raftviz.picture.figure.drawer import draw_pages
from raftviz.slides.colours import palette_of
from raftviz.slides.deck import Picture
from raftviz.slides.description import description_of

HEIGHT_ABOVE_CAPTION = 380
"""The height of a figure whose page has two or three lines of text."""


def pictures_of(diagrams: Sequence[Diagram], theme: str, height: float) -> list[Picture]:
    """Draw some pages with one layout, so that their servers keep their places."""
    figures = draw_pages(diagrams, DiagramColours.of(palette_of(theme)), height)
    descriptions = map(description_of, diagrams)
    return list(map(Picture, figures, descriptions))
