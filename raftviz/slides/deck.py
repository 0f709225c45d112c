"""The content of a deck's pages, without sizes or positions. ``pdf`` lays them out."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass
from itertools import groupby

from raftviz.picture.figure.drawer import DrawnFigure
from raftviz.presenter.sheet import Block

Text = str | Block
"""A string appears as it is written. A block is marked up, and looks, as its kind says."""


@dataclass(frozen=True, slots=True)
class Picture:
    """A figure, and what a screen reader says in its place."""

    drawing: DrawnFigure
    description: str


@dataclass(frozen=True, slots=True)
class Slide:
    """One page. A text that is too long for it continues on a copy, below the same picture."""

    title: Text
    picture: Picture | None = None
    body: tuple[Text, ...] = ()
    bookmark: str = ""
    """The page's entry in the PDF's outline; empty for none."""
    strip: tuple[Text, ...] = ()
    """A few words at the end of the title's row, such as the clock and the safety verdict."""
    group: Hashable = None
    """Consecutive pages of one group show their pictures in one place and at one scale."""
    is_cover: bool = False
    """Whether it opens the deck, with a large title. A cover has no picture and no strip."""


@dataclass(frozen=True, slots=True)
class Deck:
    """The pages of one PDF."""

    title: str
    pages: tuple[Slide, ...]
    language: str = ""
    """The BCP 47 tag of its texts, or empty if their author states none."""
    warnings: tuple[str, ...] = ()
    """Which steps lack the figure that they ask for, and why."""

    @property
    def pictures(self) -> list[Picture]:
        """The pictures in order. One that stays for several pages counts once."""
        shown = (page.picture for page in self.pages if page.picture)
        return [picture for picture, _ in groupby(shown)]
