"""The colours of slides, which are those of the screen."""

from __future__ import annotations

from raftviz.picture.figure.colours import DiagramColours
from raftviz.style.palette import Palette
from raftviz.style.theme import THEMES


def palette_of(theme: str) -> Palette:
    return Palette.of(next(known for known in THEMES if known.name == f"raftviz-{theme}"))


def figure_colours(theme: str) -> DiagramColours:
    return DiagramColours.of(palette_of(theme))
