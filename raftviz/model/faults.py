"""The events for faults, broken rules, load and chaos. They are part of ``events.Payload``.

A server's disk faults, clock speed and broken rules belong to its host, so they survive a restart.
"""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.core.value import value

# --- Disks, clocks, rules --------------------------------------------------------------------


@value
class DiskChanged:
    """The current faults of a server's disk. ``delay`` adds simulated seconds to each fsync.

    A ``full`` disk rejects new data. With ``fails_sync`` the next fsync fails. With ``tears`` the
    power fails in the middle of the next write.
    """

    server: ServerId
    delay: float = 0.0
    full: bool = False
    fails_sync: bool = False
    tears: bool = False

    @property
    def is_healthy(self) -> bool:
        """Whether the disk has no fault."""
        return not (self.delay or self.full or self.fails_sync or self.tears)


@value
class DiskDamaged:
    """The files of a dead server were corrupted or wiped; ``what`` describes how."""

    server: ServerId
    what: str


@value
class PowerCut:
    """A server lost power: its process ends and its unsynced writes are lost."""

    server: ServerId


@value
class ServerClockChanged:
    """A server's clock now runs ``factor`` times as fast as the cluster's."""

    server: ServerId
    factor: float


@value
class RuleBroken:
    """From its next start, a server breaks a rule on purpose (``raft.testing.mutants.rules``)."""

    server: ServerId
    rule: str


@value
class RuleMended:
    """From its next start, a server follows a rule again."""

    server: ServerId
    rule: str


# --- Adding and removing servers -------------------------------------------------------------


@value
class ServerAdded:
    """A server was added to the lab. It is a member only once the configuration includes it."""

    server: ServerId


@value
class ServerRemoved:
    """A server left the cluster, its process exited, and the lab removed it."""

    server: ServerId


# --- Load and chaos --------------------------------------------------------------------------


@value
class LoadChanged:
    """The load changed. ``text`` is the ``load`` command in effect, or empty if load is off."""

    text: str


@value
class LoadMeasured:
    """The outcomes of the load's operations that ended in the last ``seconds`` of simulated time.

    ``p50``, ``p90`` and ``p99`` are latency percentiles of the ``ok`` operations in simulated
    seconds, or 0 if there were none. ``waiting`` counts the operations that are still pending.
    """

    seconds: float
    ok: int
    failed: int
    unknown: int
    waiting: int
    p50: float
    p90: float
    p99: float


@value
class ChaosChanged:
    """Chaos changed. ``text`` is the ``chaos`` command in effect, or empty if chaos is off."""

    text: str


ServerFault = DiskChanged | DiskDamaged | PowerCut | ServerClockChanged | RuleBroken | RuleMended
LabActivity = ServerAdded | ServerRemoved | LoadChanged | LoadMeasured | ChaosChanged
