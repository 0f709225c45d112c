"""Assigns the rows of the sequence diagram, so that messages of one instant stay apart.

Each instant gets a band of rows: those in which messages arrive, those of the servers' labels, and
those in which messages leave. A horizontal line in the first part leads to one receiver, and one in
the last part comes from one sender. The lines of different servers share a row only if they do not
meet.

A message that takes no time, such as a client's request, has its effects in the instant of its
sending, and a crash destroys the messages to its server at once. The three parts of such an instant
repeat in *rounds*, so that each effect is below its cause.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from raftviz.picture.content.legs import Fate
from raftviz.viewer.messages import Look

SLOTS_PER_LANE = 3
"""A row is divided into slots: each lane has its own, and one on either side for the drops."""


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
    ended_in: int
    """The sequence number of the event that delivered or dropped the message, if one did."""
    is_of_client: bool = False

    @property
    def is_instant(self) -> bool:
        """Whether the wire ends at the instant at which it starts, and so lies in one row."""
        return self.until <= self.sent

    @property
    def arrives_at_once(self) -> bool:
        """Whether the message can have effects in the instant of its sending."""
        return self.is_instant and self.fate is Fate.DELIVERED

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


class LaneStep(NamedTuple):
    """A server's own event, which has a label on its lane."""

    event: int
    lane: int
    at: float


class BandRound(NamedTuple):
    """A part of an instant's band: the rows of some arrivals, labels and departures."""

    at: float
    number: int


class Rounds:
    """Puts each label, message and loss into a later round than what may have caused it."""

    def __init__(self, passages: Sequence[LanePassage], steps: Iterable[LaneStep]) -> None:
        self._numbers: dict[int, int] = {}
        self._last_numbers: dict[float, int] = defaultdict(int)
        self._received: dict[tuple[float, int], list[LanePassage]] = defaultdict(list)
        """The messages that arrive at once, by instant and receiving lane."""
        self._labelled: dict[tuple[float, int], list[int]] = defaultdict(list)
        """The events with a label, by instant and lane."""
        losses = [each for each in passages if each.fate is Fate.LOST and not each.is_instant]
        instants = {passage.sent for passage in passages if passage.arrives_at_once}
        instants.update(loss.until for loss in losses)
        items: list[LanePassage | LaneStep] = [step for step in steps if step.at in instants]
        items += (passage for passage in passages if passage.sent in instants)
        for item in sorted(items, key=lambda item: item.event):
            if isinstance(item, LaneStep):
                self._place(item.event, item.at, item.lane)
                self._labelled[item.at, item.lane].append(item.event)
            else:
                self._place_passage(item)
        for loss in losses:  # the lab may notice a loss before the crash that caused it
            self._place_after(loss.ended_in, loss.until, self._labelled[loss.until, loss.target])

    def of(self, event: int, at: float) -> BandRound:
        """Return the round of an event: one with a label, or one that sent or dropped a message."""
        return BandRound(at, self._numbers.get(event, 0))

    def within(self, at: float) -> list[BandRound]:
        """Return the rounds of an instant, in order."""
        return [BandRound(at, number) for number in range(self._last_numbers.get(at, 0) + 1)]

    def _place_passage(self, passage: LanePassage) -> None:
        """Place a message. A client's comes after all that has happened in its instant so far."""
        earliest = self._last_numbers[passage.sent] if passage.is_of_client else 0
        self._place(passage.event, passage.sent, passage.source, earliest)
        if passage.arrives_at_once:
            self._received[passage.sent, passage.target].append(passage)

    def _place(self, event: int, at: float, lane: int, earliest: int = 0) -> None:
        causes = (each.event for each in self._received[at, lane] if each.ended_in < event)
        self._place_after(event, at, causes, earliest)

    def _place_after(self, event: int, at: float, causes: Iterable[int], earliest: int = 0) -> None:
        number = max([earliest, *(self._numbers[cause] + 1 for cause in causes)])
        self._numbers[event] = number
        self._last_numbers[at] = max(self._last_numbers[at], number)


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
    labels: dict[BandRound, int] = field(default_factory=dict)
    """The first row for the servers' labels, in each round."""
    departures: dict[int, int] = field(default_factory=dict)
    """The row in which a message leaves, by the event that sent it."""
    arrivals: dict[int, int] = field(default_factory=dict)
    """The row in which a message's wire ends, unless that is the row in which it leaves."""

    @classmethod
    def of(
        cls,
        moments: Sequence[float],
        passages: Iterable[LanePassage],
        rounds: Rounds,
        label_rows: Mapping[BandRound, int],
        pitch: int,
    ) -> DiagramRows:
        """Return the rows for these messages. Each band has at least ``pitch`` of them."""
        leaving: dict[BandRound, _Lines] = defaultdict(_Lines)
        arriving: dict[BandRound, _Lines] = defaultdict(_Lines)
        for passage in passages:
            departure = rounds.of(passage.event, passage.sent)
            arrival = rounds.of(passage.ended_in, passage.until)
            _add_runs(passage, leaving[departure], arriving[arrival])
        rows = cls(moments)
        for at in moments:
            end = rows.height + pitch
            rows.tops.append(rows.height)
            band = rounds.within(at)
            for each in band:
                rows.append(arriving[each].rows(), rows.arrivals)
                departures = leaving[each].rows()
                labels = label_rows.get(each, 0)
                if each == band[-1]:  # the spare rows of a band lie above its last labels
                    rows.height = max(rows.height, end - labels - max(len(departures), 1))
                rows.labels[each] = rows.height
                rows.height += labels
                rows.append(departures, rows.departures)
            rows.height = max(rows.height, end)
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
        leaving.add(passage, _Owner(passage.source, is_sender=True, event=alone), source, target)
    elif passage.look.is_request:
        sender = _Owner(passage.source, is_sender=True, fate=passage.fate)
        leaving.add(passage, sender, source, target)
    else:
        receiver = _Owner(passage.target, is_sender=False, fate=passage.fate)
        leaving.add(passage, receiver, source, target)
