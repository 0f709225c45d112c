"""How messages look, and which ones have just been delivered or dropped.

The view forgets a message as soon as it arrives, which at rate 1 is after a fifth of a frame.
Ended messages are therefore kept briefly, to draw their trail, arrival or loss.
"""

from __future__ import annotations

import enum
from dataclasses import dataclass, field

from raft.core.messages import (
    AlreadyVoted,
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Granted,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    Mismatch,
    ReadIndex,
    ReadIndexReply,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
    TimeoutNow,
)
from raft.core.value import value
from raft.core.words import short_vote_refusal, vote_refusal
from raft.printable import printable
from raftviz.model.events import (
    DropReason,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
)
from raftviz.model.key_value import command_text
from raftviz.model.view import ClusterView, Flight, RequestFlight

BLINK, GLANCE, LOOK = 0.15, 0.35, 0.8
"""Real seconds that a message stays visible after it is delivered or dropped.

The three values are for a heartbeat, a message in slow motion, and any other message.
"""
SLOW = 0.2
"""The highest speed, in simulated seconds per real second, at which messages can be followed."""
MAX_ENDED = 400
FACE_LIMIT = 14
"""The most characters of a log entry's command that are drawn on the message that carries it."""


class LookKind(enum.Enum):
    """The visual category of a message. The value is its one-cell glyph."""

    ASK = "?"
    GRANT = "+"
    REFUSE = "−"
    BEAT = "●"
    BEAT_ANSWER = "○"
    ENTRIES = "▪"
    STORED = "✓"
    MISMATCH = "✗"


@value
class Look:
    """How a message is drawn. ``face`` is the text on its badge, and ``label`` that beside it."""

    kind: LookKind
    face: str
    label: str
    term: int


def look_of(message: Message, view: ClusterView) -> Look:
    """Return how to draw a message; ``view`` is the cluster at the time it is sent."""
    match message:
        case RequestVote():
            return Look(LookKind.ASK, "?", "vote for me", message.term)
        case RequestVoteReply(outcome=Granted()):
            return Look(LookKind.GRANT, "+", "yes", message.term)
        case RequestVoteReply(outcome=AlreadyVoted() as outcome):
            return Look(LookKind.REFUSE, "−", vote_refusal(outcome, message.src), message.term)
        case RequestVoteReply():
            return Look(LookKind.REFUSE, "−", short_vote_refusal(message.outcome), message.term)
        case AppendEntries(entries=()):
            return Look(LookKind.BEAT, "●", "", message.term)
        case AppendEntries():
            return _entries(message)
        case AppendEntriesReply():
            return _append_answer(message, view)
        case InstallSnapshot():
            return Look(LookKind.ENTRIES, "snapshot", f"up to {message.last_index}", message.term)
        case InstallSnapshotReply(installed=True):
            return Look(LookKind.STORED, "✓", f"has {message.last_index}", message.term)
        case InstallSnapshotReply():
            return Look(LookKind.BEAT_ANSWER, "○", "", message.term)
    return _question(message)


def _question(
    message: RequestPreVote | RequestPreVoteReply | TimeoutNow | ReadIndex | ReadIndexReply,
) -> Look:
    match message:
        case RequestPreVote():
            return Look(LookKind.ASK, "?", "would you vote for me", message.term)
        case RequestPreVoteReply(outcome=Granted()):
            return Look(LookKind.GRANT, "+", "I would", message.term)
        case RequestPreVoteReply():
            return Look(LookKind.REFUSE, "−", short_vote_refusal(message.outcome), message.term)
        case TimeoutNow():
            return Look(LookKind.ASK, "!", "take over", message.term)
        case ReadIndex():
            return Look(LookKind.ASK, "?", "a read", message.term)
        case ReadIndexReply(index=index):
            return Look(LookKind.GRANT, "+", f"up to {index}", message.term)


def _entries(message: AppendEntries) -> Look:
    first = message.entries[0]
    face = printable(command_text(first), FACE_LIMIT)
    if len(message.entries) > 1:
        face = f"{face} +{len(message.entries) - 1}"
    after = f"after {message.prev_log_index}/{message.prev_log_term}"
    return Look(LookKind.ENTRIES, face, after, first.term)


def _append_answer(message: AppendEntriesReply, view: ClusterView) -> Look:
    match message.outcome:
        case Appended(match_index):
            leader = view.servers.get(message.dst)
            known = leader.progress.get(message.src) if leader else None
            if known is not None and known.match_index >= match_index:
                return Look(LookKind.BEAT_ANSWER, "○", "", message.term)
            return Look(LookKind.STORED, "✓", f"has {match_index}", message.term)
        case Mismatch(prev_log_index=index):
            return Look(LookKind.MISMATCH, "✗", f"no such entry {index}", message.term)
    return Look(LookKind.MISMATCH, "✗", "old term", message.term)


@value
class Ended:
    """A message that was delivered or ``dropped`` at the lab's monotonic time ``at``."""

    flight: Flight
    look: Look
    at: float
    dropped: DropReason | None
    share: float
    """The fraction of its path that the message had travelled."""
    afterglow: float
    """How long the message stays visible, in seconds of the lab's monotonic clock."""

    def age(self, now: float) -> float:
        """Return the fraction of the display time ``afterglow`` that has passed; may exceed 1."""
        return (now - self.at) / self.afterglow


@dataclass(slots=True)
class MessageLooks:
    """The appearance of each message in flight, and of those just delivered or dropped."""

    looks: dict[int, Look] = field(default_factory=dict)
    ended: list[Ended] = field(default_factory=list)

    def apply(self, event: Event, view: ClusterView, now: float) -> None:
        """Apply an event at the lab's monotonic time ``now``, before ``view`` applies it."""
        match event.what:
            case MessageSent(message_id, message):
                self.looks[message_id] = look_of(message, view)
            case MessageDelivered(message_id):
                self._end(message_id, view, now, None, event.virtual_time)
            case MessageDropped(message_id, reason):
                self._end(message_id, view, now, reason, event.virtual_time)

    def _end(
        self, number: int, view: ClusterView, now: float, reason: DropReason | None, virtual: float
    ) -> None:
        look, flight = self.looks.pop(number, None), view.flights.get(number)
        if look is not None and flight is not None:
            share = 1.0 if reason is None else progress(flight, virtual)
            glow = afterglow(look, view.clock.rate) * view.clock.speed
            self.ended.append(Ended(flight, look, now, reason, share, glow))

    def prune(self, now: float) -> None:
        """Discard the delivered or dropped messages that are no longer visible."""
        self.ended = [one for one in self.ended if one.age(now) < 1][-MAX_ENDED:]


def afterglow(look: Look, rate: float) -> float:
    """Return how many real seconds a message stays visible after it is delivered or dropped."""
    if look.kind in (LookKind.BEAT, LookKind.BEAT_ANSWER):
        return BLINK
    return GLANCE if 0 < rate <= SLOW else LOOK


def progress(flight: Flight, virtual: float) -> float:
    """Return the fraction of its path that a message has travelled at a simulated time.

    A held message stops half-way, where it is easy to see.
    """
    duration, most = flight.due - flight.sent, 0.5 if flight.held else 1.0
    if duration <= 0:
        return most
    return min(max((virtual - flight.sent) / duration, 0.0), most)


def arrival(flight: Flight | RequestFlight) -> tuple[float, ServerId, ServerId, int]:
    """Return the sort key for the order in which the lab's network delivers messages."""
    return flight.due, flight.src, flight.dst, flight.message_id


def next_due(view: ClusterView) -> tuple[float, Flight | RequestFlight | ServerId] | None:
    """Return the time and the message or timer of the next step, or None if nothing is due."""
    flights: list[Flight | RequestFlight] = [*view.flights.values(), *view.requests.values()]
    message = min((one for one in flights if not one.held), key=arrival, default=None)
    armed = (
        (server.timer_deadline, server.id)
        for server in view.servers.values()
        if server.is_running and server.is_armed
    )
    timer = min(armed, default=None)
    if message is not None and (timer is None or message.due <= timer[0]):
        return message.due, message
    return timer
