"""How messages look, and which ones have just been delivered or dropped.

The view forgets a message as soon as it arrives, which at rate 1 is after a fifth of a frame.
Ended messages are therefore kept briefly, to draw their arrival or loss.
"""

from __future__ import annotations

import enum
import math
from collections import Counter
from dataclasses import dataclass, field, replace

from raft.core import messages as msg
from raft.core.messages import ServerId
from raft.core.value import value
from raft.core.words import entries_text, short_vote_refusal
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model.events import (
    ClockChanged,
    DropReason,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageDuplicated,
    MessageSent,
)
from raftviz.model.key_value import command_text
from raftviz.model.maelstrom import body_of
from raftviz.model.text.messages import MessageKind, entries_in, kind_of
from raftviz.model.view import ClusterView, Flight, RequestFlight

LINGER = 0.8
"""The real seconds that a message stays visible after it is dropped or, unless it could be followed
on its way, delivered."""
SLOW = 0.2
"""The highest speed, in simulated seconds per real second, at which messages can be followed."""
QUIET = 0.5
"""The real seconds without a message of one kind after which its rate is no longer shown."""
MAX_ENDED = 400
COMMAND_LIMIT = 14
"""The most characters of a log entry's command that are drawn on the message that carries it."""
TYPE_LIMITS = 24, 12, 5
"""The lengths to which the label of a program's own message type is shortened."""
LOST = "lost"
"""The key under which ``MessageLooks.rates`` counts dropped messages."""


class LookKind(enum.IntEnum):
    """The visual category of a message, in rising order of its claim to a wire's only chip."""

    ROUTINE_REPLY = enum.auto()
    """A reply that reports nothing new."""
    HEARTBEAT = enum.auto()
    REPLY = enum.auto()
    REFUSAL = enum.auto()
    REQUEST = enum.auto()


@value
class Look:
    """The label and the colour of a message's chip."""

    kind: LookKind
    term: int
    brief: tuple[str, ...]
    """The forms of the label without details, longest first."""
    detailed: tuple[str, ...] = ()
    is_copy: bool = False

    @property
    def name(self) -> str:
        """The name under which the message is counted."""
        return self.brief[0]

    @property
    def labels(self) -> tuple[str, ...]:
        """All forms of the label, longest first."""
        return self.detailed + self.brief

    @property
    def is_request(self) -> bool:
        return self.kind in (LookKind.REQUEST, LookKind.HEARTBEAT)

    @property
    def is_routine(self) -> bool:
        return self.kind <= LookKind.HEARTBEAT


_OK = ("✓ ok", "✓")
_LOOKS = {
    MessageKind.REQUEST_VOTE: (LookKind.REQUEST, ("RequestVote", "Vote?", "RV")),
    MessageKind.REQUEST_PRE_VOTE: (LookKind.REQUEST, ("PreVote", "PV")),
    MessageKind.VOTE_GRANTED: (LookKind.REPLY, ("✓ vote", "✓")),
    MessageKind.VOTE_REFUSED: (LookKind.REFUSAL, ("× no vote", "× no", "×")),
    MessageKind.PRE_VOTE_GRANTED: (LookKind.REPLY, ("✓ pre-vote", "✓")),
    MessageKind.PRE_VOTE_REFUSED: (LookKind.REFUSAL, ("× no pre-vote", "× no", "×")),
    MessageKind.HEARTBEAT: (LookKind.HEARTBEAT, ("heartbeat", "beat", "●")),
    MessageKind.APPEND: (LookKind.REQUEST, ("AppendEntries", "Append", "AE")),
    MessageKind.APPEND_OK: (LookKind.ROUTINE_REPLY, _OK),
    MessageKind.APPEND_REFUSED: (LookKind.REFUSAL, ("× rejected", "× no", "×")),
    MessageKind.SNAPSHOT: (LookKind.REQUEST, ("InstallSnapshot", "Snapshot", "IS")),
}
"""The category and the brief labels of the kinds of message that any implementation sends."""
_PLAIN = {
    MessageKind.REQUEST_VOTE: ("vote for me?", "vote?"),
    MessageKind.APPEND: ("copy this", "copy"),
}
_ANSWERS = MessageKind.VOTE_REPLY, MessageKind.PRE_VOTE_REPLY, MessageKind.SNAPSHOT_OK


def look_of(message: PeerMessage, view: ClusterView) -> Look:
    """Return how to draw a message; ``view`` is the cluster at the time it is sent."""
    term = message.term
    match message:
        case JsonMessage():
            return _of_program(message)
        case msg.RequestVote() | msg.RequestPreVote() | msg.AppendEntries(entries=()):
            return _usual(message)
        case msg.RequestVoteReply() | msg.RequestPreVoteReply():
            look, refusal = _usual(message), short_vote_refusal(message.outcome)
            return replace(look, detailed=(f"{look.name}: {refusal}",)) if refusal else look
        case msg.AppendEntries():
            return _entries(message)
        case msg.AppendEntriesReply():
            return _append_reply(message, view)
        case msg.InstallSnapshot(last_index=index):
            return _usual(message, f"InstallSnapshot 1–{index}")
        case msg.InstallSnapshotReply(installed=True, last_index=index):
            return Look(LookKind.REPLY, term, ("✓ installed", *_OK), (f"✓ installed {index}",))
        case msg.InstallSnapshotReply():
            return Look(LookKind.ROUTINE_REPLY, term, ("✓ chunk", "✓"))
        case msg.TimeoutNow():
            return Look(LookKind.REQUEST, term, ("TimeoutNow", "Timeout", "TN"))
        case msg.ReadIndex():
            return Look(LookKind.REQUEST, term, ("ReadIndex", "Read", "RI"))
        case msg.ReadIndexReply(index=index):
            return Look(LookKind.REPLY, term, ("✓ readIndex", *_OK), (f"✓ readIndex {index}",))


def in_plain_words(message: PeerMessage, look: Look, *, is_labelled: bool) -> Look:
    """Return a look without the names and the details of RPCs."""
    is_plain = not look.is_request or look.is_routine
    words = _PLAIN.get(kind_of(message), look.brief if is_plain else ("●",))
    return replace(look, brief=words if is_labelled else ("●",), detailed=())


def _usual(message: PeerMessage, *detailed: str) -> Look:
    category, brief = _LOOKS[kind_of(message)]
    return Look(category, message.term, brief, detailed)


def _of_program(message: JsonMessage) -> Look:
    """Label a program's message like a built-in one if it is recognised, or else by its type."""
    if count := entries_in(message):
        return _usual(message, f"AppendEntries, {entries_text(count)}")
    if (kind := kind_of(message)) in _LOOKS:
        return _usual(message)
    is_reply = kind in _ANSWERS or "in_reply_to" in body_of(message)
    category = LookKind.REPLY if is_reply else LookKind.REQUEST
    if kind is MessageKind.APPEND_REPLY:
        category = LookKind.ROUTINE_REPLY
    labels = (printable(message.kind or "message", limit) for limit in TYPE_LIMITS)
    return Look(category, message.term, tuple(dict.fromkeys(labels)))


def _entries(message: msg.AppendEntries) -> Look:
    first, count = message.prev_log_index + 1, len(message.entries)
    if count > 1:
        detailed: tuple[str, ...] = (f"AppendEntries {first}–{first + count - 1}",)
    else:
        command = printable(command_text(message.entries[0]), COMMAND_LIMIT)
        detailed = f"AppendEntries {first} {command}", f"AppendEntries {first}"
    return _usual(message, *detailed)


def _append_reply(message: msg.AppendEntriesReply, view: ClusterView) -> Look:
    match message.outcome:
        case msg.Appended(match_index):
            leader = view.servers.get(message.dst)
            known = leader.progress.get(message.src) if leader else None
            if known is not None and known.match_index >= match_index:
                return _usual(message)
            return Look(LookKind.REPLY, message.term, _OK, (f"✓ success {match_index}",))
        case msg.Mismatch(prev_log_index=index):
            reason = f"mismatch at {index}"
        case _:
            reason = "stale term"
    return _usual(message, f"× rejected: {reason}")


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


@dataclass(slots=True)
class MessageLooks:
    """The appearance of each message in flight, and of those just delivered or dropped."""

    looks: dict[int, Look] = field(default_factory=dict)
    ended: list[Ended] = field(default_factory=list)
    """Oldest first. Of messages with the same link, name and fate, only the last is kept."""
    rates: dict[str, int] = field(default_factory=dict)
    """The messages per simulated second during the last real second, by name and ``LOST``.

    A kind of message that has stopped is removed after ``QUIET``.
    """
    _last_counted: dict[str, float] = field(default_factory=dict)
    _counted: Counter[str] = field(default_factory=Counter)
    _counted_since: float | None = None
    _speed: float = 1.0

    def look(self, flight: Flight, view: ClusterView) -> Look:
        """Return the look of a message in flight."""
        return self.looks.get(flight.message_id) or look_of(flight.message, view)

    def apply(self, event: Event, view: ClusterView, now: float) -> None:
        """Apply an event at the lab's monotonic time ``now``, before ``view`` applies it."""
        match event.what:
            case MessageSent(message_id, message):
                look = self.looks[message_id] = look_of(message, view)
                self._count(look.name, now)
            case MessageDuplicated(message_id, copy_id) if message_id in self.looks:
                self.looks[copy_id] = replace(self.looks[message_id], is_copy=True)
            case MessageDelivered(message_id):
                self._end(message_id, view, now, None, event.virtual_time)
            case MessageDropped(message_id, reason):
                self._end(message_id, view, now, reason, event.virtual_time)
            case ClockChanged(rate=rate) as clock if rate != view.clock.rate:
                if not 0 < view.clock.rate <= SLOW:  # they ended too long ago for the new speed
                    self.ended.clear()
                self._speed = clock.speed
                self.rates, self._counted, self._counted_since = {}, Counter(), None

    def _end(
        self, number: int, view: ClusterView, now: float, reason: DropReason | None, virtual: float
    ) -> None:
        look, flight = self.looks.pop(number, None), view.flights.get(number)
        if look is not None and flight is not None:
            share = 1.0 if reason is None else progress(flight, virtual)
            self.ended.append(Ended(flight, look, now, reason, share, afterglow(view)))
            if reason is not None:
                self._count(LOST, now)

    def _count(self, name: str, now: float) -> None:
        self._counted[name] += 1
        self._last_counted[name] = now

    def prune(self, now: float, rate: float) -> None:
        """Discard the ended messages that are no longer visible at a rate, and update the rates."""
        latest: dict[object, Ended] = {}
        for one in reversed(self.ended):
            if now - one.at < one.afterglow and not (one.dropped is None and 0 < rate <= SLOW):
                message = one.flight.message
                latest.setdefault((message.src, message.dst, one.look.name, one.dropped), one)
        self.ended = [*latest.values()][:MAX_ENDED][::-1]
        if self._counted_since is None or now < self._counted_since:
            self._counted_since = now
        elif (elapsed := now - self._counted_since) >= self._speed:
            self.rates = {name: math.ceil(n / elapsed) for name, n in self._counted.items()}
            self._counted, self._counted_since = Counter(), now
        recent = now - QUIET * self._speed
        self.rates = {
            name: n for name, n in self.rates.items() if self._last_counted[name] > recent
        }


def afterglow(view: ClusterView) -> float:
    """Return for how long a message that ends now stays visible, on the lab's monotonic clock."""
    if view.clock.auto_rate and view.clock.rate and view.settings.delay:
        return view.settings.delay  # the automatic rate gives a loss as much time as a hop
    return LINGER * view.clock.speed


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
