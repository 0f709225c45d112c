"""Assigns the rows of the sequence diagram, so that messages of one instant stay apart.

Each instant gets a band of rows: those in which messages arrive, those of the servers' labels, and
those in which messages leave. A horizontal line in the first part leads to one receiver, and one in
the last part comes from one sender. The lines of different servers share a row only if they do not
meet.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

from raftviz.viewer.messages import Look

SLOTS_PER_LANE = 3
"""A row is divided into slots: each lane has its own, and one on either side for the drops."""


class Fate(Enum):
    """What has become of a message."""

    IN_FLIGHT = auto()
    DELIVERED = auto()
    LOST = auto()


class LanePassage(NamedTuple):
    """A message between two lanes, which are counted from the left."""

    event: int
    """The sequence number of the event that sent the message."""
    look: Look
    source: int
    target: int
    receiver: str
    """The name of the target's lane."""
    fate: Fate
    sent: float
    until: float
    """The simulated time at which the wire ends. For a message in flight, that is the present."""
    is_of_client: bool = False
    is_cause: bool = False
    """Whether the message takes no time, and comes before the servers' events of its instant."""

    @property
    def is_instant(self) -> bool:
        """Whether the wire ends at the instant at which it starts, and so lies in one row."""
        return self.until <= self.sent

    @property
    def forward(self) -> int:
        """The direction of the message: 1 is rightwards, and -1 leftwards."""
        return 1 if self.target > self.source else -1

    @property
    def drop_slot(self) -> int:
        """The slot of the vertical run: beside a request's receiver, or beside a reply's sender."""
        if self.look.is_request:
            return self.target * SLOTS_PER_LANE - self.forward
        return self.source * SLOTS_PER_LANE + self.forward


class _Owner(NamedTuple):
    """What the horizontal runs that merge into one line have in common."""

    lane: int
    is_sender: bool
    fate: Fate | None = None
    """The fate of the messages that end on the line. No wire may pass through another's end."""
    event: int = 0
    """The only message on the line. A client's messages of one instant follow each other."""


@dataclass(slots=True)
class _Line:
    """The merged horizontal runs of some messages, and the slots that they cover."""

    events: list[int] = field(default_factory=list)
    slots: set[int] = field(default_factory=set)


class _Lines:
    """The lines on which the messages of one instant arrive, or those on which they leave."""

    def __init__(self) -> None:
        self._lines: dict[tuple[_Owner, int], _Line] = defaultdict(_Line)
        self._on_link: Counter[tuple[_Owner, int, int]] = Counter()

    def add(self, passage: LanePassage, owner: _Owner, start: int, end: int) -> None:
        """Add a run between two slots. A further message on the same link gets a further line."""
        link = owner, passage.source, passage.target
        line = self._lines[owner, self._on_link[link]]
        self._on_link[link] += 1
        line.events.append(passage.event)
        line.slots.update(range(min(start, end), max(start, end) + 1))

    def rows(self) -> list[list[int]]:
        """Return the messages of each row, by the events that sent them. Lines keep their order."""
        rows: list[_Line] = []
        for line in self._lines.values():
            if not rows or not rows[-1].slots.isdisjoint(line.slots):
                rows.append(_Line())
            rows[-1].events += line.events
            rows[-1].slots |= line.slots
        return [row.events for row in rows]


@dataclass(slots=True)
class DiagramRows:
    """The rows of the whole diagram, which are counted from its first instant."""

    moments: Sequence[float]
    """The simulated times that have a band of rows, in order."""
    height: int = 0
    tops: list[int] = field(default_factory=list)
    """The first row of each band."""
    labels: dict[float, int] = field(default_factory=dict)
    """The first row for the servers' labels, by simulated time."""
    departures: dict[int, int] = field(default_factory=dict)
    """The row in which a message leaves, by the event that sent it."""
    arrivals: dict[int, int] = field(default_factory=dict)
    """The row in which a message's wire ends, unless that is the row in which it leaves."""

    @classmethod
    def of(
        cls,
        moments: Sequence[float],
        passages: Iterable[LanePassage],
        label_rows: Mapping[float, int],
        pitch: int,
    ) -> DiagramRows:
        """Return the rows for these messages. Each band has at least ``pitch`` of them."""
        leaving: dict[float, _Lines] = defaultdict(_Lines)
        arriving: dict[float, _Lines] = defaultdict(_Lines)
        for passage in passages:
            _add_runs(passage, leaving[passage.sent], arriving[passage.until])
        rows = cls(moments)
        for at in moments:
            top = rows.height
            rows.tops.append(top)
            rows.append(arriving[at].rows(), rows.arrivals)
            departures = leaving[at].rows()
            labels = label_rows.get(at, 0)
            rows.labels[at] = max(rows.height, top + pitch - labels - max(len(departures), 1))
            rows.height = rows.labels[at] + labels
            rows.append(departures, rows.departures)
            rows.height = max(rows.height, top + pitch)
        rows.departures = rows.arrivals | rows.departures  # a cause leaves in a row of arrivals
        return rows

    def append(self, rows: list[list[int]], row_of: dict[int, int]) -> None:
        """Add rows of messages at the bottom, and note each message's row in ``row_of``."""
        for events in rows:
            row_of.update(dict.fromkeys(events, self.height))
            self.height += 1


def _add_runs(passage: LanePassage, leaving: _Lines, arriving: _Lines) -> None:
    """Add a message's horizontal runs to the lines of the instants at its two ends."""
    source = passage.source * SLOTS_PER_LANE
    target = passage.target * SLOTS_PER_LANE
    alone = passage.event if passage.is_of_client else 0
    if not passage.is_instant:
        sender = _Owner(passage.source, is_sender=True, event=alone)
        receiver = _Owner(passage.target, is_sender=False, fate=passage.fate, event=alone)
        leaving.add(passage, sender, source, passage.drop_slot)
        arriving.add(passage, receiver, passage.drop_slot, target)
    elif passage.is_of_client:
        lines = arriving if passage.is_cause else leaving
        lines.add(passage, _Owner(passage.source, is_sender=True, event=alone), source, target)
    elif passage.look.is_request:
        sender = _Owner(passage.source, is_sender=True, fate=passage.fate)
        leaving.add(passage, sender, source, target)
    else:
        receiver = _Owner(passage.target, is_sender=False, fate=passage.fate)
        leaving.add(passage, receiver, source, target)
