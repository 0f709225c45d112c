"""Draws diagrams as SVG."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from raftviz.picture.figure.colours import DiagramColours
from raftviz.picture.figure.diagram import Diagram

FONT_SIZE = 18
"""The size of all text, in the units of a figure. On a slide, a unit should be a point or more."""
SLIDE_HEIGHT = 312
"""The height that leaves a slide room for a question and its choices."""


@dataclass(frozen=True, slots=True)
class DrawnFigure:
    """A figure at its natural size. Whoever places it scales it to fit."""

    svg: str
    width: float
    height: float


def draw_pages(
    diagrams: Sequence[Diagram], colours: DiagramColours, height: float = SLIDE_HEIGHT
) -> list[DrawnFigure]:
    """Draw the pages of a step, a tour or a scenario, all of one size and with one layout.

    The figures fit a slide's width and ``height`` if they can.
    """
    raise NotImplementedError
