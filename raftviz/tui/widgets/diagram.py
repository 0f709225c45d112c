"""The panel with the sequence diagram of messages.

Selecting a message highlights its causes and effects, and dims everything else.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from itertools import islice
from textwrap import wrap
from typing import Any

from rich.style import Style
from textual.geometry import Offset

from raft.core.messages import Entry, ServerId
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model import events as ev
from raftviz.model.explain.causes import CausalEvent, Transmission
from raftviz.model.key_value import command_text
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.scene.lanes import Lanes, labels_for, time_text
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

CLOSE, FAR = 2, 3
"""The rows between two consecutive timestamps in the sequence diagram.

``CLOSE`` applies to a diagram of fewer than ``HIGH`` rows, and ``FAR`` to a taller one.
"""
HIGH = 16
NEAR = 100
"""The most messages before the selected event, and the most after it, that the diagram lays out."""
MAX_DETAILS, RESERVED_EFFECTS = 14, 3
"""The limits on the text that describes the selected event, in lines.

``MAX_DETAILS`` is the total, of which ``RESERVED_EFFECTS`` are reserved for the events that it
caused.
"""
DESCRIPTION_COLUMN = 12
"""The column at which the description of the selected event starts."""


class Diagram(Panel):
    """The panel that shows messages as a sequence diagram.

    It scrolls with the newest messages until the user selects an event.
    """

    BORDER_TITLE = "Messages over time · ▲ ▼ select · ◄ cause · ► effect · Esc"
    MOVES = True
    WHEEL_STEPS = 1

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._selected = 0
        """The sequence number of the selected event, or 0."""
        self._event_at: dict[tuple[int, int], int] = {}
        """Maps a (column, row) cell to the sequence number of the event drawn there, for clicks."""
        self._cache_key: object = None
        self._found: list[Transmission] = []
        """The visible messages, cached for the events and filters in ``_cache_key``."""

    # --- Selecting ---------------------------------------------------------------------------

    def select(self, event: int) -> None:
        """Select an event by its sequence number. 0 clears the selection."""
        self._selected = event
        self.repaint()

    @property
    def selected_message(self) -> PeerMessage | None:
        """The message that the selected event sent, if any."""
        target = self.state.shown.causes.find(self._selected)
        return target.what.message if target and isinstance(target.what, ev.MessageSent) else None

    def scroll(self, messages: int) -> None:
        """Select an earlier message (positive) or a later one; after the last one, none."""
        shown = [transmission.sent for transmission in self._transmissions()]
        if not shown:
            return
        if not self._selected:
            index = len(shown) - messages
        elif messages > 0:
            index = bisect_left(shown, self._selected) - messages
        else:
            index = bisect_right(shown, self._selected) - messages - 1
        self.select(shown[max(index, 0)] if index < len(shown) else 0)

    def follow(self, step: int) -> None:
        """Select the nearest message among the selected event's causes (1) or effects (-1)."""
        if not self._selected:
            return
        causes = self.state.shown.causes
        related = causes.ancestors(self._selected) if step > 0 else causes.effects(self._selected)
        last = 0
        for target in related:
            last = target.event
            if isinstance(target.what, ev.MessageSent):
                break
        if last:
            self.select(last)

    def clicked(self, at: Offset) -> None:
        """Select the event drawn at or next to the cell; if there is none, clear the selection."""
        near = (Offset(at.x + dx, at.y + dy) for dy in (0, -1, 1) for dx in (0, -1, 1, -2, 2))
        self.select(next((self._event_at[cell] for cell in near if cell in self._event_at), 0))

    def _transmissions(self) -> list[Transmission]:
        """Return the messages near the selected event that pass the filters."""
        state = self.state
        messages, newest = state.shown.causes.messages, state.view.sequence
        filters = state.search, state.chosen, state.verbose, self._selected
        if self._cache_key != (key := (id(messages), newest, filters)):
            index = bisect_right(messages, self._selected, key=lambda one: one.sent)
            index = index if self._selected else len(messages)
            before = islice(filter(self._is_shown, reversed(messages[:index])), NEAR)
            after = islice(filter(self._is_shown, messages[index:]), NEAR)
            self._found = [*reversed([*before]), *after]
            self._cache_key = key
        return self._found

    def _is_shown(self, one: Transmission) -> bool:
        is_listed = self.state.verbose or not one.routine or one.sent == self._selected
        return is_listed and self._matches(one.text, one.message.src, one.message.dst)

    def _matches(self, text: str, *servers: ServerId) -> bool:
        """Return whether an event involves the chosen server and matches the search."""
        chosen, search = self.state.chosen, self.state.search
        if chosen is not None and chosen not in servers:
            return False
        return not search or all(word in text.casefold() for word in search.casefold().split())

    # --- Drawing -----------------------------------------------------------------------------

    def draw(self, canvas: Canvas) -> None:
        """Draw lanes and arrows, and the selected event's details below them."""
        causes = self.state.shown.causes
        target = causes.find(self._selected)
        before = [*causes.ancestors(target.event)] if target else []
        after = [*causes.effects(target.event)] if target else []
        most = min((canvas.height + 1) // 2, MAX_DETAILS)
        lines = self._details(target, before, after, canvas.width, most) if target else ()
        details = [*islice(lines, most)]
        settings = self.state.view.settings
        labelled = (step for step in causes.steps if labels_for(step, settings))
        steps = [step for step in labelled if self._matches(step.text, step.server)]
        marked = [*steps, target] if target else steps
        lanes = self._lanes(canvas, canvas.height - len(details), marked, target)
        self._event_at = lanes.events
        if target is not None:
            lanes.bright = {one.event for one in (target, *before, *after)}
        if lanes.moments:
            lanes.draw_servers(self.state.view.servers, causes.steps, self.state.chosen)
        else:
            canvas.text(1, 1, self._empty_text(), self.state.palette.dim)
        lanes.draw_steps(steps, settings)
        lanes.draw_messages(self._transmissions())
        for y, (text, style) in enumerate(details, lanes.bottom):
            canvas.text(0, y, text, style, width=canvas.width)

    def _empty_text(self) -> str:
        if not self.state.shown.causes.messages:
            return "no message has been sent since this view opened"
        if self.state.search:
            return f"nothing matches: {self.state.search}"
        return "only heartbeats so far: v shows them"

    def _lanes(
        self, canvas: Canvas, bottom: int, steps: list[CausalEvent], target: CausalEvent | None
    ) -> Lanes:
        """Choose the visible instants: the latest, or those around the selected event."""
        state, transmissions = self.state, self._transmissions()
        times = {step.at for step in steps} | {one.left for one in transmissions}
        times |= {one.at if one.ended else state.virtual for one in transmissions}
        moments = sorted(times)
        pitch = FAR if bottom >= HIGH else CLOSE
        seen = max((bottom - 1) // pitch, 1)
        first = len(moments) - seen
        if target is not None:
            first = min(first, bisect_left(moments, target.at) - (seen - 1) // 2)
        servers, now = sorted(state.view.servers), state.virtual
        sheet = canvas, state.palette, servers, moments, max(first, 0), pitch, bottom, now
        return Lanes(*sheet, self._selected)

    def _details(
        self,
        target: CausalEvent,
        before: list[CausalEvent],
        after: list[CausalEvent],
        width: int,
        most: int,
    ) -> Iterator[tuple[str, Style]]:
        """Yield about ``most`` lines: the message's fields, its causes and its effects."""
        palette = self.state.palette
        yield "─" * width, palette.line
        yield f" {time_text(target.at)}  {target.text}", palette.strong
        if isinstance(message := self.selected_message, JsonMessage):
            details = ["Enter shows the JSON"]
        else:
            details = wrap(_fields(message), width - DESCRIPTION_COLUMN - 1) if message else []
        for line in details:
            yield " " * DESCRIPTION_COLUMN + line, palette.dim
        room = most - 2 - len(details)
        effects = after[: max(room - max(len(before), 1), min(room // 2, RESERVED_EFFECTS))]
        for cause in before[: room - len(effects)]:
            yield f" ◄ {time_text(cause.at)}  {cause.text}", palette.text
        if not before and not self.state.view.settings.supports.known_rules:
            yield " ◄ no cause is known", palette.dim
        elif not before:
            yield " ◄ a timer or the user: no earlier event caused it", palette.dim
        for one in effects:
            yield f" ► {time_text(one.at)}  {one.text}", palette.text


def _fields(record: Any) -> str:
    """Return a message's fields under the paper's names, without its addresses and data."""
    return " · ".join(
        f"{_paper_name(one.name)} {_value(getattr(record, one.name))}"
        for one in fields(record)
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
