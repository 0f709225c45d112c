"""The simulated network, which delays, drops, duplicates and corrupts messages."""

from __future__ import annotations

import itertools
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterable
from functools import cached_property
from random import Random
from typing import Any

from raft.core.messages import AppendEntries, Message, ServerId
from raft.testing.invariants.facts import Violation
from raft.testing.sim.randomness import RandomStreams
from raft.testing.sim.scenario import Scenario
from raft.transport.peer_link import BACKOFF_MAX, BACKOFF_MIN
from raft.wire.encoding import AppendEncoder, DecodeError, FrameSplitter, decode, encode

Schedule = Callable[[float, Callable[[Any], None], Any], None]

MAX_QUEUED_BYTES = 16_384
"""The most bytes that may wait on a rate-limited link before its oldest message is dropped."""

MAX_IN_FLIGHT = 100_000
"""The limit on messages in flight. Only a message storm exceeds it.

A correct cluster can reach some tens of thousands: when messages are reordered, which never happens
on a real connection, a lagging follower is sent the same entries repeatedly.
"""


class Link:
    """The simulated one-way connection from one server to another, with its active faults."""

    def __init__(self, streams: RandomStreams, src: ServerId, dst: ServerId) -> None:
        self.cuts = 0
        """The number of faults that cut the link. While it is positive, messages are dropped."""
        self.stalls = 0
        """The number of active faults that stall the link. Messages wait until none is left."""
        self.held: list[Message] = []
        self.loss = 0.0
        self.duplicate = 0.0
        self.slow = 0.0
        """The maximum extra delay of a message on this link, in seconds.

        Each message gets a random delay up to this value, so messages can overtake each other.
        """
        self.corrupt = 0.0
        """The probability, from 0 to 1, that a message on this link is corrupted."""
        self.rate: int | None = None
        """The bandwidth in bytes per second, or None for unlimited."""
        self.queue: deque[tuple[Message, int]] = deque()
        """The messages waiting for bandwidth, with their sizes. The first is being transmitted."""
        self.resets = 0
        """How often the connection was reset. A reset loses all messages in flight."""
        self.broken = False
        """Whether the connection was reset and has not been reopened yet.

        Meanwhile ``cuts`` is one higher, so the link drops all messages.
        """
        self._streams = streams
        self._ends = src, dst

    # Created lazily: a generator costs half as much as an event, and many links are never used.

    @cached_property
    def delays(self) -> Random:
        """The random number generator for this link's message delays."""
        return self._streams.stream("delay", *self._ends)

    @cached_property
    def fate(self) -> Random:
        """The random number generator that decides how this link's faults affect each message."""
        return self._streams.stream("fate", *self._ends)


class Network:
    """The simulated links between all servers. ``deliver`` is called when a message arrives."""

    def __init__(
        self,
        scenario: Scenario,
        streams: RandomStreams,
        servers: Iterable[ServerId],
        schedule: Schedule,
        deliver: Callable[[Message], None],
    ) -> None:
        self.links: dict[tuple[ServerId, ServerId], Link] = {}
        self._streams = streams
        self.connect(servers)
        self.counts: Counter[str] = Counter()
        self.in_flight = 0
        """The number of messages in flight."""
        self._delay = scenario.delay
        self._jitter = scenario.jitter
        self._codec = scenario.codec
        self._copies = defaultdict[ServerId, AppendEncoder](AppendEncoder)
        self._schedule = schedule
        self._deliver = deliver

    def connect(self, servers: Iterable[ServerId]) -> None:
        """Create any missing links between these servers."""
        for src, dst in itertools.permutations(servers, 2):
            if (src, dst) not in self.links:
                self.links[src, dst] = Link(self._streams, src, dst)

    def send(self, message: Message) -> None:
        """Send a message, subject to its link's faults."""
        link = self.links[message.src, message.dst]
        if link.cuts:
            self.counts["cut"] += 1
            return
        if link.loss and link.fate.random() < link.loss:
            self.counts["lost"] += 1
            return
        if self._codec:
            message = self._as_sent(message)
        if link.corrupt and link.fate.random() < link.corrupt:
            self._corrupt(link, message)
            return
        if link.stalls:
            link.held.append(message)
            return
        if link.rate is not None:
            self._queue(link, message)
            return
        self._put(link, message)
        if link.duplicate and link.fate.random() < link.duplicate:
            self.counts["duplicated"] += 1
            self._put(link, message)

    def _put(self, link: Link, message: Message) -> None:
        delay = self._delay + self._jitter * link.delays.random()
        if link.slow:
            delay += link.slow * link.fate.random()
        self.in_flight += 1
        if self.in_flight > MAX_IN_FLIGHT:
            raise Violation("L4 bounded queues", f"{self.in_flight} messages in flight: {message}")
        self._schedule(delay, self._arrive, (link, link.resets, message))

    def _arrive(self, what: tuple[Link, int, Message]) -> None:
        """Deliver a message, unless its link is cut or was reset since it was sent."""
        self.in_flight -= 1
        link, connection, message = what
        if link.cuts:
            self.counts["cut"] += 1
        elif link.resets != connection:
            self.counts["lost with the connection"] += 1
        else:
            self._deliver(message)

    def heal(self, delay: float) -> None:
        """End all faults; from now on every message takes ``delay``."""
        self._delay, self._jitter = delay, 0.0
        for link in self.links.values():
            link.cuts = 0
            link.broken = False
            link.loss = link.duplicate = link.slow = link.corrupt = 0.0
            self.widen(link)
            link.stalls = 0
            self._send_held(link)

    def release(self, link: Link) -> None:
        """End one fault that stalls a link. If it was the last, send the messages that waited."""
        link.stalls -= 1
        if not link.stalls:
            self._send_held(link)

    def _send_held(self, link: Link) -> None:
        held, link.held = link.held, []
        for message in held:
            self._put(link, message)

    # --- Rate-limited links --------------------------------------------------------------------

    def _queue(self, link: Link, message: Message) -> None:
        """Queue a message for a rate-limited link, as ``raft.transport.PeerLink`` does."""
        link.queue.append((message, len(encode(message))))
        if len(link.queue) == 1:
            self._begin_transmission(link)
        elif sum(size for _, size in link.queue) > MAX_QUEUED_BYTES:
            self.counts["dropped from a full queue"] += 1
            del link.queue[1]

    def _begin_transmission(self, link: Link) -> None:
        """Schedule the moment at which the first queued message has passed the link."""
        assert link.rate is not None
        _, size = link.queue[0]
        self._schedule(size / link.rate, self._pass, link)

    def _pass(self, link: Link) -> None:
        """Finish transmitting the first queued message, and start on the next."""
        if not link.queue:
            return
        self.counts["passed a narrow link"] += 1
        self._put(link, link.queue.popleft()[0])
        if link.queue:
            self._begin_transmission(link)

    def widen(self, link: Link) -> None:
        """Remove a link's rate limit and send its queued messages."""
        link.rate = None
        while link.queue:
            self._put(link, link.queue.popleft()[0])

    # --- Connections ---------------------------------------------------------------------------

    def reset(self, link: Link) -> None:
        """Reset a link's connection, losing the messages in flight, and schedule a reconnect."""
        self.counts["reset"] += 1
        link.resets += 1
        link.held.clear()
        link.queue.clear()
        if not link.broken:
            link.broken = True
            link.cuts += 1
            self._connect_after(link, BACKOFF_MIN)

    def _connect_after(self, link: Link, backoff: float) -> None:
        rest = backoff * link.fate.uniform(0.5, 1.0)
        self._schedule(rest, self._connect, (link, backoff))

    def _connect(self, what: tuple[Link, float]) -> None:
        link, backoff = what
        if not link.broken:
            return
        if link.cuts > 1:
            self._connect_after(link, min(2 * backoff, BACKOFF_MAX))
        else:
            link.broken = False
            link.cuts = 0

    def _corrupt(self, link: Link, message: Message) -> None:
        """Corrupt a message, then drop it and reset its connection.

        The corrupted bytes go through the decoder, which must either reject them or decode another
        frame. That frame is not delivered. A server trusts an authenticated connection, so
        integrity is the connection's job (TCP checksums, TLS record MACs), and it fails instead.
        """
        data = bytearray(encode(message))
        for _ in range(link.fate.choice((1, 1, 2, 8))):
            data[link.fate.randrange(len(data))] ^= 1 << link.fate.randrange(8)
        try:
            frames = [decode(frame) for frame in FrameSplitter().feed(bytes(data))]
        except DecodeError:
            self.counts["corrupted, refused by the decoder"] += 1
        else:
            what = "refused by the connection" if frames else "never complete"
            self.counts[f"corrupted, {what}"] += 1
        self.reset(link)

    def _as_sent(self, message: Message) -> Message:
        """Encode and decode a message, the same way as ``raft.server.links.peers``."""
        if type(message) is AppendEntries:
            decoded = decode(self._copies[message.src].encode(message))
        else:
            decoded = decode(encode(message))
        assert isinstance(decoded, Message)
        return decoded
