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
from raftviz.model.checkers.properties import ProtocolProperty
from raftviz.model.view import ClusterView, ServerView

KEPT_TERMS = 100
"""The number of terms for which each server's votes and acknowledgements are kept."""


@value
class ProtocolViolation:
    """A violation of a protocol property by the latest event."""

    property: ProtocolProperty
    text: str
    """A description that is safe to print."""
    proof: tuple[ev.Event, ...] = ()
    """The earlier events that demonstrate the violation."""


@value
class _Said:
    """A term, index or server id, with the event in which it was observed."""

    number: int
    event: ev.Event


@dataclass(slots=True)
class _Record:
    """The checker's record of the messages that one server has sent and received."""

    votes: dict[int, _Said] = field(default_factory=dict)
    """The candidate that it voted for, by term."""
    copies: dict[int, _Said] = field(default_factory=dict)
    """The highest index that it acknowledged, by term, except while recovering from disk loss."""
    vote: _Said | None = None
    """The term of its latest vote, which must be on its disk."""
    stored: _Said | None = None
    """The index of its last acknowledged entry, which must be on its disk."""
    entered: _Said | None = None
    """The latest term that its current process entered."""
    void_until: int = 0
    """Its disk was damaged in this term, so it cannot know its votes up to then."""
    asked: dict[ServerId, msg.RequestVote] = field(default_factory=dict)
    """The latest RequestVote that it received from each candidate."""
    led: _Said | None = None
    """The leader that it last heard from."""


class ProtocolChecker:
    """Checks the protocol properties. It must see a cluster's stream from the start."""

    def __init__(self) -> None:
        self._of: defaultdict[ServerId, _Record] = defaultdict(_Record)
        self._view = ClusterView()
        self._event: ev.Event
        self._campaigned = 0
        """The highest term in which a server became a candidate or started."""

    def apply(self, event: ev.Event, view: ClusterView) -> ProtocolViolation | None:
        """Check the next event; ``view`` is the cluster just before it."""
        what, source = event.what, event.source
        told: object = what
        if isinstance(what, ev.MessageSent):
            told, source = what.message, what.message.src
        elif isinstance(what, ev.MessageDelivered):
            self._arrived(event, view, what.message_id)
            return None
        elif not source:
            source = getattr(what, "server", source)
        if (check := _CHECKS.get(type(told))) is None or source not in view.servers:
            return None
        self._event, self._view = event, view
        breach = check(self, view.servers[source], told)
        # In real time, the events of two servers may arrive out of order.
        is_certain = not view.settings.real_time or (
            breach and breach.property is ProtocolProperty.ORDER
        )
        return breach if is_certain else None

    def _arrived(self, event: ev.Event, view: ClusterView, number: int) -> None:
        """Record a delivered message. The receiver handles it at once unless it is paused."""
        flight = view.flights.get(number)
        if flight is None or (server := view.servers.get(flight.dst)) is None:
            return
        message = flight.message
        if isinstance(message, msg.RequestVote):
            self._of[server.id].asked[message.src] = message
        elif (
            isinstance(message, msg.AppendEntries)
            and message.term == server.term
            and server.is_running
        ):
            self._of[server.id].led = _Said(message.src, event)

    # --- A server's own state ----------------------------------------------------------------

    def _state(self, server: ServerView, state: ServerState) -> ProtocolViolation | None:
        known = self._of[server.id]
        known.led = known.entered = None
        self._campaigned = max(self._campaigned, state.term)
        last = state.first_index - 1 + len(state.entries)
        if (vote := known.vote) and (state.term, bool(state.voted_for)) < (vote.number, True):
            text = f"S{server.id} restarts without the vote that it cast in term {vote.number}"
            return ProtocolViolation(ProtocolProperty.DURABILITY, text, (vote.event,))
        if (stored := known.stored) and last < stored.number:
            text = f"S{server.id} restarts without entry {stored.number}, which it acknowledged"
            return ProtocolViolation(ProtocolProperty.DURABILITY, text, (stored.event,))
        return _out_of_order(server, state.last_applied, state.commit_index, last)

    def _disk_damaged(self, server: ServerView, _: ev.DiskDamaged) -> None:
        known = self._of[server.id]
        known.vote = known.stored = None
        known.void_until = self._view.term

    def _leader_changed(self, server: ServerView, what: core.LeaderChanged) -> None:
        if what.leader is not None and what.leader != server.id:
            self._of[server.id].led = _Said(what.leader, self._event)

    def _clock_changed(self, server: ServerView, _: ev.ServerClockChanged) -> None:
        self._of[server.id].led = None

    def _term_changed(self, server: ServerView, what: core.TermChanged) -> ProtocolViolation | None:
        known = self._of[server.id]
        if known.led and self._event.virtual_time - known.led.event.virtual_time < _MARGIN:
            known.led = None  # the leader's message may have arrived just too late
        before, known.entered = known.entered, _Said(what.term, self._event)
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
        known = self._of[server.id]
        if known.stored and known.stored.number >= what.from_index:
            known.stored = _Said(what.from_index - 1, known.stored.event)

    def _installed(self, server: ServerView, _: core.SnapshotInstalled) -> None:
        self._of[server.id].stored = None

    def _applied(self, server: ServerView, what: core.Applied) -> ProtocolViolation | None:
        return _out_of_order(server, what.index, server.commit_index, server.last_index)

    # --- Elections ---------------------------------------------------------------------------

    def _vote_sent(
        self, server: ServerView, message: msg.RequestVote | msg.RequestVoteReply
    ) -> ProtocolViolation | None:
        if isinstance(message, msg.RequestVoteReply) and message.outcome != msg.Granted():
            return None
        known, term = self._of[server.id], message.term
        candidate = server.id if isinstance(message, msg.RequestVote) else message.dst
        before, known.vote = known.votes.get(term), _Said(term, self._event)
        if before is None:
            _keep(known.votes, term, _Said(candidate, self._event))
        elif before.number != candidate:
            known.votes[term] = _Said(_ANYBODY, self._event)
            if term > known.void_until and before.number != _ANYBODY:
                text = f"S{server.id} votes for S{before.number} and S{candidate} in term {term}"
                return ProtocolViolation(ProtocolProperty.ONE_VOTE, text, (before.event,))
        return None

    def _vote_cast(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        request = self._of[server.id].asked.get(cast.candidate)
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
        if (led := self._of[server.id].led) is None or led.number == candidate:
            return None
        since = self._event.virtual_time - led.event.virtual_time
        # Two messages that arrive at the same time may be read in either order.
        if not _MARGIN < since * server.clock < self._view.settings.election_timeout_min - _MARGIN:
            return None
        text = f"S{server.id} supports S{candidate}, {since * 1000:.0f} ms after hearing its leader"
        return ProtocolViolation(ProtocolProperty.UNDISTURBED, text)

    def _role_changed(self, server: ServerView, what: core.RoleChanged) -> ProtocolViolation | None:
        if what.role is not core.Role.FOLLOWER:
            self._of[server.id].led = None
        if what.role is core.Role.CANDIDATE:
            self._campaigned = max(self._campaigned, what.term)
        if what.role is not core.Role.LEADER:
            return None
        votes = {
            voter: vote.event
            for voter, known in self._of.items()
            if (vote := known.votes.get(what.term)) and vote.number in (server.id, _ANYBODY)
        }
        if (lack := _lack(server, votes)) is None or self._is_forgotten(what.term):
            return None
        text = f"S{server.id} leads term {what.term} with the votes of {lack}"
        return ProtocolViolation(ProtocolProperty.ELECTED, text, tuple(votes.values()))

    def _is_forgotten(self, term: int) -> bool:
        return term <= self._view.term - KEPT_TERMS

    def _handed_over(self, server: ServerView, message: msg.TimeoutNow) -> ProtocolViolation | None:
        heir, index = message.dst, server.commit_index
        known = server.progress.get(heir)
        if known is None or server.transferee != heir or known.match_index >= index:
            return None
        text = f"S{server.id} transfers leadership before it knows that S{heir} has entry {index}"
        return ProtocolViolation(ProtocolProperty.TRANSFER, text)

    # --- Replication -------------------------------------------------------------------------

    def _answered(
        self, server: ServerView, reply: msg.AppendEntriesReply
    ) -> ProtocolViolation | None:
        if not isinstance(reply.outcome, msg.Appended):
            return None
        known, index = self._of[server.id], reply.outcome.match_index
        is_new = self._note_copy(server, reply, index)
        if reply.term != server.term:  # a slow disk delayed the reply; the log may have changed
            return None
        if known.stored is None or index > known.stored.number:
            known.stored = _Said(index, self._event)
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

    def _snapshot_answered(self, server: ServerView, reply: msg.InstallSnapshotReply) -> None:
        if reply.installed:
            self._note_copy(server, reply, reply.last_index)

    def _note_copy(
        self,
        server: ServerView,
        reply: msg.AppendEntriesReply | msg.InstallSnapshotReply,
        index: int,
    ) -> bool:
        """Record an acknowledgement up to ``index``. Return whether it is the term's highest."""
        copies = self._of[server.id].copies
        if reply.recovery or (reply.term in copies and copies[reply.term].number >= index):
            return False
        _keep(copies, reply.term, _Said(index, self._event))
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
            for follower, known in self._of.items()
            if (copy := known.copies.get(term)) and copy.number >= index
        }
        if (lack := _lack(server, copies)) is not None and not self._is_forgotten(term):
            text = f"{me} commits entry {index} when it is stored on only {lack}"
            return ProtocolViolation(ProtocolProperty.REPLICATED, text, tuple(copies.values()))
        if entry.term != term:
            text = f"{me} leads term {term} and commits entry {index} of term {entry.term}"
            return ProtocolViolation(
                ProtocolProperty.OWN_TERM, f"{text} by counting replicas", tuple(copies.values())
            )
        return None

    def _members_changed(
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


_ANYBODY = 0
"""Stands for the candidate when a server voted for several in one term."""
_MARGIN = 1e-6
"""Seconds by which two clocks may differ through rounding."""


def _keep(by_term: dict[int, _Said], term: int, said: _Said) -> None:
    by_term[term] = said
    if len(by_term) > KEPT_TERMS:
        del by_term[min(by_term)]


def _leads(server: ServerView, term: int) -> bool:
    return server.role is core.Role.LEADER and server.term == term


def _lack(leader: ServerView, others: Collection[ServerId]) -> str | None:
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
    ev.DiskDamaged: ProtocolChecker._disk_damaged,
    ev.ServerClockChanged: ProtocolChecker._clock_changed,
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
    msg.TimeoutNow: ProtocolChecker._handed_over,
    msg.AppendEntriesReply: ProtocolChecker._answered,
    msg.InstallSnapshotReply: ProtocolChecker._snapshot_answered,
    core.CommitAdvanced: ProtocolChecker._committed,
    core.ConfigurationChanged: ProtocolChecker._members_changed,
}
