"""Checks that each server follows the rules of Figure 2, using the events and messages of all.

The safety properties of Figure 3 follow from these rules, but may hold by luck long after a rule
was broken. So this checker finds the cause, and ``safety`` finds the consequence. It is independent
of ``raft.core.rules`` and checks a user's program like any other server.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Any

from raft.core import events as core
from raft.core import messages as msg
from raft.core.messages import ServerId
from raft.core.value import value
from raft.wire.frames import ServerState
from raftviz.model import events as ev
from raftviz.model.checkers.properties import Property, ProtocolProperty
from raftviz.model.faults import DiskDamaged, ServerClockChanged
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

KEPT_VOTE_TERMS = 100
"""The number of terms for which each server's votes and acknowledgements are kept."""


@value
class ProtocolViolation:
    """A violation of a protocol property by the latest event."""

    property: Property
    text: str
    """A description of the violation, without terminal control characters."""
    proof: tuple[ev.Event, ...] = ()
    """The earlier events that demonstrate the violation."""
    advice: str = ""
    """How to avoid the violation, unless the program has its own advice."""


@value
class _Observed:
    """A term, index or server id, with the event in which it was observed."""

    number: int
    event: ev.Event


@dataclass(slots=True)
class _Record:
    """The checker's record of the messages that one server has sent and received."""

    votes: dict[int, _Observed] = field(default_factory=dict)
    """The candidate that the server voted for, by term."""
    copies: dict[int, _Observed] = field(default_factory=dict)
    """The highest index that the server acknowledged, by term.

    Acknowledgements that it sent while recovering from a disk loss do not count.
    """
    vote: _Observed | None = None
    """The term of the server's latest vote, which must be on its disk."""
    stored: _Observed | None = None
    """The index of the last entry that the server acknowledged, which must be on its disk."""
    entered: _Observed | None = None
    """The latest term that the server's current process entered."""
    damaged_in_term: int = 0
    """The cluster's term when the server's disk was last damaged; 0 if it never was.

    The checker excuses the server for forgetting its votes up to that term.
    """
    vote_requests: dict[ServerId, msg.RequestVote] = field(default_factory=dict)
    """The latest RequestVote that the server received from each candidate."""
    last_leader: _Observed | None = None
    """The leader that the server last heard from."""


class ProtocolChecker:
    """Checks the protocol properties. It must see a cluster's stream from the start."""

    def __init__(self) -> None:
        self._records: defaultdict[ServerId, _Record] = defaultdict(_Record)
        self._view = ClusterView()
        self._event: ev.Event
        self._campaigned = 0
        """The highest term in which a server became a candidate or started."""

    def apply(self, event: ev.Event, view: ClusterView) -> ProtocolViolation | None:
        """Check the next event; ``view`` is the cluster just before it."""
        what, source = event.what, event.source
        subject: object = what
        if isinstance(what, ev.MessageSent):
            subject, source = what.message, what.message.src
        elif isinstance(what, ev.MessageDelivered):
            self._delivered(event, view, what.message_id)
            return None
        elif not source:
            source = getattr(what, "server", source)
        if (check := _CHECKS.get(type(subject))) is None or source not in view.servers:
            return None
        self._event, self._view = event, view
        violation = check(self, view.servers[source], subject)
        # In real time, the events of two servers may arrive out of order.
        is_certain = not view.settings.real_time or (
            violation and violation.property is ProtocolProperty.ORDER
        )
        return violation if is_certain else None

    def _delivered(self, event: ev.Event, view: ClusterView, number: int) -> None:
        """Record a delivered message. The receiver handles it at once unless it is paused."""
        flight = view.flights.get(number)
        if flight is None or (server := view.servers.get(flight.dst)) is None:
            return
        message = flight.message
        if isinstance(message, msg.RequestVote):
            self._records[server.id].vote_requests[message.src] = message
        elif (
            isinstance(message, msg.AppendEntries)
            and message.term == server.term
            and server.is_running
        ):
            self._records[server.id].last_leader = _Observed(message.src, event)

    # --- A server's own state ----------------------------------------------------------------

    def _state(self, server: ServerView, state: ServerState) -> ProtocolViolation | None:
        known = self._records[server.id]
        known.last_leader = known.entered = None
        self._campaigned = max(self._campaigned, state.term)
        last = state.first_index - 1 + len(state.entries)
        if (vote := known.vote) and (state.term, bool(state.voted_for)) < (vote.number, True):
            text = f"S{server.id} restarts without the vote that it cast in term {vote.number}"
            return ProtocolViolation(ProtocolProperty.DURABILITY, text, (vote.event,))
        if (stored := known.stored) and last < stored.number:
            text = f"S{server.id} restarts without entry {stored.number}, which it acknowledged"
            return ProtocolViolation(ProtocolProperty.DURABILITY, text, (stored.event,))
        return _out_of_order(server, state.last_applied, state.commit_index, last)

    def _disk_damaged(self, server: ServerView, _: DiskDamaged) -> None:
        known = self._records[server.id]
        known.vote = known.stored = None
        known.damaged_in_term = self._view.term

    def _leader_changed(self, server: ServerView, what: core.LeaderChanged) -> None:
        if what.leader is not None and what.leader != server.id:
            self._records[server.id].last_leader = _Observed(what.leader, self._event)

    def _clock_changed(self, server: ServerView, _: ServerClockChanged) -> None:
        self._records[server.id].last_leader = None

    def _term_changed(self, server: ServerView, what: core.TermChanged) -> ProtocolViolation | None:
        known = self._records[server.id]
        if (
            known.last_leader
            and self._event.virtual_time - known.last_leader.event.virtual_time < _MARGIN
        ):
            known.last_leader = None  # the leader's message may have arrived just too late
        before, known.entered = known.entered, _Observed(what.term, self._event)
        if before is not None and before.number == what.term:
            return ProtocolViolation(
                ProtocolProperty.TERMS,
                f"S{server.id} enters term {what.term} twice",
                (before.event,),
            )
        if what.term < server.term:
            return ProtocolViolation(
                ProtocolProperty.TERMS,
                f"S{server.id} goes back from term {server.term} to {what.term}",
            )
        return None

    def _truncated(self, server: ServerView, what: core.EntriesTruncated) -> None:
        known = self._records[server.id]
        if known.stored and known.stored.number >= what.from_index:
            known.stored = _Observed(what.from_index - 1, known.stored.event)

    def _installed(self, server: ServerView, _: core.SnapshotInstalled) -> None:
        self._records[server.id].stored = None

    def _applied(self, server: ServerView, what: core.Applied) -> ProtocolViolation | None:
        return _out_of_order(server, what.index, server.commit_index, server.last_index)

    # --- Elections ---------------------------------------------------------------------------

    def _vote_sent(
        self, server: ServerView, message: msg.RequestVote | msg.RequestVoteReply
    ) -> ProtocolViolation | None:
        if isinstance(message, msg.RequestVoteReply) and message.outcome != msg.Granted():
            return None
        known, term = self._records[server.id], message.term
        candidate = server.id if isinstance(message, msg.RequestVote) else message.dst
        before, known.vote = known.votes.get(term), _Observed(term, self._event)
        if before is None:
            _keep(known.votes, term, _Observed(candidate, self._event))
        elif before.number != candidate:
            known.votes[term] = _Observed(_SEVERAL, self._event)
            if term > known.damaged_in_term and before.number != _SEVERAL:
                text = f"S{server.id} votes for S{before.number} and S{candidate} in term {term}"
                return ProtocolViolation(ProtocolProperty.ONE_VOTE, text, (before.event,))
        return None

    def _vote_cast(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        request = self._records[server.id].vote_requests.get(cast.candidate)
        if request is None or request.term != cast.term:
            return None
        me, other = f"S{server.id}", f"S{cast.candidate}"
        end = request.last_log_term, request.last_log_index
        is_behind = end < (server.last_term, server.last_index)
        match cast.outcome:
            case msg.Granted() if is_behind:
                ends = f"{end[1]} of term {end[0]}, its own at {server.last_index}"
                text = (
                    f"{me} votes for {other}, whose log ends at {ends} of term {server.last_term}"
                )
                return ProtocolViolation(ProtocolProperty.RESTRICTION, text)
            case msg.Granted() if self._view.settings.check_quorum and not request.transfer:
                return self._disturbed(server, cast.candidate)
            case msg.LogBehind() if not is_behind:
                return ProtocolViolation(
                    ProtocolProperty.RESTRICTION, f"{me} refuses {other}, whose log is up to date"
                )
            case msg.AlreadyVoted(cast.candidate):
                return ProtocolViolation(
                    ProtocolProperty.ONE_VOTE,
                    f"{me} refuses {other}, although it voted for {other}",
                )
        return None

    def _pre_vote_cast(
        self, server: ServerView, cast: core.PreVoteCast
    ) -> ProtocolViolation | None:
        if server.term > self._campaigned:
            text = f"S{server.id} entered term {server.term} on a mere pre-vote request"
            return ProtocolViolation(ProtocolProperty.UNDISTURBED, text)
        return self._disturbed(server, cast.candidate) if cast.outcome == msg.Granted() else None

    def _disturbed(self, server: ServerView, candidate: ServerId) -> ProtocolViolation | None:
        """Report a vote or pre-vote granted within the minimum election timeout of a heartbeat."""
        if (
            last_leader := self._records[server.id].last_leader
        ) is None or last_leader.number == candidate:
            return None
        since = self._event.virtual_time - last_leader.event.virtual_time
        # Two messages that arrive at the same time may be read in either order.
        if not _MARGIN < since * server.clock < self._view.settings.election_timeout_min - _MARGIN:
            return None
        text = f"S{server.id} supports S{candidate}, {since * 1000:.0f} ms after hearing its leader"
        return ProtocolViolation(ProtocolProperty.UNDISTURBED, text)

    def _role_changed(self, server: ServerView, what: core.RoleChanged) -> ProtocolViolation | None:
        if what.role is not core.Role.FOLLOWER:
            self._records[server.id].last_leader = None
        if what.role is core.Role.CANDIDATE:
            self._campaigned = max(self._campaigned, what.term)
        if what.role is not core.Role.LEADER:
            return None
        votes = {
            voter: vote.event
            for voter, known in self._records.items()
            if (vote := known.votes.get(what.term)) and vote.number in (server.id, _SEVERAL)
        }
        if (tally := _short_of_majority(server, votes)) is None or self._is_discarded(what.term):
            return None
        text = f"S{server.id} leads term {what.term} with the votes of {tally}"
        return ProtocolViolation(ProtocolProperty.ELECTED, text, tuple(votes.values()))

    def _is_discarded(self, term: int) -> bool:
        return term <= self._view.term - KEPT_VOTE_TERMS

    def _timeout_now_sent(
        self, server: ServerView, message: msg.TimeoutNow
    ) -> ProtocolViolation | None:
        target, index = message.dst, server.commit_index
        known = server.progress.get(target)
        if known is None or server.transferee != target or known.match_index >= index:
            return None
        text = f"S{server.id} transfers leadership before it knows that S{target} has entry {index}"
        return ProtocolViolation(ProtocolProperty.TRANSFER, text)

    # --- Replication -------------------------------------------------------------------------

    def _append_replied(
        self, server: ServerView, reply: msg.AppendEntriesReply
    ) -> ProtocolViolation | None:
        if not isinstance(reply.outcome, msg.Appended):
            return None
        known, index = self._records[server.id], reply.outcome.match_index
        is_new = self._record_acknowledgement(server, reply, index)
        if reply.term != server.term:  # a slow disk delayed the reply; the log may have changed
            return None
        if known.stored is None or index > known.stored.number:
            known.stored = _Observed(index, self._event)
        leader = self._view.servers.get(reply.dst)
        if not is_new or leader is None or not _leads(leader, reply.term):
            return None
        mine, theirs = server.known_entry(index), leader.known_entry(index)
        if index > min(server.last_index, leader.last_index) or (
            mine and theirs and mine != theirs
        ):
            text = f"S{server.id} reports to S{leader.id} that their logs match up to index {index}"
            return ProtocolViolation(ProtocolProperty.ACKNOWLEDGED, f"{text}, but they do not")
        ours, wanted = server.configuration, leader.configuration
        if server.last_index == index >= wanted.index > 0 and ours.voters != wanted.voters:
            text = f"S{server.id} has the log of S{leader.id}, but uses another configuration"
            return ProtocolViolation(ProtocolProperty.MEMBERS, text)
        return None

    def _snapshot_replied(self, server: ServerView, reply: msg.InstallSnapshotReply) -> None:
        if reply.installed:
            self._record_acknowledgement(server, reply, reply.last_index)

    def _record_acknowledgement(
        self,
        server: ServerView,
        reply: msg.AppendEntriesReply | msg.InstallSnapshotReply,
        index: int,
    ) -> bool:
        """Record that ``server`` acknowledged the entries up to ``index``.

        Return whether that is its highest index so far in the term. A reply that is sent during
        recovery from a disk loss is ignored, and returns False.
        """
        copies = self._records[server.id].copies
        if reply.recovery or (reply.term in copies and copies[reply.term].number >= index):
            return False
        _keep(copies, reply.term, _Observed(index, self._event))
        return True

    def _committed(self, server: ServerView, what: core.CommitAdvanced) -> ProtocolViolation | None:
        me, index, term = f"S{server.id}", what.index, server.term
        if index < server.commit_index:
            text = f"the commitIndex of {me} falls from {server.commit_index} to {index}"
            return ProtocolViolation(ProtocolProperty.ORDER, text)
        if server.role is not core.Role.LEADER or (entry := server.entry(index)) is None:
            return _out_of_order(server, server.last_applied, index, server.last_index)
        copies = {
            follower: copy.event
            for follower, known in self._records.items()
            if (copy := known.copies.get(term)) and copy.number >= index
        }
        if (tally := _short_of_majority(server, copies)) is not None and not self._is_discarded(
            term
        ):
            text = f"{me} commits entry {index} when it is stored on only {tally}"
            return ProtocolViolation(ProtocolProperty.REPLICATED, text, tuple(copies.values()))
        if entry.term != term:
            text = f"{me} leads term {term} and commits entry {index} of term {entry.term}"
            return ProtocolViolation(
                ProtocolProperty.OWN_TERM, f"{text} by counting replicas", tuple(copies.values())
            )
        return None

    def _configuration_changed(
        self, server: ServerView, new: core.ConfigurationChanged
    ) -> ProtocolViolation | None:
        old, committed = server.configuration, server.known_entry(server.commit_index)
        if server.role is not core.Role.LEADER or new.index <= old.index:
            return None
        if old.index > server.commit_index:
            fault = f"before the configuration at index {old.index} is committed"
        elif old.outgoing:
            return None
        elif not server.commit_index or (committed and committed.term != server.term):
            fault = "before it has committed an entry of its own term"
        elif not new.outgoing and len({*old.voters} ^ {*new.voters}) > 1:
            fault = "so that old and new majorities need not overlap"
        else:
            return None
        return ProtocolViolation(
            ProtocolProperty.MEMBERS, f"S{server.id} changes the configuration {fault}"
        )


_SEVERAL = 0
"""The placeholder recorded instead of a candidate's id if a server voted for several in a term."""
_MARGIN = 1e-6
"""The tolerance, in seconds, for rounding errors when two times are compared."""


def _keep(by_term: dict[int, _Observed], term: int, observed: _Observed) -> None:
    by_term[term] = observed
    if len(by_term) > KEPT_VOTE_TERMS:
        del by_term[min(by_term)]


def _leads(server: ServerView, term: int) -> bool:
    return server.role is core.Role.LEADER and server.term == term


def _short_of_majority(leader: ServerView, others: Collection[ServerId]) -> str | None:
    """Return None if the leader and ``others`` are a majority, else text like "2 of 5 voters"."""
    for voters in (leader.configuration.voters, leader.configuration.outgoing):
        count = sum(voter == leader.id or voter in others for voter in voters)
        if voters and 2 * count <= len(voters):
            return f"{count} of {len(voters)} voters"
    return None


def _out_of_order(
    server: ServerView, applied: int, committed: int, last: int
) -> ProtocolViolation | None:
    if committed > last:
        text = f"S{server.id} has commitIndex {committed}, but its log ends at {last}"
    elif applied > committed:
        text = f"S{server.id} applies entry {applied}, but its commitIndex is {committed}"
    else:
        return None
    return ProtocolViolation(ProtocolProperty.ORDER, text)


_CHECKS: dict[type, Callable[[ProtocolChecker, ServerView, Any], ProtocolViolation | None]] = {
    ServerState: ProtocolChecker._state,
    DiskDamaged: ProtocolChecker._disk_damaged,
    ServerClockChanged: ProtocolChecker._clock_changed,
    core.LeaderChanged: ProtocolChecker._leader_changed,
    core.TermChanged: ProtocolChecker._term_changed,
    core.EntriesTruncated: ProtocolChecker._truncated,
    core.SnapshotInstalled: ProtocolChecker._installed,
    core.Applied: ProtocolChecker._applied,
    msg.RequestVote: ProtocolChecker._vote_sent,
    msg.RequestVoteReply: ProtocolChecker._vote_sent,
    core.VoteCast: ProtocolChecker._vote_cast,
    core.PreVoteCast: ProtocolChecker._pre_vote_cast,
    core.RoleChanged: ProtocolChecker._role_changed,
    msg.TimeoutNow: ProtocolChecker._timeout_now_sent,
    msg.AppendEntriesReply: ProtocolChecker._append_replied,
    msg.InstallSnapshotReply: ProtocolChecker._snapshot_replied,
    core.CommitAdvanced: ProtocolChecker._committed,
    core.ConfigurationChanged: ProtocolChecker._configuration_changed,
}
