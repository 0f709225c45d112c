"""The server that the lab sees in place of a Maelstrom program."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from raft.clock import VirtualClock
from raft.core.events import ConfigurationChanged, Role
from raft.core.messages import Index, ServerId, Term
from raft.ordered_set import OrderedSet
from raft.printable import printable
from raft.server.observers import Observers
from raft.transport import Connection, Identity, Listener, PeerLink
from raft.wire import frames
from raft.wire.encoding import encode
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.diagnosis.source_lines import SourceLines
from raftviz.lab.maelstrom.clients import LinKvClients
from raftviz.lab.maelstrom.conversation import INIT_CLIENT
from raftviz.lab.maelstrom.dialect import Dialect
from raftviz.lab.maelstrom.findings import Findings, read_advice, read_source
from raftviz.lab.maelstrom.guess import next_guess, term_of
from raftviz.lab.maelstrom.lines import LAB, MAX_MESSAGE_BYTES, OutputLine, format_line
from raftviz.lab.maelstrom.state import ReportedState, changes, has_events
from raftviz.lab.maelstrom.ticks import ProgramClock
from raftviz.model.events import LogGuessed, Payload, RoleGuessed, VariablesChanged, Warned

MAX_KIND = 60
"""The most characters of a message's type that events show."""

_CLIENT = re.compile(r"c[0-9]+")


@dataclass(frozen=True, slots=True)
class SharedState:
    """What the adapters of one cluster share. It outlasts their processes."""

    dialect: Dialect = field(default_factory=Dialect)
    clients: LinKvClients = field(default_factory=LinKvClients)
    reported: dict[ServerId, ReportedState] = field(default_factory=dict)
    """The latest report of each server. A new process starts from its persistent part, because a
    log that the process has not reported yet must not look like a lost one."""
    findings: Findings = field(default_factory=Findings)
    guessing: set[ServerId] = field(default_factory=set)
    """The servers that have declared their logs to be guesses."""
    source_lines: SourceLines = field(default_factory=SourceLines)


class _JsonListener(Listener):
    peer_frames = (JsonMessage,)


class Adapter:
    """Translates between the lab's connections and the lines of one process of a program.

    It runs on a ``ServerLoop``, and implements ``Threads`` and the ``Handlers`` of a ``Listener``.
    The caller passes ``take_inputs`` on to the program, and the program's output to ``handle``.
    """

    def __init__(
        self,
        identity: Identity,
        peers: Mapping[ServerId, str],
        clock: VirtualClock,
        shared: SharedState,
    ) -> None:
        """``peers`` has the addresses of all servers, including this one."""
        assert identity.server is not None
        self.program_clock = ProgramClock(clock, clock.virtual)
        self.dialect = shared.dialect
        self.node = self.dialect.node_id(identity.server)
        self.unmatched_reply: str | None = None
        """The latest line to a client that had no ``in_reply_to``, if any."""
        self.stalls = False
        """Whether the program has offered to stall its threads."""
        self._me = identity.server
        self._servers = {self.dialect.node_id(server): server for server in peers}
        self._clock = clock
        self._shared = shared
        self._address, self._pid = "", 0
        self._listener = _JsonListener(identity, self, len(peers))
        self._links = {
            peer: PeerLink(identity, peer, address)
            for peer, address in peers.items()
            if peer != self._me
        }
        self._observers = Observers(self._server_state)
        self._callers: OrderedSet[Connection] = OrderedSet()
        self._state: ReportedState | None = None
        self._guess = RoleGuessed(Role.FOLLOWER, Term(0))
        self._inputs: list[str] = []
        self._declarations: list[Payload] = []
        self._events: list[Payload] = []
        self._lab_warnings: list[Warned] = []
        self._unsent: list[OutputLine] = []
        self._replies: list[tuple[Connection, frames.ClientReply]] = []

    async def start(self, address: str, pid: int) -> None:
        """Listen at ``address``, and dial the peers. ``pid`` is the program's process id."""
        self._address, self._pid = await self._listener.start(address), pid
        for link in self._links.values():
            link.start()

    def close(self) -> None:
        """Abandon the requests of this server's clients."""
        for connection in self._callers:
            self._shared.clients.abandon(connection)

    @property
    def has_work(self) -> bool:
        """Whether there is input for the program, or a reply that another program has given."""
        return bool(self._inputs or self._replies)

    @property
    def has_output(self) -> bool:
        """Whether ``handle`` has messages or replies to send, even without new lines."""
        return bool(self._unsent or self._replies)

    @property
    def poll_at(self) -> float | None:
        return self.program_clock.poll_at

    def stall(self, seconds: float) -> None:
        self._inputs.append(format_line(LAB, self.node, {"type": "stall", "seconds": seconds}))

    def take_inputs(self) -> list[str]:
        """Return the new lines for the program."""
        inputs, self._inputs = self._inputs, []
        return inputs

    def take_declarations(self) -> list[Payload]:
        """Return the events that the caller must emit before those of the reported state."""
        events, self._declarations = self._declarations, []
        return events

    def take_lab_warnings(self) -> list[Warned]:
        """Return the lab's own new warnings, which a recording that is replayed may lack."""
        warnings, self._lab_warnings = self._lab_warnings, []
        return warnings

    def take_events(self) -> list[Payload]:
        """Return the new guesses, variables, violations and warnings, for the caller to emit."""
        if not self._observers:  # a view ignores a new server until its ServerState
            return []
        events, self._events = self._events, []
        return events

    # --- From the program --------------------------------------------------------------------

    def handle(self, lines: Sequence[OutputLine]) -> None:
        """Handle the program's output, and send the queued replies. Raises MisbehavedError.

        Changes of state go first, so that viewers see a cause before the messages that it caused.
        """
        findings = self._shared.findings
        idle = None
        for line in lines:
            if (line.dest, line.kind) == (INIT_CLIENT, "init_ok"):
                self.stalls = line.body.get("stalls") is True
                self._declarations += findings.advice(line)
            elif line.dest != LAB:
                self._unsent.append(line)
            elif line.kind == "state":
                self._report(line)
            elif line.kind == "idle":
                idle = line
            elif line.kind == "applied":
                self._events += findings.applied(self._me, line)
            elif line.kind == "violation":
                self._events += findings.violation(self._me, line)
            elif line.kind == "advice":
                self._declarations += read_advice(self._me, line)
            elif line.kind == "warning":
                self._events += findings.warning(self._me, line)
            elif line.kind == "source":
                self._shared.source_lines.add(*read_source(self._me, line, self._servers))
            elif line.kind != "guessed":
                kinds = "state, idle, guessed, applied, violation, advice, warning and source"
                raise line.error(f"the lab accepts only the types {kinds}")
            elif self._me not in self._shared.guessing:
                self._shared.guessing.add(self._me)
                self._declarations.append(LogGuessed(self._me))
        if idle is not None:
            self._on_idle(idle.body.get("next"))
        if self._observers:  # a new server's first event is its ServerState
            unsent, self._unsent = self._unsent, []
            for line in unsent:
                self._route(line)
        replies, self._replies = self._replies, []
        for connection, reply in replies:
            connection.send(reply)

    def _report(self, line: OutputLine) -> None:
        old = self._state
        new = self._known_state().updated(line, self._servers)
        self._state = self._shared.reported[self._me] = new
        known = old.variables if old else {}
        if changed := [pair for pair in new.variables.items() if pair not in known.items()]:
            self._events.append(VariablesChanged.of(changed))
        now = self._clock.now()
        if old is None or not has_events(old, new):  # no event withdraws a guess either
            if old and self._shared.guessing and has_events(old, certain := new.with_log_of(old)):
                # The checker must see each vote and election, whatever happens to a guessed log.
                self._observers.publish(list(changes(old, certain)), now)
            for connection in self._callers:
                if connection.caller is frames.Caller.OBSERVER:
                    self._observers.answer(connection, self._server_state(), now)
        else:
            self._observers.publish(list(changes(old, new)), now)

    def _on_idle(self, wake_at: float | None) -> None:
        state = self._state or ReportedState(self._guess.role)
        if self.program_clock.on_idle(wake_at, state):
            self._observers.publish([self.program_clock.timer], self._clock.now())

    def _route(self, line: OutputLine) -> None:
        """Send a message by its ``dest``. Its ``src`` may be a client, if it was forwarded."""
        if line.dest in self._servers:
            self._send(line, self._servers[line.dest])
        elif not _CLIENT.fullmatch(line.dest):
            raise line.error(f"dest must be a client, {LAB} or one of {', '.join(self._servers)}")
        elif type(line.body.get("in_reply_to")) is int:
            self._lab_warnings += self._shared.findings.reply(self._me, line)
            self._shared.clients.answer(line)
        else:
            self.unmatched_reply = line.text

    def _send(self, line: OutputLine, dst: ServerId) -> None:
        text = line.text if line.has_src else f'{{"src":"{self.node}",{line.text[1:]}'
        if dst == self._me:
            self._inputs.append(text)
            return
        if len(text.encode()) > MAX_MESSAGE_BYTES:
            raise line.error(f"it sent a message of over {MAX_MESSAGE_BYTES:,} bytes")
        kind = printable(line.kind, MAX_KIND)
        message = JsonMessage(self._me, dst, term_of(line.body), kind, text)
        if self._state is None and (guess := next_guess(self._guess, message)) != self._guess:
            self._guess = guess
            self._events.append(guess)
        self._links[dst].send(encode(message))

    def _known_state(self) -> ReportedState:
        return self._state or self._shared.reported.get(self._me, ReportedState()).persistent()

    def _server_state(self) -> frames.ServerState:
        state = self._known_state()
        timer = self.program_clock.timer
        return frames.ServerState(
            server=self._me,
            pid=self._pid,
            address=self._address,
            role=state.role,
            term=state.term,
            voted_for=state.voted_for,
            leader=state.leader,
            first_index=Index(state.snapshot_index + 1),
            entries=state.log,
            commit_index=state.commit,
            last_applied=state.last_applied,
            votes=state.votes,
            progress=(),
            timer_kind=timer.kind,
            timer_deadline=timer.deadline,
            timer_interval=timer.interval,
            snapshot_term=state.snapshot_term,
            configuration=ConfigurationChanged(Index(0), tuple(self._servers.values()), (), ()),
        )

    # --- From the lab (called by the Listener) -----------------------------------------------

    def peer_attached(self, preamble: frames.Preamble) -> None:
        self._links[preamble.src].wake()

    def peer_lost(self, peer: ServerId) -> None:
        """Do nothing: Maelstrom's protocol has no connections."""

    def peer_message(self, message: PeerMessage) -> None:
        assert isinstance(message, JsonMessage)
        self._inputs.append(message.line)

    def client_request(self, connection: Connection, request: frames.FromClient) -> None:
        self._callers.add(connection)
        clients = self._shared.clients
        clients.integers_only = not self._shared.reported
        for number, body in _requests(request):
            reply = partial(self._queue_reply, connection, number)
            if line := clients.begin(body, self.node, connection, reply):
                self._inputs.append(line)

    def _queue_reply(self, connection: Connection, number: int, reply: frames.Reply) -> None:
        """Keep a reply for this server's next turn: the caller may be another server's adapter."""
        self._replies.append((connection, frames.ClientReply(number, reply)))

    def observer_attached(self, connection: Connection) -> None:
        self._callers.add(connection)
        self._observers.add(connection, self._clock.now())
        if self._me not in self._shared.reported:
            self._events.append(self._guess)

    def control(self, connection: Connection, control: frames.Control) -> None:
        """Execute a control frame. The lab refuses the commands that would inject disk faults."""
        match control:
            case frames.SetClock(virtual, monotonic, rate):
                self._clock.set(virtual, monotonic, rate)
                self.program_clock.reschedule()
            case frames.FireTimer():
                self.program_clock.fire()
            case frames.Campaign():
                self._inputs.append(format_line(LAB, self.node, {"type": "timeout"}))

    def connection_lost(self, connection: Connection) -> None:
        self._callers.discard(connection)
        self._observers.remove(connection)
        self._shared.clients.abandon(connection)


def _requests(frame: frames.FromClient) -> Iterator[tuple[int, frames.Request]]:
    """Return the requests in a frame, each with its id."""
    match frame:
        case frames.ClientRequest(number, body):
            return iter([(number, body)])
        case frames.Proposals(ids, commands):
            return zip(ids, map(frames.Propose, commands), strict=True)
        case frames.Queries(ids, queries):
            return zip(ids, map(frames.Read, queries), strict=True)
