"""Simulated clients, which read and write registers and record a history of their operations."""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol

from raft.core.messages import Index, ServerId
from raft.machine.sessions import (
    Numbering,
    OpenSession,
    Perform,
    Performed,
    SessionAnswer,
    SessionOpened,
    decode_answer,
    encode_request,
)
from raft.testing.sim.checks.invariants import Invariants
from raft.testing.sim.cluster.node import Node, Watch
from raft.testing.sim.cluster.operations import OPEN_SESSION, Operation
from raft.testing.sim.randomness import RandomStreams
from raft.testing.sim.scenario import Scenario

CLIENT_TIMEOUT = 12
"""How long a client waits for a response, in multiples of the minimum election timeout.

After that, the client retries the operation or abandons it with an unknown outcome.
"""

RETRIES = 3
"""How many times a client with a session retries a command that timed out."""

OPERATIONS_PER_KEY = 60
"""The number of operations on each key before the clients move on to new keys.

It keeps each key's history short, because checking linearizability takes superlinear time.
"""

ANY_SERVER_SHARE = 0.3
"""The fraction of reads that go to a random server, although the client knows a leader."""
READ_SHARE = 0.6
"""The fraction of operations that are reads."""
LEASE_READ_SHARE = 0.3
"""The fraction of all operations that are lease reads, in a run that has leases."""

Answer = tuple[Operation, bool, bytes, Index, ServerId | None]
"""A response: its operation, whether it was accepted, its result and index, and the leader."""


class ClientWorld(Protocol):
    """The interface through which simulated clients use the simulation (``World``)."""

    now: float
    scenario: Scenario
    streams: RandomStreams
    invariants: Invariants
    nodes: dict[ServerId, Node]
    watch: Watch | None

    def request_at(self, delay: float, node: Node, operation: Operation) -> None:
        """Deliver a client's request to a server after ``delay`` simulated seconds."""

    def after(self, delay: float, action: Callable[[], object]) -> None:
        """Call ``action`` after ``delay`` simulated seconds."""


class Client:
    """A client that sends one operation at a time to the server that it believes is the leader."""

    def __init__(self, number: int, clients: Clients) -> None:
        self.number = number
        self.current: Operation | None = None
        self._clients = clients
        self._world = clients.world
        self._draw = self._world.streams.stream("client", number)
        self._server: ServerId | None = None
        self._deadline = 0.0
        self._retries = 0
        self._numbering: Numbering | None = None
        self._perform: Perform | None = None
        """The latest command that the client sent within a session."""

    def turn(self) -> None:
        """Start a new operation, or retry or abandon one that has timed out."""
        world = self._world
        if self._clients.over:
            return
        if self.current is not None and world.now >= self._deadline:
            self._server = None
            # Within a session, a retry is safe: the command takes effect only once.
            if self.current.in_session and self._retries > 0:
                self._retries -= 1
                self._wait(self.current)
                return
            self._give_up()
        if self.current is None and self._clients.open:
            self.current = self._next_operation()
            self._retries = RETRIES
            self._wait(self.current)

    def _next_operation(self) -> Operation:
        """Return a request for a session if the client needs one, or else a read or a write."""
        if self._world.scenario.sessions and self._numbering is None:
            return Operation(
                self.number,
                OPEN_SESSION,
                key=b"",
                is_write=True,
                by_lease=False,
                invoked=self._world.now,
                session_request=encode_request(OpenSession()),
            )
        operation = self._clients.new_operation(self, self._draw.random())
        if self._numbering is not None and operation.is_write:
            self._perform = self._numbering.number(operation.command)
            operation.session_request = encode_request(self._perform)
        return operation

    def _wait(self, operation: Operation) -> None:
        timeout = CLIENT_TIMEOUT * self._world.scenario.election_timeout
        self._deadline = self._world.now + timeout
        self._world.after(timeout, self.turn)
        self._send(operation)

    def _give_up(self) -> None:
        """Abandon the current operation and the client's session. The outcome stays unknown."""
        if self.current is not None and self._world.watch is not None:
            line = f"client {self.number} gets no response and gives up: {self.current.description}"
            self._world.watch(self._world.now, ServerId(0), line)
        self.current = None
        self._numbering = None

    def _send(self, operation: Operation) -> None:
        servers = sorted(self._world.nodes)
        is_read = not operation.is_write
        if self._server is None or (is_read and self._draw.random() < ANY_SERVER_SHARE):
            self._server = servers[int(self._draw.random() * len(servers))]
        delay = self._world.scenario.delay * (1 + self._draw.random())
        self._world.request_at(delay, self._world.nodes[self._server], operation)

    def answered(self, answer: Answer) -> None:
        """Handle a response, ignoring a late one to an abandoned operation."""
        operation, accepted, result, index, hint = answer
        world = self._world
        if operation is not self.current:
            return
        if not accepted:
            self._server = hint
            pause = world.scenario.election_timeout / 8
            world.after(pause, lambda: self._again(operation))
            return
        self.current = None
        if not operation.in_session:
            operation.result, operation.position = result, index
            operation.returned = world.now
        else:
            self._answered_in_session(operation, decode_answer(result))
        world.after(world.scenario.think * self._draw.random(), self.turn)

    def _answered_in_session(self, operation: Operation, answer: SessionAnswer) -> None:
        match answer:
            case SessionOpened(session):
                self._numbering = Numbering(session)
            case Performed() if self._numbering is not None:
                assert self._perform is not None
                self._numbering.answered(self._perform)
                operation.returned = self._world.now
                operation.position = self._world.invariants.effects[operation.command]
            case _:
                # The session has expired, so the command's outcome is unknown.
                self._give_up()

    def _again(self, operation: Operation) -> None:
        if operation is self.current and not self._clients.over:
            self._send(operation)


class Clients:
    """All clients of a run, and the history of their operations."""

    def __init__(self, world: ClientWorld, most: int | None) -> None:
        self.world = world
        self.history: list[Operation] = []
        self.open = True
        """Whether clients may start new operations."""
        self.over = False
        """Whether clients have stopped sending requests, including retries."""
        self._most = most
        self._keys = world.scenario.keys
        self.clients = [Client(number, self) for number in range(world.scenario.clients)]
        self._no_client = len(self.clients)
        """The client number of a ``fresh_write``."""

    def start(self) -> None:
        for client in self.clients:
            self.world.after(0.0, client.turn)

    def new_operation(self, client: Client, drawn: float) -> Operation:
        """Create a client's next operation and add it to the history.

        ``drawn``, a random number from 0 to 1, selects a write, a read or a lease read.
        """
        number = len(self.history)
        epoch = number // (OPERATIONS_PER_KEY * self._keys)
        key = b"k%d" % (epoch * self._keys + number % self._keys)
        by_lease = self.world.scenario.leases and drawn < LEASE_READ_SHARE
        operation = Operation(
            client.number,
            number,
            key,
            is_write=drawn > READ_SHARE,
            by_lease=by_lease,
            invoked=self.world.now,
        )
        self.history.append(operation)
        if self._most is not None and len(self.history) >= self._most:
            self.open = False
        return operation

    def fresh_write(self) -> Operation:
        """Create a write that belongs to no client. The caller sends it and handles retries."""
        number = len(self.history)
        operation = Operation(
            self._no_client, number, b"last", is_write=True, by_lease=False, invoked=self.world.now
        )
        self.history.append(operation)
        return operation

    def answered(self, answer: Answer) -> None:
        """Route a response to its client."""
        operation, accepted, _, index, _ = answer
        if operation.client == self._no_client:
            if accepted:
                operation.returned, operation.position = self.world.now, index
            return
        self.clients[operation.client].answered(answer)
