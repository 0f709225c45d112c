"""The host of a server: the clock, disk and broken rules that survive its restarts."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from raft.core.events import TimerArmed
from raft.wire.frames import DiskBusy, LeaseChanged, ObservedEvent, ServerState, SetClock, SetDisk
from raftviz.model.faults import DiskChanged


class ServerClock:
    """A server's own clock, which can run faster or slower than the cluster's clock.

    ``own = own0 + factor · (cluster − cluster0)``. The clock never jumps, so one that ran fast
    stays ahead. Two servers' clocks are therefore not comparable; they only measure durations.
    """

    def __init__(self) -> None:
        self.factor = 1.0
        self._cluster = self._own = 0.0

    def run(self, factor: float, now: float) -> None:
        """Run ``factor`` times as fast as the cluster's clock, from cluster time ``now`` on."""
        self._cluster, self._own = now, self.to_own(now)
        self.factor = factor

    def set(self, own: float, cluster: float) -> None:
        """Record that this clock reads ``own`` when the cluster's reads ``cluster``."""
        self._cluster, self._own = cluster, own

    def setting(self, cluster: SetClock) -> SetClock:
        """Convert a setting of the cluster's clock to one of the server's."""
        return SetClock(self.to_own(cluster.virtual), cluster.monotonic, cluster.rate * self.factor)

    def translated(self, what: ObservedEvent) -> ObservedEvent:
        """Return an observed event with its times converted to the cluster's clock."""
        if isinstance(what, TimerArmed):
            deadline, interval = self.to_cluster(what.deadline), what.interval / self.factor
            return TimerArmed(what.kind, deadline, interval)
        if isinstance(what, ServerState):
            deadline = self.to_cluster(what.timer_deadline) if what.timer_deadline else 0.0
            interval = what.timer_interval / self.factor
            busy = self.to_cluster(what.disk_busy_until) if what.disk_busy_until else 0.0
            return replace(
                what, timer_deadline=deadline, timer_interval=interval, disk_busy_until=busy
            )
        if isinstance(what, DiskBusy | LeaseChanged) and what.until:
            return replace(what, until=self.to_cluster(what.until))
        return what

    def to_cluster(self, own: float) -> float:
        """Return what the cluster's clock shows when this one shows ``own``."""
        return self._cluster + (own - self._own) / self.factor

    def to_own(self, cluster: float) -> float:
        """Return what this clock shows when the cluster's shows ``cluster``."""
        return self._own + self.factor * (cluster - self._cluster)


@dataclass(slots=True)
class Host:
    """The state of the computer that a server runs on, which survives the server's restarts."""

    disk: DiskChanged
    clock: ServerClock = field(default_factory=ServerClock)
    broken: tuple[str, ...] = ()
    """The names of the Raft rules that this server violates on purpose."""

    @property
    def disk_setting(self) -> SetDisk:
        """The control frame that tells the server which disk faults to inject."""
        disk = self.disk
        return SetDisk(disk.delay, disk.full, disk.fails_sync, disk.tears)

    def restarted(self) -> bool:
        """Clear the one-shot disk faults after the server has exited.

        Return whether that changed ``disk``.
        """
        before = self.disk
        self.disk = replace(before, fails_sync=False, tears=False)
        return self.disk != before
