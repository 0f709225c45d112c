"""The colours of a figure: those of a theme, or black on white."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from raftviz.style.palette import Palette, TermColours, mix

SNAPSHOT_SHARE, SHADE_SHARE = 0.2, 0.1
"""The share of ink in the greys of a theme."""


@dataclass(frozen=True, slots=True)
class DiagramColours:
    """Every colour of a figure, as ``#RRGGBB``."""

    paper: str
    ink: str
    dim: str
    good: str
    bad: str
    warning: str
    snapshot: str
    shade: str
    """The column of an entry that the page is about."""
    of_term: Callable[[int], TermColours]

    @classmethod
    def of(cls, palette: Palette) -> DiagramColours:
        """Return the colours that the screen has with a palette."""
        paper, ink = palette.variables["background"], palette.variables["foreground"]
        return cls(
            paper=paper,
            ink=ink,
            dim=palette.variables["rv-dim"],
            good=palette.variables["success"],
            bad=palette.variables["error"],
            warning=palette.variables["warning"],
            snapshot=mix(paper, ink, SNAPSHOT_SHARE),
            shade=mix(paper, ink, SHADE_SHARE),
            of_term=palette.colours,
        )


_BLACK, _GREY, _LIGHT_GREY, _WHITE = "#000000", "#bbbbbb", "#e6e6e6", "#ffffff"
_GREY_TERM = TermColours(
    full=_BLACK,
    outline=_BLACK,
    tint=_LIGHT_GREY,
    committed=_GREY,
    faded=_LIGHT_GREY,
    bar=_BLACK,
    track=_GREY,
    ahead=_GREY,
)
BLACK_AND_WHITE = DiagramColours(
    paper=_WHITE,
    ink=_BLACK,
    dim=_BLACK,
    good=_BLACK,
    bad=_BLACK,
    warning=_BLACK,
    snapshot=_GREY,
    shade=_LIGHT_GREY,
    of_term=lambda _: _GREY_TERM,
)
