"""Draws a sequence diagram: a lane for each server and the client, and an arrow for each message.

Time runs downwards and is not to scale. Each instant with an event gets a band of rows: messages
arrive in its first rows and leave in its last (``lane_rows``). A request runs horizontally and then
drops beside its receiver's lane. A reply drops beside its sender's lane first. A broadcast and its
replies thus form two combs instead of crossing each other. Each drop has a column of its own, if
the lanes leave room.
"""

from __future__ import annotations

import math
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from operator import attrgetter
from typing import NamedTuple

from rich.style import Style

from raft.core import events as core
from raft.core.messages import EntryKind, ServerId
from raft.wire.frames import ServerState
from raftviz.explain.causes import CausalEvent
from raftviz.model import events as ev
from raftviz.model.journal import Transmission
from raftviz.model.key_value import command_text
from raftviz.model.link_rules import CLIENT
from raftviz.model.server_view import ServerView
from raftviz.model.text.durations import duration_text
from raftviz.model.view import ClusterView
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.lane_rows import (
    BandRound,
    DiagramRows,
    LanePassage,
    LaneStep,
    Rounds,
)
from raftviz.picture.cells.wires.geometry import Cell
from raftviz.picture.content.legs import Fate, Leg
from raftviz.style.palette import Palette
from raftviz.style.widths import first_that_fits, width_of
from raftviz.viewer.messages import look_of

TIMES_WIDTH = 11
"""The width, in cells, of the sequence diagram's column of timestamps."""
NAME_WIDTH = 4
"""The cells needed for a server's name above its lane (its vertical line in the diagram).

If the lanes are closer together than this, only some are labelled.
"""
CLIENT_NAME = "client"
LAST_LANE_WIDTH = 12
"""The cells that the last lane needs for the labels of its server's events."""
LONG_WAIT = 0.02
"""The gap between rows, in simulated seconds, above which the diagram prints the gap's length."""
TOP = 1
"""The first row of the lanes. The servers' names are above it."""
MIN_LANE_WIDTH = 2
"""A lane, and one column for the wires beside it."""
DROP_OFFSET = 2
"""The columns between a lane and a wire that drops beside it, if the lanes leave room."""
CHIP_MARGIN = 3
"""The columns between two lanes that a chip (a message's label) leaves to the lane and the drop."""
MAX_LABEL_ROWS = 2
"""The most rows that the labels of one server's events take at one instant."""
ORIGIN = "●"
"""Marks the sender's lane on a line that may cross other lanes."""
LONG_TIME = 1000
"""The earliest simulated time, in seconds, whose timestamp has no room for its unit."""

_UP = 1
_DOWN = 2
_LEFT = 4
_RIGHT = 8
"""The bits of a cell's connections: the directions in which wires leave it."""
_VERTICAL = _UP | _DOWN
_HORIZONTAL = _LEFT | _RIGHT
_LIGHT = " │││─╯╮┤─╰╭├─┴┬┼"
_HEAVY = " ┃┃┃━┛┓┫━┗┏┣━┻┳╋"
"""The box-drawing characters, indexed by a cell's connections."""
_NO_PROGRESS = ClusterView()
"""A view in which every reply is news, so that a past message's label never changes."""


class _Arrow(NamedTuple):
    """A message, and the shape of its wire in the diagram."""

    passage: LanePassage
    start: Cell
    """The cell on the sender's lane."""
    drop_top: Cell
    drop_bottom: Cell
    """The ends of the wire's vertical run."""
    tip: Cell
    """The cell beside the receiver's lane; ``drop_bottom`` if the message has not arrived."""

    @property
    def event(self) -> int:
        """The sequence number of the event that sent the message."""
        return self.passage.event


class _Label(NamedTuple):
    """The label of a server's event."""

    step: CausalEvent
    text: str
    x: int
    round: BandRound
    row: int
    """The row among those for the labels of that round."""


@dataclass(slots=True)
class Lanes:
    """Draws a window of the diagram. Call ``lay_out`` first, and then perhaps ``centre_on``.

    Events outside ``bright`` are dimmed. If ``bright`` is None, none are.
    """

    canvas: Canvas
    palette: Palette
    servers: list[ServerId]
    """The owners of the lanes, from the left. ``CLIENT`` may be among them."""
    moments: list[float]
    """The simulated times that get a band of rows, in order."""
    pitch: int
    """The least number of rows from one instant in ``moments`` to the next."""
    bottom: int
    """The canvas row just below the diagram. Nothing is drawn in or below it."""
    now: float
    """The present simulated time, at which the wires of messages in flight end."""
    selected: int
    """The sequence number of the selected event."""
    bright: Container[int] | None = None
    events: dict[Cell, int] = field(default_factory=dict)
    """Maps a (column, row) cell to the sequence number of the event drawn there, for clicks."""
    _rows: DiagramRows = field(default_factory=lambda: DiagramRows(()))
    _rounds: Rounds = field(default_factory=lambda: Rounds((), ()))
    _scrolled: int = 0
    """The number of the diagram's rows above the window."""
    _passages: list[LanePassage] = field(default_factory=list)
    _labels: list[_Label] = field(default_factory=list)
    _joints: dict[Cell, int] = field(default_factory=dict)
    """The directions in which the wires connect each cell."""
    _taken: set[Cell] = field(default_factory=set)
    """The cells of the labels, tips and chips, which nothing may cover."""

    @property
    def lane_width(self) -> int:
        """The columns from one lane to the next.

        A lane is a server's vertical line in the sequence diagram. The lanes share the room
        equally, unless the last one would exceed ``LAST_LANE_WIDTH``.
        """
        room = self.canvas.width - TIMES_WIDTH - 1
        count = max(len(self.servers), 1)
        equal_share = room // count
        share_before_last = (room - LAST_LANE_WIDTH) // max(count - 1, 1)
        return max(equal_share, share_before_last, MIN_LANE_WIDTH)

    def column(self, server: ServerId) -> int:
        """Return the column of a server's lane."""
        return TIMES_WIDTH + 1 + self.servers.index(server) * self.lane_width

    # --- Layout ------------------------------------------------------------------------------

    def lay_out(
        self,
        transmissions: Iterable[Transmission],
        steps: Iterable[CausalEvent],
        legs: Sequence[Leg] = (),
    ) -> None:
        """Assign rows to the messages and the servers' events, and scroll to the last ones."""
        passages = [*self._passages_of(transmissions), *self._passages_of_client(legs)]
        self._passages = sorted(passages, key=attrgetter("event"))
        lanes = {server: lane for lane, server in enumerate(self.servers) if server != CLIENT}
        shown = [step for step in steps if step.server in lanes]
        places = (LaneStep(step.event, lanes[step.server], step.at) for step in shown)
        rounds = self._rounds = Rounds(self._passages, places)
        self._labels = list(self._labels_of(shown))
        label_rows: dict[BandRound, int] = defaultdict(int)
        for label in self._labels:
            label_rows[label.round] = max(label_rows[label.round], label.row + 1)
        self._rows = DiagramRows.of(self.moments, self._passages, rounds, label_rows, self.pitch)
        self._scrolled = max(self._rows.height - (self.bottom - TOP), 0)

    def centre_on(self, event: CausalEvent) -> None:
        """Scroll back until an event is in the middle of the window, unless it is below that."""
        label_row = self._rows.labels[self._rounds.of(event.event, event.at)]
        row = self._rows.departures.get(event.event, label_row)
        centred = row - (self.bottom - TOP - 1) // 2
        self._scrolled = max(min(self._scrolled, centred), 0)

    def _y(self, row: int) -> int:
        """Return the canvas row for a row of the diagram. It may be outside the window."""
        return TOP + row - self._scrolled

    def _passages_of(self, transmissions: Iterable[Transmission]) -> Iterator[LanePassage]:
        """Yield the messages whose sender and receiver both have a lane."""
        lanes = {server: lane for lane, server in enumerate(self.servers)}
        for transmission in transmissions:
            message = transmission.message
            if message.src in lanes and message.dst in lanes:
                look = look_of(message, _NO_PROGRESS)
                until = transmission.ended_at if transmission.ending else self.now
                yield LanePassage(
                    event=transmission.sent_in,
                    look=look,
                    source=lanes[message.src],
                    target=lanes[message.dst],
                    receiver=f"S{message.dst}",
                    fate=_fate_of(transmission),
                    sent=transmission.flight.sent,
                    until=until,
                    ended_in=transmission.ended_in,
                )

    def _passages_of_client(self, legs: Sequence[Leg]) -> Iterator[LanePassage]:
        """Yield the requests and replies whose server has a lane."""
        lanes = {server: lane for lane, server in enumerate(self.servers)}
        for leg in legs:
            if leg.src in lanes and leg.dst in lanes:
                yield LanePassage(
                    event=leg.event,
                    look=leg.look,
                    source=lanes[leg.src],
                    target=lanes[leg.dst],
                    receiver=CLIENT_NAME if leg.dst == CLIENT else f"S{leg.dst}",
                    fate=leg.fate,
                    sent=leg.sent,
                    until=self.now if leg.fate is Fate.IN_FLIGHT else leg.ended,
                    ended_in=leg.ended_in,
                    is_of_client=True,
                )

    def _labels_of(self, steps: Iterable[CausalEvent]) -> Iterator[_Label]:
        """Yield the labels of the servers' events.

        The labels of one server and round follow each other. One that does not fit moves down.
        """
        latest: dict[tuple[ServerId, BandRound], _Label] = {}
        for step in steps:
            forms = labels_for(step)
            if not forms:
                continue
            its_round = self._rounds.of(step.event, step.at)
            x = lane = self.column(step.server)
            end = min(lane + self.lane_width - 1, self.canvas.width)
            row = 0
            if previous := latest.get((step.server, its_round)):
                x = previous.x + width_of(previous.text) + 1
                row = previous.row
                if x + width_of(forms[0]) > end and row + 1 < MAX_LABEL_ROWS:
                    x = lane
                    row += 1
            label = _Label(step, first_that_fits(forms, end - x), x, its_round, row)
            latest[step.server, its_round] = label
            yield label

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
        lanes = {server: _LaneState(known[server]) for server in self.servers if server != CLIENT}
        coming = iter(steps)
        step = next(coming, None)
        for y in range(TOP, self.bottom):
            index = bisect_right(self._rows.tops, self._scrolled + y - TOP) - 1
            at = self.moments[index]
            while step is not None and step.at <= at:
                if step.server in lanes:
                    lanes[step.server].apply(step.what)
                step = next(coming, None)
            for server, lane in lanes.items():
                self.canvas.text(self.column(server), y, lane.sign, lane.style(self.palette))
            if CLIENT in self.servers:
                self.canvas.text(self.column(CLIENT), y, "│", self.palette.dim)
            if y == max(self._y(self._rows.tops[index]), TOP):
                self._draw_time(y, index)
        self._draw_names(chosen)

    def _draw_names(self, chosen: ServerId | None) -> None:
        """Name as many of the lanes as there is room for, and highlight the ``chosen`` server."""
        lanes_per_name = math.ceil(NAME_WIDTH / self.lane_width)
        for server in self.servers[::lanes_per_name]:
            if server == CLIENT:  # the name extends to the left, above the timestamps
                x = self.column(CLIENT) + len("S1") - len(CLIENT_NAME)
                self.canvas.text(x, 0, CLIENT_NAME, self.palette.strong)
            else:
                self.canvas.text(self.column(server), 0, f"S{server}", self.palette.strong)
        if chosen in self.servers:
            self.canvas.text(self.column(chosen), 0, f"S{chosen}", self.palette.fill_ask)

    def _draw_time(self, y: int, index: int) -> None:
        """Draw the timestamp ``moments[index]`` and, after a long gap, its length above it."""
        at = self.moments[index]
        width = TIMES_WIDTH - 2  # a blank column on either side
        self.canvas.text(1, y, time_text(at).rjust(width), self.palette.dim)
        if y > TOP + 1:  # the top row always has a timestamp
            wait = at - self.moments[index - 1]
            if wait > LONG_WAIT:
                text = f"+{duration_text(wait)}"
                self.canvas.text(1, y - 1, text.rjust(width), self.palette.faint)

    def draw_steps(self) -> None:
        """Label the servers' events on their lanes, just above the rows in which messages leave."""
        for step, text, x, its_round, row in self._labels:
            y = self._y(self._rows.labels[its_round] + row)
            if TOP <= y < self.bottom:
                self._put(x, y, text, self._emphasised(step.event, self.palette.strong), step.event)
                self._taken |= _cells_of(x, y, text)

    # --- Messages ----------------------------------------------------------------------------

    def draw_messages(self) -> None:
        """Draw each message's wire, ends and chip. The selected message is drawn on top.

        A later wire covers an earlier one, but an end or a chip keeps the cells that it took first.
        """
        arrows = sorted(self._arrows(), key=self._prominence)
        for arrow in arrows:
            self._draw_wire(arrow)
        for arrow in reversed(arrows):
            self._draw_tip(arrow)
            self._draw_origin(arrow)
        for arrow in reversed(arrows):
            if self._is_bright(arrow.event):
                self._draw_chip(arrow)
        for arrow in reversed(arrows):
            _, departure = arrow.start
            if departure < TOP and arrow.passage.look.is_request and self._is_bright(arrow.event):
                self._draw_chip_at_arrival(arrow)

    def _prominence(self, arrow: _Arrow) -> tuple[bool, bool]:
        """Return a sort key: dimmed messages first, then bright ones, and the selected one last."""
        return arrow.event == self.selected, self._is_bright(arrow.event)

    def _arrows(self) -> Iterator[_Arrow]:
        """Yield the wires that are in sight.

        Of the drops beside one lane, the one that starts first or ends last is nearest to the
        lane, so that they do not cross.
        """
        drops: dict[int, list[int]] = defaultdict(list)  # by slot, the last row in each column
        for passage in sorted(self._passages, key=self._nesting):
            top, end = self._ends_of(passage)
            track = 0 if passage.is_instant else _take_track(drops[passage.drop_slot], top, end)
            if end >= TOP and top < self.bottom:
                yield self._arrow(passage, track)

    def _ends_of(self, passage: LanePassage) -> tuple[int, int]:
        """Return the canvas rows in which a wire starts and ends."""
        departure = self._rows.departures[passage.event]
        return self._y(departure), self._y(self._rows.arrivals.get(passage.event, departure))

    def _nesting(self, passage: LanePassage) -> tuple[int, int]:
        """Return a sort key: wires that start earlier come first, and then the longer ones."""
        top, end = self._ends_of(passage)
        return top, -end

    def _arrow(self, passage: LanePassage, track: int) -> _Arrow:
        """Return the shape of a wire whose drop has ``track`` columns of drops before its lane.

        The wire leaves the sender's lane (its vertical line), drops to the row of its arrival, and
        goes on to the receiver's lane. A request drops beside the receiver and a reply beside the
        sender, so that a broadcast and its replies do not cross.
        """
        top, end = self._ends_of(passage)
        source = self.column(self.servers[passage.source])
        target = self.column(self.servers[passage.target])
        max_offset = max((self.lane_width - 1) // 2, DROP_OFFSET)  # the other half is a neighbour's
        offset = passage.forward * min(DROP_OFFSET + track, max_offset, self.lane_width - 1)
        drop = target - offset if passage.look.is_request else source + offset
        return _Arrow(
            passage,
            start=(source, top),
            drop_top=(drop, top),
            drop_bottom=(drop, end),
            tip=(target - passage.forward if passage.fate is Fate.DELIVERED else drop, end),
        )

    def _draw_wire(self, arrow: _Arrow) -> None:
        """Draw a wire, joined to those that it meets. The selected one is heavy, and not joined.

        ``_joints`` collects, as bits, the directions in which wires leave each cell; they select
        the box-drawing character. Where two wires only cross, the vertical one is on top. The cells
        in ``_taken`` hold labels, which stay visible.
        """
        style = self._wire_style(arrow)
        is_selected = arrow.event == self.selected
        for cell, own in _connections(arrow, self.bottom).items():
            if cell == arrow.start or cell in self._taken:
                continue
            others = self._joints.get(cell, 0)
            if own == _HORIZONTAL and others == _VERTICAL and not is_selected:
                continue
            joined = own if (own, others) == (_VERTICAL, _HORIZONTAL) else own | others
            self._joints[cell] = joined
            self._put(*cell, _HEAVY[own] if is_selected else _LIGHT[joined], style, arrow.event)

    def _draw_tip(self, arrow: _Arrow) -> None:
        """End a wire with × if its message was lost, ▼ if it is in flight, or else an arrowhead."""
        style = self._wire_style(arrow)
        match arrow.passage.fate:
            case Fate.LOST:
                sign = "×"
                style = self._emphasised(arrow.event, self.palette.bad_bold)
            case Fate.DELIVERED:
                sign = "►" if arrow.passage.forward > 0 else "◄"
            case Fate.IN_FLIGHT:
                sign = "▼"
        self._draw_end(arrow.tip, sign, style, arrow.event)

    def _draw_origin(self, arrow: _Arrow) -> None:
        """Mark the sender of a wire whose long horizontal run starts at a lane."""
        if arrow.passage.look.is_request or arrow.passage.is_instant:
            self._draw_end(arrow.start, ORIGIN, self._wire_style(arrow), arrow.event)

    def _draw_end(self, cell: Cell, sign: str, style: Style, event: int) -> None:
        if cell not in self._taken:
            self._taken.add(cell)
            self._put(*cell, sign, style, event)

    def _draw_chip(self, arrow: _Arrow) -> None:
        """Label a wire's long horizontal run next to its drop, with the longest form that fits.

        The drop is the wire's vertical run. The long run comes before it for a request, and after
        it for a reply. A chip covers another drop only if there is no other place for it.
        """
        look = arrow.passage.look
        style = self.palette.fill_term(look.term) if look.is_request else self.palette.fill_ask
        own_corner = arrow.drop_top if look.is_request else arrow.drop_bottom
        for may_cover in (0, _VERTICAL):
            for (x, y), text in self._chip_places(arrow):
                cells = _cells_of(x, y, text)
                covered = {self._joints.get(cell, 0) for cell in cells - {own_corner}}
                if cells.isdisjoint(self._taken) and covered <= {0, _HORIZONTAL, may_cover}:
                    self._taken |= cells
                    self._put(x, y, text, style, arrow.event)
                    return

    def _draw_chip_at_arrival(self, arrow: _Arrow) -> None:
        """Label a request whose chip is above the window, in blank cells at the end of its drop."""
        passage = arrow.passage
        x, y = arrow.drop_bottom
        lane = self.column(self.servers[passage.target])
        room = self.lane_width - abs(x - lane) - DROP_OFFSET
        for text in passage.look.labels:
            left = x + 1 if x > lane else x - width_of(text)
            cells = _cells_of(left, y, text)
            is_blank = cells.isdisjoint(self._taken) and self._joints.keys().isdisjoint(cells)
            if is_blank and len(cells) <= room:
                self._taken |= cells
                self._put(left, y, text, self.palette.fill_term(passage.look.term), arrow.event)
                return

    def _chip_places(self, arrow: _Arrow) -> Iterator[tuple[Cell, str]]:
        """Yield each form of a wire's chip with each first cell that it can have, best first."""
        passage = arrow.passage
        if passage.look.is_request:
            x, y = arrow.drop_top
            lane = self.column(self.servers[passage.target])
        else:
            x, y = arrow.drop_bottom
            lane = self.column(self.servers[passage.source])
        inner_drops = max(abs(x - lane) - DROP_OFFSET, 0)
        room = self.lane_width - CHIP_MARGIN - inner_drops
        for text, overlap in _chip_forms(passage):
            if overlap and inner_drops:  # the chip would seem to belong to the next drop
                continue
            width = width_of(text)
            for gap in range(-overlap, room - width + 1):  # the columns between chip and drop
                left = x + 1 + gap if x > lane else x - gap - width
                yield (left, y), text

    # --- Styles and cells --------------------------------------------------------------------

    def _wire_style(self, arrow: _Arrow) -> Style:
        """Return the style of a wire: the term's colour for a request, neutral for a reply."""
        look = arrow.passage.look
        if look.is_request:
            return self._emphasised(arrow.event, self.palette.term(look.term))
        return self._emphasised(arrow.event, self.palette.dim)

    def _emphasised(self, event: int, style: Style) -> Style:
        """Return ``style``, or a strong one if the event is selected, or a faint one if dimmed."""
        if event == self.selected:
            return self.palette.strong
        return style if self._is_bright(event) else self.palette.faint

    def _is_bright(self, event: int) -> bool:
        """Return whether an event is drawn undimmed. All are, unless ``bright`` picks some."""
        return self.bright is None or event in self.bright

    def _put(self, x: int, y: int, text: str, style: Style, event: int) -> None:
        """Draw text if its row is visible, and record that a click on it selects ``event``."""
        if TOP <= y < self.bottom:
            end = self.canvas.text(x, y, text, style)
            for column in range(x, end):
                self.events[column, y] = event


def _fate_of(transmission: Transmission) -> Fate:
    if transmission.is_delivered:
        return Fate.DELIVERED
    return Fate.LOST if transmission.ending else Fate.IN_FLIGHT


def _cells_of(x: int, y: int, text: str) -> set[Cell]:
    """Return the cells that text takes when it is drawn from (x, y)."""
    return {(column, y) for column in range(x, x + width_of(text))}


def _take_track(last_rows: list[int], top: int, end: int) -> int:
    """Reserve the first column that is free from row ``top`` on, and return its number.

    ``last_rows`` has, for each column beside a lane, the last row that a drop takes in it.
    """
    for track, last_row in enumerate(last_rows):
        if last_row < top:
            last_rows[track] = end
            return track
    last_rows.append(end)
    return len(last_rows) - 1


def _connections(arrow: _Arrow, bottom: int) -> dict[Cell, int]:
    """Return the cells of a wire, each with the bits of the directions in which the wire leaves it.

    The drop (the wire's vertical run) may be very long, so it is clipped to the rows from 0 to
    ``bottom``.
    """
    connections: dict[Cell, int] = defaultdict(int)
    for (x1, y1), (x2, y2) in pairwise((arrow.start, arrow.drop_top, arrow.drop_bottom, arrow.tip)):
        if y1 == y2:
            for x in range(min(x1, x2), max(x1, x2)):
                connections[x, y1] |= _RIGHT
                connections[x + 1, y1] |= _LEFT
        else:
            for y in range(max(y1, 0), min(y2, bottom)):
                connections[x1, y] |= _DOWN
                connections[x1, y + 1] |= _UP
    return connections


def _chip_forms(passage: LanePassage) -> Iterator[tuple[str, int]]:
    """Yield the texts of a message's label, best first, each with an overlap in columns.

    The label stands beside its wire's vertical run, and the overlap moves it onto that run to gain
    room. Only a brief label may lose its padding, and then cover the wire's corner and the cell
    beyond. The wire of an undelivered reply does not lead to its receiver, so the label names it.
    """
    look = passage.look
    if not look.is_request and passage.fate is not Fate.DELIVERED:
        for label in look.labels:
            yield f"{label}→{passage.receiver}", 0
    for label in look.detailed:
        yield f" {label} ", 0
    for label in look.brief:
        yield f" {label} ", 0
        for overlap in (0, 1, 2):
            yield label, overlap


class _LaneState:
    """A server's state at one row of the diagram."""

    def __init__(self, known: ServerView) -> None:
        self.role = known.role
        self.term = known.term
        self.is_up = True

    def apply(self, what: ev.Payload) -> None:
        """Follow one of the server's events. Most events do not change how its lane looks."""
        match what:
            case core.RoleChanged() | ServerState() | ev.RoleGuessed():
                self.role = what.role
                self.term = what.term
            case core.TermChanged(term):
                self.term = term
            case ev.ServerExited() | ev.ServerPaused():
                self.is_up = False
            case ev.ServerSpawned():
                self.role = core.Role.FOLLOWER
                self.is_up = True
            case ev.ServerResumed():
                self.is_up = True

    @property
    def sign(self) -> str:
        """The lane's glyph: thick for a leader, dashed for a candidate, a dot if not running."""
        if not self.is_up:
            return "·"
        if self.role is core.Role.LEADER:
            return "┃"
        return "│" if self.role is core.Role.FOLLOWER else "┆"

    def style(self, palette: Palette) -> Style:
        """Return the lane's style: its term's colour, bold for a leader, faint if not running."""
        if not self.is_up:
            return palette.faint
        return palette.term(self.term, bold=self.role is core.Role.LEADER)


def labels_for(step: CausalEvent) -> tuple[str, ...]:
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
            return ("■ stopped", "■") if exited.is_orderly else ("× crashed", "×")
        case ev.ServerPaused():
            return "■ paused", "■"
        case ev.ServerResumed():
            return "► resumed", "►"
    return ()


def time_text(seconds: float) -> str:
    """Format a simulated time in seconds, like the header: ``0.430 s``."""
    return f"{seconds:.3f} s" if seconds < LONG_TIME else f"{seconds:.3f}"
