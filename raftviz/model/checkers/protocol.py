"""Checks that each server follows the rules of Figure 2, using the events and messages of all.

The safety properties of Figure 3 follow from these rules, but may hold by luck long after a rule
was broken. So this checker finds the cause, and ``safety`` finds the consequence. It is independent
of ``raft.core.rules`` and checks a user's program like any other server.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from raft.core import events as core
from raft.core import messages as msg
from raft.core.messages import ServerId
from raft.core.value import value
from raft.wire.frames import ServerState
from raftviz.model import events as ev
from raftviz.model.checkers.properties import Property, ProtocolProperty
from raftviz.model.faults import DiskDamaged, ServerClockChanged
from raftviz.model.server_view import ServerView
from raftviz.model.tally import count
from raftviz.model.view import ClusterView

KEPT_VOTE_TERMS = 100
"""The number of terms for which each server's votes and acknowledgements are kept."""
_SEVERAL = 0
"""The placeholder recorded instead of a candidate's id if a server voted for several in a term."""
_MARGIN = 1e-6
"""The tolerance, in seconds, for rounding errors when two times are compared."""
_NAMING_A_SERVER = ServerState, DiskDamaged, ServerClockChanged
"""The checked events that name their server in a field, so that the lab may be their source."""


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
    overrides_advice: bool = False
    """Whether ``advice`` names the only possible cause, and so replaces the program's own."""
    last_step: str = ""
    """The proof's line for the latest event, if that event's usual description would mislead."""


class Act(NamedTuple):
    """The event in which a server broke a rule, and that rule's violation."""

    event: ev.Event
    violation: ProtocolViolation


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
        """The event that is being checked. ``_view`` is the cluster just before it."""
        self._campaigned = 0
        """The highest term in which a server became a candidate or started."""

    def apply(self, event: ev.Event, view: ClusterView) -> ProtocolViolation | None:
        """Check the next event; ``view`` is the cluster just before it."""
        what = event.what
        if isinstance(what, ev.MessageDelivered):
            self._delivered(event, view, what.message_id)
            return None
        subject = what.message if isinstance(what, ev.MessageSent) else what
        check = _CHECKS.get(type(subject))
        if check is None:
            return None
        server = view.servers.get(_actor(event))
        if server is None:
            return None
        self._event = event
        self._view = view
        violation = check(self, server, subject)
        # In real time, the events of two servers may arrive out of order. That leaves only the
        # order of one server's own indexes certain.
        if violation and view.settings.real_time:
            return violation if violation.property is ProtocolProperty.ORDER else None
        return violation

    def _delivered(self, event: ev.Event, view: ClusterView, number: int) -> None:
        """Record a delivered RequestVote or heartbeat, against which later votes are checked.

        The receiver handles a message at once unless it is paused.
        """
        flight = view.flights.get(number)
        if flight is None or (server := view.servers.get(flight.dst)) is None:
            return
        message = flight.message
        if isinstance(message, msg.RequestVote):
            self._records[server.id].vote_requests[message.src] = message
        elif (
            isinstance(message, msg.AppendEntries)
            and message.term == server.term
            and server.process.is_running
        ):
            self._records[server.id].last_leader = _Observed(message.src, event)

    # --- A server's own state ----------------------------------------------------------------

    def _state(self, server: ServerView, state: ServerState) -> ProtocolViolation | None:
        """Check that a server's full state has the vote and the entries that others rely on."""
        known = self._records[server.id]
        known.last_leader = known.entered = None
        self._campaigned = max(self._campaigned, state.term)
        if (vote := known.vote) and not _keeps_vote(state, term=vote.number):
            text = f"S{server.id} restarts without the vote that it cast in term {vote.number}"
            return ProtocolViolation(ProtocolProperty.DURABILITY, text, (vote.event,))
        last = last_index_of(state)
        if (stored := known.stored) and last < stored.number:
            text = f"S{server.id} restarts without entry {stored.number}, which it acknowledged"
            return ProtocolViolation(ProtocolProperty.DURABILITY, text, (stored.event,))
        return _out_of_order(server, state.last_applied, state.commit_index, last)

    def _disk_damaged(self, server: ServerView, _: DiskDamaged) -> None:
        """Excuse a server for losing what it had stored so far."""
        known = self._records[server.id]
        known.vote = known.stored = None
        known.damaged_in_term = self._view.term

    def _leader_changed(self, server: ServerView, what: core.LeaderChanged) -> None:
        """Record when a server heard from a leader, to check whether it backs a rival too soon."""
        if what.leader is not None and what.leader != server.id:
            self._records[server.id].last_leader = _Observed(what.leader, self._event)

    def _clock_changed(self, server: ServerView, _: ServerClockChanged) -> None:
        """Forget the last heartbeat, whose age on the server's clock is now unknown."""
        self._records[server.id].last_leader = None

    def _term_changed(self, server: ServerView, what: core.TermChanged) -> ProtocolViolation | None:
        """Check that a server's term only increases."""
        known = self._records[server.id]
        if known.last_leader and self._seconds_since(known.last_leader) < _MARGIN:
            known.last_leader = None  # the leader's message may have arrived just too late
        before = known.entered
        known.entered = _Observed(what.term, self._event)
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

    def _seconds_since(self, observed: _Observed) -> float:
        return self._event.virtual_time - observed.event.virtual_time

    def _truncated(self, server: ServerView, what: core.EntriesTruncated) -> None:
        """Stop expecting the deleted entries on the server's disk."""
        known = self._records[server.id]
        if known.stored and known.stored.number >= what.from_index:
            known.stored = _Observed(what.from_index - 1, known.stored.event)

    def _installed(self, server: ServerView, _: core.SnapshotInstalled) -> None:
        """Stop expecting any entry on the server's disk: a snapshot may replace its whole log."""
        self._records[server.id].stored = None

    def _applied(self, server: ServerView, what: core.Applied) -> ProtocolViolation | None:
        return _out_of_order(server, what.index, server.commit_index, server.log.last_index)

    # --- Elections ---------------------------------------------------------------------------

    def _vote_sent(
        self, server: ServerView, message: msg.RequestVote | msg.RequestVoteReply
    ) -> ProtocolViolation | None:
        """Check that a server votes once per term. A RequestVote is a vote for its sender."""
        if isinstance(message, msg.RequestVoteReply) and message.outcome != msg.Granted():
            return None
        known = self._records[server.id]
        term = message.term
        candidate = server.id if isinstance(message, msg.RequestVote) else message.dst
        known.vote = _Observed(term, self._event)
        before = known.votes.get(term)
        if before is None:
            _keep(known.votes, term, _Observed(candidate, self._event))
        elif before.number != candidate:
            known.votes[term] = _Observed(_SEVERAL, self._event)
            if term > known.damaged_in_term and before.number != _SEVERAL:
                text = f"S{server.id} votes for S{before.number} and S{candidate} in term {term}"
                return ProtocolViolation(ProtocolProperty.ONE_VOTE, text, (before.event,))
        return None

    def _vote_cast(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        """Check a vote or a denial against the RequestVote that it answers."""
        request = self._records[server.id].vote_requests.get(cast.candidate)
        if request is None or request.term != cast.term:
            return None
        me = f"S{server.id}"
        other = f"S{cast.candidate}"
        last_term, last_index = request.last_log_term, request.last_log_index
        is_behind = (last_term, last_index) < server.log.recency
        match cast.outcome:
            case msg.Granted() if is_behind:
                text = outdated_vote_text(server, cast.candidate, last_term, last_index)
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
        """Check that a pre-vote has raised no term and disturbs no leader (thesis §9.6).

        ``_campaigned`` is the highest term in which any server became a candidate or started, so
        only a pre-vote can have caused a higher one.
        """
        if server.term > self._campaigned:
            text = f"S{server.id} entered term {server.term} on a mere pre-vote request"
            return ProtocolViolation(ProtocolProperty.UNDISTURBED, text)
        return self._disturbed(server, cast.candidate) if cast.outcome == msg.Granted() else None

    def _disturbed(self, server: ServerView, candidate: ServerId) -> ProtocolViolation | None:
        """Report a vote or pre-vote granted within the minimum election timeout of a heartbeat."""
        last_leader = self._records[server.id].last_leader
        if last_leader is None or last_leader.number == candidate:
            return None
        since = self._seconds_since(last_leader)
        # Two messages that arrive at the same time may be read in either order.
        if (
            not _MARGIN
            < since * server.host.clock
            < self._view.settings.election_timeout_min - _MARGIN
        ):
            return None
        text = f"S{server.id} supports S{candidate}, {since * 1000:.0f} ms after hearing its leader"
        return ProtocolViolation(ProtocolProperty.UNDISTURBED, text)

    def _role_changed(self, server: ServerView, what: core.RoleChanged) -> ProtocolViolation | None:
        """Record a change of role, and check that a new leader has a majority of the votes."""
        if what.role is not core.Role.FOLLOWER:
            self._records[server.id].last_leader = None
        if what.role is core.Role.CANDIDATE:
            self._campaigned = max(self._campaigned, what.term)
        if what.role is not core.Role.LEADER:
            return None
        votes = self._votes_for(server.id, what.term)
        tally = _short_of_majority(server, votes)
        if tally is None or self._is_discarded(what.term):
            return None
        text = f"S{server.id} leads term {what.term} with the votes of {tally}"
        return ProtocolViolation(ProtocolProperty.ELECTED, text, tuple(votes.values()))

    def _votes_for(self, candidate: ServerId, term: int) -> dict[ServerId, ev.Event]:
        """Return the servers that may have voted for a candidate, each with its vote's event."""
        votes = {}
        for voter, known in self._records.items():
            vote = known.votes.get(term)
            if vote and vote.number in (candidate, _SEVERAL):
                votes[voter] = vote.event
        return votes

    def _is_discarded(self, term: int) -> bool:
        """Return whether a term is so old that its votes and acknowledgements may be forgotten."""
        return term <= self._view.term - KEPT_VOTE_TERMS

    def _timeout_now_sent(
        self, server: ServerView, message: msg.TimeoutNow
    ) -> ProtocolViolation | None:
        """Check that the target of a leadership transfer has all committed entries."""
        target = message.dst
        index = server.commit_index
        known = server.progress.get(target)
        if known is None or server.transferee != target or known.match_index >= index:
            return None
        text = f"S{server.id} transfers leadership before it knows that S{target} has entry {index}"
        return ProtocolViolation(ProtocolProperty.TRANSFER, text)

    # --- Replication -------------------------------------------------------------------------

    def _append_replied(
        self, server: ServerView, reply: msg.AppendEntriesReply
    ) -> ProtocolViolation | None:
        """Record a follower's acknowledgement, and check a new one against the leader's log."""
        if not isinstance(reply.outcome, msg.Appended):
            return None
        known = self._records[server.id]
        index = reply.outcome.match_index
        is_new = self._record_acknowledgement(server, reply, index)
        if reply.term != server.term:  # a slow disk delayed the reply; the log may have changed
            return None
        if known.stored is None or index > known.stored.number:
            known.stored = _Observed(index, self._event)
        leader = self._view.servers.get(reply.dst)
        if not is_new or leader is None or not _leads(leader, reply.term):
            return None
        return _false_acknowledgement(server, leader, index) or _other_voters(server, leader, index)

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
        """Check a new commitIndex. A leader must follow the commit rule of Figure 2."""
        index = what.index
        if index < server.commit_index:
            return ProtocolViolation(ProtocolProperty.ORDER, falling_commit_text(server, index))
        if server.role is not core.Role.LEADER or (entry := server.log.entry(index)) is None:
            return _out_of_order(server, server.machine.last_applied, index, server.log.last_index)
        copies = self._acknowledgements_of(index, server.term)
        tally = _short_of_majority(server, copies)
        if tally is not None and not self._is_discarded(server.term):
            text = f"S{server.id} commits entry {index} when it is stored on only {tally}"
            return ProtocolViolation(ProtocolProperty.REPLICATED, text, tuple(copies.values()))
        if entry.term != server.term:
            text = old_term_commit_text(server, index, entry.term)
            return ProtocolViolation(ProtocolProperty.OWN_TERM, text, tuple(copies.values()))
        return None

    def _acknowledgements_of(self, index: int, term: int) -> dict[ServerId, ev.Event]:
        """Return the servers that acknowledged ``index`` in ``term``, each with its last reply."""
        replies = {}
        for follower, known in self._records.items():
            copy = known.copies.get(term)
            if copy and copy.number >= index:
                replies[follower] = copy.event
        return replies

    def _configuration_changed(
        self, server: ServerView, new: core.ConfigurationChanged
    ) -> ProtocolViolation | None:
        """Check a configuration that a leader has appended."""
        if server.role is not core.Role.LEADER or new.index <= server.configuration.index:
            return None
        fault = _fault_of_change(server, new)
        if fault is None:
            return None
        text = f"S{server.id} changes the configuration {fault}"
        return ProtocolViolation(ProtocolProperty.MEMBERS, text)


def last_index_of(state: ServerState) -> int:
    """Return the index at which the log of a reported state ends."""
    return state.first_index - 1 + len(state.entries)


def outdated_vote_text(voter: ServerView, candidate: int, last_term: int, last_index: int) -> str:
    """Describe a vote for a candidate whose log, which ends as given, is less up-to-date."""
    return (
        f"S{voter.id} votes for S{candidate}, whose log ends at {last_index} of term {last_term}, "
        f"its own at {voter.log.last_index} of term {voter.log.last_term}"
    )


def falling_commit_text(server: ServerView, index: int) -> str:
    """Describe that a server lowers its commitIndex to ``index``."""
    return f"the commitIndex of S{server.id} falls from {server.commit_index} to {index}"


def old_term_commit_text(leader: ServerView, index: int, entry_term: int) -> str:
    """Describe that a leader commits an entry of an earlier term (Figure 8)."""
    return (
        f"S{leader.id} leads term {leader.term} and commits entry {index} of term {entry_term} "
        "by counting replicas"
    )


def _actor(event: ev.Event) -> ServerId:
    """Return the server that an event is about: a message's sender, or the event's source."""
    what = event.what
    if isinstance(what, ev.MessageSent):
        return what.message.src
    if not event.source and isinstance(what, _NAMING_A_SERVER):
        return what.server
    return event.source


def _keeps_vote(state: ServerState, term: int) -> bool:
    """Return whether a server in this state cannot cast a second vote in ``term``."""
    return state.term > term or (state.term == term and bool(state.voted_for))


def _false_acknowledgement(
    follower: ServerView, leader: ServerView, index: int
) -> ProtocolViolation | None:
    """Check that both logs reach the acknowledged ``index``, and have the same entry there."""
    stored = follower.log.known_entry(index)
    sent = leader.log.known_entry(index)
    differs = stored is not None and sent is not None and stored != sent
    if index <= min(follower.log.last_index, leader.log.last_index) and not differs:
        return None
    claim = f"S{follower.id} reports to S{leader.id} that their logs match up to index {index}"
    return ProtocolViolation(ProtocolProperty.ACKNOWLEDGED, f"{claim}, but they do not")


def _other_voters(follower: ServerView, leader: ServerView, index: int) -> ProtocolViolation | None:
    """Check that a follower whose whole log is acknowledged uses the leader's configuration (§6).

    That is required only if the entry with that configuration is among those up to ``index``.
    """
    wanted = leader.configuration
    has_entry = follower.log.last_index == index and 0 < wanted.index <= index
    if not has_entry or follower.configuration.voters == wanted.voters:
        return None
    text = f"S{follower.id} has the log of S{leader.id}, but uses another configuration"
    return ProtocolViolation(ProtocolProperty.MEMBERS, text)


def _fault_of_change(leader: ServerView, new: core.ConfigurationChanged) -> str | None:
    """Return why the leader must not change to the ``new`` configuration; None if it may."""
    old = leader.configuration
    if old.index > leader.commit_index:
        return f"before the configuration at index {old.index} is committed"
    if old.outgoing:
        return None  # it leaves a committed joint configuration
    committed = leader.log.known_entry(leader.commit_index)
    if not leader.commit_index or (committed and committed.term != leader.term):
        return "before it has committed an entry of its own term"
    added_or_removed = set(old.voters) ^ set(new.voters)
    if not new.outgoing and len(added_or_removed) > 1:
        return "so that old and new majorities need not overlap"
    return None


def _keep(by_term: dict[int, _Observed], term: int, observed: _Observed) -> None:
    """Store an observation, and discard that of the oldest term if there are too many."""
    by_term[term] = observed
    if len(by_term) > KEPT_VOTE_TERMS:
        del by_term[min(by_term)]


def _leads(server: ServerView, term: int) -> bool:
    return server.role is core.Role.LEADER and server.term == term


def _short_of_majority(leader: ServerView, others: Collection[ServerId]) -> str | None:
    """Return None if the leader and ``others`` are a majority, else text like "2 of 5 voters"."""
    tally = count({leader.id, *others}, leader.configuration)
    for half in reversed(tally.halves):
        if half.voters and not half.is_majority:
            return f"{half.share} voters"
    return None


def _out_of_order(
    server: ServerView, applied: int, committed: int, last: int
) -> ProtocolViolation | None:
    """Check that lastApplied ≤ commitIndex ≤ the last log index."""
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
"""The method that checks or records each type of event, and each type of message sent."""
