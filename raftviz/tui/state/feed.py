"""What happened, in lines of words, the newest last."""

from __future__ import annotations

import enum
from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace

from raft.core.events import (
    CommitAdvanced,
    ConfigurationChanged,
    EntriesTruncated,
    LeaderChanged,
    LogCompacted,
    PreVoteCast,
    PreVoteReceived,
    PromisesForgotten,
    Role,
    RoleChanged,
    SnapshotInstalled,
    TermChanged,
    TransferChanged,
    VoteCast,
    VoteReceived,
)
from raft.core.messages import Granted, Message, ServerId
from raft.core.value import value
from raftviz.model.events import (
    CommandGiven,
    Event,
    LabStarted,
    LinkChanged,
    MessageDropped,
    MessageSent,
    OperationReturned,
    Outcome,
    Payload,
    ServerExited,
    ServerPaused,
    Verdict,
    Warned,
)
from raftviz.model.text.events import Weight, describe, proof_lines, weight_of
from raftviz.model.view import ClockView, ClusterView

MAX_LINES = 2000
TOGETHER = 0.005
"""Virtual seconds within which a server sends one round of equal messages."""
READING, GLANCE = 2.5, 1.0
"""Real seconds that a person needs to read a caption, and the time that it has at least."""
LONG_AGO = 0.3
"""After so many virtual seconds something lighter matters more."""
LOOK_BACK = 12
"""A message can join a round of messages that stands at most this many lines before it."""


class Tone(enum.Enum):
    """How a line is coloured; its glyph says the same without colour."""

    PLAIN = "·"
    LEADS = "★"
    CAMPAIGNS = "◇"
    GOOD = "✓"
    BAD = "✗"
    GIVEN = " "
    CHANGED = "~"
    QUOTED = ""
    """An event that proves the verdict above it. It has its own time."""


@value
class Round:
    """A message that one server sends to several; all else that it says is the same to each."""

    message: Message
    """To the first of them."""
    receivers: tuple[ServerId, ...]

    @property
    def way(self) -> str:
        """Who sends it to whom, as a line of words begins."""
        return f"S{self.message.src} → {' '.join(f'S{server}' for server in self.receivers)}  "

    def joins(self, other: Round) -> bool:
        """Tell whether this message, to one receiver, is another of the same round."""
        mine, first = self.message, other.message
        return (
            type(mine) is type(first)
            and mine.src == first.src
            and mine.dst not in other.receivers
            and replace(mine, dst=first.dst) == first
        )


@value
class FeedLine:
    """One thing that happened at ``at`` (virtual seconds); ``term`` colours what has one."""

    sequence: int
    """Counts the lines, in the order in which they stand."""
    at: float
    tone: Tone
    term: int
    text: str
    weight: Weight
    round: Round | None = None
    step: int = 0
    """How many commands had been carried out before: what one of them did belongs together."""
    event: int = 0
    """Its number in the stream."""

    def numbered(self, sequence: int) -> FeedLine:
        """Return it with its place among all lines: ``replace`` is too slow for every event."""
        said = self.at, self.tone, self.term, self.text, self.weight
        return FeedLine(sequence, *said, self.round, self.step, self.event)

    def with_receiver_of(self, other: FeedLine) -> FeedLine | None:
        """Return this line with the other's receiver, None if that does not belong to it."""
        mine, new = self.round, other.round
        if mine is None or new is None or other.at - self.at > TOGETHER or not new.joins(mine):
            return None
        if other.text.replace(new.way, mine.way, 1) != self.text:
            return None  # one was sent, the other lost
        both = Round(mine.message, (*mine.receivers, *new.receivers))
        return replace(self, text=self.text.replace(mine.way, both.way, 1), round=both)


@dataclass(slots=True)
class History:
    """Two lists of lines: the notable ones, and all. Call ``settle`` after each batch of events."""

    notable: deque[FeedLine] = field(default_factory=lambda: deque(maxlen=MAX_LINES))
    everything: deque[FeedLine] = field(default_factory=lambda: deque(maxlen=MAX_LINES))
    _batch: list[FeedLine] = field(default_factory=list)
    _count: int = 0
    _commands: int = 0
    _began: int = 0
    """The event with which the cluster began. Others of this number tell how things stood then."""
    _said: dict[tuple[type, ServerId, ServerId], str] = field(default_factory=dict)
    """What was noted last of each way and what befell it, as sent or lost."""

    def apply(self, event: Event, view: ClusterView) -> str:
        """Take note of an event, and say it in words; the view must not have seen it yet."""
        server, what = view.servers.get(event.source), event.what
        term = getattr(what, "term", None) or (server.term if server else 0)
        text, weight = describe(event, view), weight_of(event, view)
        tone, sent = tone_of(what), _round(what, view)
        place = self._commands, event.sequence
        line = FeedLine(0, event.virtual_time, tone, term, text, weight, sent, *place)
        if isinstance(what, LabStarted):
            self._began = event.sequence
        elif self._is_old(event) or (weight and self._is_repeated(what, line)):
            line = replace(line, weight=Weight.ROUTINE)
        self._batch.append(line)
        if isinstance(what, Verdict):
            quoted = replace(line, tone=Tone.QUOTED, weight=Weight.DETAIL)
            self._batch += (replace(quoted, text=one) for one in proof_lines(what))
        self._commands += isinstance(what, CommandGiven)
        return text

    def _is_old(self, event: Event) -> bool:
        """Tell whether it only says how things stood. A verdict is news also to who comes late."""
        return event.sequence == self._began and not isinstance(event.what, Verdict)

    def _is_repeated(self, what: Payload, line: FeedLine) -> bool:
        """Tell whether a server says again, or loses, what it did the last time.

        With every heartbeat a leader repeats what was not acknowledged: while a server is down
        or cut off nothing else would be seen.
        """
        if line.round is None:
            return False
        message = line.round.message
        way = (type(what), message.src, message.dst)
        before, self._said[way] = self._said.get(way), line.text
        return before == line.text

    def settle(self, *, still: bool = False) -> FeedLine | None:
        """Put the batch behind the lines that stand, in the order in which it happened.

        Servers tell over ways of their own, so what two of them tell may arrive the other way
        round. What happened at one moment keeps the order of the stream: causes come first.
        Returns what matters most of the last moments; where time is ``still``, of the last command.
        """
        heaviest = None
        for line in sorted(self._batch, key=lambda line: line.at):
            self._count += 1
            numbered = line.numbered(self._count)
            _add(self.everything, numbered)
            if line.weight:
                _add(self.notable, numbered)
            if line.weight < Weight.EVENT:
                continue
            if (
                heaviest is None
                or line.weight >= heaviest.weight
                or line.at - heaviest.at > LONG_AGO
                or (still and line.step > heaviest.step)
            ):
                heaviest = numbered
        self._batch.clear()
        return heaviest

    def lines(self, *, all_of_it: bool, wanted: str = "") -> Sequence[FeedLine]:
        """Return the lines, oldest first: those that have all ``wanted`` words in them.

        If nothing notable has them, the lines that are otherwise left out are looked through, too.
        """
        lines = self.everything if all_of_it else self.notable
        if not (words := wanted.casefold().split()):
            return lines
        return _having(words, lines) or _having(words, self.everything)


@dataclass(slots=True)
class Caption:
    """What happened last that matters: one line, for who sees nothing else of the screen.

    It stays long enough to be read, unless something heavier happens or time stands still.
    """

    line: FeedLine | None = None
    _since: float = 0.0
    _next: FeedLine | None = None

    def take(self, line: FeedLine | None, now: float, clock: ClockView) -> None:
        """Take note of what matters most of the last moment; ``now`` is the machine's time."""
        if line is not None and line.weight >= _weight(self._next):
            self._next = line
        if self._next is None:
            return
        shown, still = (now - self._since) / clock.speed, clock.rate == 0
        more = self._next.weight - _weight(self.line)
        wait = GLANCE if self._next.weight is Weight.TURN else READING
        is_new = still and (self.line is None or self._next.step > self.line.step)
        if more > 0 or shown >= wait or is_new or (still and more == 0):
            self.line, self._next, self._since = self._next, None, now
        elif still:
            self._next = None  # it belongs to the step that is told already


def _having(words: list[str], lines: Iterable[FeedLine]) -> list[FeedLine]:
    return [line for line in lines if all(word in line.text.casefold() for word in words)]


def _weight(line: FeedLine | None) -> Weight:
    return Weight.ROUTINE if line is None else line.weight


def _round(what: Payload, view: ClusterView) -> Round | None:
    match what:
        case MessageSent(message=message):
            return Round(message, (message.dst,))
        case MessageDropped(message_id):
            flight = view.flight(message_id)
            return Round(flight.message, (flight.message.dst,)) if flight else None
    return None


def _add(lines: deque[FeedLine], line: FeedLine) -> None:
    """Add a line; a message to one receiver more is a word more in the line of its round."""
    if line.round is not None:
        for back in range(1, min(LOOK_BACK, len(lines)) + 1):
            if (longer := lines[-back].with_receiver_of(line)) is not None:
                lines[-back] = longer
                return
    lines.append(line)


def tone_of(what: Payload) -> Tone:
    """Decide how a line about this is coloured."""
    match what:
        case RoleChanged(role=Role.LEADER) | LeaderChanged():
            return Tone.LEADS
        case RoleChanged(role=Role.CANDIDATE | Role.PRE_CANDIDATE):
            return Tone.CAMPAIGNS
        case (
            VoteCast(outcome=outcome)
            | VoteReceived(outcome=outcome)
            | PreVoteCast(outcome=outcome)
            | PreVoteReceived(outcome=outcome)
        ):
            return Tone.GOOD if isinstance(outcome, Granted) else Tone.BAD
        case CommitAdvanced() | OperationReturned(outcome=Outcome.OK):
            return Tone.GOOD
        case EntriesTruncated() | ServerExited() | MessageDropped() | OperationReturned():
            return Tone.BAD
        case CommandGiven(ok=True):
            return Tone.GIVEN
        case CommandGiven() | Warned() | Verdict():
            return Tone.BAD
        case PromisesForgotten(forgotten):
            return Tone.BAD if forgotten else Tone.GOOD
        case LinkChanged() | ServerPaused() | TermChanged():
            return Tone.CHANGED
        case ConfigurationChanged() | LogCompacted() | SnapshotInstalled() | TransferChanged():
            return Tone.CHANGED
    return Tone.PLAIN
