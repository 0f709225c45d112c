"""Puts a page's sequence diagram together, from the earliest command from which it fits."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from math import inf

from raftviz.model import events as ev
from raftviz.model.operation_view import OperationView
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.text.nouns import plural
from raftviz.model.view import ClusterView
from raftviz.picture.content.legs import MAX_OPERATIONS, Fate, legs_of
from raftviz.picture.content.requests import client_letter, request_forms
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.sequence.arrows import (
    client_happenings,
    messages_since,
    server_arrows,
)
from raftviz.picture.describer.sequence.happenings import Arrow, LaneAct, Row, happens_at, rows_of
from raftviz.picture.describer.sequence.lifelines import Lifelines
from raftviz.picture.figure.diagram import DiagramNote, DiagramServer
from raftviz.picture.figure.sequence import (
    Lane,
    OperationBar,
    SequenceDiagram,
    SequenceExchange,
    SequenceMessage,
    SequenceRow,
)
from raftviz.recording.changes import is_undoable

MAX_ROWS, MAX_LANES = 11, 7
"""What a slide has room for, with legible text."""
CALM_ROWS = 8
"""A page that must lose its beginning loses enough to leave this many rows, if it can."""
MAX_EVENTS = 3000
"""The most events of a page. The journal and the causes keep those of so many."""
MAX_STARTS = 12
"""Only this many of a page's latest commands are tried as the start."""


class Fallback(enum.StrEnum):
    """Why a page has no sequence diagram."""

    HIDDEN = "it hides what the messages would show"
    NO_EVENTS = "it shows a single moment"
    NO_MESSAGES = "it has no message to draw"
    TOO_LONG = f"its messages need more than {MAX_ROWS} rows, even from its last command"
    TOO_WIDE = f"more than {MAX_LANES} servers and clients take part"

    @property
    def warning(self) -> str:
        return f"its slide shows the state instead of a sequence diagram, because {self}"


def sequence_of(
    focus: Focus, before: ClusterView, events: Sequence[ev.Event]
) -> SequenceDiagram | Fallback:
    """Describe a page's news. ``events`` lead to the page from the cluster ``before``."""
    if not focus.news:
        return Fallback.NO_EVENTS
    if not focus.may_show(ScreenPart.REASONS, ScreenPart.FAULTS):
        return Fallback.HIDDEN
    first = max(focus.news[0].sequence, focus.state.shown.roles.first + 1)
    if focus.view.sequence - first > MAX_EVENTS:
        return Fallback.TOO_LONG
    return _Describer(focus, first, Lifelines(focus, before, events)).first_that_fits()


class _Describer:
    """Describes the events from the sequence number ``first`` on."""

    def __init__(self, focus: Focus, first: int, lifelines: Lifelines) -> None:
        self._focus = focus
        self._first = first
        self._lifelines = lifelines
        self._operations = [
            operation
            for operation in focus.view.operations
            if operation.attempts and (operation.outcome is None or operation.returned_in >= first)
        ]

    def first_that_fits(self) -> SequenceDiagram | Fallback:
        focus = self._focus
        if len(self._operations) > MAX_OPERATIONS:
            return Fallback.TOO_LONG
        others = [*client_happenings(self._operations, focus), *self._lifelines.acts]
        fallback = Fallback.NO_MESSAGES
        excerpt = None
        for start in self._starts():
            arrows = server_arrows(messages_since(start, focus), focus)
            rows = rows_of([*arrows, *(each for each in others if each.end.event >= start)])
            if not any(isinstance(row[0], Arrow) for row in rows):
                break
            if len(rows) > MAX_ROWS:
                fallback = Fallback.TOO_LONG
            elif len(_lanes_in(rows)) > MAX_LANES:
                fallback = Fallback.TOO_WIDE
            elif start == self._first or _is_calm(rows, start):
                return self._diagram(rows, start)
            else:
                excerpt = excerpt or (rows, start)
        return self._diagram(*excerpt) if excerpt else fallback

    def _starts(self) -> list[int]:
        commands = [
            event.sequence
            for event in self._focus.news
            if isinstance(event.what, ev.CommandBegun) and is_undoable(event.what.text)
        ]
        return [self._first, *(each for each in commands[-MAX_STARTS:] if each > self._first)]

    def _diagram(self, rows: list[Row], start: int) -> SequenceDiagram:
        heads = {**self._clients(rows, start), **self._servers(rows)}
        cards = dict(heads)
        drawn = []
        for number, (row, states) in enumerate(zip(rows, self._states(rows), strict=True)):
            above = [each for earlier in rows[:number] for each in earlier]
            arrows = [each for each in row if isinstance(each, Arrow)]
            is_late = any(self._is_overtaken(arrow, above, cards) for arrow in arrows)
            exchange = _exchange(arrows, is_overtaken=is_late) if arrows else None
            labels = {each.end.lane: each.label for each in row if isinstance(each, LaneAct)}
            drawn.append(SequenceRow(exchange, labels, states))
            cards |= states
        bars = tuple(self._bars(rows, start).values())
        return SequenceDiagram(heads, tuple(drawn), bars, self._footnote(rows, start))

    def _clients(self, rows: list[Row], start: int) -> dict[Lane, DiagramServer]:
        """Return the clients' heads. A head names a request from before the figure."""
        bars = self._bars(rows, start)
        earlier = {bar.lane: request_forms(op)[0] for op, bar in bars.items() if bar.first is None}
        lanes = sorted({bar.lane for bar in bars.values()}, reverse=True)
        names = [f"client {client_letter(at)}" for at in range(len(lanes))]
        return {
            lane: DiagramServer(name if len(lanes) > 1 else "client", term=earlier.get(lane, ""))
            for lane, name in zip(lanes, names, strict=True)
        }

    def _servers(self, rows: list[Row]) -> dict[Lane, DiagramServer]:
        """Return the servers' heads. Idle ones are left out of a dialogue, or if room is short."""
        lanes = _lanes_in(rows)
        all_lanes = lanes.union(self._focus.view.servers)
        is_dialogue = sum(lane > 0 for lane in lanes) == 2
        shown = lanes if is_dialogue or len(all_lanes) >= MAX_LANES else all_lanes
        before = rows[0][0].end.event - 1
        return {lane: self._lifelines.card_at(lane, before) for lane in sorted(shown) if lane > 0}

    def _states(self, rows: list[Row]) -> list[dict[Lane, DiagramServer]]:
        """Put each change of a card in the row of its cause, or else in the latest before it."""
        states: list[dict[Lane, DiagramServer]] = [{} for _ in rows]
        for point, card in self._lifelines.changes:
            earlier = [
                (happens_at(each, point), number)
                for number, row in enumerate(rows)
                for each in row
                if each.end.event <= point.event
            ]
            if earlier:
                _, number = max(earlier)
                states[number][point.lane] = card
        return states

    def _is_overtaken(self, arrow: Arrow, above: Row, cards: dict[Lane, DiagramServer]) -> bool:
        """Return whether a level arrow would mislead, because its sender has moved on."""
        sender, event, time = arrow.start
        ends = [sent.ended_in for sent in self._focus.view.journal.ended if sent.is_delivered]
        ends += (each.end.event for each in above)
        next_end = min((end for end in ends if end > event), default=inf)
        later = (each for each in above if each.start.time > time or each.start.event >= next_end)
        if any(sender in each.lanes for each in later):
            return True
        if arrow.colour is None:
            return False
        now, then = cards[sender], self._lifelines.card_at(sender, event)
        return now.role != then.role or now.colour > arrow.colour

    def _bars(self, rows: list[Row], start: int) -> dict[OperationView, OperationBar]:
        bars = {}
        for operation in self._operations:
            own = {
                number: min(each.lanes)
                for number, row in enumerate(rows)
                for each in row
                if each.operation == operation.id
            }
            if own:
                first = min(own) if operation.invoked_in >= start else None
                last = None if operation.outcome is None else max(own)
                bars[operation] = OperationBar(own[min(own)], first, last)
        return bars

    def _footnote(self, rows: list[Row], start: int) -> str:
        """Count the page's messages that the rows lack."""
        earlier = self._count_since(self._first) - self._count_since(start)
        drawn = sum(isinstance(each, Arrow) for row in rows for each in row)
        counts = {"earlier": earlier, "routine or repeated": self._count_since(start) - drawn}
        parts = [
            f"{count} {kind} {plural(count, 'message')}" for kind, count in counts.items() if count
        ]
        return f"Not shown: {', '.join(parts)}" if parts else ""

    def _count_since(self, event: int) -> int:
        """Return how many messages had not ended before an event."""
        events = self._focus.state.shown.causes.events
        legs = [leg for each in self._operations for leg in legs_of([each], events, verbose=True)]
        ends = (inf if leg.fate is Fate.IN_FLIGHT else leg.ended_in or leg.event for leg in legs)
        return len(messages_since(event, self._focus)) + sum(end >= event for end in ends)


def _is_calm(rows: list[Row], start: int) -> bool:
    """Return whether an excerpt is short, and does not begin in the middle of an exchange."""
    return len(rows) <= CALM_ROWS and rows[0][0].start.event >= start


def _lanes_in(rows: list[Row]) -> set[Lane]:
    return {lane for row in rows for each in row for lane in each.lanes}


def _exchange(arrows: list[Arrow], *, is_overtaken: bool) -> SequenceExchange:
    """Return a row's arrows. Their label says what their form might not."""
    fates = {arrow.fate for arrow in arrows}
    if Fate.IN_FLIGHT in fates:
        remark = ["still in flight" if is_overtaken else "in flight"]
    else:
        remark = ["sent earlier"] * is_overtaken + ["lost"] * (Fate.DELIVERED not in fates)
    label = arrows[0].label
    text, short = (", ".join([form, *remark]) for form in (label.text, label.short or label.text))
    messages = tuple(SequenceMessage(*arrow.lanes, arrow.fate is Fate.LOST) for arrow in arrows)
    label = DiagramNote(text, label.tone, short)
    return SequenceExchange(label, arrows[0].colour, messages, Fate.IN_FLIGHT in fates)
