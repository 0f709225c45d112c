"""Finds the earlier events that led to a violation, and quotes them for its verdict."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    EntriesTruncated,
    Role,
    RoleChanged,
    VoteCast,
)
from raft.core.messages import Granted, ServerId
from raft.wire.frames import ServerState
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import Event
from raftviz.model.text.events import describe
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView

KEPT_EVENTS = 2000
"""The number of recent events about logs that are kept, to be quoted as evidence of a violation."""
MAX_QUOTED = 6
"""The most events that are quoted, one per line, as evidence of a violation."""
MAX_PROGRAM_QUOTED = 20
"""The same for Maelstrom programs, whose proofs also have messages, deletions and restarts."""

_LOG_EVENTS = EntriesAppended, EntriesTruncated, CommitAdvanced
_LEADER_PROPERTIES = (
    SafetyProperty.ELECTION_SAFETY,
    SafetyProperty.LEADER_APPEND_ONLY,
    SafetyProperty.LEADER_COMPLETENESS,
)


class EvidenceLog:
    """The events of one cluster that may turn out to explain a violation of Figure 3."""

    def __init__(self) -> None:
        self._elections: dict[ServerId, Event] = {}
        """The event in which each server last became leader."""
        self._votes: dict[ServerId, Event] = {}
        """The event in which each server last granted or denied a vote."""
        self._log_events: deque[Event] = deque(maxlen=KEPT_EVENTS)

    def apply(self, event: Event) -> None:
        """Keep the event if it is a change of a log, a won election or a vote."""
        what = event.what
        if isinstance(what, _LOG_EVENTS):
            self._log_events.append(event)
        elif isinstance(what, RoleChanged) and what.role is Role.LEADER:
            self._elections[event.source] = event
        elif isinstance(what, VoteCast):
            self._votes[event.source] = event

    def leading_to(self, violation: Violation) -> Iterator[Event]:
        """Yield the events in which the servers involved won, appended and committed."""
        for server in violation.servers:
            if server in self._elections and violation.property in _LEADER_PROPERTIES:
                yield self._elections[server]
            if violation.index:
                yield from self._history_of_entry(server, violation.index)

    def _history_of_entry(self, server: ServerId, index: int) -> list[Event]:
        """Return a server's last append at ``index`` and its first commit of it, if kept."""
        appends = []
        commits = []
        for event in self._log_events:
            if event.source != server:
                continue
            match event.what:
                case EntriesAppended(first, entries) if first <= index < first + len(entries):
                    appends.append(event)
                case CommitAdvanced(last) if last >= index:
                    commits.append(event)
        return appends[-1:] + commits[:1]

    def deletions(self, violation: Violation) -> list[Event]:
        """Return the last event in which each server deleted entries from the index involved."""
        last = {
            event.source: event
            for event in self._log_events
            if isinstance(event.what, EntriesTruncated) and event.what.from_index <= violation.index
        }
        return list(last.values())

    def faulty_votes(self, leader_id: ServerId, view: ClusterView) -> Iterator[Event]:
        """Yield the votes that elected a leader although the voters' logs are newer (§5.4.1)."""
        leader = view.servers.get(leader_id)
        if leader is None:
            return
        vote_for_leader = VoteCast(leader.term, leader.id, Granted())
        for voter in view.servers.values():
            vote = self._votes.get(voter.id)
            is_newer = voter.log.recency > leader.log.recency
            if vote and vote.what == vote_for_leader and is_newer:
                yield vote


def origins_of(earlier: Sequence[Event], last: Event) -> tuple[int, ...]:
    """Return the sequence numbers of the events in which a violation arose, latest first.

    ``last`` revealed the violation, and ``earlier`` is the evidence. One event stands for all that
    a server did at one instant. The lab's own events count only if there is no other.
    """
    only_reveals_loss = earlier and isinstance(last.what, ServerState)  # a restart
    events = earlier if only_reveals_loss else (*earlier, last)
    turns = {(event.source, event.virtual_time): event.sequence for event in events if event.source}
    if not turns:
        return (last.sequence,)
    return tuple(sorted(turns.values(), reverse=True)[:MAX_QUOTED])


class QuotedProof(NamedTuple):
    """The events that a verdict quotes, and their text, which has a line for each."""

    events: Sequence[Event] = ()
    text: str = ""


def quote_events(
    earlier: Iterable[Event],
    last: Event,
    view: ClusterView,
    wording: Mapping[int, str] | None = None,
) -> QuotedProof:
    """Format events one per line, in stream order. ``view`` is the cluster just before ``last``.

    ``wording`` has the text of events that cannot be described alone, by sequence number.
    """
    limit = MAX_QUOTED if view.settings.supports.raft_messages else MAX_PROGRAM_QUOTED
    by_sequence = {event.sequence: event for event in (*earlier, last)}
    events = [by_sequence[sequence] for sequence in sorted(by_sequence)[-limit:]]
    empty_view = ClusterView(view.settings)  # the state before an earlier event is unknown
    lines = []
    for event in events:
        if wording and event.sequence in wording:
            text = wording[event.sequence]
        else:
            text = describe(event, view if event is last else empty_view)
        lines.append(f"{clock_text(event.virtual_time)}  {text}")
    return QuotedProof(events, "\n".join(lines))
