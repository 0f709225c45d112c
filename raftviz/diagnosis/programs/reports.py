"""Checks the rules of Figure 2 that follow from the states that Maelstrom programs report.

A program may omit fields and report rarely or late, so a rule applies only where the reports
prove its violation. A rule that compares servers needs lockstep, and counts against a server only
if its last report is current and its earlier ones were in time. No rule uses a guessed role,
and none uses any log once a program has declared its own a guess.
"""

from __future__ import annotations

import enum
from collections import Counter, defaultdict, deque
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import NamedTuple, assert_never

from raft.core import events as core
from raft.core.messages import Entry, ServerId
from raft.wire.frames import PeerMessage, ServerState
from raftviz.diagnosis.programs.deletions import (
    ONLY_CONFLICTS,
    Deletions,
    check_changed_entry,
    check_kept_suffix,
    leader_of,
)
from raftviz.diagnosis.programs.inboxes import Inboxes, is_rejection
from raftviz.model import events as ev
from raftviz.model.checkers.properties import ProtocolProperty as Rule
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.checkers.protocol import (
    ProtocolViolation,
    falling_commit_text,
    last_index_of,
    old_term_commit_text,
    outdated_vote_text,
)
from raftviz.model.checkers.safety import Violation
from raftviz.model.faults import DiskDamaged
from raftviz.model.maelstrom import rpc_of
from raftviz.model.rpc import PRE_VOTES
from raftviz.model.server_view import ServerView
from raftviz.model.tally import is_majority
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView

IN_TIME = {Rule.ELECTED: 1, Rule.REPLICATED: 3}
"""How many elections and commits a server's reports must precede before the checker trusts them."""
ADVICE = "a program must save its term, vote and log in the `data` directory before it replies"
NOTHING_SAVED = f"{ADVICE}, and programs written for Maelstrom keep nothing on disk"
KEEP_VOTE = "votedFor may be reset only when the term rises, or a server may vote twice in a term"
KEPT_COMMITS = 100
"""How many commits, and how many doubtful ones, are kept to explain the loss of their entries."""


class _Saved(enum.Enum):
    """A part of a server's state that must be on its disk once another server relies on it."""

    TERM = enum.auto()
    VOTE = enum.auto()
    ENTRY = enum.auto()
    """An entry that the server has acknowledged to its leader."""
    COMMIT = enum.auto()
    """An entry that the server has committed as leader, counting its own copy."""


_CHANGED_BY = {
    _Saved.TERM: core.TermChanged,
    _Saved.VOTE: core.VoteCast,
    _Saved.ENTRY: core.EntriesAppended,
    _Saved.COMMIT: core.EntriesAppended,
}
"""The type of event in which a server reports a change of each part."""


class _Obligation(NamedTuple):
    """A value that a server must still have after a restart in ``term``."""

    term: int
    number: int
    """The term itself, the id of the candidate, or the index of the entry."""
    event: ev.Event
    """The message or commit that made others rely on the value."""


class _Commit(NamedTuple):
    """The event in which a leader committed ``entry``, which is at ``log_index``."""

    log_index: int
    entry: Entry
    event: ev.Event


@dataclass(slots=True)
class _Reporter:
    """The checker's record of one server."""

    latest: dict[type, ev.Event] = field(default_factory=dict)
    """The latest reported event of each type."""
    vote: core.VoteCast | None = None
    """The latest vote that the server reported."""
    cleared_at: float | None = None
    """When the running program reset that vote, if it did so within the vote's term."""
    obligations: dict[_Saved, _Obligation] = field(default_factory=dict)
    """What must be on the server's disk."""
    deletions: Deletions = field(default_factory=Deletions)
    starts: int = 0
    started_at: float = 0.0
    is_starting: bool = False
    """Whether the process has not sent a message yet."""
    reported_at: float | None = None
    """The time of the last report, if there was one."""
    covered: int = 0
    """The number of messages that arrived between the last two instants with a report."""
    unreported: int = 0
    """The number of messages that have arrived since."""
    in_time: Counter[Rule] = field(default_factory=Counter)
    """How many elections and commits the server's report of a vote or an entry has preceded."""
    is_unreliable: bool = False
    """Whether the server has reported late, broken a rule or lost its disk."""

    def is_trusted(self, rule: Rule = Rule.REPLICATED) -> bool:
        """Return whether the reports that ``rule`` needs have been in time often enough.

        A report of a vote or an entry is in time if it precedes the election or commit that counts
        it. Only for such a server does a missing report show that the vote or entry is missing.
        """
        return not self.is_unreliable and self.in_time[rule] >= IN_TIME[rule]

    @property
    def is_current(self) -> bool:
        """Whether the last report follows the last message, and accounts for no other message."""
        return not self.unreported and self.covered <= 1

    def count_report(self, now: float) -> None:
        """Record a report. The first one at an instant covers the messages that have arrived.

        A report that covers several messages may hide the states between them.
        """
        if self.reported_at != now:
            self.reported_at = now
            self.covered = self.unreported
            self.unreported = 0

    def release_entries(self, first: int) -> None:
        """Stop expecting entries on the disk after the server has deleted those from ``first``."""
        self.obligations.pop(_Saved.ENTRY, None)
        committed = self.obligations.get(_Saved.COMMIT)
        if committed and committed.number >= first:
            del self.obligations[_Saved.COMMIT]

    def proof(self, *kinds: type) -> tuple[ev.Event, ...]:
        """Return the server's latest event of each of these types, if it has reported one."""
        return tuple(self.latest[kind] for kind in kinds if kind in self.latest)


class ReportChecker:
    """Checks the protocol properties in a lab of Maelstrom programs."""

    def __init__(self) -> None:
        self._records: defaultdict[ServerId, _Reporter] = defaultdict(_Reporter)
        self._view = ClusterView()
        self.highest_commit = 0
        """The highest commitIndex that any process has reported."""
        self._last_commit: _Commit | None = None
        """The latest commit by a leader."""
        self._doubtful: dict[int, tuple[_Commit, set[ServerId]]] = {}
        """The latest commits that only late reports could justify, by index, with the holders."""
        self._backed: deque[tuple[_Commit, set[ServerId]]] = deque(maxlen=KEPT_COMMITS)
        """The latest commits, each with the servers on whose copies it relied."""
        self.inboxes = Inboxes()
        self._knows_logs = True
        """False once a program has declared its log a guess."""

    def apply(self, event: ev.Event, view: ClusterView) -> ProtocolViolation | None:
        """Check the next event against Figure 2, using the states that programs report.

        ``view`` is the cluster just before the event.
        """
        self._view = view
        match event.what:
            case ev.MessageSent(message=message) if message.src in view.servers:
                self._sent(event, message)
            case ev.MessageDelivered(number) if flight := view.flights.get(number):
                if flight.dst in view.servers:
                    self.inboxes.add_arrival(event, flight, view)
                    return self._delivered(view.servers[flight.dst])
            case ev.ServerSpawned(server_id):
                known = self._records[server_id]
                known.starts += 1
                known.is_starting = True
                known.started_at = event.virtual_time
            case DiskDamaged(server_id):
                self._records[server_id] = _Reporter(is_unreliable=True)
            case ev.LogGuessed():
                self._knows_logs = False
            case ev.Printed() | ev.RoleGuessed() | ev.VariablesChanged():
                pass  # these say nothing about the program's Raft state
            case ev.Warned() | ev.AdviceOffered() | ev.ViolationReported():
                pass  # nor do its findings
            case _ if event.source in view.servers:
                return self._reported(view.servers[event.source], event)
        return None

    def confirms(self, violation: Violation) -> bool:
        """Return whether the programs report the fields on which a violation of Figure 3 rests."""
        reported = [self._records[server].latest for server in violation.servers]
        has_terms = all(core.TermChanged in latest for latest in reported)
        if violation.property is SafetyProperty.ELECTION_SAFETY:
            return has_terms
        if violation.property is SafetyProperty.LEADER_COMPLETENESS:
            # Among different programs, the leader may be one that never reports its log.
            is_one_program = len(self._view.settings.programs) <= 1
            leader_reports_log = is_one_program or core.EntriesAppended in reported[0]
            return self._knows_logs and has_terms and leader_reports_log
        return self._knows_logs

    def restarts(self, report: ev.Event) -> bool:
        """Return whether a report is from a new process, before that has sent a message."""
        known = self._records[report.source]
        return known.starts > 1 and known.is_starting

    def doubtful_commit(self, index: int, term: int) -> tuple[ev.Event, ProtocolViolation] | None:
        """Return the commit of an entry and its fault, if no majority has reported the entry."""
        if index not in self._doubtful:
            return None
        commit, holders = self._doubtful[index]
        holders_so_far = holders | self._holders(index, commit.entry)
        if commit.entry.term != term or self.is_majority(holders_so_far):
            return None
        return commit.event, self._minority_commit(commit, holders)

    def undermines_commit(self, loss: ev.Event, index: int) -> bool:
        """Return whether a commit before a server's loss of an entry relied on that copy."""
        commits = (commit for commit, backers in self._backed if loss.source in backers)
        return any(
            commit.log_index >= index and commit.event.sequence < loss.sequence
            for commit in commits
        )

    def unreported_restarts(self, since: float) -> list[ServerId]:
        """Return the servers that have restarted since a time, and that report no state."""
        return [
            server
            for server, known in sorted(self._records.items())
            if known.starts > 1 and known.started_at >= since
            if known.latest.keys() <= {ServerState}
        ]

    def list_votes(self, term: int) -> str:
        """Return text like "; the known votes in that term: S1 S2 for S1", if there are any."""
        voters: dict[str, list[str]] = defaultdict(list)
        for server, known in sorted(self._records.items()):
            if known.vote and known.vote.term == term:
                voters[f"for S{known.vote.candidate}"].append(f"S{server}")
        votes = ", ".join(f"{' '.join(names)} {vote}" for vote, names in voters.items())
        return f"; the known votes in that term: {votes}" if votes else ""

    def _reported(self, server: ServerView, event: ev.Event) -> ProtocolViolation | None:
        """Check and record one report of a server. A violation makes the server unreliable.

        The checker no longer assumes that an unreliable server's reports are complete and in time.
        """
        known = self._records[server.id]
        now = event.virtual_time
        known.count_report(now)
        what = event.what
        violation = None
        match what:
            case ServerState():
                violation = self._whole_state(server, what, now)
                if what.term and core.TermChanged not in known.latest:
                    known.latest[core.TermChanged] = event  # the program does report terms
            case core.TermChanged(term) if term < server.term and not server.is_guessed:
                text = f"S{server.id} goes back from term {server.term} to {term}"
                violation = ProtocolViolation(Rule.TERMS, text, known.proof(core.TermChanged))
            case core.VoteCast(term) if term:
                violation = self._voted_twice(server, what) or self._voted_wrongly(server, what)
                known.vote = what
                known.cleared_at = None
            case core.RoleChanged(core.Role.LEADER, term) if term:
                violation = self._elected(server, term)
            case core.EntriesAppended() if self._knows_logs:
                violation = check_kept_suffix(server, what, known.proof(core.SnapshotInstalled))
                violation = violation or known.deletions.check_append(server, what, now)
            case core.EntriesTruncated(index) if self._knows_logs:
                violation = self._deletes(server, index, event) or self._truncates(server, index)
                known.release_entries(index)
            case core.CommitAdvanced(index) if self._knows_logs:
                violation = self._commits(server, index, event)
                self.highest_commit = max(self.highest_commit, index)
        known.latest[type(what)] = event
        if violation is not None:
            known.is_unreliable = True
        return violation

    def _whole_state(
        self, server: ServerView, state: ServerState, now: float
    ) -> ProtocolViolation | None:
        """Check a report of a server's whole state, which follows a start or an irregular change.

        Such a change is a reset vote, a changed entry or an older snapshot. After a start, the
        state must still have all that other servers rely on.
        """
        if self._knows_logs and (violation := check_changed_entry(server, state)):
            return violation
        known = self._records[server.id]
        is_first = known.is_starting and (self._view.settings.real_time or now == known.started_at)
        is_comparable = self._knows_logs and not known.is_starting
        if is_comparable and (violation := known.deletions.check_older_snapshot(server, state)):
            return violation
        lacks_vote = state.term == server.term and server.voted_for and not state.voted_for
        if lacks_vote and not is_first:
            self._cleared_vote(server, state, now)
            return None
        return self._restarted(server, state) if known.is_starting else None

    def _cleared_vote(self, server: ServerView, state: ServerState, now: float) -> None:
        """Record that a running program has reset votedFor within a term.

        That is no violation yet, because the program may refuse further votes by other means.
        """
        known = self._records[server.id]
        known.cleared_at = now
        if server.role is core.Role.CANDIDATE and state.role is core.Role.FOLLOWER:
            known.vote = None  # it has given up, so its own vote elects no leader
            known.obligations.pop(_Saved.VOTE, None)

    # --- Stable Storage ----------------------------------------------------------------------

    def _sent(self, event: ev.Event, message: PeerMessage) -> None:
        """Record what the sender must have saved: a state binds it only once others know of it."""
        server = self._view.servers[message.src]
        known = self._records[message.src]
        known.is_starting = False
        if server.is_guessed:
            return
        term = server.term
        if message.term > term and rpc_of(message) not in PRE_VOTES:
            known.is_unreliable = True  # it reports a change after the messages that it causes
        is_to_leader = self._has_role(message.dst, core.Role.LEADER, term)
        if is_to_leader and not message.term and kind_of(message) is MessageKind.APPEND_OK:
            self._sent_to_leader(server, message, event)  # some programs state no term in a success
        if not term or message.term != term:
            return
        known.obligations[_Saved.TERM] = _Obligation(term, term, event)
        vote = known.vote
        if vote and vote.term == term and vote.candidate in (server.id, message.dst):
            known.obligations[_Saved.VOTE] = _Obligation(term, vote.candidate, event)
        if is_to_leader:
            self._sent_to_leader(server, message, event)

    def _sent_to_leader(self, follower: ServerView, message: PeerMessage, event: ev.Event) -> None:
        """Record the last entry that a follower's message to its leader acknowledges.

        That is the end of its log if it has just appended. Otherwise only what it knows to be
        committed is certain. The follower must still have that entry after a restart.
        """
        known = self._records[follower.id]
        appended = known.latest.get(core.EntriesAppended)
        before = known.obligations.get(_Saved.ENTRY)
        if appended and appended.virtual_time == event.virtual_time and not is_rejection(message):
            index = follower.log.last_index
            leader = self._view.servers[message.dst]
            known.deletions.record_reply(follower, leader, (appended, event))
        elif not before or (before.term, before.number) < (follower.term, follower.commit_index):
            index = min(follower.commit_index, follower.log.last_index)
        else:
            return
        known.obligations[_Saved.ENTRY] = _Obligation(follower.term, index, event)

    def _restarted(self, server: ServerView, state: ServerState) -> ProtocolViolation | None:
        """Check that a new process's ``state`` has all that others rely on (Figure 2)."""
        known = self._records[server.id]
        if known.vote and (known.vote.term, known.vote.candidate) != (state.term, state.voted_for):
            known.vote = None
        for saved, obligation in known.obligations.items():
            loss = self._loss(server, state, saved, obligation)
            if loss is None:
                continue
            changes = known.proof(_CHANGED_BY[saved])
            relied_on = obligation.event.sequence
            proof = tuple(change for change in changes if change.sequence < relied_on)
            lacks_vote = saved is _Saved.VOTE and state.term == obligation.term
            if lacks_vote and known.cleared_at is not None:  # the disk is not to blame
                text = _cleared_vote_text(server, obligation, known.cleared_at)
                return ProtocolViolation(Rule.ONE_VOTE, text, proof, KEEP_VOTE)
            text = f"S{server.id} restarts {loss}"
            return ProtocolViolation(Rule.DURABILITY, text, (*proof, obligation.event), ADVICE)
        return known.deletions.check_restart(server, state) if self._knows_logs else None

    def _loss(
        self, server: ServerView, state: ServerState, saved: _Saved, obligation: _Obligation
    ) -> str | None:
        """Return how a new process's ``state`` fails an obligation, as text; None if it does not.

        An obligation is a term, vote or entry that others rely on, and that must therefore survive
        a restart; ``saved`` says which. ``server`` still has the state from before the restart.
        """
        term, number = obligation.term, obligation.number
        if state.term < term:
            return f"in term {state.term}, although it had reached term {term}"
        if state.term > term and not self._outlasts_term(server, saved, term):
            return None
        lacks_entry = self._knows_logs and last_index_of(state) < number
        match saved:
            case _Saved.TERM:
                pass
            case _Saved.VOTE:
                if state.voted_for is None:
                    return f"without its vote for S{number} in term {term}"
            case _Saved.ENTRY:
                if lacks_entry:
                    return f"without entry {number}, which it acknowledged"
                if self._knows_logs and _differs(server, state, number):
                    acknowledged = "the one that it acknowledged"
                    return f"with an earlier entry {number} in place of {acknowledged}"
            case _Saved.COMMIT:
                if lacks_entry:
                    how = "as leader, counting its own copy"
                    return f"without entry {number}, which it committed {how}"
            case _:
                assert_never(saved)
        return None

    def _outlasts_term(self, server: ServerView, saved: _Saved, term: int) -> bool:
        """Return whether an obligation from ``term`` still binds a server in a later term.

        A later term voids a vote. Its leader may replace an entry, unless that is committed.
        """
        if saved is not _Saved.ENTRY:
            return saved is _Saved.COMMIT
        return not self.inboxes.may_have_later_leader(server.id, term)

    # --- Elections ---------------------------------------------------------------------------

    def _voted_twice(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        """Check that a server has not voted for another candidate in the same term (§5.2)."""
        known = self._records[server.id]
        if not known.vote or known.vote.term != cast.term or known.vote.candidate == cast.candidate:
            return None
        if self._has_role(cast.candidate, core.Role.LEADER, cast.term):
            return None  # some programs store the winner in votedFor, which elects no other leader
        both = f"S{known.vote.candidate} and S{cast.candidate}"
        text = f"S{server.id} votes for {both} in term {cast.term}"
        return ProtocolViolation(Rule.ONE_VOTE, text, known.proof(core.VoteCast))

    def _voted_wrongly(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        """Check that the candidate's log is at least as up-to-date as the voter's (§5.4.1).

        The logs are known only from reports. So both servers must have a record of reporting in
        time (trusted), and the voter must have reported since its last message (current).
        """
        voter = self._records[server.id]
        asker = self._records[cast.candidate]
        is_trusted = voter.is_trusted() and asker.is_trusted()
        is_known = self._knows_logs and is_trusted and voter.is_current
        if not is_known or not self._has_role(cast.candidate, core.Role.CANDIDATE, cast.term):
            return None
        candidate = self._view.servers[cast.candidate]
        if candidate.log.recency >= server.log.recency:
            return None
        text = outdated_vote_text(
            server, candidate.id, candidate.log.last_term, candidate.log.last_index
        )
        proof = voter.proof(core.EntriesAppended)
        proof += asker.proof(core.EntriesAppended, core.RoleChanged)
        return ProtocolViolation(Rule.RESTRICTION, text, proof)

    def _elected(self, server: ServerView, term: int) -> ProtocolViolation | None:
        """Check that a majority may have voted for the new leader of ``term`` (§5.2)."""
        voters = {
            voter
            for voter, known in self._records.items()
            if known.vote and (known.vote.term, known.vote.candidate) == (term, server.id)
        }
        # A server in a later term may have voted in this one without reporting it.
        moved_on = {other.id for other in self._view.servers.values() if other.term > term}
        tally = self._short_of_majority(Rule.ELECTED, {server.id, *voters}, moved_on)
        if tally is None:
            return None
        if server.id not in voters:  # the tally includes a vote that it has not reported
            tally = f"at most {tally}"
        text = f"S{server.id} leads term {term} with the votes of {tally}"
        return ProtocolViolation(Rule.ELECTED, text, self._proof(voters, core.VoteCast))

    # --- Replication -------------------------------------------------------------------------

    def _delivered(self, server: ServerView) -> ProtocolViolation | None:
        """Count a delivered message, and check that commitIndex is within the log of its receiver.

        The receiver has sent all reports about earlier messages by now. The check applies only if
        it has a record of reporting in time (is trusted).
        """
        known = self._records[server.id]
        known.unreported += 1
        is_known = self._knows_logs and known.is_trusted()
        if server.commit_index <= server.log.last_index or not is_known:
            return None
        ends = f"its log ends at {server.log.last_index}"
        text = f"S{server.id} has commitIndex {server.commit_index}, but {ends}"
        proof = known.proof(core.EntriesAppended, core.EntriesTruncated, core.CommitAdvanced)
        return ProtocolViolation(Rule.ORDER, text, proof)

    def _commits(self, server: ServerView, index: int, event: ev.Event) -> ProtocolViolation | None:
        """Check a commitIndex that a server reports after the instant at which it became leader."""
        known = self._records[server.id]
        won = known.latest.get(core.RoleChanged)
        leads = self._has_role(server.id, core.Role.LEADER, server.term)
        if not (leads and won and won.virtual_time < event.virtual_time):
            return None  # a follower's commitIndex, which rule 5 of AppendEntries may even lower
        if index < server.commit_index:
            text = falling_commit_text(server, index)
            return ProtocolViolation(Rule.ORDER, text, known.proof(core.CommitAdvanced))
        entry = server.log.entry(index)
        if entry is None or not entry.term or index <= self.highest_commit:
            return None  # the entry's term is unknown, or another server has committed the entry
        self._last_commit = _Commit(index, entry, event)
        self._backed.append((self._last_commit, self._backers(server, index, entry)))
        return self._check_commit_rule(server, self._last_commit)

    def _backers(self, leader: ServerView, index: int, entry: Entry) -> set[ServerId]:
        """Return the followers that have acknowledged an entry, and the leader if it is needed."""
        followers = self._holders(index, entry) - {leader.id}
        backers = set() if self.is_majority(followers) else {leader.id}
        for follower in followers:
            reply = self._records[follower].obligations.get(_Saved.ENTRY)
            if reply and reply.term == leader.term and reply.number >= index:
                backers.add(follower)
        return backers

    def _check_commit_rule(self, leader: ServerView, commit: _Commit) -> ProtocolViolation | None:
        """Check that a majority may store the entry, and that it is of the leader's own term.

        Servers whose reports may be late (unsure) count as possible holders. If the majority needs
        the leader's own copy, record that this copy must survive a restart.
        """
        index = commit.log_index
        holders = self._holders(index, commit.entry)
        if not self.is_majority(holders) and self._cannot_be_replicated(commit, holders):
            return self._minority_commit(commit, holders)
        if self._short_of_majority(Rule.REPLICATED, holders):
            return self._minority_commit(commit, holders)
        if not self.is_majority(holders):
            self._doubtful[index] = commit, holders
            if len(self._doubtful) > KEPT_COMMITS:
                del self._doubtful[min(self._doubtful)]
        known = self._records[leader.id]
        possible_holders = holders | self.unsure(Rule.REPLICATED)
        # The leader's disk may lag if a majority of the others has the entry (thesis §10.2.1).
        if not self.is_majority(possible_holders - {leader.id}):
            known.obligations[_Saved.COMMIT] = _Obligation(leader.term, index, commit.event)
        if commit.entry.term == leader.term or not known.is_trusted():
            return None
        # An old entry is also safe on all servers (§5.4.2), or below a committed one of this term.
        if possible_holders == self._view.servers.keys() or self._may_commit_own_entry(leader):
            return None
        text = old_term_commit_text(leader, index, commit.entry.term)
        proof = known.proof(core.RoleChanged) + self._proof(holders, core.EntriesAppended)
        return ProtocolViolation(Rule.OWN_TERM, text, proof)

    def _cannot_be_replicated(self, commit: _Commit, holders: set[ServerId]) -> bool:
        """Return whether the entry was delivered to too few servers, whatever they report."""
        if self._view.settings.real_time:
            return False
        reached = set(holders)
        for server in self._view.servers.keys() - holders:
            if self.may_have_received(server, commit.log_index, commit.entry.term):
                reached.add(server)
        return not self.is_majority(reached)

    def may_have_received(self, server: ServerId, index: int, term: int) -> bool:
        """Return whether a message may have brought a server an entry that it has not reported."""
        is_known = self.inboxes.is_whole(server) or self._records[server].is_trusted()
        return not is_known or self.inboxes.may_have_brought(server, index, term)

    def _minority_commit(self, commit: _Commit, holders: set[ServerId]) -> ProtocolViolation:
        """Return the violation of a leader that commits an entry which only ``holders`` have."""
        act = f"S{commit.event.source} commits entry {commit.log_index}"
        tally = f"{len(holders)} of {len(self._view.servers)} servers"
        text = f"{act} when it is stored on only {tally}"
        appends = self._proof(holders, core.EntriesAppended)
        proof = tuple(append for append in appends if append.sequence < commit.event.sequence)
        others = self._view.servers.keys() - holders
        replies = self.inboxes.last_acknowledgements(commit.event, others)
        return ProtocolViolation(Rule.REPLICATED, text, (*proof, *replies))

    def _may_commit_own_entry(self, leader: ServerView) -> bool:
        """Return whether a majority may store the first entry of the leader's term."""
        for index, entry in enumerate(leader.log.entries, leader.log.first_index):
            if entry.term == leader.term:
                holders = self._holders(index, entry)
                return self.is_majority(holders | self.unsure(Rule.REPLICATED))
        return False

    def _deletes(self, server: ServerView, first: int, event: ev.Event) -> ProtocolViolation | None:
        """Check a deletion, unless the server may have entered a later term without a report."""
        violation = self._records[server.id].deletions.check_deletion(server, first, event)
        if violation and self.inboxes.may_have_later_term(server.id, server.term):
            return None
        return violation

    def _truncates(self, server: ServerView, first: int) -> ProtocolViolation | None:
        """Check that deleting the entries from ``first`` leaves the last commit on a majority."""
        if self._last_commit is None:
            return None
        index, entry, committed = self._last_commit
        if first > index or server.log.entry(index) != entry:
            return None
        holders = self._holders(index, entry) - {server.id}
        if self.is_majority(holders | self.unsure(Rule.REPLICATED)):
            return None
        text = (
            f"S{server.id} deletes the committed entry {index}, which leaves it on only "
            f"{len(holders)} of {len(self._view.servers)} servers"
        )
        leader = leader_of(server.term, self._view)
        if leader and leader is not server and leader.log.entry(index) == entry:
            text += f", although its leader S{leader.id} has the same entry"
            return ProtocolViolation(Rule.ACKNOWLEDGED, text, (committed,), ONLY_CONFLICTS)
        return ProtocolViolation(Rule.REPLICATED, text, (committed,))

    # --- Counting servers --------------------------------------------------------------------

    def _short_of_majority(
        self, rule: Rule, supporters: set[ServerId], unsure: Collection[ServerId] = ()
    ) -> str | None:
        """Return text like "2 of 5 servers" if no majority can be in support; else None.

        ``supporters`` have reported the vote or entry that ``rule`` counts. The servers in
        ``unsure``, and those whose reports may be late, may be in support too. This also learns
        which servers report in time.
        """
        if self._view.settings.real_time:
            return None  # the events of two servers may arrive out of order
        if self.is_majority(supporters):
            for server in supporters:
                self._records[server].in_time[rule] += 1
            return None
        suspects = self.unsure(rule).union(unsure) - supporters
        if not self.is_majority(supporters | suspects):
            return f"{len(supporters)} of {len(self._view.servers)} servers"
        # If the leader is right, a suspect reports late. One without trust now never gains it.
        for server in suspects:
            known = self._records[server]
            if not known.is_trusted(rule):
                known.is_unreliable = True
        return None

    def unsure(self, rule: Rule) -> set[ServerId]:
        """Return the servers that may have a vote or an entry that they have not reported.

        They have no record of reporting in time, or their last report is not about their last
        message alone.
        """
        servers = self._view.servers.keys()
        trusted = (server for server in servers if self._records[server].is_trusted(rule))
        sure = {server for server in trusted if self._records[server].is_current}
        return servers - sure

    def _holders(self, index: int, entry: Entry) -> set[ServerId]:
        """Return the servers that have reported this entry, or a snapshot that covers its index."""
        servers = self._view.servers.values()
        compacted = {server.id for server in servers if index < server.log.first_index}
        return compacted | {server.id for server in servers if server.log.entry(index) == entry}

    def is_majority(self, servers: Collection[ServerId]) -> bool:
        return is_majority(len(servers), len(self._view.servers))

    def _has_role(self, server_id: ServerId, role: core.Role, term: int) -> bool:
        """Return whether a server has this role in this term by its own report, not by a guess."""
        if (server := self._view.servers.get(server_id)) is None or server.is_guessed:
            return False
        return (server.role, server.term) == (role, term)

    def _proof(self, servers: Collection[ServerId], kind: type) -> tuple[ev.Event, ...]:
        """Return the latest event of one type from each of the servers that has reported one."""
        return tuple(event for server in servers for event in self._records[server].proof(kind))


def _cleared_vote_text(server: ServerView, vote: _Obligation, cleared_at: float) -> str:
    return (
        f"S{server.id} forgot its vote for S{vote.number} within term {vote.term}, "
        f"at {clock_text(cleared_at)}, and restarts without it"
    )


def _differs(server: ServerView, state: ServerState, index: int) -> bool:
    """Return whether the old and the new log have entries of different terms at ``index``."""
    old = server.log.entry(index)
    if old is None or not state.first_index <= index <= last_index_of(state):
        return False
    return old.term != state.entries[index - state.first_index].term
