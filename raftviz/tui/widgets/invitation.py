"""The line above the footer, which offers a newcomer one action at a time, and the tour."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from rich.style import Style
from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.style.widths import Piece, width_of_pieces
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.invitation import Offer, offer_of
from raftviz.viewer.keys import KEYS_BY_NAME

MARGIN = 1
"""The blank cells at each end of the line."""
GAP = 2
"""The fewest blank cells between two parts of the line."""
ROOMY_WIDTH = 90
"""The minimum width at which every sentence leaves room for the tour's full label."""


class _Part(NamedTuple):
    """A part of the line, and the name of the key that a click on it presses, if any."""

    pieces: list[Piece]
    key: str | None = None


class _Form(NamedTuple):
    """The parts at the left end of the line, and those at its right end."""

    left: list[_Part]
    right: list[_Part]


class InvitationLine(Panel):
    """A sentence and the action that follows from it. Each key on the line is also a button."""

    ALLOW_SELECT = False

    def draw(self, canvas: Canvas) -> None:
        """Draw the fullest form that fits, or else the shortest."""
        canvas.text(0, 0, " " * canvas.width, self._style("foreground"))
        forms = list(self._forms(offer_of(self.state), canvas.width))
        room = canvas.width - 2 * MARGIN
        form = next((each for each in forms if _width(each.left + each.right) <= room), forms[-1])
        right_start = canvas.width - MARGIN - _width(form.right)
        self._keys_at = {}
        self._draw_parts(canvas, form.left, MARGIN, right_start - GAP)
        self._draw_parts(canvas, form.right, right_start, canvas.width)

    def _forms(self, offer: Offer, width: int) -> Iterator[_Form]:
        """Yield the line's forms, longest first. The way to hide it goes before the sentence."""
        sentence = [_Part([(offer.sentence, self._style("foreground"))])] if offer.sentence else []
        action = [] if offer.key is None else [self._action(offer.key, offer.label)]
        if self._are_keys_taken:
            yield _Form(sentence + action, [])
            yield _Form(action, [])
            return
        if offer.is_last:
            tour = self._action("lessons", "Tour and lessons")
        else:
            tour = self._button("lessons", "take the tour" if width >= ROOMY_WIDTH else "tour")
        has_selection = self.state.selection.chosen is not None  # Esc would end that first
        way_out = "free play" if offer.is_last else "hides"
        hide = [] if has_selection else [self._button("leave", way_out)]
        yield _Form(sentence + action, [tour, *hide])
        yield _Form(sentence + action, [tour])
        yield _Form(action or sentence, [tour, *hide])
        yield _Form(action or sentence, [tour])

    @property
    def _are_keys_taken(self) -> bool:
        """Whether Esc ends the command line, a preview or a look at the past."""
        state = self.state
        is_previewing = state.selection.pending_split is not None
        return state.prompt.typing or is_previewing or state.past is not None

    def _action(self, key: str, label: str) -> _Part:
        keycap = (f" {KEYS_BY_NAME[key].shown} ", self.state.palette.fill_accent)
        pressed = "enter" if self.state.prompt.typing else key
        return _Part([keycap, (f" {label}", self._style("primary", bold=True))], pressed)

    def _button(self, key: str, label: str) -> _Part:
        keycap = (KEYS_BY_NAME[key].shown, self._style("foreground", bold=True))
        return _Part([keycap, (f" {label}", self._style("rv-dim"))], key)

    def _style(self, colour: str, *, bold: bool = False) -> Style:
        return self.state.palette.style(colour, on="rv-box", bold=bold)

    def _draw_parts(self, canvas: Canvas, parts: list[_Part], x: int, right: int) -> None:
        """Draw parts from column ``x``, and truncate them at column ``right``."""
        for part in parts:
            end = canvas.spans(x, 0, part.pieces, right=right)
            if part.key is not None:
                self._keys_at[Region(x, 0, end - x, 1)] = part.key
            x = end + GAP


def _width(parts: list[_Part]) -> int:
    return sum(width_of_pieces(part.pieces) + GAP for part in parts) - GAP
