"""One simulated server: the core, its store, its state machine and its clock, with their faults.

It performs the same steps as ``raft.server.server``, in the same order, but time and all other
inputs come from the simulation.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache, partial
from typing import Final, Protocol

from raft.core.core import Core
from raft.core.events import Role
from raft.core.log import Snapshot
from raft.core.membership import Configuration, Move
from raft.core.messages import (
    AppendEntries,
    AppendEntriesReply,
    EntryKind,
    Index,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    Mismatch,
    RequestPreVote,
    RequestVote,
    ServerId,
    Term,
)
from raft.core.ready import Declined, Ready
from raft.core.rules import Rules
from raft.machine.base import StateMachine
from raft.machine.sessions import Perform, Sessions, decode_request, is_session_request
from raft.machine.steps import restore_now, snapshot_of
from raft.storage.base import StorageDamaged, StorageError
from raft.testing.invariants.facts import Violation
from raft.testing.mutants.sessions import SESSION_MUTANTS
from raft.testing.sim.checks.facts import Harm
from raft.testing.sim.checks.invariants import Invariants
from raft.testing.sim.cluster.clock import LocalClock
from raft.testing.sim.cluster.disks import ServerDisk
from raft.testing.sim.cluster.machine import Registers
from raft.testing.sim.cluster.operations import Operation
from raft.testing.sim.randomness import RandomStreams
from raft.testing.sim.scenario import Scenario

COMPLETE_TOGETHER = 0.2
"""The probability that a server's two oldest pending disk writes complete at the same time.

The core is then notified of them in reverse order.
"""

_COMMAND: Final = EntryKind.COMMAND  # slow to look up (Python 3.11)

Watch = Callable[[float, ServerId, object], None]
"""A callback that traces a simulated run.

Its arguments are the simulated time in seconds, the ID of the server concerned (0 if there is
none), and the event.
"""


class NodeWorld(Protocol):
    """The interface through which a simulated server uses the simulation (``World``)."""

    now: float
    scenario: Scenario
    streams: RandomStreams
    invariants: Invariants
    rules: Rules
    watch: Watch | None
    read_ids: Iterator[int]
    """The source of unique IDs for read requests."""

    def after(self, delay: float, action: Callable[[], object]) -> None:
        """Call ``action`` after ``delay`` simulated seconds."""

    def send(self, node: Node, message: Message) -> None:
        """Send a message from ``node``."""

    def wake_at(self, node: Node, when: float) -> None:
        """Call ``node.wake`` at time ``when``."""

    def saved_at(self, node: Node, when: float) -> None:
        """Call ``node.save_done`` at time ``when``."""

    def reply(
        self, node: Node, operation: Operation, accepted: bool, result: bytes, index: Index
    ) -> None:
        """Answer a client."""

    def lease_used(self, node: Node, index: Index) -> None:
        """Check that ``node`` may safely serve a lease read at ``index``."""

    def connect(self, node: Node) -> None:
        """Open the connections between a starting server and the running ones."""

    def failed(self, node: Node) -> None:
        """Stop a server whose disk failed."""


class Node:
    """A simulated server, across all its restarts. ``core`` is None while it is down."""

    def __init__(
        self, world: NodeWorld, server: ServerId, members: tuple[ServerId, ...], disk: ServerDisk
    ) -> None:
        self.server = server
        self.disk = disk
        self.clock = LocalClock()
        self.core: Core | None = None
        self.incarnation = 0
        """A counter that increases each time the server starts or stops.

        Callbacks that were scheduled under an earlier value are ignored.
        """
        self._queues_inputs = False
        """Whether inputs are queued, because the server is suspended or its CPU is busy."""
        self.suspended = False
        """Whether the process is suspended by ``pause``, as by SIGSTOP."""
        self.turn_time = 0.0
        """The seconds for which the server is busy after handling input, to simulate a slow CPU."""
        self.connected: dict[ServerId, int] = {}
        """The peers that have connected since this server started.

        Each maps to its count of starts and stops (``incarnation``) at the time of the connection.
        """
        self.address = ""
        """The server's listening address; empty until a fault moves the server to a new one."""
        self.announced: dict[ServerId, str] = {}
        """The address that each peer announced when it last connected."""
        self.gone = False
        """Whether the server is down for good: it was removed, or its disk is beyond recovery."""
        self.registers = Registers()
        self.machine: StateMachine = self.registers
        self.inbox: list[Message | Operation] = []
        self.pending: deque[Ready] = deque()
        """The Readys whose messages wait for a write to disk, oldest first."""
        self.wake_due = math.inf
        self.heard: ServerId | None = None
        """The leader from which this server last heard, or None if it has not since it started."""
        self.heard_at = -math.inf
        self.answered_at: dict[ServerId, float] = {}
        """The time, in seconds on this server's clock, of each follower's latest reply."""
        self._election_timeout = world.scenario.election_timeout
        self._world = world
        self._scenario = world.scenario
        self._members = members
        self._first = Configuration(tuple(sorted(members)))
        self._disk_delays = world.streams.stream("disk", server)
        self.disk_slowness = 0.0
        self.power_fails = False
        """Whether a simulated power cut will interrupt this server's next write to disk."""
        self._save_waits = self._catching_up = False
        self._proposals: dict[Index, tuple[Term, Operation]] = {}
        self._reads: dict[int, Operation] = {}
        self._confirmed: list[tuple[Index, Operation]] = []

    # --- Lifecycle -----------------------------------------------------------------------------

    @property
    def running(self) -> bool:
        """Whether the server is up and not paused by ``pause`` (SIGSTOP)."""
        return self.core is not None and not self.suspended

    @property
    def now(self) -> float:
        """The time on the server's own clock."""
        return self.clock.at(self._world.now)

    def set_clock_rate(self, rate: float) -> None:
        self.clock.set_rate(rate, self._world.now)
        self._rearm()

    def jump_clock(self, by: float) -> None:
        self.clock.jump(by, self._world.now)
        self._rearm()

    def _rearm(self) -> None:
        if self.core is not None:
            self.wake_due = math.inf
            self._arm(self.core)

    def start(self) -> None:
        """Start from the disk. On StorageError, the server stays down."""
        world, scenario = self._world, self._scenario
        found = self.disk.open()
        if not world.invariants.started(self.server, found, self._first, self.disk.harm):
            self.disk.kill()
            raise StorageDamaged("the disk holds an older state, which no store can detect")
        self.disk.harm = Harm.NONE
        self.incarnation += 1
        self.heard = None
        self.heard_at = self.now
        self._new_machine()
        if found.snapshot is not None:
            self._restore(found.snapshot)
        self.core = Core(
            scenario.config(self.server, self._members),
            found.hard_state,
            found.entries,
            world.streams.stream("timeouts", self.server, self.incarnation),
            self.clock.at(world.now),
            world.rules,
            found.snapshot,
        )
        world.connect(self)
        self.turn()

    def join_from_now_on(self) -> None:
        """Start without the list of founders, as ``raft serve --join`` does."""
        self._members = ()

    def kill(self, kept: int | None = None) -> None:
        """Kill the process if it runs. The first ``kept`` pending saves (default: all) complete."""
        if self.core is not None:
            self._keep(len(self.pending) if kept is None else kept)
            self.disk.kill()
            self._end()

    def lose_power(self, kept: int) -> None:
        """Cut the power after ``kept`` pending saves, in the middle of the next one."""
        self._keep(kept)
        in_progress = next((ready for ready in self.pending if ready.to_store), None)
        if in_progress is not None:
            self._world.invariants.interrupted(self.server, in_progress)
        self.disk.power_loss(in_progress)
        self._end()

    def _keep(self, kept: int) -> None:
        """Write the first ``kept`` pending saves, stopping at a disk error."""
        try:
            while kept and self.pending:
                kept -= 1
                self._store_now(self.pending[0])
                self.pending.popleft()
        except StorageError:
            self._world.invariants.coverage["stopped by its disk"] += 1

    def _end(self) -> None:
        self.core = None
        self.incarnation += 1
        self._queues_inputs = self.suspended = self._save_waits = False
        self.wake_due = math.inf
        self.inbox.clear()
        self.pending.clear()
        self._proposals.clear()
        self._reads.clear()
        self._confirmed.clear()
        self.connected.clear()
        self.announced.clear()

    def pause(self) -> None:
        """Stop the process, as SIGSTOP does. Inputs queue up in ``inbox``."""
        self.suspended = self._queues_inputs = True

    def resume(self) -> None:
        """Continue the process, handling all queued inputs at once."""
        self.suspended = self._queues_inputs = False
        # A wake-up that came due during the pause was dropped.
        self.wake_due = math.inf
        self._catching_up = True
        self._take_waiting()
        self._catching_up = False
        if self._save_waits and not self._queues_inputs:
            self._save_waits = False
            self.save_done()
        if self.core is not None and not self._queues_inputs:
            self.core.tick(self.clock.at(self._world.now))
            self.turn()

    def _take_waiting(self) -> None:
        inbox, self.inbox = self.inbox, []
        for number, what in enumerate(inbox):
            core = self.core
            if core is None:
                return  # Its disk failed.
            if self._queues_inputs:
                self.inbox[:0] = inbox[number:]
                return
            if isinstance(what, Operation):
                self.request(what)
            else:
                self._step(core, what, self.now)

    def knows_address_of(self, other: Node) -> bool:
        """Return whether this server knows the current address of ``other``."""
        if not other.address:
            return True  # No address is used twice, and most servers never move.
        announced = self.announced.get(other.server)
        if announced is None and self.core is not None:
            announced = self.core.configuration.address(other.server)
        return announced == other.address

    def _propose_moves(self, core: Core, now: float) -> None:
        """As leader, propose the new addresses of members that have moved."""
        known = {**self.announced, self.server: self.address}
        written = core.configuration
        moves = [
            Move(server, known[server])
            for server in written.members
            if known.get(server) and known[server] != written.address(server)
        ]
        if moves:
            core.propose_change(moves, now)

    def accept_connection(self, other: Node) -> None:
        """Handle the handshake of a connecting peer: its address and both disk IDs."""
        self.connected[other.server] = other.incarnation
        self.announced[other.server] = other.address
        known = self.disk.known
        known.meet(other.server, other.disk.known.mine)
        if self.core is not None and known.has_lost(other.disk.known.others.get(self.server, 0)):
            self.core.forget_promises(self.now)

    # --- Inputs --------------------------------------------------------------------------------

    def take(self, message: Message) -> None:
        """Handle a message from another server."""
        core = self.core
        if core is None:
            return
        if self._queues_inputs:
            self.inbox.append(message)
            return
        now = self.clock.at(self._world.now)
        self._step(core, message, now)
        self._turn(core, now)

    def _step(self, core: Core, message: Message, now: float) -> None:
        kind = type(message)
        if kind is AppendEntriesReply or kind is InstallSnapshotReply:
            self.answered_at[message.src] = now
        if kind is RequestPreVote:
            before = (core.term, core.voted_for)
            self._note_live_leader(core, message, now)
            core.step(message, now)
            self._world.invariants.pre_vote_taken(before, core)
        elif isinstance(message, RequestVote):
            voted = core.voted_for if core.term == message.term else None
            led = core.role is Role.LEADER
            deadline = core.deadline
            self._note_live_leader(core, message, now)
            core.step(message, now)
            self._world.invariants.vote_asked(message, core, voted)
            if core.voted_for != message.src and core.deadline != deadline and not led:
                raise Violation(
                    "34 patience",
                    f"S{self.server} refuses S{message.src} its vote, but resets its timer",
                )
        elif isinstance(message, AppendEntriesReply) and type(message.outcome) is Mismatch:
            self._step_rejection(core, message, now)
        else:
            core.step(message, now)
            if (kind is AppendEntries or kind is InstallSnapshot) and core.term == message.term:
                self.heard = message.src
                self.heard_at = now

    def _note_live_leader(self, core: Core, request: Message, now: float) -> None:
        """Record whether a vote request arrives while a leader is alive (thesis §4.2.3)."""
        leads = core.role is Role.LEADER
        alive = self.server if leads else self.heard
        self._world.invariants.facts[self.server].has_live_leader = (
            (leads or now - self.heard_at < self._election_timeout)
            and alive not in (None, request.src)
            and (self._scenario.check_quorum or isinstance(request, RequestPreVote))
            and not (isinstance(request, RequestVote) and request.transfer)
            # Queued inputs are checked as one batch, so the state at each of them is unknown.
            and not self._catching_up
        )

    def is_loyal_to(self, leader: ServerId) -> bool:
        """Return whether this server would still refuse to vote for any server but ``leader``.

        A server that is down counts: after a restart it assumes that it just heard from a leader.
        """
        return self.core is None or (self.heard in (None, leader) and self.heard_leader_recently)

    @property
    def heard_leader_recently(self) -> bool:
        """Whether the server may have heard from a leader within the minimum election timeout."""
        return self.now - self.heard_at < self._election_timeout

    def _step_rejection(self, core: Core, reply: AppendEntriesReply, now: float) -> None:
        progress = core.progress.get(reply.src)
        if progress is None:
            core.step(reply, now)
            return
        before = progress.next_index
        core.step(reply, now)
        lowered = progress.next_index < before and not progress.match_index
        if lowered and core.config.conflict_hints:
            self._world.invariants.backed_up(reply)

    def wake(self) -> bool:
        """Fire the timer if it is due, and return whether it fired."""
        core, world = self.core, self._world
        if core is None or self._queues_inputs or world.now != self.wake_due:
            return False
        self.wake_due = math.inf
        if self.clock.when(core.deadline) > world.now:
            self._arm(core)
            return False
        now = max(self.clock.at(world.now), core.deadline)
        core.tick(now)
        if core.role is Role.LEADER and (self.address or any(self.announced.values())):
            self._propose_moves(core, now)
        self.turn()
        return True

    def request(self, operation: Operation) -> None:
        """Handle a client's request."""
        core, world = self.core, self._world
        if core is None:
            return
        if self._queues_inputs:
            self.inbox.append(operation)
            return
        now = self.clock.at(world.now)
        if operation.is_write:
            index = core.propose(operation.proposal)
            if isinstance(index, Declined):
                self._refuse(operation)
            else:
                self._proposals[index] = core.term, operation
        elif operation.by_lease and (lease := core.lease_read(now)) is not None:
            world.lease_used(self, lease)
            self._confirmed.append((lease, operation))
        else:
            context = next(world.read_ids)
            world.invariants.read_asked(context)
            if core.read_index(context):
                self._reads[context] = operation
            else:
                self._refuse(operation)
        self.turn()

    def _refuse(self, operation: Operation) -> None:
        self._world.reply(self, operation, accepted=False, result=b"", index=Index(0))

    # --- The turn ------------------------------------------------------------------------------

    def turn(self) -> None:
        """Process the core's pending Readys and events."""
        assert self.core is not None
        self._turn(self.core, self.now)

    def _turn(self, core: Core, now: float) -> None:
        world, incarnation = self._world, self.incarnation
        again = True
        while again:
            ready = core.ready(now)
            events = core.take_events()
            if events:
                if world.watch is not None:
                    for event in events:
                        world.watch(world.now, self.server, event)
                world.invariants.on_events(core, events)
            if ready is None:
                break
            again = self._process_ready(core, ready, now)
            if self.incarnation != incarnation:
                return
            if self.turn_time:
                self._be_busy()
        if self._confirmed:
            self._answer_reads(core)
        self._arm(core)

    def _be_busy(self) -> None:
        """Simulate a slow CPU: queue all inputs for the next ``turn_time`` seconds.

        Messages that the server has just produced are sent without delay.
        """
        if not self._queues_inputs:
            self._queues_inputs = True
            self._world.after(self.turn_time, partial(self._turn_over, self.incarnation))

    def _turn_over(self, incarnation: int) -> None:
        if self.incarnation == incarnation and not self.suspended:
            if self.inbox:
                self._world.invariants.coverage["slow server: work waits"] += 1
            self.resume()

    def _arm(self, core: Core) -> None:
        # Keep only the earliest wake-up: most deadlines are postponed before they are reached.
        due = self.clock.when(core.deadline)
        if due < self.wake_due:
            self.wake_due = due = max(due, self._world.now)
            self._world.wake_at(self, due)

    def _process_ready(self, core: Core, ready: Ready, now: float) -> bool:
        """Save, send and apply one Ready. Return whether the core may now have another Ready."""
        world = self._world
        for message in ready.messages:
            world.send(self, message)
        more = False
        if not ready.to_store and not self.pending:
            # The common case: there is nothing to wait for.
            for message in ready.messages_after_persist:
                world.send(self, message)
        elif self.pending or self._scenario.disk_delay or self.disk_slowness:
            self.pending.append(ready)
            if len(self.pending) == 1:
                self._begin_save()
        elif self._finish(core, (ready,)):
            more = True
        else:
            return False
        if ready.restore and ready.snapshot is not None:
            self._restore(ready.snapshot)
            world.invariants.restored(self.server, ready.snapshot.index)
            core.applied(ready.snapshot.index)
        if ready.committed_entries:
            self._apply(core, ready)
            more = True
        for state in ready.read_states:
            operation = self._reads.pop(state.context, None)
            if operation is not None:
                world.invariants.read_answered(self.server, state)
                self._confirmed.append((state.index, operation))
        return more

    def _apply(self, core: Core, ready: Ready) -> None:
        """Apply the committed entries, answer their clients, and compact the log when due."""
        first_index = ready.first_committed
        entries = ready.committed_entries
        self._world.invariants.applied(self.server, first_index, entries)
        for index, entry in enumerate(entries, first_index):
            answer = b""
            if entry.kind is _COMMAND:
                answer = self._execute(Index(index), entry.data)
            if index in self._proposals:
                term, operation = self._proposals.pop(Index(index))
                # An entry of another term has replaced the proposal, which is then refused.
                self._world.reply(self, operation, entry.term == term, answer, Index(index))
        last = Index(first_index + len(entries) - 1)
        core.applied(last)
        every = self._scenario.compact_every
        if every and last - (core.snapshot.index if core.snapshot else 0) >= every:
            core.compact(self._whole_state(last), self._scenario.keep_entries)

    def _execute(self, index: Index, command: bytes) -> bytes:
        invariants, registers = self._world.invariants, self.registers
        before = registers.effects
        answer = self.machine.apply(index, command)
        if registers.effects != before:
            inner = _performed(command) if is_session_request(command) else command
            invariants.took_effect(self.server, index, inner)
        invariants.digest(self.server, index, registers.digest)
        return answer

    def _whole_state(self, index: Index) -> bytes:
        state = snapshot_of(self.machine)
        self._world.invariants.whole_state(self.server, index, state)
        return state

    def _new_machine(self) -> None:
        self.registers = self.machine = Registers()
        if most := self._scenario.sessions:
            sessions = SESSION_MUTANTS.get(self._scenario.mutant, Sessions)
            self.machine = sessions(self.registers, max_sessions=most)

    def _restore(self, snapshot: Snapshot) -> None:
        restore_now(self.machine, snapshot.data)
        invariants = self._world.invariants
        invariants.digest(self.server, snapshot.index, self.registers.digest)
        invariants.whole_state(self.server, snapshot.index, snapshot_of(self.machine))

    def compact(self, keep_entries: int) -> None:
        """Take a snapshot now."""
        if self.running and self.core is not None:
            self.core.compact(self._whole_state(self.core.last_applied), keep_entries)
            self.turn()

    def _answer_reads(self, core: Core) -> None:
        waiting = []
        for index, operation in self._confirmed:
            if index <= core.last_applied:
                value = self.machine.query(operation.key)
                self._world.reply(self, operation, True, value, core.last_applied)
            else:
                waiting.append((index, operation))
        self._confirmed = waiting

    # --- The disk ------------------------------------------------------------------------------

    def _begin_save(self) -> None:
        delay = 0.0
        if self.pending[0].to_store:
            slowest = self._scenario.disk_delay + self.disk_slowness
            delay = slowest * self._disk_delays.random()
        self._world.saved_at(self, self._world.now + delay)

    def save_done(self) -> None:
        """Complete the oldest pending save, and sometimes the next one too."""
        if self.core is None or not self.pending:
            return
        if self._queues_inputs:
            self._save_waits = True
            return
        done = [self.pending.popleft()]
        if self.pending and self._disk_delays.random() < COMPLETE_TOGETHER:
            done.append(self.pending.popleft())
        if not self._finish(self.core, done):
            return
        if self.pending:
            self._begin_save()
        self.turn()

    def _finish(self, core: Core, done: Sequence[Ready]) -> bool:
        """Write the saves, then send the messages that waited for them. False on a disk error."""
        try:
            for ready in done:
                self._store_now(ready)
        except StorageError:
            self._world.failed(self)
            return False
        # Saves are written in order but may be reported in any order. No message is sent until
        # every save that it depends on has been reported.
        now = self.clock.at(self._world.now)
        for ready in reversed(done):
            core.persisted(ready.number, now)
        for ready in done:
            for message in ready.messages_after_persist:
                self._world.send(self, message)
        return True

    def _store_now(self, save: Ready) -> None:
        if not save.to_store:
            return
        try:
            if self.power_fails:
                self.power_fails = False
                self._world.invariants.coverage["power lost in the middle of a save"] += 1
                self.disk.power_loss(save)
                raise StorageError("the power failed")
            self.disk.save(save)
        except StorageError:
            # The failed save may still have reached the disk.
            self._world.invariants.interrupted(self.server, save)
            raise
        if self._world.invariants.stored(self.server, save):
            self.disk.known.complete_it()


@lru_cache(1024)
def _performed(request: bytes) -> bytes:
    """Return the command inside a session request. Cached: every server applies the same one."""
    decoded = decode_request(request)
    assert isinstance(decoded, Perform)
    return decoded.command
