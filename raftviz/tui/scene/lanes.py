"""Draws a sequence diagram: a lane for each server and an arrow for each message.

Time runs downwards and is not to scale: each instant with an event gets a row, and the rows between
hold the arrows. A request runs horizontally and then slopes down beside its receiver's lane. A
reply slopes down beside its sender's lane first. A broadcast and its replies thus form a comb
instead of crossing each other.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field

from rich.style import Style

from raft.core import events as core
from raft.core.messages import AppendEntries, EntryKind, Message, ServerId
from raft.wire.frames import ServerState
from raftviz.model import events as ev
from raftviz.model.explain.causes import CausalEvent, Transmission
from raftviz.model.key_value import command_text
from raftviz.model.text.events import MessageKind, clock_text, duration_text, kind_of
from raftviz.model.view import ServerView
from raftviz.tui.draw.canvas import Canvas, clip, dots_at, width_of
from raftviz.tui.draw.theme import Palette

TIMES = 11
"""The width, in cells, of the sequence diagram's column of timestamps."""
NAME = 4
"""The cells needed for a server's name above its lane (its vertical line in the diagram).

If the lanes are closer together than this, only some are labelled.
"""
FALL = 10
"""The maximum width, in columns, of the sloping part of a message's arrow."""
LONG_WAIT = 0.02
"""The gap between rows, in simulated seconds, above which the diagram prints the gap's length."""

LABELS = {
    MessageKind.REQUEST_VOTE: "vote?",
    MessageKind.VOTE_GRANTED: "yes",
    MessageKind.VOTE_REFUSED: "no",
    MessageKind.HEARTBEAT: "♥",
    MessageKind.APPEND_OK: "ok",
    MessageKind.APPEND_REFUSED: "gap",
    MessageKind.REQUEST_PRE_VOTE: "would you?",
    MessageKind.PRE_VOTE_GRANTED: "yes",
    MessageKind.PRE_VOTE_REFUSED: "no",
    MessageKind.TIMEOUT_NOW: "take over",
    MessageKind.SNAPSHOT: "snapshot",
    MessageKind.SNAPSHOT_OK: "ok",
    MessageKind.READ_INDEX: "read?",
    MessageKind.READ_INDEX_OK: "yes",
}
_REPLIES = (
    MessageKind.VOTE_GRANTED,
    MessageKind.VOTE_REFUSED,
    MessageKind.APPEND_OK,
    MessageKind.APPEND_REFUSED,
    MessageKind.PRE_VOTE_GRANTED,
    MessageKind.PRE_VOTE_REFUSED,
    MessageKind.SNAPSHOT_OK,
    MessageKind.READ_INDEX_OK,
)
Cell = tuple[int, int]


@dataclass(slots=True)
class Lanes:
    """Draws a window of the diagram. ``moments[first]`` is the time in the top row.

    Events outside ``bright`` are dimmed. If ``bright`` is None, none are.
    """

    canvas: Canvas
    palette: Palette
    servers: list[ServerId]
    moments: list[float]
    first: int
    pitch: int
    """The number of rows from one instant in ``moments`` to the next."""
    bottom: int
    """The canvas row just below the diagram. Nothing is drawn in or below it."""
    now: float
    selected: int
    bright: Container[int] | None = None
    events: dict[Cell, int] = field(default_factory=dict)
    """Maps a (column, row) cell to the sequence number of the event drawn there, for clicks."""

    @property
    def width(self) -> int:
        """Columns from one lane to the next."""
        return max((self.canvas.width - TIMES) // max(len(self.servers), 1), 2)

    def column(self, server: ServerId) -> int:
        """Return the column of a server's lane."""
        return TIMES + 1 + self.servers.index(server) * self.width

    def row(self, at: float) -> int:
        """Return the row of a time, which may be outside the visible window."""
        return 1 + (bisect_left(self.moments, at) - self.first) * self.pitch

    # --- Servers -----------------------------------------------------------------------------

    def draw_servers(
        self,
        known: Mapping[ServerId, ServerView],
        steps: Iterable[CausalEvent],
        chosen: ServerId | None,
    ) -> None:
        """Draw the time column and each server's lane, styled by its role and term at each row.

        A lane shows the server's state in ``known`` until an event in ``steps`` changes that state.
        """
        lanes = {server: _LaneState(known[server]) for server in self.servers}
        coming = iter(steps)
        step = next(coming, None)
        for y in range(1, self.bottom):
            index = self.first + (y - 1) // self.pitch
            at = self.moments[min(index, len(self.moments) - 1)]
            while step is not None and step.at <= at:
                if step.server in lanes:
                    lanes[step.server].apply(step.what)
                step = next(coming, None)
            for server, lane in lanes.items():
                style = self.palette.term(lane.term, bold=lane.role is core.Role.LEADER)
                style = style if lane.is_up else self.palette.faint
                self.canvas.text(self.column(server), y, lane.sign, style)
            if self.row(at) == y:
                self._draw_time(y, index)
        for server in self.servers[:: -(-NAME // self.width)]:
            self.canvas.text(self.column(server), 0, f"S{server}", self.palette.strong)
        if chosen in self.servers:
            self.canvas.text(self.column(chosen), 0, f"S{chosen}", self.palette.fill_key)

    def _draw_time(self, y: int, index: int) -> None:
        """Draw a timestamp and, after a long gap, the gap's length above it."""
        at = self.moments[index]
        self.canvas.text(1, y, clock_text(at), self.palette.dim)
        if y > 1 and (wait := at - self.moments[index - 1]) > LONG_WAIT:
            self.canvas.text(1, y - 1, f"+{duration_text(wait)}".rjust(9), self.palette.faint)

    def draw_steps(self, steps: Iterable[CausalEvent]) -> None:
        """Label the servers' events beside their lanes. A label that does not fit moves down."""
        ends: dict[Cell, int] = {}
        for step in steps:
            y, text = self.row(step.at), mark_of(step)
            if not text or step.server not in self.servers or not 1 <= y < self.bottom:
                continue
            lane = self.column(step.server)
            if (lane, y) in ends and ends[lane, y] + width_of(text) >= lane + self.width:
                y += 1
            x = ends.get((lane, y), lane)
            text = _fitting(text, lane + self.width - 1 - x)
            self._put(x, y, text, self._style(step.event, self.palette.strong), step.event)
            ends[lane, y] = x + width_of(text) + 1

    # --- Messages ----------------------------------------------------------------------------

    def draw_message(self, one: Transmission) -> None:
        """Draw a message's arrow and label."""
        message, kind = one.message, kind_of(one.message)
        if message.src not in self.servers or message.dst not in self.servers:
            return
        until = one.at if one.ended else self.now
        start = self.column(message.src), self.row(one.left)
        end = self.column(message.dst), self.row(until)
        if end[1] < 1 or start[1] >= self.bottom:
            return
        share = 1.0
        if not one.ended or one.lost is not None:
            share = min((until - one.left) / max(one.due - one.left, 1e-9), 1.0)
        if one.lost is not None and start[1] == end[1]:
            share, end = 0.5, (end[0], end[1] + 1)
        style = self._style(one.sent, self.palette.term(message.term))
        knee, tip = _route(start, end, share, is_reply=kind in _REPLIES)
        for a, b in ((start, knee), (knee, tip)):
            self._line(a, b, style, one.sent)
        ahead = 1 if end[0] > start[0] else -1
        if one.ended and one.lost is None:
            self._put(tip[0] - ahead, tip[1], "▶" if ahead > 0 else "◀", style, one.sent)
        text = clip(_label_of(message, kind), max(self.width - 4, 1))
        if self.bright is not None and one.sent not in self.bright:
            text = ""
        a, b = (start, knee) if kind in _REPLIES else (knee, tip)
        if one.lost is not None:
            text, a, style = f"✗ {text}".strip(), tip, self._style(one.sent, self.palette.bad)
            b = tip
        if one.sent == self.selected:
            style = self.palette.fill_key
        x = (a[0] + b[0] + 1 - width_of(text)) // 2
        x = min(x, end[0] - width_of(text)) if ahead > 0 else max(x, end[0] + 1)
        self._put(x, (a[1] + b[1]) // 2, text, style, one.sent)

    def _style(self, event: int, style: Style) -> Style:
        if event == self.selected:
            return self.palette.key
        return style if self.bright is None or event in self.bright else self.palette.faint

    def _line(self, start: Cell, end: Cell, style: Style, event: int) -> None:
        """Draw the visible part of a dotted line between two cells."""
        (x, y), (to_x, to_y) = start, end
        count = max(abs(to_x - x) * 2, abs(to_y - y) * 4, 1)
        dots = []
        for step in range(count + 1):
            dot_x = 2 * x + 1 + round(2 * (to_x - x) * step / count)
            dot_y = 4 * y + 2 + round(4 * (to_y - y) * step / count)
            if 4 <= dot_y < 4 * self.bottom:
                dots.append((dot_x, dot_y))
                self.events[dot_x >> 1, dot_y >> 2] = event
        self.canvas.dots(dots_at(dots), style)

    def _put(self, x: int, y: int, text: str, style: Style, event: int) -> None:
        if 1 <= y < self.bottom:
            end = self.canvas.text(x, y, text, style)
            self.events |= {(column, y): event for column in range(x, end)}


def _route(start: Cell, end: Cell, share: float, *, is_reply: bool) -> tuple[Cell, Cell]:
    """Return the bend and the tip of an arrow that has covered ``share`` of its path."""
    (x, y), (to_x, to_y) = start, end
    fall = min(max(to_x - x, -FALL), FALL)
    if is_reply:
        knee = x + round(fall * share), to_y
        return knee, (end if share == 1 else knee)
    return (to_x - fall, y), (to_x - fall + round(fall * share), to_y)


class _LaneState:
    """A server's state at one row of the diagram."""

    def __init__(self, known: ServerView) -> None:
        self.role, self.term, self.is_up = known.role, known.term, True

    def apply(self, what: ev.Payload) -> None:
        match what:
            case core.RoleChanged(role, term) | ServerState(role=role, term=term):
                self.role, self.term = role, term
            case core.TermChanged(term):
                self.term = term
            case ev.ServerExited() | ev.ServerPaused():
                self.is_up = False
            case ev.ServerSpawned():
                self.role, self.is_up = core.Role.FOLLOWER, True
            case ev.ServerResumed():
                self.is_up = True

    @property
    def sign(self) -> str:
        """The lane's glyph: thick for a leader, dashed for a candidate, a dot if not running."""
        if not self.is_up:
            return "·"
        return {core.Role.LEADER: "┃", core.Role.FOLLOWER: "│"}.get(self.role, "┆")


def mark_of(step: CausalEvent) -> str:
    """Return a short label for a server's event, or an empty string if it is not shown."""
    match step.what:
        case core.RoleChanged(role=core.Role.LEADER):
            return "★ leads"
        case core.RoleChanged(role=core.Role.CANDIDATE):
            return "◇ election"
        case core.RoleChanged(role=core.Role.PRE_CANDIDATE):
            return "◇ pre-vote"
        case core.EntriesAppended(_, entries) if entries[-1].kind is not EntryKind.NOOP:
            return f"+ {command_text(entries[-1])}"
        case core.CommitAdvanced(index):
            return f"✓ commits {index}"
        case ev.ServerExited():
            return "✗ dead"
        case ev.ServerPaused():
            return "‖ paused"
        case ev.ServerResumed():
            return "│ resumes"
    return ""


def _fitting(text: str, width: int) -> str:
    """Return the longest form of a label that fits: ``✓ commits 3``, ``✓ 3``, ``✓`` or nothing."""
    sign, *_, last = text.split(" ")
    forms = text, f"{sign} {last}", sign
    return next((form for form in forms if width_of(form) <= width), "")


def _label_of(message: Message, kind: MessageKind) -> str:
    if isinstance(message, AppendEntries) and message.entries:
        return command_text(message.entries[0])
    return LABELS[kind]
