"""The discrete-event simulation: a priority queue of scheduled actions, and the cluster.

An event is a dequeued action that has an effect: a message reaches a running server, a timer fires,
a save completes, a client sends a request, gets a response or takes a turn, or a fault starts or
ends. All invariants are checked after each event.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Iterable, Iterator
from heapq import heappop, heappush
from typing import Any

from raft.core.events import Role
from raft.core.membership import Configuration
from raft.core.messages import AppendEntries, Index, Message, ServerId
from raft.core.quorum import majority
from raft.core.rules import Rules
from raft.machine.sessions import decode_answer
from raft.storage.wal import Wal
from raft.testing.invariants.facts import Violation
from raft.testing.mutants.operators import OPERATOR_MUTANTS
from raft.testing.mutants.rules import MUTANTS
from raft.testing.mutants.store import STORE_MUTANTS
from raft.testing.sim.checks.invariants import Invariants
from raft.testing.sim.cluster.clients import Answer, Clients
from raft.testing.sim.cluster.disks import MemoryDisk, ServerDisk, WalDisk
from raft.testing.sim.cluster.network import Network
from raft.testing.sim.cluster.node import Node, Watch
from raft.testing.sim.cluster.operations import Operation
from raft.testing.sim.faults import SPARES, Fault
from raft.testing.sim.nemesis import Nemesis
from raft.testing.sim.randomness import RandomStreams
from raft.testing.sim.scenario import Scenario

_KINDS = {kind: number for number, kind in enumerate(Message.__args__, 1)}
"""The number of each type of message in the trace hash. The other kinds of events follow."""
_ACTION = 20
_FAULT = 21
_TIMER = 22
_SAVE = 23
_REQUEST = 24
_RESPONSE = 26


def _format_response(operation: Operation, result: bytes, index: Index) -> str:
    """Format a server's response to a client."""
    if operation.in_session:
        return f"{decode_answer(result)}, by entry {index}"
    if operation.is_write:
        return f"done by entry {index}"
    return f"{result.decode() or 'nothing'}, up to entry {index}"


class World:
    """A simulated cluster with its network, clients and faults. ``run_until`` advances it."""

    def __init__(
        self,
        scenario: Scenario,
        faults: Iterable[Fault],
        operations: int | None = None,
        watch: Watch | None = None,
    ) -> None:
        """Prepare a run of at most ``operations`` client operations, observed by ``watch``."""
        self.scenario = scenario
        self.streams = RandomStreams(scenario.seed)
        self.rules = MUTANTS.get(scenario.mutant, Rules)()
        self.now = 0.0
        self.events = 0
        self.trace = 0
        """A hash of all events so far. Identical runs have the same hash."""
        self.watch = watch
        self._queue: list[tuple[float, int, Callable[[Any], None], Any]] = []
        self._sequence = 0
        self.read_ids: Iterator[int] = itertools.count(1)
        first = tuple(ServerId(number) for number in range(1, scenario.size + 1))
        all_servers = tuple(ServerId(number) for number in range(1, scenario.size + SPARES + 1))
        self.invariants = Invariants(Configuration(first))
        self.network = Network(scenario, self.streams, all_servers, self._after, self._arrive)
        self.nodes: dict[ServerId, Node] = {}
        self.nemesis: Nemesis = OPERATOR_MUTANTS.get(scenario.mutant, Nemesis)(self)
        self.clients = Clients(self, operations)
        for server in first:
            self._add(server, first)
        for fault in faults:
            self._push(fault.at, self._begin, fault)

    def start(self) -> None:
        """Start the servers and the clients."""
        for node in self.nodes.values():
            node.start()
        self.clients.start()

    # --- The queue -----------------------------------------------------------------------------

    def _push(self, when: float, action: Callable[[Any], None], what: Any) -> None:
        self._sequence += 1
        heappush(self._queue, (when, self._sequence, action, what))

    def _after(self, delay: float, action: Callable[[Any], None], what: Any) -> None:
        self._sequence += 1
        heappush(self._queue, (self.now + delay, self._sequence, action, what))

    def after(self, delay: float, action: Callable[[], object]) -> None:
        """Call ``action`` after ``delay`` simulated seconds."""
        self._push(self.now + delay, self._do, action)

    def run_until(self, end: float) -> None:
        """Execute all actions due by ``end``, and advance the time to ``end``."""
        queue = self._queue
        while queue and queue[0][0] <= end:
            self.now, _, action, what = heappop(queue)
            action(what)
        self.now = end

    def _note(self, kind: int, server: int, detail: int) -> None:
        """Count an event and add it to the trace hash."""
        self.events += 1
        # Hash only numbers: unlike strings, they hash the same in every process.
        self.trace = hash((self.trace, self.now, kind, server, detail))

    # --- Events --------------------------------------------------------------------------------

    def _arrive(self, message: Message) -> None:
        node = self.nodes.get(message.dst)
        if node is None or node.core is None:
            return
        end = 0
        if type(message) is AppendEntries:
            end = message.prev_log_index + len(message.entries)
        self._note(_KINDS[type(message)], message.dst, message.term << 16 ^ end)
        if self.watch is not None:
            self.watch(self.now, message.dst, message)
        src = self.nodes[message.src]
        if node.connected.get(src.server) != src.incarnation:
            node.accept_connection(src)
        node.take(message)

    def _do(self, action: Callable[[], object]) -> None:
        self._note(_ACTION, 0, 0)
        action()

    def _begin(self, fault: Fault) -> None:
        self._note(_FAULT, 0, fault.number)
        if self.watch is not None:
            self.watch(self.now, ServerId(0), fault)
        self.nemesis.begin(fault)

    def wake_at(self, node: Node, when: float) -> None:
        """Call ``node.wake`` at time ``when``."""
        if when < math.inf:
            self._push(when, self._wake, (node, node.incarnation))

    def _wake(self, what: tuple[Node, int]) -> None:
        node, incarnation = what
        if node.incarnation == incarnation and node.wake():
            self._note(_TIMER, node.server, 0)

    def saved_at(self, node: Node, when: float) -> None:
        """Call ``node.save_done`` at time ``when``, unless the node crashes first."""
        self._push(when, self._saved, (node, node.incarnation))

    def _saved(self, what: tuple[Node, int]) -> None:
        node, incarnation = what
        if node.incarnation == incarnation:
            self._note(_SAVE, node.server, 0)
            node.save_done()

    def send(self, node: Node, message: Message) -> None:
        """Check a message against the invariants and send it, unless its address is outdated."""
        self.invariants.on_send(node.server, message)
        other = self.nodes[message.dst]
        if node.knows_address_of(other) or self._reconnect(other, node):
            self.network.send(message)
        else:
            self.network.counts["sent to an old address"] += 1

    def _reconnect(self, moved: Node, node: Node) -> bool:
        """Connect a server whose address changed to the peer ``node``. Return whether it could."""
        cut = self.network.links[moved.server, node.server].cuts
        if not moved.running or cut or not moved.knows_address_of(node):
            return False
        node.accept_connection(moved)
        return True

    def lease_used(self, node: Node, index: Index) -> None:
        """Check that no other leader could be elected while ``node`` serves a lease read.

        The servers that would grant another candidate a vote must not form a quorum. A joining
        voter that has heard from no leader cannot form one, because a joint configuration also
        needs a majority of the old voters.
        """
        self.invariants.lease_used(node.server, index)
        assert node.core is not None
        free = [
            server
            for server, other in self.nodes.items()
            if not (other is node or other.is_loyal_to(node.server))
        ]
        if node.core.configuration.is_quorum(free, majority):
            raise Violation(
                "28 leases",
                f"S{node.server} reads by its lease, but {free} are free to elect another",
            )

    def failed(self, node: Node) -> None:
        """Stop a server whose disk failed, as a real server would, and schedule its restart."""
        self.invariants.coverage["stopped by its disk"] += 1
        node.kill(kept=0)
        self.nemesis.start_soon(node)

    # --- Clients -------------------------------------------------------------------------------

    def request_at(self, delay: float, node: Node, operation: Operation) -> None:
        """Deliver a client's request to a server after ``delay`` simulated seconds."""
        self._after(delay, self._request, (node, operation))

    def _request(self, what: tuple[Node, Operation]) -> None:
        node, operation = what
        self._note(_REQUEST, node.server, operation.number)
        if self.watch is not None:
            down = ": it is down" if node.core is None else ""
            since = f", invoked at {operation.invoked:.4f}"
            line = (
                f"client {operation.client} → S{node.server}  {operation.description}{since}{down}"
            )
            self.watch(self.now, node.server, line)
        if node.core is not None:
            node.request(operation)

    def reply(
        self, node: Node, operation: Operation, accepted: bool, result: bytes, index: Index
    ) -> None:
        """Send a server's response to its client."""
        hint = node.core.leader if node.core is not None else None
        answer = (operation, accepted, result, index, hint if hint in self.nodes else None)
        self._after(self.scenario.delay, self._answer, (node.server, answer))

    def _answer(self, what: tuple[ServerId, Answer]) -> None:
        server, answer = what
        operation, accepted, result, index, _ = answer
        self._note(_RESPONSE, 0, operation.number)
        if self.watch is not None:
            response = _format_response(operation, result, index) if accepted else "refused"
            line = f"S{server} → client {operation.client}  {operation.description}: {response}"
            self.watch(self.now, server, line)
        self.clients.answered(answer)

    # --- The cluster ---------------------------------------------------------------------------

    def connect(self, node: Node) -> None:
        """Open the connections between a starting server and the running ones."""
        links = self.network.links
        for other in self.nodes.values():
            if other is not node and other.core is not None:
                for src, dst in ((node, other), (other, node)):
                    if src.knows_address_of(dst) and not links[src.server, dst.server].cuts:
                        dst.accept_connection(src)

    def _add(self, server: ServerId, members: tuple[ServerId, ...]) -> Node:
        disk: ServerDisk = MemoryDisk()
        if self.scenario.durable:
            store = STORE_MUTANTS.get(self.scenario.mutant, Wal)
            disk = WalDisk(server, self.streams.stream("storage", server), members, store)
        node = self.nodes[server] = Node(self, server, members, disk)
        self.network.connect(self.nodes)
        return node

    def add_node(self, server: ServerId) -> Node:
        """Return a spare server, creating and starting it if necessary."""
        node = self.nodes.get(server) or self._add(server, ())
        self.nemesis.start(node)
        return node

    def leader(self) -> Node | None:
        """Return the running leader with the highest term, or None."""
        running = (node for node in self.nodes.values() if node.running)
        leaders = [node for node in running if node.core and node.core.role is Role.LEADER]
        return max(leaders, key=lambda node: node.core.term if node.core else 0, default=None)
