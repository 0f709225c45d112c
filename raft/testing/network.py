"""A cluster of cores in memory: no clock, no socket, no disk, and nothing happens by itself.

Time passes, and messages arrive, only when a test says so: all at once, or one by one. After each
step all promises of :mod:`raft.testing.safety` are checked::

    network = Network(3)
    network.run(2.0)                       # two seconds, in which every message arrives at once
    network.isolate(network.leader)

    network = Network(3)
    network.fire(1)                        # S1's election timer
    network.deliver(network.in_flight[0])  # its first request for a vote
    network.drop_all(to=3)
    network.settle()                       # all other messages arrive, and the answers to them
    network.propose(1, b"x=1")

The state machine of every server is the list of the commands that it has applied.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import product
from random import Random
from typing import Any

from raft.core.compat import keep_old_names, old_arguments
from raft.core.core import Config, Core, Ready
from raft.core.events import CoreEvent, Role
from raft.core.log import HardState, Snapshot
from raft.core.membership import Change, Configuration, Move
from raft.core.messages import (
    AppendEntries,
    Entry,
    EntryKind,
    Index,
    Message,
    RequestPreVote,
    ServerId,
    Term,
)
from raft.core.readonly import ReadState
from raft.core.ready import Declined
from raft.core.rules import Rules
from raft.deprecated.network import AlsoTheSetOfCuts
from raft.testing.safety import Disk, NoProgress, Safety, Strict

SETTLE_LIMIT = 10_000
"""Messages that one :meth:`Network.each` delivers before it gives up."""


class ImpossibleRequest(Exception):  # noqa: N818 - says what was asked, not what went wrong
    """The network was asked for something that it cannot do; the text says why."""


@dataclass(eq=False, slots=True)
class Packet:
    """A message on its way. A held one is passed over until it is released."""

    message: Message
    held: bool = False


@dataclass(frozen=True, slots=True)
class Happening:
    """Something that one server did: an event, a message it sent, a read it may answer."""

    server: ServerId
    what: CoreEvent | Message | ReadState


@dataclass(slots=True)
class _Work:
    """What a running server has still to do; a crash loses it."""

    unsaved: deque[Ready] = field(default_factory=deque)
    written: int = 0
    """The number of the last Ready that is on disk, whether that is reported or not."""
    reads: list[ReadState] = field(default_factory=list)
    state: bytes = b""
    """Its state machine: the commands it has applied."""


@old_arguments()
class Network:
    """Servers that all follow ``rules``; the same seed gives the same run.

    ``start`` says with what they begin: the number of voters, S1 to Sn, whose logs are empty; or a
    Configuration, which may have learners or be joint, and is the first entry of every log; or a
    Snapshot, which all have. ``judge`` says what is checked; ``options`` are those of
    :class:`Config`.
    """

    def __init__(
        self,
        start: int | Configuration | Snapshot,
        rules: Rules | None = None,
        seed: int = 0,
        judge: type[Safety] = Strict,
        **options: Any,
    ) -> None:
        first, disk = _beginning(start)
        self.servers = first.members
        self.now = 0.0
        """Seconds since the beginning."""
        self.safety = judge(first)
        self.disks: dict[ServerId, Disk] = {}
        """What each server would find after a crash (Figure 2, persistent state)."""
        self.cores: dict[ServerId, Core] = {}
        """The servers that run."""
        self.in_flight: list[Packet] = []
        """The messages that have not arrived, the oldest first."""
        self.cuts: set[tuple[ServerId, ServerId]] = set()
        """The links (from, to) over which nothing arrives."""
        self.slow: set[ServerId] = set()
        """The servers whose disks complete no save until :meth:`save`; a crash loses the rest."""
        self._rules = rules or Rules()
        self._random = Random(seed)  # noqa: S311 - a seed must give the same run
        founders = first.members if isinstance(start, int) else ()
        self._config = Config(first.members[0], founders, **options)
        self._work: dict[ServerId, _Work] = {}
        self._trace: list[Happening] = []
        self._strangers: set[ServerId] = set()
        """Servers with another disk than the others know them by."""
        self._reads = 0
        if isinstance(start, Snapshot):
            self.safety.begins(start)
        for server in self.servers:
            self.disks[server] = disk()
            self.restart(server)

    # --- Servers ---------------------------------------------------------------------------------

    def core(self, server: int) -> Core:
        """Return the core of a running server. Raises ImpossibleRequest if it is down."""
        if self._known(server) not in self.cores:
            raise ImpossibleRequest(f"S{server} is down")
        return self.cores[ServerId(server)]

    def configure(self, **options: Any) -> None:
        """Set options of :class:`Config` for all servers; those that run start again."""
        self._config = replace(self._config, **options)
        for server in tuple(self.cores):
            self.crash(server)
            self.restart(server)

    def install(self, server: int, hard_state: HardState, entries: Sequence[Entry]) -> None:
        """Replace all that a server has stored, and start it from there: to set a scene."""
        self.cores.pop(self._known(server), None)
        self.disks[ServerId(server)] = Disk(hard_state, entries)
        self.restart(server)

    def join(self, server: int) -> None:
        """Start a new server, which knows nothing and waits to be called; a known one stays."""
        new = ServerId(server)
        if new not in self.disks:
            self.servers += (new,)
            self.disks[new] = Disk()
            self._start(new, replace(self._config, server=new, members=()))

    def crash(self, server: int) -> None:
        """Stop a server at once. It loses all that no save has completed, and its role."""
        self.core(server)
        del self.cores[ServerId(server)]

    def wipe(self, server: int, *, unnoticed: bool = False) -> None:
        """Put an empty disk in the place of that of a server that is down.

        The others tell the server when it starts, unless that goes ``unnoticed``.
        """
        server = self._known(server)
        if server in self.cores:
            raise ImpossibleRequest(f"S{server} runs: its disk is in use")
        self.disks[server].empty()
        self.safety.forgot(server)
        if not unnoticed:
            self._strangers.add(server)

    def restart(self, server: int, **options: Any) -> None:
        """Start a server that is down, from its disk. Raises ImpossibleRequest if it runs.

        With ``options`` it differs from the others until it starts again.
        """
        server = self._known(server)
        if server in self.cores:
            raise ImpossibleRequest(f"S{server} runs already")
        members = self._config.members if server in self._config.members else ()
        self._start(server, replace(self._config, server=server, members=members, **options))

    def _start(self, server: ServerId, config: Config) -> None:
        disk = self.disks[server]
        self._work[server] = _Work(state=disk.snapshot.data if disk.snapshot else b"")
        self.cores[server] = Core(
            config,
            disk.hard_state,
            disk.entries,
            Random(self._random.getrandbits(64)),  # noqa: S311
            self.now,
            self._rules,
            disk.snapshot,
        )
        self.safety.started(self.cores[server], disk)
        if server in self._strangers:
            self._strangers.remove(server)
            self.cores[server].forget_promises(self.now)
        self._work_off(server)

    def save(self, server: int, reported: Random | None = None) -> None:
        """Let the slow disk of a server complete all that it was given.

        With ``reported`` all of it is written first, and then reported in a random order.
        """
        core = self.core(server)
        unsaved = self._work[core.config.server].unsaved
        while unsaved:
            batch = [unsaved.popleft() for _ in range(len(unsaved) if reported else 1)]
            self._write(core, batch)
            numbers = [ready.number for ready in batch]
            if reported:
                reported.shuffle(numbers)
            for number in numbers:
                core.persisted(number, self.now)
                self._observe(core)
            for ready in batch:
                self._finish(core, ready)
            self._collect(core)

    def report_last(self, server: int) -> None:
        """Let the slow disk of a server write all, and report only of the last that it was given.

        Of what came before it reports with :meth:`save`.
        """
        core = self.core(server)
        unsaved = self._work[core.config.server].unsaved
        if not unsaved:
            raise ImpossibleRequest(f"the disk of S{server} was given nothing to store")
        self._write(core, unsaved)
        core.persisted(unsaved[-1].number, self.now)
        self._collect(core)

    def _write(self, core: Core, batch: Iterable[Ready]) -> None:
        work = self._work[core.config.server]
        for ready in batch:
            if ready.number > work.written:
                self.disks[core.config.server].save(ready)
                work.written = ready.number

    def _known(self, server: int) -> ServerId:
        if server not in self.disks:
            names = ", ".join(f"S{known}" for known in self.servers)
            raise ImpossibleRequest(f"there is no S{server}, only {names}")
        return ServerId(server)

    @property
    def leader(self) -> ServerId | None:
        """The running server that leads the highest term, None if none leads."""
        leaders = [core for core in self.cores.values() if core.role is Role.LEADER]
        return max(leaders, key=lambda core: core.term).config.server if leaders else None

    def state(self, server: int) -> bytes:
        """Return the commands that a server has applied, with a space between them."""
        return self._work[self.core(server).config.server].state

    # --- Inputs of one server --------------------------------------------------------------------

    def fire(self, server: int) -> None:
        """Let time pass until a server's timer fires. No other timer fires, even if due.

        Raises NoProgress for a server that would never wake again.
        """
        core = self.core(server)
        self.now = max(self.now, core.deadline)
        core.tick(self.now)
        if core.deadline <= self.now:
            raise NoProgress(f"the timer of S{server} fired and was not armed again")
        self._work_off(core.config.server)

    def campaign(self, server: int) -> bool:
        """Let a server start an election now; False: it leads, or may not."""
        began = self.core(server).campaign(self.now)
        self._work_off(ServerId(server))
        return began

    def propose(self, server: int, data: bytes) -> Index | Declined:
        """Give a command to a server; returns its index, or why it is not taken."""
        index = self.core(server).propose(data)
        self._work_off(ServerId(server))
        return index

    def change(
        self,
        server: int,
        changes: Iterable[Change | Move],
        expected_index: int | None = None,
        *,
        force: bool = False,
    ) -> Index | Declined:
        """Ask a server to change the members; returns the index of the first step's entry."""
        expected = None if expected_index is None else Index(expected_index)
        index = self.core(server).propose_change(changes, self.now, expected, force=force)
        self._work_off(ServerId(server))
        return index

    def transfer(self, server: int, to: int | None) -> Declined | None:
        """Ask a server to hand its leadership over; None: it began."""
        target = None if to is None else ServerId(to)
        refused = self.core(server).transfer_leadership(target, self.now)
        self._work_off(ServerId(server))
        return refused

    def forget_leader(self, server: int) -> None:
        """Tell a server that its leader is gone for good."""
        self.core(server).forget_leader()
        self._work_off(ServerId(server))

    def compact(self, server: int, keep_entries: int = 0) -> None:
        """Let a snapshot of what a server has applied take the place of its log."""
        core = self.core(server)
        core.compact(self.state(server), keep_entries)
        self._work_off(core.config.server)

    def read(self, server: int) -> int | None:
        """Ask a server for a read; returns its number, None if it knows no leader."""
        context = self._read_begins()
        accepted = self.core(server).read_index(context)
        self._work_off(ServerId(server))
        return context if accepted else None

    def lease_read(self, server: int) -> int | None:
        """Ask a server for a read that asks nobody; returns its number, None without a lease."""
        context = self._read_begins()
        index = self.core(server).lease_read(self.now)
        if index is None:
            return None
        self._work[ServerId(server)].reads.append(ReadState(context, index))
        self._work_off(ServerId(server))
        return context

    def _read_begins(self) -> int:
        self._reads += 1
        self.safety.read_asked(self._reads)
        return self._reads

    # --- Time ------------------------------------------------------------------------------------

    def run(self, seconds: float, wanted: Callable[[Message], bool] = lambda _: True) -> None:
        """Let time pass for all; the messages that are ``wanted`` arrive as soon as they are sent.

        Those that are held stay on their way, and so do those that are not wanted.
        """
        self.settle(wanted)
        for _ in self._timers(seconds):
            self.settle(wanted)

    def advance(self, seconds: float) -> None:
        """Let time pass for all, and no message arrive."""
        for _ in self._timers(seconds):
            pass

    def _timers(self, seconds: float) -> Iterator[None]:
        """Let time pass; yield after each timer that fired, in the order in which they are due."""
        end = self.now + seconds
        while self.cores:
            core = min(self.cores.values(), key=lambda core: core.deadline)
            if core.deadline > end:
                break
            self.fire(core.config.server)
            yield
        self.now = end

    # --- Links -----------------------------------------------------------------------------------

    @AlsoTheSetOfCuts
    def cut(self, one: int, other: int) -> None:
        """Let nothing arrive between two servers, in both directions.

        For one direction alone add a link to ``cuts``.
        """
        pair = self._known(one), self._known(other)
        self.cuts |= {pair, pair[::-1]}

    def isolate(self, *servers: int) -> None:
        """Cut these servers off from all others, in both directions."""
        inside = {self._known(server) for server in servers}
        for one, other in product(inside, set(self.servers) - inside):
            self.cut(one, other)

    def heal(self) -> None:
        """Let messages arrive again between all servers."""
        self.cuts.clear()

    # --- Messages --------------------------------------------------------------------------------

    def put(self, message: Message) -> Packet:
        """Put a message on its way."""
        flight = Packet(message)
        self.in_flight.append(flight)
        return flight

    def deliver(self, flight: Packet) -> None:
        """Let a message arrive. It is lost if its link is cut or its receiver is down."""
        self.in_flight.remove(flight)
        message = flight.message
        core = self.cores.get(message.dst)
        if core is None or (message.src, message.dst) in self.cuts:
            return
        before = HardState(core.term, core.voted_for)
        core.step(message, self.now)
        if isinstance(message, RequestPreVote):
            self.safety.pre_voted(core, before)
        self._work_off(message.dst)

    def drop(self, flight: Packet) -> None:
        """Lose a message."""
        self.in_flight.remove(flight)

    def drop_all(self, to: int | None = None) -> None:
        """Lose all messages that are on their way, or all those to one server."""
        self.in_flight = [f for f in self.in_flight if to not in (None, f.message.dst)]

    def duplicate(self, flight: Packet) -> Packet:
        """Let a message arrive twice: its copy goes on its way as the youngest."""
        return self.put(flight.message)

    def each(self, wanted: Callable[[Message], bool] = lambda _: True) -> Iterator[Message]:
        """Deliver the messages that are ``wanted``, and those sent in answer, until none is left.

        Yields each after it arrived. Held messages stay. Raises NoProgress if it never ends.
        """
        for _ in range(SETTLE_LIMIT):
            flight = next((f for f in self.in_flight if not f.held and wanted(f.message)), None)
            if flight is None:
                return
            self.deliver(flight)
            yield flight.message
        raise NoProgress(f"messages beget messages: not quiet after {SETTLE_LIMIT} of them")

    def settle(self, wanted: Callable[[Message], bool] = lambda _: True) -> None:
        """Deliver all that :meth:`each` would."""
        for _ in self.each(wanted):
            pass

    def greet(self, leader: int, follower: int, prev_index: int) -> Packet:
        """Send the empty AppendEntries of the paper's leader, after ``prev_index``.

        Figure 2 sends it upon election. The leaders of this core never do, since they have a
        no-op to send; but servers must take it, and Figure 8 (c) needs its answer.
        """
        core = self.core(leader)
        prev_term = core.log.term_at(prev_index)
        if core.role is not Role.LEADER or prev_term is None:
            raise ImpossibleRequest(f"S{leader} does not lead, or has no entry {prev_index}")
        return self.put(
            AppendEntries(
                core.config.server,
                ServerId(follower),
                core.term,
                Index(prev_index),
                prev_term,
                (),
                core.commit_index,
            )
        )

    # --- What a server hands out -----------------------------------------------------------------

    def take_trace(self) -> list[Happening]:
        """Return what the servers did since the last call, in order."""
        trace, self._trace = self._trace, []
        return trace

    def _work_off(self, server: ServerId) -> None:
        self._collect(self.cores[server])
        if server not in self.slow:
            self.save(server)

    def _collect(self, core: Core) -> None:
        self._observe(core)
        while (ready := core.ready(self.now)) is not None:
            self._observe(core)
            self._send(core, ready.messages)
            self._work[core.config.server].unsaved.append(ready)
        self._answer_reads(core)

    def _finish(self, core: Core, ready: Ready) -> None:
        """Do what a Ready asks for when it is saved, in the order it demands."""
        server = core.config.server
        self._send(core, ready.messages_after_persist)
        if ready.restore:
            assert ready.snapshot is not None
            self._work[server].state = ready.snapshot.data
            self.safety.restored(server, ready.snapshot.index)
            core.applied(ready.snapshot.index)
        if ready.committed_entries:
            self._apply(core, ready.first_committed, ready.committed_entries)
        self._observe(core)
        self._work[server].reads += ready.read_states
        self._answer_reads(core)

    def _apply(self, core: Core, first_index: Index, entries: tuple[Entry, ...]) -> None:
        work, server = self._work[core.config.server], core.config.server
        self.safety.applied(server, first_index, entries)
        commands = [entry.data for entry in entries if entry.kind is EntryKind.COMMAND]
        work.state = b" ".join(filter(None, [work.state, *commands]))
        last_index = Index(first_index + len(entries) - 1)
        self.safety.state(server, last_index, work.state)
        core.applied(last_index)

    def _answer_reads(self, core: Core) -> None:
        work, server = self._work[core.config.server], core.config.server
        for read in [read for read in work.reads if read.index <= core.last_applied]:
            work.reads.remove(read)
            self.safety.read_answered(server, read, core.last_applied)
            self._trace.append(Happening(server, read))

    def _observe(self, core: Core) -> None:
        events = core.take_events()
        self._trace.extend(Happening(core.config.server, event) for event in events)
        self.safety.happened(core, events, self.disks)

    def _send(self, core: Core, messages: Iterable[Message]) -> None:
        for message in messages:
            self._trace.append(Happening(message.src, message))
            self.safety.said(core, message, self.disks[core.config.server])
            self.put(message)


def _beginning(
    start: int | Configuration | Snapshot,
) -> tuple[Configuration, Callable[[], Disk]]:
    """Return the first configuration, and what makes the disk of each server."""
    match start:
        case Snapshot(term=term, configuration=configuration):
            return configuration, lambda: Disk(HardState(term), (), start)
        case Configuration():
            term = Term(1)
            entry = Entry(term, EntryKind.CONFIGURATION, start.encode())
            return start, lambda: Disk(HardState(term), (entry,))
    return Configuration(tuple(ServerId(number + 1) for number in range(start))), Disk


def entries_of(terms: Iterable[int]) -> tuple[Entry, ...]:
    """Return a log with these terms, to set a scene: ``entries_of([1, 1, 4])``."""
    return tuple(Entry(Term(term)) for term in terms)


keep_old_names(__name__)
