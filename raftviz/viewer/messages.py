"""How messages look, and which ones have just been delivered or dropped.

The view forgets a message as soon as it arrives, which at rate 1 is after a fifth of a frame.
Ended messages are therefore kept briefly, to draw their arrival or loss.
"""

from __future__ import annotations

import enum
import math
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import NamedTuple, assert_never

from raft.core import messages as msg
from raft.core.messages import ServerId
from raft.core.value import value
from raft.core.words import entries_text
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model.events import (
    ClockChanged,
    DropReason,
    Event,
    LinkChanged,
    MessageDelivered,
    MessageDropped,
    MessageDuplicated,
    MessageHeld,
    MessageSent,
    ServerSpawned,
)
from raftviz.model.journal import Flight
from raftviz.model.key_value import command_text, is_from_client, is_placeholder
from raftviz.model.maelstrom import body_of
from raftviz.model.reach import is_open
from raftviz.model.text.denials import short_denial
from raftviz.model.text.messages import MessageKind, entries_in, kind_of
from raftviz.model.text.snapshots import replaced_indexes
from raftviz.model.view import ClusterView, RequestFlight

LINGER = 0.8
"""The real seconds that a message stays visible after it is dropped or, unless it could be followed
on its way, delivered."""
SLOW = 0.2
"""The highest speed, in simulated seconds per real second, at which messages can be followed."""
QUIET = 0.5
"""The real seconds without a message of one kind after which its rate is no longer shown."""
MAX_ENDED = 400
"""The most delivered or dropped messages that stay visible. It bounds the cost of a frame."""
HELD_SHARE = 0.5
"""The fraction of its path at which a held message stops: half-way, where it is easy to see."""
COMMAND_LIMIT = 14
"""The most characters of a log entry's command that are drawn on the message that carries it."""
TYPE_LIMITS = 24, 12, 5
"""The lengths to which the label of a program's own message type is shortened."""
LOST = "lost"
"""The key under which ``MessageLooks.rates`` counts dropped messages."""
_LINK_LOSSES = DropReason.LINK_CUT, DropReason.LINK_RESET, DropReason.LOSS
"""The reasons for which a faulty link drops a message."""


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
    """The forms of the label with details, such as log indexes, longest first."""
    is_copy: bool = False
    """Whether the network made this message by duplicating another."""
    of_write: tuple[str, ...] = ()
    """The labels in free play, if the message carries a client's write or acknowledges one."""
    is_muted: bool = False
    """Whether free play omits the message, because it would distract from a write."""

    @property
    def name(self) -> str:
        """The longest label without details, such as "RequestVote". Messages are counted by it."""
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
        """Whether the message is a heartbeat, or a reply that reports nothing new."""
        return self.kind <= LookKind.HEARTBEAT

    def caller(self, message: PeerMessage) -> ServerId:
        """Return the server that began the RPC: a request's sender, or a reply's receiver."""
        return message.src if self.is_request else message.dst


_OK = ("✓ ok", "✓")
_LOOKS = {
    MessageKind.REQUEST_VOTE: (LookKind.REQUEST, ("RequestVote", "ReqVote", "RV")),
    MessageKind.REQUEST_PRE_VOTE: (LookKind.REQUEST, ("PreVote", "PV")),
    MessageKind.VOTE_GRANTED: (LookKind.REPLY, ("✓ vote", "✓")),
    MessageKind.VOTE_REFUSED: (LookKind.REFUSAL, ("× denied", "×denied", "×")),
    MessageKind.PRE_VOTE_GRANTED: (LookKind.REPLY, ("✓ pre-vote", "✓")),
    MessageKind.PRE_VOTE_REFUSED: (LookKind.REFUSAL, ("× pre-vote denied", "× denied", "×")),
    MessageKind.HEARTBEAT: (LookKind.HEARTBEAT, ("heartbeat", "beat", "●")),
    MessageKind.APPEND: (LookKind.REQUEST, ("AppendEntries", "Append", "AE")),
    MessageKind.APPEND_OK: (LookKind.ROUTINE_REPLY, _OK),
    MessageKind.APPEND_REFUSED: (LookKind.REFUSAL, ("× rejected", "×rejected", "×")),
    MessageKind.SNAPSHOT: (LookKind.REQUEST, ("InstallSnapshot", "Snapshot", "IS")),
}
"""The category and the brief labels of the kinds of message that any implementation sends."""
_PLAIN = {
    MessageKind.REQUEST_VOTE: ("vote for me?", "vote?"),
    MessageKind.APPEND: ("copy this", "copy"),
}
"""The labels of requests for readers who do not know the names of the RPCs yet."""
_PLAIN_REFUSALS: dict[type, tuple[str, ...]] = {
    msg.AlreadyVoted: ("× no: already voted", "× voted", "× no"),
    msg.LogBehind: ("× no: log behind", "× behind", "× no"),
}
"""The labels of a denied vote for those readers, by the reason."""
_UNLABELLED = ("●",)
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
            look = _usual(message)
            reason = short_denial(message.outcome, message.src)
            return replace(look, detailed=(f"× denied: {reason}",)) if reason else look
        case msg.AppendEntries():
            return replace(_entries(message), of_write=_write_labels(message.entries))
        case msg.AppendEntriesReply():
            return _append_reply(message, view)
        case msg.InstallSnapshot(last_index=index):
            indexes = replaced_indexes(index)
            return _usual(message, f"InstallSnapshot {indexes}", f"Snapshot {indexes}")
        case msg.InstallSnapshotReply(installed=True, last_index=index):
            # A follower that is already past the snapshot replies the same, but installs nothing.
            return Look(LookKind.REPLY, term, _OK, (f"✓ ok up to {index}",))
        case msg.InstallSnapshotReply():
            return Look(LookKind.ROUTINE_REPLY, term, ("✓ chunk", "✓"))
        case msg.TimeoutNow():
            return Look(LookKind.REQUEST, term, ("TimeoutNow", "Timeout", "TN"))
        case msg.ReadIndex():
            return Look(LookKind.REQUEST, term, ("ReadIndex", "Read", "RI"))
        case msg.ReadIndexReply(index=index):
            return Look(LookKind.REPLY, term, ("✓ readIndex", *_OK), (f"✓ readIndex {index}",))
        case _:
            assert_never(message)


def without_no_op(message: PeerMessage, look: Look) -> Look:
    """Return a message's look without the label that names a no-op, which nobody has asked for."""
    entries = message.entries if isinstance(message, msg.AppendEntries) else ()
    if len(entries) == 1 and entries[0].kind is msg.EntryKind.NOOP:
        return replace(look, detailed=look.detailed[-1:])
    return look


def in_plain_words(message: PeerMessage, look: Look, *, is_labelled: bool) -> Look:
    """Return a message's look for readers who do not know the RPCs yet. Without words, it is a dot.

    Unless ``is_labelled``, only a message with a single entry has words: its command.
    """
    if look.is_request:
        labels = plain_request_labels(message, look, is_labelled=is_labelled)
    elif not is_labelled:
        labels = ()
    elif isinstance(message, msg.RequestVoteReply):
        labels = _PLAIN_REFUSALS.get(type(message.outcome), look.brief)
    else:
        labels = look.brief
    return replace(look, brief=labels or _UNLABELLED, detailed=())


def plain_request_labels(request: PeerMessage, look: Look, *, is_labelled: bool) -> tuple[str, ...]:
    """Return the forms of a request in plain words, such as "vote for me?", if it has any."""
    if isinstance(request, msg.AppendEntries) and len(request.entries) == 1:
        command = printable(command_text(request.entries[0]), COMMAND_LIMIT)
        return f"copy {command}", command
    if not is_labelled:
        return ()
    return look.brief if look.is_routine else _PLAIN.get(kind_of(request), ())


def _usual(message: PeerMessage, *detailed: str) -> Look:
    """Return the standard colour category and labels of the message's kind, plus ``detailed``.

    ``detailed`` are longer labels, with details such as log indexes.
    """
    category, brief = _LOOKS[kind_of(message)]
    return Look(category, message.term, brief, detailed)


def _of_program(message: JsonMessage) -> Look:
    """Label a Maelstrom program's message like a built-in one if recognised, else by its type."""
    if count := entries_in(message):
        return _usual(message, f"AppendEntries, {entries_text(count)}")
    kind = kind_of(message)
    if kind in _LOOKS:
        return _usual(message)
    if kind is MessageKind.APPEND_REPLY:
        category = LookKind.ROUTINE_REPLY
    elif kind in _ANSWERS or "in_reply_to" in body_of(message):
        category = LookKind.REPLY
    else:
        category = LookKind.REQUEST
    labels = (printable(message.kind or "message", limit) for limit in TYPE_LIMITS)
    distinct_labels = tuple(dict.fromkeys(labels))
    return Look(category, message.term, distinct_labels)


def _entries(message: msg.AppendEntries) -> Look:
    """Label AppendEntries with the indexes of its entries, and a single entry with its command."""
    first = message.prev_log_index + 1
    last = message.prev_log_index + len(message.entries)
    if last > first:
        return _usual(message, f"AppendEntries {first}–{last}")
    if is_placeholder(message.entries[0]):
        return _usual(message, f"AppendEntries {first}")
    command = printable(command_text(message.entries[0]), COMMAND_LIMIT)
    return _usual(message, f"AppendEntries {first} {command}", f"AppendEntries {first}")


def _write_labels(entries: tuple[msg.Entry, ...]) -> tuple[str, ...]:
    """Write the newest of a client's entries as the logs do while it is not committed."""
    newest = next(filter(is_from_client, reversed(entries)), None)
    if newest is None:
        return ()
    command = printable(command_text(newest), COMMAND_LIMIT)
    others = f" +{len(entries) - 1}" if len(entries) > 1 else ""
    return f"[t{newest.term} {command}]{others}", f"[{command}]{others}", f"[t{newest.term}]"


def _ack_labels(entry: msg.Entry | None, term: int) -> tuple[str, ...]:
    """Name the last entry that a reply acknowledges, if a client wrote it in the reply's term."""
    if entry is None or entry.term != term or not is_from_client(entry):
        return ()
    return f"✓ ack {printable(command_text(entry), COMMAND_LIMIT)}", "✓ ack", "✓"


def _append_reply(message: msg.AppendEntriesReply, view: ClusterView) -> Look:
    """Label a reply with its outcome. A success is routine unless it advances matchIndex."""
    match message.outcome:
        case msg.Appended(match_index):
            leader = view.servers.get(message.dst)
            known = leader.progress.get(message.src) if leader else None
            if known is not None and known.match_index >= match_index:
                return _usual(message)
            acks = _ack_labels(leader.log.known_entry(match_index), message.term) if leader else ()
            detailed = (f"✓ ok up to {match_index}",)
            return Look(LookKind.REPLY, message.term, _OK, detailed, of_write=acks)
        case msg.Mismatch(prev_log_index=index):
            return _usual(message, f"× rejected: mismatch at {index}")
        case msg.StaleTerm():
            return _usual(message, "× rejected: stale term")
        case _:
            assert_never(message.outcome)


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
    """When a message of each name was last counted, on the lab's monotonic clock."""
    _counted: Counter[str] = field(default_factory=Counter)
    """The number of messages of each name since ``_counted_since``."""
    _counted_since: float | None = None
    _speed: float = 1.0
    """The seconds that pass on the lab's monotonic clock in one real second."""
    _muted_replies: set[tuple[ServerId, ServerId]] = field(default_factory=set)
    """The sender and the receiver of each reply that is due to a muted heartbeat."""

    def look(self, flight: Flight, view: ClusterView) -> Look:
        """Return the look of a message in flight."""
        return self.looks.get(flight.message_id) or look_of(flight.message, view)

    def apply(self, event: Event, view: ClusterView, now: float) -> None:
        """Track how messages look, which have just ended, and how many of each kind are sent.

        ``now`` is the lab's monotonic time. Call this before ``view`` applies the event.
        """
        match event.what:
            case MessageSent(message_id, message):
                look = look_of(message, view)
                self._count(look.name, now)
                self._add(message_id, message, look, view)
            case MessageHeld(message_id) if message_id in self.looks:
                self.looks[message_id] = replace(self.looks[message_id], is_muted=False)
            case MessageDuplicated(message_id, copy_id) if message_id in self.looks:
                self.looks[copy_id] = replace(self.looks[message_id], is_copy=True)
            case MessageDelivered(message_id):
                self._end(message_id, view, now, event.virtual_time, dropped=None)
            case MessageDropped(message_id, reason):
                self._end(message_id, view, now, event.virtual_time, dropped=reason)
            case LinkChanged() | ServerSpawned() as change:
                self.ended = [ended for ended in self.ended if not _is_repaired(ended, change)]
            case ClockChanged(rate=rate) as clock if rate != view.clock.rate:
                if not _is_slow_motion(
                    view.clock.rate
                ):  # they ended too long ago for the new speed
                    self.ended.clear()
                self._speed = clock.speed
                self.rates = {}
                self._restart_count(None)

    def _add(self, message_id: int, message: PeerMessage, look: Look, view: ClusterView) -> None:
        """Record a new message's look. While a write travels, its leader's routine is muted.

        A message stays muted for the rest of its way, so that it never appears in mid-wire.
        """
        self.looks[message_id] = look
        if view.load:
            return
        leader = look.caller(message)
        if _is_write_to_commit(message, look, view):
            for flight, other in self._calls_of(leader, view):
                if other.is_routine:
                    self.looks[flight.message_id] = replace(other, is_muted=True)
        link = message.src, message.dst
        answers_muted = not look.is_request and link in self._muted_replies
        if answers_muted:
            self._muted_replies.remove(link)
        calls = self._calls_of(leader, view)
        if look.is_routine:
            is_muted = answers_muted or any(
                _is_write_to_commit(flight.message, other, view) for flight, other in calls
            )
        else:  # the reply to a heartbeat repeats an ack that is still on its way
            is_muted = answers_muted and any(
                flight.src == message.src and other == look for flight, other in calls
            )
        if is_muted:
            self.looks[message_id] = replace(look, is_muted=True)

    def _calls_of(self, caller: ServerId, view: ClusterView) -> Iterator[tuple[Flight, Look]]:
        """Yield a server's requests that are on their way, and the replies to it."""
        for flight in view.flights.values():
            look = self.look(flight, view)
            if not flight.held and look.caller(flight.message) == caller:
                yield flight, look

    def _end(
        self,
        message_id: int,
        view: ClusterView,
        now: float,
        virtual: float,
        dropped: DropReason | None,
    ) -> None:
        """Keep a delivered or dropped message in ``ended``, so that it stays visible briefly.

        ``virtual`` is the simulated time of its arrival or loss.
        """
        look = self.looks.pop(message_id, None)
        flight = view.flights.get(message_id)
        if look is None or flight is None:
            return
        if look.is_muted and look.is_request and dropped is None:
            self._muted_replies.add((flight.dst, flight.src))
        share = 1.0 if dropped is None else progress(flight, virtual)
        self.ended.append(Ended(flight, look, now, dropped, share, afterglow(view)))
        if dropped is not None:
            self._count(LOST, now)

    def _count(self, name: str, now: float) -> None:
        """Count a message under its label, for the display of messages per second."""
        self._counted[name] += 1
        self._last_counted[name] = now

    def _restart_count(self, since: float | None) -> None:
        """Begin a new period of counting messages; with None, at the next update of the rates."""
        self._counted = Counter()
        self._counted_since = since

    def prune(self, now: float, rate: float) -> None:
        """Discard the delivered and dropped messages that have faded, and update the message rates.

        ``rate`` is the speed of simulated time.
        """
        if not rate:  # each command in frozen time sets the viewers' clock back to the lab's
            self.ended = [each if each.at <= now else replace(each, at=now) for each in self.ended]
        self.ended = self._still_visible(now, rate)
        self._update_rates(now)

    def forget_deliveries(self) -> None:
        """Discard the delivered messages, which a still picture would show as if in flight."""
        self.ended = [ended for ended in self.ended if ended.dropped is not None]

    def _still_visible(self, now: float, rate: float) -> list[Ended]:
        """Return the delivered or dropped messages to draw: the latest of each link, name and fate.

        Each lingers for its ``afterglow`` seconds. In slow motion the viewer has seen a message
        arrive, so only dropped messages linger.
        """
        shows_deliveries = not _is_slow_motion(rate)
        latest: dict[object, Ended] = {}
        for ending in reversed(self.ended):
            if now - ending.at < ending.afterglow and (
                shows_deliveries or ending.dropped is not None
            ):
                message = ending.flight.message
                latest.setdefault(
                    (message.src, message.dst, ending.look.name, ending.dropped), ending
                )
        newest_first = list(latest.values())[:MAX_ENDED]
        return newest_first[::-1]

    def _update_rates(self, now: float) -> None:
        """Turn the message counts into messages per simulated second, once per real second.

        A kind of message that has stopped is removed. ``_speed`` is one real second on the lab's
        clock.
        """
        if self._counted_since is None or now < self._counted_since:
            self._counted_since = now
        elif (elapsed := now - self._counted_since) >= self._speed:
            self.rates = {name: math.ceil(count / elapsed) for name, count in self._counted.items()}
            self._restart_count(now)
        recent = now - QUIET * self._speed
        self.rates = {
            name: rate for name, rate in self.rates.items() if self._last_counted[name] > recent
        }


def _is_write_to_commit(message: PeerMessage, look: Look, view: ClusterView) -> bool:
    """Return whether a message is an uncommitted write or its ack, on an open link."""
    leader = view.servers.get(look.caller(message)) if look.of_write else None
    if leader is None or leader.commit_index >= leader.log.last_index:
        return False
    return is_open(view, message.src, message.dst)


def _is_repaired(ended: Ended, change: LinkChanged | ServerSpawned) -> bool:
    """Return whether a change ends the fault that dropped a message.

    The mark of the loss must then go at once, or it would say that the fault persists.
    """
    link = ended.flight.src, ended.flight.dst
    if isinstance(change, ServerSpawned):
        return ended.dropped is DropReason.SERVER_DOWN and change.server in link
    if ended.dropped not in _LINK_LOSSES or link != (change.src, change.dst):
        return False
    return not (change.cut or change.reset or change.rules.lost_share)


def _is_slow_motion(rate: float) -> bool:
    """Return whether time runs, and slowly enough to follow a message."""
    return 0 < rate <= SLOW


def afterglow(view: ClusterView) -> float:
    """Return for how long a message that ends now stays visible, on the lab's monotonic clock."""
    if view.clock.auto_rate and view.clock.rate and view.settings.delay:
        return view.settings.delay  # the automatic rate gives a loss as much time as a hop
    return LINGER * view.clock.speed


def progress(flight: Flight, virtual: float) -> float:
    """Return the fraction of its path that a message has travelled at a simulated time."""
    furthest = HELD_SHARE if flight.held else 1.0
    duration = flight.due - flight.sent
    if duration <= 0:
        return furthest
    share = (virtual - flight.sent) / duration
    return min(max(share, 0.0), furthest)


def arrival(flight: Flight | RequestFlight) -> tuple[float, ServerId, ServerId, int]:
    """Return the sort key for the order in which the lab's network delivers messages."""
    return flight.due, flight.src, flight.dst, flight.message_id


class NextDue(NamedTuple):
    """What the next step of frozen time does, and at which simulated time."""

    time: float
    what: Flight | RequestFlight | ServerId
    """The message that arrives, or the server whose timer expires."""


def next_due(view: ClusterView) -> NextDue | None:
    """Return the earliest message or timer, or None if nothing is due. A message wins a tie."""
    candidates: list[NextDue] = []
    flights: list[Flight | RequestFlight] = [*view.flights.values(), *view.requests.values()]
    if moving := [flight for flight in flights if not flight.held]:
        message = min(moving, key=arrival)
        candidates.append(NextDue(message.due, message))
    if armed := [
        member
        for member in view.servers.values()
        if member.process.is_running and member.timer.is_armed
    ]:
        server = min(armed, key=lambda member: (member.timer.deadline, member.id))
        candidates.append(NextDue(server.timer.deadline, server.id))
    return min(candidates, key=lambda due: due.time, default=None)
