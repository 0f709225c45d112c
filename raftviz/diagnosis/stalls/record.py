"""Records when a cluster last made progress, and what has happened to its messages and disks."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable
from typing import Any, NamedTuple

from raft.core import events as core
from raft.core.events import Role, RoleReason
from raft.core.messages import Granted, ServerId, Term
from raft.wire.frames import Consistency, DiskBusy, ServerState
from raftviz.diagnosis.progress import FAULT_EVENTS, PROCESS_EVENTS, followed_leader, is_answer
from raftviz.model import events as ev
from raftviz.model import faults
from raftviz.model.stranded import is_stranded
from raftviz.model.view import ClusterView

MESSAGES_KEPT = 1000
ELECTIONS_KEPT = 50
LASTING_TIMEOUTS = 4
"""The election timeouts after which a leader has lasted, which ends a series of changes."""
_REQUESTED = RoleReason.ASKED, RoleReason.TRANSFER, RoleReason.REMOVED


class TimeoutRange(NamedTuple):
    """The bounds of the election timeout, in seconds."""

    shortest: float
    longest: float


class Candidacy(NamedTuple):
    """The start of an election, or of a round of pre-votes."""

    time: float
    server: ServerId
    term: Term


class Reign(NamedTuple):
    """The time for which a leader had a majority."""

    server: ServerId
    term: Term
    start: float
    end: float = math.inf


class LivenessRecord:
    """What a diagnosis needs beyond the view. Frequent events are only stored, not examined."""

    def __init__(self, now: float = 0.0) -> None:
        self.revision = 0
        """Increases whenever a fault or the leader changes."""
        self.started_at = now
        self.faults_changed_at = now
        self.reign: Reign | None = None
        self.leaderless_since = now
        self.last_led_term: Term | None = None
        """The term from which those without a leader count; None until a server reports one."""
        self.deposed: deque[Reign] = deque(maxlen=ELECTIONS_KEPT)
        """The latest series of leaders that lost their majority while they were running."""
        self.candidacies: deque[Candidacy] = deque(maxlen=ELECTIONS_KEPT)
        self.uncommitted_since: dict[ServerId, float] = {}
        """When each leader began to wait for its next commit."""
        self.pending: dict[int, ServerId] = {}
        """The operations that wait for the leader, each with the server that it names, or 0.

        A client that waits for another server, such as a deposed leader, does not stall a cluster.
        """
        self.unanswered_since: float | None = None
        self.answered_at = -math.inf
        self.given_up_at = -math.inf
        """When an operation last ended without an answer."""
        self.traffic: deque[ev.Event] = deque(maxlen=MESSAGES_KEPT)
        """The latest events in which a message was sent, dropped or held."""
        self.write_seconds: dict[ServerId, float] = {}
        """How long the last write of each slow disk took."""
        self.damaged: set[ServerId] = set()
        """The servers whose files were damaged, and that have not voted or committed since."""
        self._program_timeout = 0.0
        self._commanded_at = -math.inf
        self._requested_term = Term(0)
        """The term of the latest election that the user asked for."""
        self._roles_changed_at: float | None = None

    def apply(self, event: ev.Event, view: ClusterView) -> None:
        """Record an event that ``view`` has not applied yet."""
        if self._roles_changed_at is not None:
            self.settle(view)
        handler = _HANDLERS.get(type(event.what))
        if handler is not None:
            handler(self, event, event.what, view)

    def timeouts(self, view: ClusterView) -> TimeoutRange:
        """Return the lab's election timeouts, or an estimate if a program has longer ones."""
        settings = view.settings
        longest = self._program_timeout
        if settings.programs:
            timers = (server.timer.interval * server.host.clock for server in view.servers.values())
            longest = max(longest, max(timers, default=0.0))
        if longest <= settings.election_timeout_max:
            return TimeoutRange(settings.election_timeout_min, settings.election_timeout_max)
        return TimeoutRange(longest / 2, 2 * longest)

    def settle(self, view: ClusterView) -> None:
        """Note a change of leader, once ``view`` has applied the event that may have caused it."""
        now, self._roles_changed_at = self._roles_changed_at, None
        if now is None:
            return
        leader = followed_leader(view)
        if self.reign is not None:
            if leader and (leader.id, leader.term) == (self.reign.server, self.reign.term):
                return
            self._end_reign(self.reign._replace(end=now), view)
        if leader is not None:
            self.reign = Reign(leader.id, leader.term, now)
            self.revision += 1
            self._forget_requests_to_others(leader.id, view)

    def _forget_requests_to_others(self, leader: ServerId, view: ClusterView) -> None:
        """Stop counting the requests that will not reach a new leader."""
        if view.load or not self.pending:
            return
        for operation in view.operations:
            if operation.id not in self.pending or operation.asked == leader:
                continue
            if operation.server or is_stranded(operation, view):
                del self.pending[operation.id]
        if not self.pending:
            self.unanswered_since = None

    def _end_reign(self, reign: Reign, view: ClusterView) -> None:
        self.reign = None
        self.revision += 1
        self.leaderless_since = reign.end
        self.last_led_term = reign.term
        server = view.servers.get(reign.server)
        if server is None or not server.process.is_running or reign.term < self._requested_term:
            self.deposed.clear()
            return
        if reign.end - reign.start > LASTING_TIMEOUTS * self.timeouts(view).longest:
            self.deposed.clear()
        if self.deposed and self.deposed[-1].term == reign.term:
            self.deposed.pop()  # its followers had returned to it
        self.deposed.append(reign)

    def _term_changed(self, event: ev.Event, what: object, view: ClusterView) -> None:
        server = view.servers.get(event.source)
        if server and server.role is not Role.LEADER:  # a leader reports its new role next
            self._roles_changed_at = event.virtual_time

    def _state_reported(self, event: ev.Event, what: ServerState, view: ClusterView) -> None:
        self._roles_changed_at = event.virtual_time
        if event.virtual_time == self.started_at:
            self.last_led_term = max(what.term, self.last_led_term or Term(0))

    def _role_changed(
        self, event: ev.Event, what: core.RoleChanged | ev.RoleGuessed, view: ClusterView
    ) -> None:
        now = self._roles_changed_at = event.virtual_time
        if what.role not in (Role.CANDIDATE, Role.PRE_CANDIDATE):
            return
        is_requested = isinstance(what, core.RoleChanged) and what.reason in _REQUESTED
        if is_requested or now == self._commanded_at:
            is_pre_vote = what.role is Role.PRE_CANDIDATE
            self._requested_term = Term(what.term + 1) if is_pre_vote else what.term
        elif view.settings.programs and not self.candidacies and what.term <= 1:
            self._program_timeout = now - self.faults_changed_at
        self.damaged.discard(event.source)
        self.candidacies.append(Candidacy(now, event.source, what.term))

    def _command_begun(self, event: ev.Event, what: object, view: ClusterView) -> None:
        self._commanded_at = event.virtual_time

    def _fault_changed(self, event: ev.Event, what: object, view: ClusterView) -> None:
        self.revision += 1
        self.faults_changed_at = event.virtual_time

    def _process_changed(self, event: ev.Event, what: object, view: ClusterView) -> None:
        self._fault_changed(event, what, view)
        self._roles_changed_at = event.virtual_time

    def _disk_changed(self, event: ev.Event, what: faults.DiskChanged, view: ClusterView) -> None:
        self._fault_changed(event, what, view)
        self.write_seconds.pop(what.server, None)

    def _disk_damaged(self, event: ev.Event, what: faults.DiskDamaged, view: ClusterView) -> None:
        self._fault_changed(event, what, view)
        self.damaged.add(what.server)

    def _disk_busy(self, event: ev.Event, what: DiskBusy, view: ClusterView) -> None:
        if what.until > event.virtual_time:
            self.write_seconds[event.source] = what.until - event.virtual_time

    def _vote_cast(self, event: ev.Event, what: core.VoteCast, view: ClusterView) -> None:
        if isinstance(what.outcome, Granted):
            self.damaged.discard(event.source)

    def _message_moved(self, event: ev.Event, what: object, view: ClusterView) -> None:
        self.traffic.append(event)

    def _appended(self, event: ev.Event, what: object, view: ClusterView) -> None:
        if self.reign is not None and event.source == self.reign.server:
            leader = view.servers[event.source]
            if leader.commit_index >= leader.log.last_index or leader.log.last_term != leader.term:
                self.uncommitted_since[leader.id] = event.virtual_time

    def _committed(self, event: ev.Event, what: object, view: ClusterView) -> None:
        self.uncommitted_since[event.source] = event.virtual_time
        self.damaged.discard(event.source)

    def _invoked(self, event: ev.Event, what: ev.OperationInvoked, view: ClusterView) -> None:
        if what.consistency is Consistency.STALE:
            return  # its answer proves no progress
        if self.reign is not None and what.server not in (0, self.reign.server):
            return
        if self.unanswered_since is None or not (self.pending or view.load):
            self.unanswered_since = max(event.virtual_time, self.started_at)
        self.pending[what.operation_id] = what.server

    def _returned(self, event: ev.Event, what: ev.OperationReturned, view: ClusterView) -> None:
        named = self.pending.pop(what.operation_id, None)
        if named is None:
            return
        if is_answer(what):
            self.answered_at = max(event.virtual_time, self.started_at)
            self.unanswered_since = self.answered_at if self.pending else None
            return
        self.given_up_at = event.virtual_time
        if named and not self.pending:
            self.unanswered_since = None  # another server might have answered


_TRAFFIC_EVENTS = ev.MessageSent, ev.RequestSent, ev.MessageDropped, ev.MessageHeld
_HANDLERS: dict[type, Callable[[LivenessRecord, ev.Event, Any, ClusterView], None]] = {
    **dict.fromkeys(FAULT_EVENTS, LivenessRecord._fault_changed),  # unless overridden below
    **dict.fromkeys(PROCESS_EVENTS, LivenessRecord._process_changed),
    **dict.fromkeys(_TRAFFIC_EVENTS, LivenessRecord._message_moved),
    core.ConfigurationChanged: LivenessRecord._process_changed,
    core.TermChanged: LivenessRecord._term_changed,
    ServerState: LivenessRecord._state_reported,
    core.RoleChanged: LivenessRecord._role_changed,
    ev.RoleGuessed: LivenessRecord._role_changed,
    ev.CommandBegun: LivenessRecord._command_begun,
    faults.DiskChanged: LivenessRecord._disk_changed,
    faults.DiskDamaged: LivenessRecord._disk_damaged,
    DiskBusy: LivenessRecord._disk_busy,
    core.VoteCast: LivenessRecord._vote_cast,
    core.EntriesAppended: LivenessRecord._appended,
    core.CommitAdvanced: LivenessRecord._committed,
    ev.OperationInvoked: LivenessRecord._invoked,
    ev.OperationReturned: LivenessRecord._returned,
}
