"""The colours of slides, which are those of the screen."""

from __future__ import annotations

from raftviz.export.figure.drawing import FigureColours
from raftviz.style.palette import Palette, mix
from raftviz.style.theme import THEMES

FILLING_SHARE, SHADE_SHARE, DEEP_SHADE_SHARE = 0.2, 0.09, 0.55
"""The share of ink in each grey of ``FigureColours``."""


def palette_of(theme: str) -> Palette:
    return Palette.of(next(known for known in THEMES if known.name == f"raftviz-{theme}"))


def figure_colours(theme: str) -> FigureColours:
    """Return the colours that the screen has in a theme, for a figure."""
    palette = palette_of(theme)
    background = palette.variables["background"]
    ink = palette.variables["foreground"]
    return FigureColours(
        background=background,
        ink=ink,
        dim=palette.variables["rv-dim"],
        term_fill=lambda term: palette.colours(term).committed,
        term_outline=lambda term: palette.colours(term).full,
        filling=mix(background, ink, FILLING_SHARE),
        shade=mix(background, ink, SHADE_SHARE),
        deep_shade=mix(background, ink, DEEP_SHADE_SHARE),
    )
