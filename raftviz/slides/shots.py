"""What each page or frame shows: a title, a picture and a caption."""

from __future__ import annotations

from dataclasses import dataclass

from raftviz.picture.cells.svg import Rows
from raftviz.slides.deck import Picture
from raftviz.slides.playback import FRAME
from raftviz.viewer.screen import ScreenState


@dataclass(frozen=True, slots=True)
class Shot:
    """The content of a page, or of a frame that is shown for ``seconds``."""

    title: str
    picture: Picture | Rows
    """A page has a figure, and a frame the cells of the explorer."""
    caption: str
    seconds: float = FRAME
    warning: str = ""
    """Why the page lacks the figure that was asked for."""
    preface: str = ""
    """The text of a title page before it, which only a typeset deck has."""

    @property
    def figure(self) -> Picture | None:
        return self.picture if isinstance(self.picture, Picture) else None


def narration(state: ScreenState) -> str:
    """Return the explorer's caption."""
    return "" if state.statement is None else state.statement.text
