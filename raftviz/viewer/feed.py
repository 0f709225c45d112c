"""Turns events into lines of text for the events panel (the "feed")."""

from __future__ import annotations

import enum
from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, fields, replace
from itertools import chain
from operator import attrgetter
from typing import NamedTuple

from raft.core.events import CommitAdvanced, EntriesAppended, EntriesTruncated, Role, RoleChanged
from raft.core.messages import AppendEntries, InstallSnapshot, RequestPreVote, RequestVote, ServerId
from raft.core.value import value
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.commands.language import waits_for_time
from raftviz.commands.pending import is_from_chaos
from raftviz.commands.privacy import WITHHELD
from raftviz.commands.time import Freeze, Thaw
from raftviz.model import events as ev
from raftviz.model.faults import ServerFault
from raftviz.model.pace import INSTANT
from raftviz.model.presentation import Sentence, Tone, Weight
from raftviz.model.text.events import sentence_of, servers_in, tone_of, weight_of
from raftviz.model.text.messages import MessageKind, kind_of, message_sentence, own_fields
from raftviz.model.text.searches import AttemptLine, attempt_line
from raftviz.model.text.servers import servers_text
from raftviz.model.text.values import printed_text, proof_lines
from raftviz.model.view import ClusterView
from raftviz.script.example import NO_EXAMPLE, Example

MAX_LINES = 2000
"""The most lines kept of each kind: notable events, all events, and the prints of each server."""
TOGETHER = 0.005
"""The seconds within which events count as simultaneous, if they do not run in simulated time."""
LOOK_BACK = 12
"""The number of recent lines searched for a broadcast into which a message can be merged."""
_OUTCOMES = (
    ev.ServerExited
    | ev.ServerSpawned
    | ev.ServerPaused
    | ev.ServerResumed
    | ServerFault
    | ev.OperationReturned
)
"""The events whose lines already say what the command that caused them answers."""
_ABOUT_ALL = ev.CommandBegun | ev.CommandGiven | ev.Warned | ev.Verdict
"""The events that do not state which servers they concern. They are listed for every server."""
_REQUESTS = AppendEntries | InstallSnapshot | RequestPreVote | RequestVote
_BOOKKEEPING = frozenset({"leader_commit", "match_index", "patience", "round"})
"""The fields in which a message may differ from the one that it repeats."""


def on_screen(text: str) -> str:
    """Replace the symbols of ``raftviz run`` that many terminal fonts lack.

    A search calls this for thousands of lines in each frame, for which ``translate`` is too slow.
    """
    return text.removeprefix("» ").replace("→", "►").replace("↔", "◄►").replace("»", ":")


class Listing(enum.Enum):
    """What the user lets the event list show in a Maelstrom lab."""

    ALL = enum.auto()
    SELECTED = enum.auto()
    """The events and the printed lines of the selected server."""
    NO_PRINTS = enum.auto()
    PRINTS = enum.auto()
    """Only the printed lines of the selected server."""


@value
class FeedFilter:
    """Selects the printed lines, the events, or both, of one ``server`` (None: of all)."""

    server: ServerId | None = None
    has_prints: bool = True
    has_events: bool = True

    def shows_prints_of(self, server: ServerId) -> bool:
        return self.has_prints and self.server in (None, server)

    def shows(self, line: FeedLine) -> bool:
        """Return whether events are listed, and the line of this one concerns the server."""
        if not self.has_events:
            return False
        if not self.server or isinstance(line.what, _ABOUT_ALL):
            return True
        return self.server in (*line.sentence.actors, *line.sentence.others, *servers_in(line.what))


NO_FILTER = FeedFilter()


@value
class Round:
    """A broadcast: messages from one server that differ only in their receiver."""

    message: PeerMessage
    """The message to the first receiver."""
    receivers: tuple[ServerId, ...]
    lost: ev.DropReason | None = None
    """Why the messages were dropped; None if this is their sending."""

    @property
    def content(self) -> dict[str, object]:
        """The fields by which a message is recognized as one that is sent again."""
        message = self.message
        if isinstance(message, JsonMessage):
            return {"type": message.kind, **own_fields(message)}
        names = (
            message_field.name
            for message_field in fields(message)
            if message_field.name not in _BOOKKEEPING
        )
        return {"type": type(message), **{name: getattr(message, name) for name in names}}

    def joins(self, other: Round) -> bool:
        """Return whether this single message belongs to the broadcast ``other``.

        It does if it equals the messages in ``other``, and shares their fate, but has a new
        receiver.
        """
        mine = self.message
        first = other.message
        if type(mine) is not type(first) or mine.src != first.src or self.lost != other.lost:
            return False
        if mine.dst in other.receivers:
            return False
        if isinstance(mine, JsonMessage):  # its line of JSON names the receiver
            return self.content == other.content
        return replace(mine, dst=first.dst) == first


class FeedLine(NamedTuple):
    """One line of the event list on screen. Of merged events, it keeps the first as ``what``.

    ``at`` is the event's simulated time, and ``term`` selects the line's colour.
    """

    sequence: int
    """The line's number, in display order; 0 until ``History.flush`` assigns it."""
    at: float
    tone: Tone
    term: int
    what: ev.Payload
    sentence: Sentence
    weight: Weight
    round: Round | None = None
    event: int = 0
    """The event's sequence number in the stream."""
    running_total: ServerId | None = None
    """The leader whose commitIndex the line reports under load. Its next such line replaces it."""
    attempts: AttemptLine | None = None
    """What replaces a line on a client's attempt while routine lines are hidden."""

    @property
    def text(self) -> str:
        return self.sentence.text

    @property
    def summary(self) -> str:
        """The text without details. A request loses its fields, but a reply keeps its outcome."""
        sent = self.round
        if sent is None or sent.lost is not None or not isinstance(sent.message, _REQUESTS):
            return self.sentence.headline
        rpc = type(sent.message).__name__
        return f"S{sent.message.src} → {servers_text(sent.receivers)}  {rpc}"

    @property
    def is_notable(self) -> bool:
        """Whether the line is listed even while routine messages are hidden."""
        return self.weight is not Weight.ROUTINE

    def as_routine(self) -> FeedLine:
        """Return a copy that is listed only together with the routine messages."""
        return self._replace(weight=Weight.ROUTINE)

    def with_receiver_of(self, other: FeedLine, window: float) -> FeedLine | None:
        """Return this line with the receiver of ``other`` added, or None if they do not merge.

        Two lines merge if they report one broadcast: equal messages from one server at one time.
        """
        if self.round is None or other.round is None:
            return None
        if other.at - self.at > window or not other.round.joins(self.round):
            return None
        both = replace(self.round, receivers=(*self.round.receivers, *other.round.receivers))
        sentence = message_sentence(both.message, both.receivers, both.lost)
        return self._replace(sentence=sentence, round=both)


@dataclass(slots=True)
class History:
    """The lines of the on-screen event list, kept twice: all lines, and only the notable ones.

    Printed lines are kept apart, by server, so that they displace neither events nor the lines of
    another server. Call ``flush`` after applying each batch of events.
    """

    notable: deque[FeedLine] = field(default_factory=lambda: deque(maxlen=MAX_LINES))
    everything: deque[FeedLine] = field(default_factory=lambda: deque(maxlen=MAX_LINES))
    prints: dict[ServerId, deque[FeedLine]] = field(default_factory=dict)
    _batch: list[FeedLine] = field(default_factory=list)
    """The lines that wait for the next ``flush``."""
    _count: int = 0
    """The number of lines flushed so far."""
    _start_sequence: int = 0
    """The sequence number of ``LabStarted``, shared by all events that restate earlier state."""
    _window: float = INSTANT
    """The seconds within which equal events share a line, which shows only one time."""
    _last_rounds: dict[tuple[type, ServerId, ServerId], Round] = field(default_factory=dict)
    """The latest notable message, by (event type, sender, receiver).

    It is kept to recognize a message that is sent or dropped repeatedly.
    """
    _outcome_at: float | None = None
    """The time of the last outcome that was listed since a command began."""
    _last_command: FeedLine | None = None
    """The latest line that reports the beginning or the answer of a command."""

    def apply(self, event: ev.Event, view: ClusterView) -> str:
        """Add an event to the batch and return its text. Call this before ``view`` applies it."""
        what = event.what
        if isinstance(what, ev.Printed):
            return self._add_print(event, what)
        line = self._without_repetition(_line_of(event, view), event, view)
        if isinstance(what, ev.AttemptChanged) and not self._is_old(event):
            line = line._replace(attempts=attempt_line(event, view))
        self._batch.append(line)
        if isinstance(what, ev.Verdict):
            self._batch += _quoted_proof(line, what)
        return line.sentence.text

    def _without_repetition(self, line: FeedLine, event: ev.Event, view: ClusterView) -> FeedLine:
        """Return an event's line, made routine if it adds nothing to the lines before it.

        The event list hides routine lines unless the user asks for every message.
        """
        if isinstance(event.what, ev.LabStarted):
            self._start_sequence = event.sequence
            self._window = TOGETHER if event.what.real_time else INSTANT
        elif self._is_old(event) or (line.is_notable and self._adds_nothing(line)):
            line = line.as_routine()
        elif view.load and line.is_notable:
            line = _under_load(line, event)
        return line.as_routine() if self._repeats_outcome(line) else line

    def _adds_nothing(self, line: FeedLine) -> bool:
        """Return whether a line is a repetition, is withheld, or says what the clock shows.

        The last is a freeze, a thaw, or a timed wait, of which a link has three for each stop.
        """
        what = line.what
        if isinstance(what, ev.CommandGiven) and what.text == WITHHELD:
            return True
        if isinstance(what, ev.CommandGiven) and what.ok:
            return what.text in (str(Freeze()), str(Thaw())) or waits_for_time(what.text)
        return self._is_repeated(line)

    def _add_print(self, event: ev.Event, what: ev.Printed) -> str:
        """Add a line that a server printed to the batch, and return its text."""
        server = event.source
        sentence = Sentence((), f"S{server}>", printed_text(what), others=(server,), colon="")
        line = FeedLine(
            sequence=0,
            at=event.virtual_time,
            tone=tone_of(what),
            term=0,
            what=what,
            sentence=sentence,
            weight=weight_of(event),
            event=0 if self._is_old(event) else event.sequence,
        )
        self._batch.append(line)
        return sentence.text

    def _repeats_outcome(self, line: FeedLine) -> bool:
        """Return whether a command's answer only repeats the outcome that it caused.

        An outcome is an event with a line of its own, such as the server's exit after ``kill``.
        Call this for every line, in order: it also records the time of each outcome.
        """
        what = line.what
        if isinstance(what, _OUTCOMES) and line.is_notable:
            self._outcome_at = line.at
        elif isinstance(what, ev.CommandBegun | ev.CommandGiven):
            outcome_at = self._outcome_at
            self._outcome_at = None
            is_success = isinstance(what, ev.CommandGiven) and what.ok
            return is_success and outcome_at is not None and line.at - outcome_at <= TOGETHER
        return False

    def _is_old(self, event: ev.Event) -> bool:
        """Return whether the event only restates earlier state. A verdict always counts as new.

        A viewer that joins receives the cluster's state as events with the number of
        ``LabStarted``.
        """
        return event.sequence == self._start_sequence and not isinstance(event.what, ev.Verdict)

    def _is_repeated(self, line: FeedLine) -> bool:
        """Record a sent or dropped message; return whether it repeats the previous one on its link.

        A leader resends unacknowledged entries with every heartbeat. While a server is down or cut
        off, those lines would push everything else out of the feed.
        """
        sent = line.round
        if sent is None:
            return False
        key = (type(line.what), sent.message.src, sent.message.dst)
        before = self._last_rounds.get(key)
        self._last_rounds[key] = sent
        return before is not None and before.lost == sent.lost and before.content == sent.content

    def flush(self) -> None:
        """Append the batch in order of simulated time.

        Servers report over separate connections, so their events can arrive out of order. Events of
        equal time keep the stream's order, in which causes come first.
        """
        for line in sorted(self._batch, key=lambda line: line.at):
            self._count += 1
            numbered = FeedLine(self._count, *line[1:])  # faster than _replace(sequence=...)
            if line.tone is Tone.PRINTED:
                (server,) = line.sentence.others
                self.prints.setdefault(server, deque(maxlen=MAX_LINES)).append(numbered)
            else:
                self._append_event(numbered)
        self._batch.clear()

    def _append_event(self, line: FeedLine) -> None:
        """Add an event's line to ``everything`` and, unless it is routine, to ``notable``.

        Under load, a leader's line about its commitIndex (a running total) replaces the one before.
        """
        _add(self.everything, line, self._window)
        notable = self.notable
        if line.running_total and notable and notable[-1].running_total == line.running_total:
            notable.pop()  # the new total replaces the old one
        if line.attempts is not None:
            _add_attempts(notable, line, line.attempts)
        elif line.is_notable and self._answers_at_once(line):
            self._insert_above_effects(line)
        elif line.is_notable and not _join_followers(notable, line, self._window):
            _add(notable, line, self._window)
        if isinstance(line.what, ev.CommandBegun | ev.CommandGiven):
            self._last_command = line

    def _answers_at_once(self, line: FeedLine) -> bool:
        """Return whether a line answers a command that began in the same instant."""
        what, last = line.what, self._last_command
        if not isinstance(what, ev.CommandGiven):
            return False
        if last is not None and last.what == ev.CommandBegun(what.number, what.text):
            return last.at == line.at
        return is_from_chaos(what)

    def _insert_above_effects(self, command: FeedLine) -> None:
        """List a command above the lines that it caused in this instant, which precede its answer.

        It takes the number before theirs, so that the numbers stay in order.
        """
        notable = self.notable
        effects: deque[FeedLine] = deque()
        start = 0 if self._last_command is None else self._last_command.sequence
        while notable and notable[-1].at == command.at and notable[-1].sequence > start:
            effects.appendleft(notable.pop())
        if effects:
            command = command._replace(sequence=effects[0].sequence - 1)
        notable.extend((command, *effects))

    def lines(
        self,
        *,
        verbose: bool,
        search: str = "",
        only: FeedFilter = NO_FILTER,
        example: Example = NO_EXAMPLE,
    ) -> Sequence[FeedLine]:
        """Return the lines that contain every word of ``search``, oldest first.

        If no notable line matches, the routine lines are searched too.
        """
        lines = self._with_prints(self.everything if verbose else self.notable, only)
        words = on_screen(search).casefold().split()
        if not words:
            return lines
        routine = filter(only.shows, self.everything)
        return _matching(words, lines, example) or _matching(words, routine, example)

    def _with_prints(self, lines: Sequence[FeedLine], only: FeedFilter) -> Sequence[FeedLine]:
        """Return the events' ``lines`` and the printed lines that pass the filter, in order."""
        prints = [kept for server, kept in self.prints.items() if only.shows_prints_of(server)]
        if only.server:
            lines = list(filter(only.shows, lines))
        return sorted(chain(lines, *prints), key=attrgetter("sequence")) if prints else lines


def _line_of(event: ev.Event, view: ClusterView) -> FeedLine:
    """Return an event's line, in the colour of the event's term or else of its server's term."""
    what = event.what
    server = view.servers.get(event.source)
    server_term = 0 if server is None else server.term
    return FeedLine(
        sequence=0,
        at=event.virtual_time,
        tone=tone_of(what),
        term=getattr(what, "term", None) or server_term,
        what=what,
        sentence=sentence_of(event, view),
        weight=weight_of(event, view),
        round=_round(what, view),
        event=event.sequence,
    )


def _quoted_proof(line: FeedLine, verdict: ev.Verdict) -> list[FeedLine]:
    """Return the lines that follow a verdict's own ``line`` and quote its proof."""
    quoted = line._replace(tone=Tone.QUOTED, weight=Weight.DETAIL)
    return [quoted._replace(sentence=Sentence.split((), text)) for text in proof_lines(verdict)]


def _under_load(line: FeedLine, event: ev.Event) -> FeedLine:
    """Make the steps of replication routine, so that they do not push elections and faults out.

    Routine lines are hidden by default. A commit that is news stays, as a running total that the
    server's next commit replaces.
    """
    match event.what:
        case CommitAdvanced() if line.weight is Weight.NEWS:
            return line._replace(running_total=event.source)
        case ev.MessageSent(message=message) if kind_of(message) is MessageKind.APPEND:
            return line.as_routine()
        case CommitAdvanced() | EntriesAppended():
            return line.as_routine()
        case ev.OperationReturned(outcome=ev.Outcome.OK) | ev.MessageDropped():
            return line.as_routine()
    return line


def _matching(words: list[str], lines: Iterable[FeedLine], example: Example) -> list[FeedLine]:
    """Return the lines that contain all ``words``, which must be case-folded."""
    for word in words:
        lines = [line for line in lines if word in example.relabel(on_screen(line.text)).casefold()]
    return list(lines)


def _round(what: ev.Payload, view: ClusterView) -> Round | None:
    """Return the message that an event sends or drops, as a broadcast to one receiver."""
    match what:
        case ev.MessageSent(message=message):
            return Round(message, (message.dst,))
        case ev.MessageDropped(message_id, reason):
            flight = view.flight(message_id)
            return Round(flight.message, (flight.dst,), reason) if flight else None
    return None


def _add(lines: deque[FeedLine], line: FeedLine, window: float) -> None:
    """Append a line, or merge it into a recent line for the same message to other receivers."""
    if line.round is not None:
        for back in range(1, min(LOOK_BACK, len(lines)) + 1):
            merged = lines[-back].with_receiver_of(line, window)
            if merged is not None:
                lines[-back] = merged
                return
    lines.append(line)


def _add_attempts(lines: deque[FeedLine], line: FeedLine, attempts: AttemptLine) -> None:
    """Append a line on a client's attempts, and delete the earlier line of the same search."""
    if attempts.search is not None:
        for back, earlier in enumerate(reversed(lines), start=1):
            if earlier.attempts is not None and earlier.attempts.search == attempts.search:
                del lines[-back]
                break
    lines.append(line._replace(sentence=attempts.sentence, weight=Weight.DETAIL))


def _join_followers(lines: deque[FeedLine], line: FeedLine, window: float) -> bool:
    """Merge "S3 appends …" into a recent line for an equal event; return whether it did.

    The step then appears above the lines in between, so it must not pass S3's own earlier steps.
    """
    if not line.sentence.plural:
        return False
    for back in range(1, min(LOOK_BACK, len(lines)) + 1):
        earlier = lines[-back]
        if line.at - earlier.at > window:
            break
        if earlier.sentence.plural and earlier.what == line.what:
            actors = (*earlier.sentence.actors, *line.sentence.actors)
            lines[-back] = earlier._replace(sentence=earlier.sentence._replace(actors=actors))
            return True
        if _must_stay_in_order(earlier, line):
            break
    return False


def _must_stay_in_order(earlier: FeedLine, line: FeedLine) -> bool:
    """Return whether two lines are steps of one server that would mislead in reverse order."""
    has_same_server = not set(earlier.sentence.actors).isdisjoint(line.sentence.actors)
    return has_same_server and _is_followers_step(earlier.what) and _is_followers_step(line.what)


def _is_followers_step(what: ev.Payload) -> bool:
    """Return whether an event is a step-down, a deletion, an append or a commit."""
    if isinstance(what, RoleChanged):
        return what.role is Role.FOLLOWER
    return isinstance(what, EntriesTruncated | EntriesAppended | CommitAdvanced)
