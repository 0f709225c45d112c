"""What is really the case in an in-process lab: its cores, disks, network and clients.

Nothing here reads a ``ClusterView`` or a server's events. Only the clients' operations, the
commands and the verdicts come from the event stream, which is their original record.
"""

from dataclasses import dataclass
from itertools import combinations
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import EntryKind, Granted, RequestVoteReply
from raft.machine.batch import decode_batch
from raft.storage.reading import Reader, read_directory
from raft.testing.disk import Fate, SimulatedDisk
from raft.wire.encoding import decode
from raftviz.model.events import CommandBegun, OperationInvoked, OperationReturned, Outcome, Verdict
from tests.truth.counts import copies, electorates_of
from tests.truth.probes import can_arrive, is_blocked

EPSILON = 1e-6
REPLICATION = "AppendEntries", "AppendEntriesReply"
VOTING = "RequestVote", "RequestVoteReply"
PRE_VOTING = "RequestPreVote", "RequestPreVoteReply"


class Persistent(NamedTuple):
    """The persistent state of Figure 2, in memory or on a disk."""

    term: int = 0
    voted_for: int | None = None
    compacted: int = 0
    entries: tuple = ()

    @property
    def last_index(self):
        return self.compacted + len(self.entries)

    def entry(self, index):
        is_in_log = self.compacted < index <= self.last_index
        return self.entries[index - self.compacted - 1] if is_in_log else None


class Standing(NamedTuple):
    """A server's role, term and timer at the time ``at``. A dead server has no role."""

    at: float = 0.0
    role: Role | None = None
    term: int = 0
    deadline: float = 0.0


class Passage(NamedTuple):
    """A message that entered or left the network at the time ``at``."""

    at: float
    message: object


@dataclass
class ClientFrame:
    """A request to a server, or its reply, that entered the network at the time ``at``."""

    at: float
    server: int
    raw: bytes
    is_reply: bool
    delivered_at: float | None = None

    @property
    def frame(self):
        return decode(self.raw)


class Commit(NamedTuple):
    """An entry that a server committed while in the term ``in_term``. None is a compacted one."""

    index: int
    term: int
    entry: object
    in_term: int


@dataclass
class Call:
    """A client's operation."""

    request: OperationInvoked
    began: float
    minority: set
    """The servers that reached no majority when it began."""
    first_event: int
    last_event: int | None = None
    """The sequence numbers of its events, which order the calls of one instant."""
    reply: OperationReturned | None = None
    ended: float | None = None


class Machine:
    """One server with its host. A dead one keeps the core and the memory that it had last."""

    def __init__(self, server, cluster):
        self.id = server
        self.host = cluster.host(server)
        self.disk, self._directory = cluster.data_of(server)
        self.process = self.core = None
        self.memory = Persistent()
        self.standing = self.before = Standing()
        """The present standing, and the last one with another role or term."""
        self.changed_at = 0.0
        self.starts = 0
        self.restarted_at = []
        """The last log index at each restart."""
        self.commits_seen = 0
        """The commitIndex up to which ``Reality.commits`` has this process's commits."""
        self.paused_at = None
        self.has_acted_in_pause = False
        """Whether its state or its timer changed during its latest pause."""
        self._state_in_pause = None
        self.pause_began = 0.0
        self.started_from_disk = self.started_without_commits = True
        """Whether its latest process began with the disk's state, and with a reset commitIndex."""
        self.durable_before_start = None
        """What a power cut would have left of it; None unless it was down at the last look."""
        self.started_from_durable = True
        """Whether its latest process began with that."""
        self.recovering_since = None
        self.last_transferee = None
        self.lost_power = False
        self.deleted = {}
        """The entries that the latest truncation at each index deleted."""
        self.terms_held = {}
        """The term of each entry that the log has held, by index. Compaction removes none."""
        self.installs = 0
        self.before_install = Persistent()
        """The log that the latest snapshot from a leader met."""
        self.earlier_deadline = 0.0
        """The timer's deadline before it was last reset."""
        self.appended_from = 0
        """The first index of the latest entries that the log got."""
        self.committed_before_append = 0
        """The highest index that any core had committed by then."""
        self._files = self._reading = None
        _spy(self.disk, "cut_power", lambda *fates: setattr(self, "lost_power", True))

    def observe(self, now, committed, entries_held):
        self.alive = self.disk.user is not None
        has_started = self.alive and self.disk.user is not self.process
        if has_started:
            self.process = self.disk.user
            self.core = self.process._running.core
            _spy(self.core._state, "install", self._note_install)
            if self.starts:
                self.restarted_at.append(self.core.log.last_index)
            self.starts += 1
            self.commits_seen = 0
            self.lost_power = False
            self.memory = Persistent()
        self.paused = self.alive and self.process.paused
        self.runs = self.alive and not self.paused
        if self.paused:
            self.paused_at = now
        self.role = self.core.role if self.alive else None
        self.leads = self.role is Role.LEADER
        self.term = self.core.term
        self.last_transferee = self.core.transferee or self.last_transferee
        if (self.role, self.term) != (self.standing.role, self.standing.term):
            self.before, self.changed_at = self.standing, now
        if self.core.deadline != self.standing.deadline:
            self.earlier_deadline = self.standing.deadline
        self.standing = Standing(now, self.role, self.term, self.core.deadline)
        self._observe_log(committed, entries_held)
        self._observe_pause(now)
        if has_started and self.starts > 1:
            self.started_from_disk = self.memory == self.read_disk()
            self.started_from_durable = self.durable_before_start in (None, self.memory)
            self.started_without_commits = self.core.commit_index <= self.memory.compacted
        self.durable_before_start = None if self.alive else self.read_disk()
        self.recovering_since = (self.recovering_since or now) if self.core.recovering else None

    def _note_install(self, snapshot, checksum):
        log = self.core.log
        self.installs += 1
        self.before_install = Persistent(compacted=log.prev_index, entries=tuple(log._entries))

    def _observe_pause(self, now):
        state = self.memory, self.role, self.core.commit_index, self.core.deadline
        if not self.paused:
            self._state_in_pause = None
        elif self._state_in_pause is None:
            self._state_in_pause, self.pause_began, self.has_acted_in_pause = state, now, False
        elif state != self._state_in_pause:
            self.has_acted_in_pause = True

    def _observe_log(self, committed, entries_held):
        log, old = self.core.log, self.memory
        self.memory = new = Persistent(
            self.term, self.core.voted_for, log.prev_index, tuple(log._entries)
        )
        if new == old:
            return
        for index in range(old.compacted + 1, old.last_index + 1):
            entry = old.entry(index)
            if index <= new.compacted:  # a truncation and a compaction can share an instant
                is_kept = committed.get(index, entry.term) == entry.term
            else:
                is_kept = entry is new.entry(index)
            if not is_kept:
                self.deleted[index] = old.entries[index - old.compacted - 1 :]
                break
        numbered = list(enumerate(new.entries, new.compacted + 1))
        if appended := [index for index, entry in numbered if entry is not old.entry(index)]:
            self.appended_from = appended[0]
            self.committed_before_append = len(committed)
        for index, entry in numbered:
            self.terms_held[index] = entry.term
            entries_held[index, entry.term] = entry

    @property
    def is_syncing(self):
        return self.alive and self.process._running._saver.busy

    @property
    def died_syncing(self):
        return not self.alive and self.process._running._saver.busy

    @property
    def unsent(self):
        """The messages that wait for the disk."""
        saver = self.process._running._saver
        readys = (*saver._in_flight, *saver._waiting) if self.alive else ()
        return [message for ready in readys for message in ready.messages_after_persist]

    @property
    def durable(self):
        """What a power cut would leave. Reading an idle disk is skipped, because it is slow."""
        is_idle = self.alive and not self.is_syncing and not self.host.broken
        return self.memory if is_idle else self.read_disk()

    @property
    def reading(self):
        files = self.disk._before or self.disk.survivors([Fate.LOST] * self.disk.pieces)
        if files != self._files:
            copy = SimulatedDisk(files=files)
            copy.make_directory(self._directory)
            self._files, self._reading = files, read_directory(copy, self._directory, Reader)
        return self._reading

    def read_disk(self):
        reading = self.reading
        hard = reading.hard_state or Persistent()
        compacted = reading.snapshot.index if reading.snapshot else 0
        return Persistent(hard.term, hard.voted_for, compacted, tuple(reading.entries))

    @property
    def log_end(self):
        return self.core.log.last_term, self.core.log.last_index

    @property
    def electorates(self):
        return electorates_of(self.core.configuration)

    @property
    def is_candidate(self):
        return self.role is Role.CANDIDATE

    def names_configuration(self, name):
        """Return whether its latest configuration is "C_old,new", or else is a "C_new"."""
        configurations = self.core._state.configurations
        if name == "C_old,new" or configurations.latest.is_joint:
            return name == "C_old,new" and configurations.latest.is_joint
        return configurations.latest.voters != configurations.previous.voters or (
            configurations.previous.is_joint or configurations.index <= self.core.commit_index
        )

    def known_holders(self, index):
        """Return the servers whose copies of an entry this leader counts."""
        return copies(self.core._leadership, index).agreeing

    def watch_commits(self, past=None):
        """Return a function that tells whether this leader has since committed in its term.

        Only entries after the index ``past`` count; by default, after its present commitIndex.
        """
        core, term = self.core, self.term
        last = core.commit_index if past is None else past
        return lambda: (core.role, core.term) == (Role.LEADER, term) and core.commit_index > last

    def share(self, servers):
        """Return how many of the voters are among ``servers``, as a (count, total) for each set."""
        return [(len(voters & set(servers)), len(voters)) for voters in self.electorates]

    def is_majority(self, servers):
        return is_majority(self.share(servers))


def is_majority(share):
    return bool(share) and all(count > total // 2 for count, total in share)


def commands_in(entry):
    return decode_batch(entry.data) if entry.kind is EntryKind.BATCH else [entry.data]


def _diverge(log, other):
    """Return whether two logs differ at or before an index at which their terms are equal."""
    differ = False
    first = max(log.compacted, other.compacted) + 1
    for index in range(first, min(log.last_index, other.last_index) + 1):
        differ = differ or log.entry(index) != other.entry(index)
        if differ and log.entry(index).term == other.entry(index).term:
            return True
    return False


class Reality:
    """The whole lab. Call ``observe`` whenever it is idle."""

    def __init__(self, context, options, counts):
        self.counts = counts
        self.options = options
        self.fabric = context.fabric
        self._context = context
        self.now = 0.0
        self.machines = {}
        self.sent, self.delivered, self.commands = [], [], []
        self.calls = {}
        self.committed = {}
        """The term of the first entry that some core has committed, by index."""
        self.entries_held = {}
        """Each entry that any log has held, by its index and term. It may be long gone."""
        self.commits = {}
        """Each server's first ``Commit`` of an entry, by (server, index, term)."""
        self.has_broken_a_rule = False
        self.logs_have_diverged = False
        """Whether two logs have ever violated Log Matching."""
        self.incomplete_leaders = set()
        """Each (leader, its term, index, term) of a committed entry that a later leader lacked."""
        self.verdicts = []
        """The texts of the checkers' verdicts, which captions quote."""
        self.committed_at = 0.0
        self.winners = {}
        """The servers that have led each term."""
        self.setbacks = []
        """Each (time, term) at which a leader stepped down, or its support changed."""
        self._support = {}
        self.led_at, self.led_term = 0.0, 0
        """The last time, and its term, at which a running majority followed a leader."""
        self.load_began = 0.0
        self.latencies = set()
        """The seconds for which the network has scheduled any message to travel."""
        self.client_frames = []
        self._spied_connections = set()
        _spy(self.fabric, "relay", self._note_client_frame)
        _spy(self.fabric.traffic, "launch", self._note_latency)
        _spy(self.fabric, "_send", lambda via, message, raw: self._note(self.sent, message))
        _spy(
            self.fabric.traffic,
            "deliver",
            lambda flight: self._note(self.delivered, flight.message),
        )

    def _note_client_frame(self, connection, raw, *, back):
        now = self._context.time.clock.now()
        self.client_frames.append(ClientFrame(now, connection.dst, raw, is_reply=back))
        if connection not in self._spied_connections:
            self._spied_connections.add(connection)
            _spy(connection, "deliver", self._note_delivery)

    def _note_delivery(self, raw, **direction):
        sent = (frame for frame in reversed(self.client_frames) if frame.raw is raw)
        if (frame := next(sent, None)) is not None:
            frame.delivered_at = self._context.time.clock.now()

    def _note_latency(self, flight):
        self.latencies.add(round(flight.due - self._context.time.clock.now(), 4))

    def _note(self, passages, message):
        if message is not None:
            passages.append(Passage(self._context.time.clock.now(), message))

    def observe(self, events):
        self.now = self._context.time.clock.now()
        for machine in self:
            if machine.id not in self.fabric.servers:  # it may have committed its own removal
                self._observe_committed(machine)
        self.machines = {
            server: self.machines.get(server) or Machine(server, self._context.cluster)
            for server in self.fabric.servers
        }
        for machine in self:
            machine.observe(self.now, self.committed, self.entries_held)
            if machine.leads:
                self.winners.setdefault(machine.term, set()).add(machine.id)
            self._observe_committed(machine)
            self._observe_commits(machine)
        self._observe_violations()
        self._observe_support()
        for leader in self.leaders:
            followers = (
                machine for machine in self if machine.runs and machine.core.leader == leader.id
            )
            loyal = {machine.id for machine in followers if machine.term == leader.term}
            if leader.runs and leader.is_majority(loyal):
                self.led_at, self.led_term = self.now, leader.term
        self._observe_clients(events)

    def _observe_committed(self, machine):
        for index in range(len(self.committed) + 1, machine.core.commit_index + 1):
            self.committed[index] = machine.terms_held.get(index, machine.term)
            self.committed_at = self.now

    def _observe_support(self):
        support = {leader.term: self._support_of(leader) for leader in self.leaders}
        changed = (term for term, before in self._support.items() if support.get(term) != before)
        self.setbacks += [(self.now, term) for term in changed]
        self._support = support

    def _support_of(self, leader):
        content = self.ids(lambda machine: machine.runs and machine.role is not Role.PRE_CANDIDATE)
        loyal = content & self.ids(lambda machine: machine.term <= leader.term)
        return loyal, leader.electorates

    def _observe_commits(self, machine):
        for index in range(machine.commits_seen + 1, machine.core.commit_index + 1):
            entry = machine.memory.entry(index)
            term = entry.term if entry else self.committed[index]
            commit = Commit(index, term, entry, machine.term)
            self.commits.setdefault((machine.id, index, term), commit)
        machine.commits_seen = machine.core.commit_index

    def _observe_violations(self):
        """Compare the logs. That is slow, and needless while the cluster is left intact."""
        if any(machine.host.broken for machine in self):
            self.has_broken_a_rule = True
        if not (self.has_broken_a_rule or any(machine.starts > 1 for machine in self)):
            return
        for leader in self.leaders:
            if self.has_broken_a_rule or leader.changed_at == self.now:
                self._note_missing_entries(leader)
        if self.has_broken_a_rule or any(len(ids) > 1 for ids in self.winners.values()):
            logs = combinations((machine.memory for machine in self), 2)
            self.logs_have_diverged |= any(_diverge(*pair) for pair in logs)

    def _note_missing_entries(self, leader):
        for index, term, _, in_term in self.commits.values():
            if in_term < leader.term and not self.holds(leader.memory, index, term):
                self.incomplete_leaders.add((leader.id, leader.term, index, term))

    def is_committed(self, index, term):
        return any((server, index, term) in self.commits for server in self.machines) or (
            self.committed.get(index) == term
        )

    def _observe_clients(self, events):
        for event in events:
            match event.what:
                case CommandBegun() as begun:
                    self.commands.append(begun.text)
                    if begun.text.startswith("load"):
                        self.load_began = event.virtual_time
                case Verdict() as verdict:
                    self.verdicts.append(verdict.text)
                case OperationInvoked() as request:
                    minority = self.ids(lambda machine: not self.has_majority(machine))
                    call = Call(request, event.virtual_time, minority, event.sequence)
                    self.calls[request.operation_id] = call
                case OperationReturned() as reply:
                    call = self.calls[reply.operation_id]
                    call.reply, call.ended = reply, event.virtual_time
                    call.last_event = event.sequence

    def __iter__(self):
        return iter(self.machines.values())

    def ids(self, condition):
        return {machine.id for machine in self if condition(machine)}

    @property
    def leaders(self):
        return sorted(
            (machine for machine in self if machine.leads), key=lambda machine: machine.term
        )

    @property
    def held(self):
        return [flight.message for flight in self.fabric.traffic.flights.values() if flight.held]

    @property
    def moving(self):
        flights = self.fabric.traffic.flights.values()
        return [flight.message for flight in flights if not flight.held]

    @property
    def has_wiped_a_disk(self):
        return any(command.startswith("disk") and "wipe" in command for command in self.commands)

    @property
    def faults(self):
        """A value that changes when a server or a link fails or is repaired, or the voters do."""
        servers = [(machine.starts, machine.runs, machine.electorates) for machine in self]
        links = [(link.rules, dict(link.by_kind)) for link in self.fabric.links.values()]
        return servers, links

    def rules(self, src, dst, kind=""):
        return self.fabric.links[src, dst].of(kind)

    def _can_send(self, src, dst, kind):
        return src == dst or can_arrive(self.rules(src, dst, kind))

    def request_arrives(self, machine, other):
        """Return whether a request of a server's role can arrive at the server ``other``."""
        request, _ = REPLICATION if machine.leads else VOTING
        return self._can_send(machine.id, other, request)

    def reply_arrives(self, machine, other):
        """Return whether that request can arrive, and its reply too."""
        _, reply = REPLICATION if machine.leads else VOTING
        return self.request_arrives(machine, other) and self._can_send(other, machine.id, reply)

    def receivers(self, machine):
        """Return the running servers that get this one's requests, whether or not they answer."""
        return self.ids(lambda other: other.runs and self.request_arrives(machine, other.id))

    def connected(self, machine):
        """Return the servers that answer this one, whether or not their answers count."""
        return self.ids(lambda other: other.runs and self.reply_arrives(machine, other.id))

    def contacts(self, machine, verb):
        """Return the servers that this one "reaches", or "hears back from"."""
        return self.receivers(machine) if verb.startswith("reach") else self.connected(machine)

    def reach(self, machine):
        """Return the servers whose answers to this one count toward a majority."""
        return self.connected(machine) - self.ids(lambda other: other.core.has_forgotten)

    def contacts_majority(self, machine, verb):
        return machine.runs and machine.is_majority(self.contacts(machine, verb))

    def responders(self, server, kinds):
        """Return the servers that a request can reach, and whose replies can return."""
        able = self.ids(lambda machine: machine.runs and not machine.core.has_forgotten)
        exchanges = [kinds]
        if kinds == VOTING and self.options.pre_vote:
            exchanges.append(PRE_VOTING)
        if kinds == VOTING:
            able -= self.ids(lambda machine: machine.core.recovering)
        return {
            other
            for other in able
            if other == server.id
            or not any(
                is_blocked(self.rules(server.id, other, request))
                or is_blocked(self.rules(other, server.id, reply))
                for request, reply in exchanges
            )
        }

    def has_majority(self, machine):
        return machine.runs and machine.is_majority(self.reach(machine))

    def holds(self, state, index, term):
        """Return whether a ``Persistent`` has an entry, in its log or in its snapshot."""
        if index <= state.compacted:
            return self.committed.get(index) == term
        return index <= state.last_index and state.entry(index).term == term

    def storing(self, index, term):
        return self.ids(lambda machine: self.holds(machine.durable, index, term))

    def votes_received(self, candidate, term):
        replies = messages(self.delivered, RequestVoteReply, dst=candidate.id, term=term)
        return {candidate.id} | {reply.src for reply in replies if reply.outcome == Granted()}

    def successes(self, since):
        """Yield the times at which the clients' operations have succeeded."""
        for call in reversed(self.calls.values()):
            if call.reply and call.reply.outcome is Outcome.OK and call.ended >= since - EPSILON:
                yield call.ended


def messages(passages, kind=object, since=0.0, **fields):
    """Yield the messages of a type that have these fields, the newest first."""
    for at, message in reversed(passages):
        if at < since - EPSILON:
            return
        if isinstance(message, kind) and all(
            getattr(message, name) == wanted for name, wanted in fields.items()
        ):
            yield message


def _spy(owner, name, listener):
    """Call ``listener`` with the arguments of each call of a method."""
    method = getattr(owner, name)

    def spied(*arguments, **named):
        listener(*arguments, **named)
        return method(*arguments, **named)

    setattr(owner, name, spied)
