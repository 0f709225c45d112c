"""The messages between servers over time: a lane for each server, an arrow for each message.

Whoever selects a message sees what led to it and what came of it; all else fades.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from itertools import islice
from textwrap import wrap
from typing import Any

from rich.style import Style
from textual import events
from textual.geometry import Offset

from raft.core.messages import Entry, ServerId
from raft.printable import printable
from raftviz.model import events as ev
from raftviz.model.explain.causes import CausalEvent, Transmission
from raftviz.model.key_value import command_text
from raftviz.model.text.events import clock_text
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.scene.lanes import Lanes, mark_of
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

CLOSE, FAR = 2, 3
"""Rows from one moment to the next: where there are few, and where there are many."""
HIGH = 24
NEAR = 100
"""Messages before the selected event, and after it, that are looked at."""
MOST_TOLD, MOST_CAME = 14, 3
"""Lines about the selected event, and how many of them what came of it takes from its causes."""
TEXT = 12
"""The column of the words about it."""


class Diagram(Panel):
    """It follows what happens until something is selected."""

    BORDER_TITLE = "over time · ↑ ↓ message · ← why · → what came of it · Esc"
    MOVES = True

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._selected = 0
        """The number of an event, 0: none."""
        self._places: dict[tuple[int, int], int] = {}
        """Which event is drawn at a cell."""
        self._looked: object = None
        self._found: list[Transmission] = []
        """The messages that are shown, and for which events and wishes they were chosen."""

    # --- Selecting ---------------------------------------------------------------------------

    def select(self, event: int) -> None:
        """Show an event with all that led to it; 0: follow what happens."""
        self._selected = event
        self.repaint()

    def scroll(self, messages: int) -> None:
        """Select an earlier message (positive) or a later one; after the last one, none."""
        shown = [passage.sent for passage in self._passages()]
        if not shown:
            return
        if not self._selected:
            place = len(shown) - messages
        elif messages > 0:
            place = bisect_left(shown, self._selected) - messages
        else:
            place = bisect_right(shown, self._selected) - messages - 1
        self.select(shown[max(place, 0)] if place < len(shown) else 0)

    def follow(self, step: int) -> None:
        """Go to the message that led to what is selected (-1), or to one that came of it (1)."""
        if not self._selected:
            return
        causes = self.state.causes
        way = causes.ancestors(self._selected) if step < 0 else causes.effects(self._selected)
        last = 0
        for deed in way:
            last = deed.event
            if isinstance(deed.what, ev.MessageSent):
                break
        if last:
            self.select(last)

    def clicked(self, at: Offset) -> None:
        """Select what is drawn there, or next to it."""
        near = (Offset(at.x + dx, at.y + dy) for dy in (0, -1, 1) for dx in (0, -1, 1, -2, 2))
        self.select(next((self._places[cell] for cell in near if cell in self._places), 0))

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Look back."""
        self.scroll(1)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Look at what is newer."""
        self.scroll(-1)

    def _passages(self) -> list[Transmission]:
        """Return the messages that are shown, as many as can be seen around the selected event."""
        state = self.state
        messages, newest = state.causes.messages, state.view.sequence
        wishes = state.wanted, state.chosen, state.all_of_it, self._selected
        if self._looked != (looked := (id(messages), newest, wishes)):
            place = bisect_right(messages, self._selected, key=lambda one: one.sent)
            place = place if self._selected else len(messages)
            before = islice(filter(self._is_shown, reversed(messages[:place])), NEAR)
            after = islice(filter(self._is_shown, messages[place:]), NEAR)
            self._found = [*reversed([*before]), *after]
            self._looked = looked
        return self._found

    def _is_shown(self, one: Transmission) -> bool:
        is_told = self.state.all_of_it or not one.routine or one.sent == self._selected
        return is_told and self._is_wanted(one.text, one.message.src, one.message.dst)

    def _is_wanted(self, text: str, *servers: ServerId) -> bool:
        """Tell whether something is of the chosen server, and has the words to find."""
        chosen, wanted = self.state.chosen, self.state.wanted
        if chosen is not None and chosen not in servers:
            return False
        return not wanted or all(word in text.casefold() for word in wanted.casefold().split())

    # --- Drawing -----------------------------------------------------------------------------

    def draw(self, canvas: Canvas) -> None:
        """Draw lanes and arrows, and below them what is known of the selected event."""
        causes = self.state.causes
        deed = causes.find(self._selected)
        before = [*causes.ancestors(deed.event)] if deed else []
        after = [*causes.effects(deed.event)] if deed else []
        most = min(canvas.height // 2, MOST_TOLD)
        told = [*self._details(deed, before, after, canvas.width, most)][:most] if deed else []
        steps = [s for s in causes.steps if mark_of(s) and self._is_wanted(s.text, s.server)]
        marked = [*steps, deed] if deed else steps
        lanes = self._lanes(canvas, canvas.height - len(told), marked, deed)
        self._places = lanes.events
        if deed is not None:
            lanes.bright = {one.event for one in (deed, *before, *after)}
        if lanes.moments:
            lanes.draw_servers(self.state.view.servers, causes.steps, self.state.chosen)
        else:
            canvas.text(1, 1, self._why_nothing(), self.state.palette.dim)
        for passage in sorted(self._passages(), key=lambda one: one.sent in (lanes.bright or ())):
            lanes.draw_message(passage)
        lanes.draw_steps(steps)
        for y, (text, style) in enumerate(told, lanes.bottom):
            canvas.text(0, y, text, style, width=canvas.width)

    def _why_nothing(self) -> str:
        if not self.state.causes.messages:
            return "no message has been sent since you came"
        if self.state.wanted:
            return f"nothing has these words: {self.state.wanted}"
        return "nothing but heartbeats: v shows them, too"

    def _lanes(
        self, canvas: Canvas, bottom: int, steps: list[CausalEvent], deed: CausalEvent | None
    ) -> Lanes:
        """Choose the moments that are seen: the latest, or those around the selected event."""
        state, passages = self.state, self._passages()
        times = {step.at for step in steps} | {one.left for one in passages}
        times |= {one.at if one.ended else state.virtual for one in passages}
        moments = sorted(times)
        pitch = FAR if canvas.height >= HIGH else CLOSE
        seen = max((bottom - 2) // pitch + 1, 1)
        first = len(moments) - seen
        if deed is not None:
            first = min(first, bisect_left(moments, deed.at) - (seen - 1) // 2)
        servers, now = sorted(state.view.servers), state.virtual
        sheet = canvas, state.palette, servers, moments, max(first, 0), pitch, bottom, now
        return Lanes(*sheet, self._selected)

    def _details(
        self,
        deed: CausalEvent,
        before: list[CausalEvent],
        after: list[CausalEvent],
        width: int,
        most: int,
    ) -> Iterator[tuple[str, Style]]:
        """Yield ``most`` lines: all fields of a message, what led to it, and what came of it."""
        palette = self.state.palette
        yield "─" * width, palette.line
        yield f" {clock_text(deed.at)}  {deed.text}", palette.strong
        message = deed.what.message if isinstance(deed.what, ev.MessageSent) else None
        told = wrap(_fields(message), width - TEXT - 1) if message else []
        for line in told:
            yield " " * TEXT + line, palette.dim
        room = most - 2 - len(told)
        came = after[: max(room - max(len(before), 1), min(room // 2, MOST_CAME))]
        for cause in before[: room - len(came)]:
            yield f" ← {clock_text(cause.at)}  {cause.text}", palette.text
        if not before:
            yield " ← a timer, or a person: no event before led to it", palette.dim
        for one in came:
            yield f" → {clock_text(one.at)}  {one.text}", palette.text


def _fields(told: Any) -> str:
    """Return all fields of a message but its ends, with the names of the paper."""
    return " · ".join(
        f"{_paper_name(one.name)} {_value(getattr(told, one.name))}"
        for one in fields(told)
        if one.name not in ("src", "dst", "data")
    )


def _paper_name(name: str) -> str:
    first, *rest = name.split("_")
    return first + "".join(map(str.capitalize, rest))


def _value(value: Any) -> str:
    if isinstance(value, tuple):
        return ", ".join(command_text(one) if isinstance(one, Entry) else str(one) for one in value)
    if is_dataclass(value):
        return f"{type(value).__name__} {_fields(value).replace(' · ', ', ')}".strip()
    return printable(str(value))
