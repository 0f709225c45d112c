"""Draws a sequence diagram: a lane for each server and an arrow for each message.

Time runs downwards and is not to scale. Each instant with an event gets a band of rows: messages
arrive in its first row and leave in its last. A request runs horizontally and then drops beside its
receiver's lane. A reply drops beside its sender's lane first. A broadcast and its replies thus form
two combs instead of crossing each other.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field
from itertools import pairwise

from rich.style import Style

from raft.core import events as core
from raft.core.messages import EntryKind, ServerId
from raft.wire.frames import ServerState
from raftviz.model import events as ev
from raftviz.model.explain.causes import CausalEvent, Transmission
from raftviz.model.key_value import command_text
from raftviz.model.server_view import ServerView
from raftviz.model.text.events import duration_text
from raftviz.model.view import ClusterView
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.draw.theme import Palette
from raftviz.tui.state.messages import Look, look_of

TIMES = 11
"""The width, in cells, of the sequence diagram's column of timestamps."""
NAME_WIDTH = 4
"""The cells needed for a server's name above its lane (its vertical line in the diagram).

If the lanes are closer together than this, only some are labelled.
"""
LAST_LANE = 12
"""The cells that the last lane needs for the labels of its server's events."""
LONG_WAIT = 0.02
"""The gap between rows, in simulated seconds, above which the diagram prints the gap's length."""

Cell = tuple[int, int]

_UP, _DOWN, _LEFT, _RIGHT = 1, 2, 4, 8
_DIRECTIONS = {(0, -1): _UP, (0, 1): _DOWN, (-1, 0): _LEFT, (1, 0): _RIGHT}
_LIGHT, _HEAVY = " │││─╯╮┤─╰╭├─┴┬┼", " ┃┃┃━┛┓┫━┗┏┣━┻┳╋"
"""The box-drawing characters, indexed by the directions in which they connect."""
_NO_PROGRESS = ClusterView()
"""A view in which every reply is news, so that a past message's label never changes."""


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
    _joints: dict[Cell, int] = field(default_factory=dict)
    """The directions in which the wires connect each cell."""
    _taken: set[Cell] = field(default_factory=set)
    """The cells of the labels, tips and chips, which nothing may cover."""

    @property
    def width(self) -> int:
        """Columns from one lane to the next."""
        room, count = self.canvas.width - TIMES - 1, max(len(self.servers), 1)
        return max(room // count, (room - LAST_LANE) // max(count - 1, 1), 2)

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
        for server in self.servers[:: -(-NAME_WIDTH // self.width)]:
            self.canvas.text(self.column(server), 0, f"S{server}", self.palette.strong)
        if chosen in self.servers:
            self.canvas.text(self.column(chosen), 0, f"S{chosen}", self.palette.fill_ask)

    def _draw_time(self, y: int, index: int) -> None:
        """Draw a timestamp and, after a long gap, the gap's length above it."""
        at = self.moments[index]
        self.canvas.text(1, y, time_text(at).rjust(TIMES - 2), self.palette.dim)
        if y > 1 and (wait := at - self.moments[index - 1]) > LONG_WAIT:
            self.canvas.text(1, y - 1, f"+{duration_text(wait)}".rjust(9), self.palette.faint)

    def draw_steps(self, steps: Iterable[CausalEvent], settings: ev.LabStarted) -> None:
        """Label the servers' events beside their lanes. A label that does not fit moves down."""
        ends: dict[Cell, int] = {}
        for step in steps:
            y, forms = self.row(step.at) + self.pitch - 2, labels_for(step, settings)
            if not forms or step.server not in self.servers or not 1 <= y < self.bottom:
                continue
            lane = self.column(step.server)
            if (lane, y) in ends and ends[lane, y] + width_of(forms[0]) >= lane + self.width:
                y += 1
            x = ends.get((lane, y), lane)
            room = min(lane + self.width - 1, self.canvas.width) - x
            text = next((form for form in forms if width_of(form) <= room), "")
            self._put(x, y, text, self._style(step.event, self.palette.strong), step.event)
            self._taken |= {(column, y) for column in range(x, x + width_of(text))}
            ends[lane, y] = x + width_of(text) + 1

    # --- Messages ----------------------------------------------------------------------------

    def draw_messages(self, transmissions: Iterable[Transmission]) -> None:
        """Draw each message's wire, tip and chip. The selected message is drawn on top."""
        routed = [(one, path) for one in transmissions if (path := self._path(one))]
        routed.sort(key=lambda it: (it[0].sent == self.selected, it[0].sent in (self.bright or ())))
        for one, path in routed:
            self._draw_wire(one, path)
        for one, path in reversed(routed):
            self._draw_tip(one, path)
        for one, path in reversed(routed):
            if self.bright is None or one.sent in self.bright:
                self._draw_chip(one, path)

    def _path(self, one: Transmission) -> tuple[Cell, ...]:
        """Return the corners of a message's wire, or nothing if it is out of sight.

        The wire of a message that is lost or still in flight ends before its last corner.
        """
        message = one.message
        if message.src not in self.servers or message.dst not in self.servers:
            return ()
        top = self.row(one.left) + self.pitch - 1
        end = max(self.row(one.at if one.ended else self.now), top)
        if end < 1 or top >= self.bottom:
            return ()
        source, target = self.column(message.src), self.column(message.dst)
        ahead = 1 if target > source else -1
        aside = ahead * min(2, self.width - 1)
        drop = target - aside if _look(one).is_request else source + aside
        path = (source, top), (drop, top), (drop, end)
        return (*path, (target - ahead, end)) if one.ended and one.lost is None else path

    def _ink(self, one: Transmission) -> Style:
        """Return the style of a wire: the term's colour for a request, neutral for a reply."""
        is_request = _look(one).is_request
        own = self.palette.term(one.message.term) if is_request else self.palette.dim
        return self._style(one.sent, own)

    def _draw_wire(self, one: Transmission, path: tuple[Cell, ...]) -> None:
        own: dict[Cell, int] = {}
        for (x, y), (to_x, to_y) in pairwise(path):
            dx, dy = (to_x > x) - (to_x < x), int(to_y > y)
            first, last = (max(y, 0), min(to_y, self.bottom)) if dy else (y, y)
            for step in range(last - first if dy else abs(to_x - x)):
                here = x + dx * step, first + dy * step
                there = here[0] + dx, here[1] + dy
                own[here] = own.get(here, 0) | _DIRECTIONS[dx, dy]
                own[there] = own.get(there, 0) | _DIRECTIONS[-dx, -dy]
        style = self._ink(one)
        for cell in own.keys() - self._taken - {path[0]}:
            self._joints[cell] = joined = self._joints.get(cell, 0) | own[cell]
            sign = _HEAVY[own[cell]] if one.sent == self.selected else _LIGHT[joined]
            self._put(*cell, sign, style, one.sent)

    def _draw_tip(self, one: Transmission, path: tuple[Cell, ...]) -> None:
        sign, style = "▼", self._ink(one)
        if one.lost is not None:
            sign, style = "×", self._style(one.sent, self.palette.bad_bold)
        elif one.ended:
            sign = "►" if self.column(one.message.dst) > path[0][0] else "◄"
        if path[-1] not in self._taken:
            self._taken.add(path[-1])
            self._put(*path[-1], sign, style, one.sent)

    def _draw_chip(self, one: Transmission, path: tuple[Cell, ...]) -> None:
        """Label a wire next to the column in which it drops, with the longest label that fits."""
        look, (x, y) = _look(one), path[1 if _look(one).is_request else 2]
        is_leftwards = self.column(one.message.dst) < path[0][0]
        on_right = is_leftwards == look.is_request
        style = self.palette.fill_term(look.term) if look.is_request else self.palette.fill_ask
        forms = [(f" {label} ", 0) for label in look.detailed]
        for label in look.brief:
            forms += [(f" {label} ", 0), (label, 0), (label, 1), (label, 2)]
        for text, overlap in forms:  # a chip may overlap the corner of its wire
            size = width_of(text)
            left = x + 1 - overlap if on_right else x - size + overlap
            cells = {(column, y) for column in range(left, left + size)}
            if size <= self.width - 3 + overlap and cells.isdisjoint(self._taken):
                self._taken |= cells
                self._put(left, y, text, style, one.sent)
                return

    def _style(self, event: int, style: Style) -> Style:
        if event == self.selected:
            return self.palette.strong
        return style if self.bright is None or event in self.bright else self.palette.faint

    def _put(self, x: int, y: int, text: str, style: Style, event: int) -> None:
        if 1 <= y < self.bottom:
            end = self.canvas.text(x, y, text, style)
            self.events |= {(column, y): event for column in range(x, end)}


def _look(one: Transmission) -> Look:
    return look_of(one.message, _NO_PROGRESS)


class _LaneState:
    """A server's state at one row of the diagram."""

    def __init__(self, known: ServerView) -> None:
        self.role, self.term, self.is_up = known.role, known.term, True

    def apply(self, what: ev.Payload) -> None:
        match what:
            case core.RoleChanged() | ServerState() | ev.RoleGuessed():
                self.role, self.term = what.role, what.term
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


def labels_for(step: CausalEvent, settings: ev.LabStarted) -> tuple[str, ...]:
    """Return the forms of the label for a server's event, longest first; none if it has none."""
    match step.what:
        case core.RoleChanged(role=core.Role.LEADER):
            return "★ leader", "★"
        case core.RoleChanged(role=core.Role.CANDIDATE):
            return "◇ candidate", "◇"
        case core.RoleChanged(role=core.Role.PRE_CANDIDATE):
            return "◇ pre-vote", "◇"
        case ev.RoleGuessed(role=core.Role.LEADER):
            return "★ leader?", "★?"
        case ev.RoleGuessed(role=core.Role.CANDIDATE):
            return "◇ candidate?", "◇?"
        case core.EntriesAppended(_, (*_, last)) if last.kind is not EntryKind.NOOP:
            return f"+ {command_text(last)}", "+"
        case core.CommitAdvanced(index):
            return f"✓ commits {index}", f"✓ {index}", "✓"
        case ev.ServerExited() as exited:
            return ("■ stopped", "■") if exited.is_orderly(settings) else ("× crashed", "×")
        case ev.ServerPaused():
            return "■ paused", "■"
        case ev.ServerResumed():
            return "► resumed", "►"
    return ()


def time_text(seconds: float) -> str:
    """Format a simulated time in seconds, like the header: ``0.430 s``."""
    return f"{seconds:.3f} s" if seconds < 1000 else f"{seconds:.3f}"
