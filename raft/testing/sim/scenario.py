"""The cluster, settings and load that a seed generates. ``faults`` generates its faults.

Every seed draws its own mix of features ("swarm testing"), because a cluster with few features
enabled exposes bugs that one with all of them hides.
"""

from __future__ import annotations

from dataclasses import dataclass

from raft.core.config import Config
from raft.core.messages import ServerId
from raft.testing.sim import SHORT
from raft.testing.sim.randomness import RandomStreams

MAX_SKEW = 0.05
"""The largest fraction by which a clock runs fast or slow in a simulation with lease reads.

It stays within ``Config.clock_drift``, the drift that leases are designed to tolerate.
"""


@dataclass(frozen=True, slots=True)
class Scenario:
    """The parameters of a simulated cluster. Times are in seconds."""

    seed: int
    size: int
    seconds: float
    """How long faults are injected, in simulated seconds. After that, all faults are healed."""
    election_timeout: float
    """The minimum election timeout, in seconds.

    The maximum election timeout is twice this value, and the heartbeat interval is a sixth of it.
    """
    delay: float
    jitter: float
    """The maximum random time, in seconds, that is added to each message's ``delay``.

    The larger it is, the more often messages arrive out of order.
    """
    disk_delay: float
    """The longest time that a write to the log store takes, in seconds. 0 makes it synchronous."""
    pre_vote: bool
    check_quorum: bool
    leases: bool
    """Whether the leader serves some reads under its lease.

    If so, clock faults stay within the drift that leases tolerate.
    """
    append_bytes: int
    inflight_messages: int
    uncommitted_bytes: int
    compact_every: int
    """The number of applied entries between snapshots. With 0, only faults trigger snapshots."""
    keep_entries: int
    """The number of entries that stay in the log after compaction although a snapshot has them."""
    chunk_bytes: int
    clients: int
    think: float
    """The longest time, in seconds, that a client waits between two operations."""
    keys: int
    codec: bool
    """Whether every message is encoded and decoded, as between real servers."""
    durable: bool
    """Whether servers use the real write-ahead log on a simulated disk, not an in-memory store."""
    pace: float
    """The mean time, in seconds, between the starts of two consecutive faults."""
    sessions: int = 0
    """The maximum number of client sessions (``raft.machine.sessions``) that the cluster keeps.

    A client with a session retries an unanswered command. With 0, clients use no sessions and never
    retry such a command.
    """
    mutant: str = ""
    """The name of a deliberate bug from any module of ``raft.testing.mutants``, or empty."""
    textbook: bool = False
    """Whether the servers run with ``Config.textbook``. No seed draws this."""

    def config(self, server: ServerId, members: tuple[ServerId, ...]) -> Config:
        """Return the core's configuration of one server."""
        config = Config(
            server,
            members,
            election_timeout_min=self.election_timeout,
            election_timeout_max=2 * self.election_timeout,
            heartbeat_interval=self.election_timeout / 6,
            pre_vote=self.pre_vote,
            check_quorum=self.check_quorum,
            max_append_bytes=self.append_bytes,
            max_inflight_messages=self.inflight_messages,
            max_uncommitted_bytes=self.uncommitted_bytes,
            snapshot_chunk_bytes=self.chunk_bytes,
        )
        return config.textbook() if self.textbook else config


def scenario(seed: int, servers: int | None = None, seconds: float = SHORT) -> Scenario:
    """Generate the scenario of ``seed``. ``servers`` overrides its cluster size."""
    draw = RandomStreams(seed).stream("scenario")
    choice = draw.choice
    # Draw the size even if it is overridden, so that the other values stay the same.
    size = choice((1, 2, 3, 3, 3, 4, 5, 5, 5, 6, 7))
    check_quorum = choice((False, True))
    return Scenario(
        seed=seed,
        size=servers or size,
        seconds=seconds,
        election_timeout=choice((0.1, 0.15, 0.3)),
        delay=choice((0.0005, 0.002, 0.01)),
        jitter=choice((0.0, 0.001, 0.005, 0.03)),
        disk_delay=choice((0.0, 0.0, 0.001, 0.01)),
        pre_vote=choice((False, True)),
        check_quorum=check_quorum,
        leases=check_quorum and choice((False, True)),
        append_bytes=choice((1, 200, 100_000)),
        inflight_messages=choice((1, 2, 256)),
        uncommitted_bytes=choice((200, 1_000_000)),
        compact_every=choice((0, 5, 20, 100)),
        keep_entries=choice((0, 0, 3, 20)),
        chunk_bytes=choice((20, 100, 100_000)),
        clients=choice((1, 2, 3, 5)),
        think=choice((0.02, 0.1, 0.3)),
        keys=choice((1, 2, 4)),
        codec=draw.random() < 0.1,
        durable=draw.random() < 0.3,
        pace=choice((0.1, 0.3, 0.6)),
        sessions=choice((0, 0, 0, 2, 100)),
    )
