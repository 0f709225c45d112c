"""Checks the rules of Figure 2 that follow from the states that Maelstrom programs report.

A program may omit fields and report rarely or late, so a rule applies only where the reports
prove its violation. A rule that compares servers needs lockstep, and counts against a server only
if its last report is current and its earlier ones were in time. No rule uses a guessed role,
and none uses any log once a program has declared its own a guess.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field

from raft.core import events as core
from raft.core.messages import Entry, ServerId
from raft.wire.frames import PeerMessage, ServerState
from raftviz.model import events as ev
from raftviz.model.checkers.properties import ClientProperty, Property, SafetyProperty
from raftviz.model.checkers.properties import ProtocolProperty as Rule
from raftviz.model.checkers.protocol import ProtocolViolation
from raftviz.model.checkers.safety import Violation
from raftviz.model.faults import DiskDamaged
from raftviz.model.maelstrom import change_text, changed_index, type_name
from raftviz.model.server_view import ServerView
from raftviz.model.text.events import clock_text
from raftviz.model.view import ClusterView

IN_TIME = {Rule.ELECTED: 1, Rule.REPLICATED: 3}
"""How many elections and commits a server's reports must precede before the checker trusts them."""
ADVICE = "a program must save its term, vote and log in the `data` directory before it replies"
NOTHING_SAVED = f"{ADVICE}, and programs written for Maelstrom keep nothing on disk"
KEEP_ENTRY = "an entry must stay as its leader created it"
KEEP_VOTE = "votedFor may be reset only when the term rises, or a server may vote twice in a term"
DISCARD_LOG = "InstallSnapshot must discard the whole log unless that has the snapshot's last entry"
_PRE_VOTES = "RequestPreVote", "RequestPreVoteReply"
"""The messages that may state a term which their sender has not entered."""
_CAUSES = {"term": core.TermChanged, "vote": core.VoteCast}
"""The event in which a server took on a promise. For the others, it is EntriesAppended."""


@dataclass(slots=True)
class _Reporter:
    """The checker's record of one server."""

    latest: dict[type, ev.Event] = field(default_factory=dict)
    """The latest reported event of each type."""
    vote: core.VoteCast | None = None
    cleared_at: float | None = None
    """When the running program reset that vote, if it did so within the vote's term."""
    promises: dict[str, tuple[int, int, ev.Event]] = field(default_factory=dict)
    """The term, vote, entry and commit that rest on the server's disk: (term, number, event)."""
    starts: int = 0
    started_at: float = 0.0
    is_starting: bool = False
    """Whether the process has not sent a message yet."""
    reported_at: float = -1.0
    covered: int = 0
    """The number of messages that arrived between the last two instants with a report."""
    unreported: int = 0
    """The number of messages that have arrived since."""
    in_time: Counter[Rule] = field(default_factory=Counter)
    is_unreliable: bool = False
    """Whether the server has reported late, broken a rule or lost its disk."""

    def is_trusted(self, rule: Rule = Rule.REPLICATED) -> bool:
        return not self.is_unreliable and self.in_time[rule] >= IN_TIME[rule]

    @property
    def is_current(self) -> bool:
        return not self.unreported and self.covered <= 1

    def proof(self, *kinds: type) -> tuple[ev.Event, ...]:
        return tuple(self.latest[kind] for kind in kinds if kind in self.latest)


class ReportChecker:
    """Checks the protocol properties in a lab of Maelstrom programs."""

    def __init__(self) -> None:
        self._records: defaultdict[ServerId, _Reporter] = defaultdict(_Reporter)
        self._view = ClusterView()
        self._committed = 0
        """The highest commitIndex that any process has reported."""
        self._last_commit: tuple[int, Entry, ev.Event] | None = None
        """The index and entry that a leader committed last, and the event in which it did."""
        self._knows_logs = True
        self._advice: dict[str, str] = {}

    def apply(self, event: ev.Event, view: ClusterView) -> ProtocolViolation | None:
        """Check the next event; ``view`` is the cluster just before it."""
        self._view = view
        match event.what:
            case ev.MessageSent(message=message) if message.src in view.servers:
                self._sent(event, message)
            case ev.MessageDelivered(number) if flight := view.flights.get(number):
                return self._delivered(to) if (to := view.servers.get(flight.dst)) else None
            case ev.ServerSpawned(server_id):
                known = self._records[server_id]
                known.starts += 1
                known.is_starting, known.started_at = True, event.virtual_time
            case DiskDamaged(server_id):
                self._records[server_id] = _Reporter(is_unreliable=True)
            case ev.LogGuessed():
                self._knows_logs = False
            case ev.AdviceOffered(name, text):
                self._advice[name] = text
            case ev.Printed() | ev.RoleGuessed() | ev.VariablesChanged() | ev.ViolationReported():
                pass
            case _ if event.source in view.servers:
                return self._reported(view.servers[event.source], event)
        return None

    def confirms(self, violation: Violation) -> bool:
        """Return whether the programs report the fields on which a violation of Figure 3 rests."""
        if not self._knows_logs and violation.property is not SafetyProperty.ELECTION_SAFETY:
            return False
        known = [self._records[server].latest for server in violation.servers]
        has_terms = all(core.TermChanged in latest for latest in known)
        if violation.property is SafetyProperty.LEADER_COMPLETENESS:
            is_one_program = len(self._view.settings.programs) <= 1
            return has_terms and (is_one_program or core.EntriesAppended in known[0])
        return has_terms or violation.property is not SafetyProperty.ELECTION_SAFETY

    def ending(self, property_: Property, usual: str = "") -> str:
        """Return the end of a verdict: the program's advice, or else the ``usual`` one, if any."""
        advice = self._advice.get(property_.value) or usual
        return advice and f": {advice}"

    def explain_loss(self) -> str:
        """Return the likely reason for wrong answers if a program without reports was restarted."""
        for server, known in self._records.items():
            if known.starts > 1 and known.latest.keys() <= {ServerState}:
                advice = self.ending(ClientProperty.LINEARIZABILITY, NOTHING_SAVED)
                return f"; this is expected if the restart of S{server} lost data{advice}"
        return self.ending(ClientProperty.LINEARIZABILITY)

    def list_votes(self) -> str:
        """Return text like "; the latest votes: S1 S2 for S1 in term 3", if any was reported."""
        voters: dict[str, list[str]] = defaultdict(list)
        for server, known in sorted(self._records.items()):
            if known.vote:
                voters[f"for S{known.vote.candidate} in term {known.vote.term}"] += [f"S{server}"]
        votes = ", ".join(f"{' '.join(names)} {vote}" for vote, names in voters.items())
        return votes and f"; the latest votes: {votes}"

    def _reported(self, server: ServerView, event: ev.Event) -> ProtocolViolation | None:
        known, what = self._records[server.id], event.what
        if known.reported_at != event.virtual_time:
            known.reported_at = event.virtual_time
            known.covered, known.unreported = known.unreported, 0
        violation = None
        match what:
            case ServerState():
                violation = self._whole_state(server, what, event.virtual_time)
                if what.term and core.TermChanged not in known.latest:
                    known.latest[core.TermChanged] = event
            case core.TermChanged(term) if term < server.term and not server.is_guessed:
                text = f"S{server.id} goes back from term {server.term} to {term}"
                violation = ProtocolViolation(Rule.TERMS, text, known.proof(core.TermChanged))
            case core.VoteCast(term) if term:
                violation = self._voted_twice(server, what) or self._voted_wrongly(server, what)
                known.vote, known.cleared_at = what, None
            case core.RoleChanged(core.Role.LEADER, term) if term:
                violation = self._elected(server, term)
            case core.EntriesAppended() if self._knows_logs:
                violation = self._keeps_conflict(server, what)
            case core.EntriesTruncated(index) if self._knows_logs:
                violation = self._truncates(server, index)
                known.promises.pop("entry", None)
            case core.CommitAdvanced(index) if self._knows_logs:
                violation = self._commits(server, index, event)
                self._committed = max(self._committed, index)
        known.latest[type(what)] = event
        known.is_unreliable |= violation is not None
        return violation

    def _whole_state(
        self, server: ServerView, state: ServerState, now: float
    ) -> ProtocolViolation | None:
        """Check a first report, or one that has reset a vote or changed an entry."""
        known, first = self._records[server.id], state.first_index
        index = changed_index(server.log, server.first_index, state.entries, first)
        if index and self._knows_logs:
            old, new = server.log[index - server.first_index], state.entries[index - first]
            text = f"S{server.id} changes its entry {index} (t{old.term}) {change_text(old, new)}"
            return ProtocolViolation(SafetyProperty.LOG_MATCHING, text, advice=KEEP_ENTRY)
        is_first = known.is_starting and (self._view.settings.real_time or now == known.started_at)
        if server.voted_for and not (state.voted_for or is_first) and state.term == server.term:
            known.cleared_at = now  # no violation yet: it may refuse further votes by other means
            if (server.role, state.role) == (core.Role.CANDIDATE, core.Role.FOLLOWER):
                known.vote = None  # it has given up, so its own vote elects no leader
                known.promises.pop("vote", None)
            return None
        return self._restarted(server, state) if known.is_starting else None

    # --- Stable Storage ----------------------------------------------------------------------

    def _sent(self, event: ev.Event, message: PeerMessage) -> None:
        """Record what the sender must have saved: a state binds it only once others know of it."""
        server, known = self._view.servers[message.src], self._records[message.src]
        known.is_starting = False
        term, promises, vote = server.term, known.promises, known.vote
        if message.term > term and not server.is_guessed and type_name(message) not in _PRE_VOTES:
            known.is_unreliable = True  # it reports a change after the messages that it causes
        if server.is_guessed or not 0 < term == message.term:
            return
        promises["term"] = term, term, event
        if vote and vote.term == term and vote.candidate in (server.id, message.dst):
            promises["vote"] = term, vote.candidate, event
        if self._has_role(message.dst, core.Role.LEADER, term):
            appended = known.latest.get(core.EntriesAppended)
            if appended and appended.virtual_time == event.virtual_time:
                promises["entry"] = term, server.last_index, event
            elif promises.get("entry", (0, 0))[:2] < (term, server.commit_index):
                promises["entry"] = term, min(server.commit_index, server.last_index), event

    def _restarted(self, server: ServerView, state: ServerState) -> ProtocolViolation | None:
        known = self._records[server.id]
        if known.vote and (known.vote.term, known.vote.candidate) != (state.term, state.voted_for):
            known.vote = None
        last = state.first_index - 1 + len(state.entries)
        for name, (term, number, sent) in known.promises.items():
            if state.term < term:
                loss = f"in term {state.term}, although it had reached term {term}"
            elif state.term == term and name == "vote" and state.voted_for is None:
                loss = f"without its vote for S{number} in term {term}"
                if known.cleared_at is not None:
                    when = f"within term {term}, at {clock_text(known.cleared_at)}"
                    text = f"S{server.id} forgot its vote for S{number} {when}, and restarts"
                    cast = known.proof(core.VoteCast)
                    return ProtocolViolation(Rule.ONE_VOTE, f"{text} without it", cast, KEEP_VOTE)
            elif not self._knows_logs:
                continue
            elif state.term == term and name == "entry" and last < number:
                loss = f"without entry {number}, which it acknowledged"
            elif state.term == term and name == "entry" and _differs(server, state, number):
                loss = f"with an earlier entry {number} in place of the one that it acknowledged"
            elif state.term == term and name == "commit" and last < number:
                loss = (
                    f"without entry {number}, which it committed as leader, counting its own copy"
                )
            else:
                continue
            proof = *known.proof(_CAUSES.get(name, core.EntriesAppended)), sent
            why = ADVICE if state.term or state.entries else NOTHING_SAVED
            return ProtocolViolation(Rule.DURABILITY, f"S{server.id} restarts {loss}", proof, why)
        return None

    # --- Elections ---------------------------------------------------------------------------

    def _voted_twice(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        known = self._records[server.id]
        if not known.vote or known.vote.term != cast.term or known.vote.candidate == cast.candidate:
            return None
        if self._has_role(cast.candidate, core.Role.LEADER, cast.term):
            return None  # some programs store the winner in votedFor, which elects no other leader
        both = f"S{known.vote.candidate} and S{cast.candidate}"
        text = f"S{server.id} votes for {both} in term {cast.term}"
        return ProtocolViolation(Rule.ONE_VOTE, text, known.proof(core.VoteCast))

    def _voted_wrongly(self, server: ServerView, cast: core.VoteCast) -> ProtocolViolation | None:
        voter, asker = self._records[server.id], self._records[cast.candidate]
        is_trusted = voter.is_trusted() and asker.is_trusted()
        is_known = self._knows_logs and is_trusted and voter.is_current
        if not is_known or not self._has_role(cast.candidate, core.Role.CANDIDATE, cast.term):
            return None
        other = self._view.servers[cast.candidate]
        if (other.last_term, other.last_index) >= (server.last_term, server.last_index):
            return None
        text = (
            f"S{server.id} votes for S{other.id}, whose log ends at {other.last_index} of term "
            f"{other.last_term}, its own at {server.last_index} of term {server.last_term}"
        )
        proof = voter.proof(core.EntriesAppended) + asker.proof(core.EntriesAppended)
        return ProtocolViolation(Rule.RESTRICTION, text, proof + asker.proof(core.RoleChanged))

    def _elected(self, server: ServerView, term: int) -> ProtocolViolation | None:
        votes = {one: known.vote for one, known in self._records.items()}
        voters = {
            one for one, v in votes.items() if v and (v.term, v.candidate) == (term, server.id)
        }
        moved_on = {one.id for one in self._view.servers.values() if one.term > term}
        if not (tally := self._tally(Rule.ELECTED, {server.id, *voters}, moved_on)):
            return None
        text = f"S{server.id} leads term {term} with the votes of {tally}"
        return ProtocolViolation(Rule.ELECTED, text, self._proof(voters, core.VoteCast))

    # --- Replication -------------------------------------------------------------------------

    def _delivered(self, server: ServerView) -> ProtocolViolation | None:
        """Check the server's indexes between two turns, when it has sent all its reports."""
        known = self._records[server.id]
        known.unreported += 1
        is_known = self._knows_logs and known.is_trusted()
        if server.commit_index <= server.last_index or not is_known:
            return None
        ends = f"its log ends at {server.last_index}"
        text = f"S{server.id} has commitIndex {server.commit_index}, but {ends}"
        proof = known.proof(core.EntriesAppended, core.EntriesTruncated, core.CommitAdvanced)
        return ProtocolViolation(Rule.ORDER, text, proof)

    def _keeps_conflict(
        self, server: ServerView, added: core.EntriesAppended
    ) -> ProtocolViolation | None:
        """Check that no entry of an earlier term follows a snapshot (Figure 13, step 7)."""
        first, term = added.first_index, added.entries[0].term if added.entries else 0
        index, last_term = server.snapshot or (0, 0)
        if first != index + 1 or not 0 < term < last_term:
            return None
        kept = f"entry {first} of term {term}"
        text = f"S{server.id} keeps {kept} after a snapshot that ends in term {last_term}"
        proof = self._records[server.id].proof(core.SnapshotInstalled)
        return ProtocolViolation(SafetyProperty.LOG_MATCHING, text, proof, DISCARD_LOG)

    def _commits(self, server: ServerView, index: int, event: ev.Event) -> ProtocolViolation | None:
        me, term, known = f"S{server.id}", server.term, self._records[server.id]
        entry, won = server.entry(index), known.latest.get(core.RoleChanged)
        leads = self._has_role(server.id, core.Role.LEADER, term)
        if not (leads and won and won.virtual_time < event.virtual_time):
            return None  # a follower's commitIndex, which rule 5 of AppendEntries may even lower
        if index < server.commit_index:
            text = f"the commitIndex of {me} falls from {server.commit_index} to {index}"
            return ProtocolViolation(Rule.ORDER, text, known.proof(core.CommitAdvanced))
        if not (entry and entry.term) or index <= self._committed:
            return None
        holders, self._last_commit = self._holders(index, entry), (index, entry, event)
        if tally := self._tally(Rule.REPLICATED, holders):
            text = f"{me} commits entry {index} when it is stored on only {tally}"
            return ProtocolViolation(
                Rule.REPLICATED, text, self._proof(holders, core.EntriesAppended)
            )
        unsure = self._unsure(Rule.REPLICATED)
        if not self._is_majority((holders | unsure) - {server.id}):
            known.promises["commit"] = term, index, event  # else its disk may lag (thesis §10.2.1)
        if entry.term == term or not known.is_trusted():
            return None
        # An old entry is also safe on all servers (§5.4.2), or below a committed one of this term.
        entries = enumerate(server.log, server.first_index)
        own = next((at for at, one in entries if one.term == term), 0)
        is_everywhere = holders | unsure == self._view.servers.keys()
        if is_everywhere or (
            own and self._is_majority(self._holders(own, server.entry(own)) | unsure)
        ):
            return None
        text = f"{me} leads term {term} and commits entry {index} of term {entry.term}"
        proof = won, *self._proof(holders, core.EntriesAppended)
        return ProtocolViolation(Rule.OWN_TERM, f"{text} by counting replicas", proof)

    def _truncates(self, server: ServerView, first: int) -> ProtocolViolation | None:
        """Check that a committed entry stays on a majority."""
        if self._last_commit is None:
            return None
        index, entry, committed = self._last_commit
        if first > index or server.entry(index) != entry:
            return None
        holders = self._holders(index, entry) - {server.id}
        if self._is_majority(holders | self._unsure(Rule.REPLICATED)):
            return None
        text = (
            f"S{server.id} deletes the committed entry {index}, which leaves it on only "
            f"{len(holders)} of {len(self._view.servers)} servers"
        )
        return ProtocolViolation(Rule.REPLICATED, text, (committed,))

    # --- Counting servers --------------------------------------------------------------------

    def _tally(
        self, rule: Rule, supporters: set[ServerId], unsure: Collection[ServerId] = ()
    ) -> str:
        """Return text like "2 of 5 servers" if no majority can be in support; else nothing.

        This also learns which servers report in time, and which may report late.
        """
        if self._view.settings.real_time:
            return ""  # the events of two servers may arrive out of order
        if self._is_majority(supporters):
            for server in supporters:
                self._records[server].in_time[rule] += 1
            return ""
        suspects = self._unsure(rule).union(unsure) - supporters
        if not self._is_majority(supporters | suspects):
            return f"{len(supporters)} of {len(self._view.servers)} servers"
        for server in suspects:
            self._records[server].is_unreliable |= not self._records[server].is_trusted(rule)
        return ""

    def _unsure(self, rule: Rule) -> set[ServerId]:
        """Return the servers that may have a vote or an entry that they have not reported."""
        records = ((server, self._records[server]) for server in self._view.servers)
        return {one for one, known in records if not (known.is_trusted(rule) and known.is_current)}

    def _holders(self, index: int, entry: Entry | None) -> set[ServerId]:
        servers = self._view.servers.values()
        return {one.id for one in servers if index < one.first_index or one.entry(index) == entry}

    def _is_majority(self, servers: Collection[ServerId]) -> bool:
        return 2 * len(servers) > len(self._view.servers)

    def _has_role(self, server_id: ServerId, role: core.Role, term: int) -> bool:
        if (server := self._view.servers.get(server_id)) is None or server.is_guessed:
            return False
        return (server.role, server.term) == (role, term)

    def _proof(self, servers: Collection[ServerId], kind: type) -> tuple[ev.Event, ...]:
        return tuple(event for server in servers for event in self._records[server].proof(kind))


def _differs(server: ServerView, state: ServerState, index: int) -> bool:
    """Return whether the old and the new log have entries of different terms at ``index``."""
    old, new = index - server.first_index, index - state.first_index
    has_both = 0 <= old < len(server.log) and 0 <= new < len(state.entries)
    return has_both and server.log[old].term != state.entries[new].term
