"""The things that a sequence diagram draws, and how they share its rows."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import permutations, starmap
from typing import NamedTuple

from raftviz.picture.content.legs import Fate
from raftviz.picture.figure.diagram import DiagramNote, DiagramServer
from raftviz.picture.figure.sequence import Lane


class Point(NamedTuple):
    """An event on a lane, with its sequence number and its simulated time."""

    lane: Lane
    event: int
    time: float


@dataclass(frozen=True, slots=True)
class Arrow:
    """A message. One that is in flight ends after the page's last event."""

    start: Point
    end: Point
    fate: Fate
    label: DiagramNote
    colour: int | None = None
    operation: int | None = None
    """The id of the client's operation whose request or reply this is."""

    @property
    def lanes(self) -> tuple[Lane, Lane]:
        return self.start.lane, self.end.lane


@dataclass(frozen=True, slots=True)
class LaneAct:
    """What a server or a client does by itself: it gets a new card, or a note."""

    end: Point
    label: DiagramServer | DiagramNote
    operation: int | None = None

    @property
    def start(self) -> Point:
        return self.end

    @property
    def lanes(self) -> tuple[Lane]:
        return (self.end.lane,)


Happening = Arrow | LaneAct
Row = list[Happening]


def rows_of(happenings: Iterable[Happening]) -> list[Row]:
    """Give each happening a row, in the order of their ends, unless it can join an earlier row."""
    rows: list[Row] = []
    for new in sorted(happenings, key=lambda each: each.end.event):
        if row := _row_for(new, rows):
            row.append(new)
        else:
            rows.append([new])
    return rows


def _row_for(new: Happening, rows: list[Row]) -> Row | None:
    """Return the row that a happening can join without passing anything that preceded it."""
    for row in reversed(rows):
        if any(_precedes(each, new) for each in row):
            return None
        if _can_share(row, new):
            return row
    return None


def _precedes(other: Happening, new: Happening) -> bool:
    """Return whether ``other`` comes first on a shared lane. One instant's arrivals are equal."""
    if (
        isinstance(other, LaneAct) and other.end.lane == new.start.lane
    ):  # a slow message must look slow
        return other.end.event < new.start.event or other.end.time < new.end.time
    if isinstance(other, Arrow) and isinstance(new, Arrow) and other.start.time == new.start.time:
        is_same_fan = other.start.lane == new.start.lane or other.end.lane == new.end.lane
        if is_same_fan and other.lanes != new.lanes:
            return False
    return any(
        theirs.lane == own.lane and theirs.event <= own.event
        for theirs in _points_of(other)
        for own in _points_of(new)
    )


def happens_at(happening: Happening, point: Point) -> bool:
    """Return whether a happening ends on a lane at an instant. A lost message reaches no lane."""
    last = _points_of(happening)[-1]
    return (last.lane, last.time) == (point.lane, point.time)


def _points_of(happening: Happening) -> tuple[Point, ...]:
    """Return where a happening touches a lane. Only a delivered message has two such points."""
    is_delivered = isinstance(happening, Arrow) and happening.fate is Fate.DELIVERED
    return (happening.start, happening.end) if is_delivered else (happening.start,)


def _can_share(row: Row, new: Happening) -> bool:
    first = row[0]
    if isinstance(first, LaneAct) or isinstance(new, LaneAct):
        are_cards = isinstance(first.label, DiagramServer) and isinstance(new.label, DiagramServer)
        return are_cards and first.end.time == new.end.time
    if (first.label, first.colour, first.start.time) != (new.label, new.colour, new.start.time):
        return False
    arrows = [each for each in (*row, new) if isinstance(each, Arrow)]
    fates = {each.fate for each in arrows}
    if all(each.start.lane == new.start.lane for each in row):
        hides_dashes = fates >= {Fate.DELIVERED, Fate.IN_FLIGHT}
        return not hides_dashes and not any(starmap(_runs_through_cross, permutations(arrows, 2)))
    is_fan_in = all(each.end.lane == new.end.lane for each in row)
    return is_fan_in and len(fates) == 1  # a cross would not show whose message is lost


def _runs_through_cross(arrow: Arrow, other: Arrow) -> bool:
    """Return whether a message that is not lost passes the place where another one is."""
    passes = min(arrow.lanes) < other.end.lane < max(arrow.lanes)
    return passes and other.fate is Fate.LOST and arrow.fate is not Fate.LOST
