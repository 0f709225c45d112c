"""A viewer's knowledge of what outlasts a server's process: its host's faults, and its disk."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from raft.core.messages import Index, ServerId
from raft.wire.frames import DiskBusy, DiskSynced
from raftviz.model import events as ev
from raftviz.model import faults


@dataclass(slots=True)
class HostView:
    """The faults that were injected into a server's host. A restart keeps them."""

    disk_faults: faults.DiskChanged | None = None
    """The disk's faults; None if it is healthy."""
    clock: float = 1.0
    """The speed of the server's clock relative to the cluster's."""
    broken: tuple[str, ...] = ()
    """The rules that the server breaks on purpose."""

    @property
    def refuses_entries(self) -> bool:
        """Whether a server that fails to save its entries has written none of them.

        A failing fsync, or one that a broken rule skips, leaves written entries unsynced.
        """
        disk = self.disk_faults
        return disk is not None and disk.full and not disk.fails_sync and not self.broken

    def change_disk(self, what: faults.DiskChanged) -> None:
        self.disk_faults = None if what.is_healthy else what

    def break_rule(self, what: faults.RuleBroken) -> None:
        if what.rule not in self.broken:
            self.broken += (what.rule,)

    def mend_rule(self, what: faults.RuleMended) -> None:
        self.broken = tuple(rule for rule in self.broken if rule != what.rule)

    def as_events(self, server: ServerId) -> Iterator[ev.Payload]:
        """Yield the lab's events that inject these faults."""
        if self.disk_faults is not None:
            yield self.disk_faults
        if self.clock != 1:
            yield faults.ServerClockChanged(server, self.clock)
        for rule in self.broken:
            yield faults.RuleBroken(server, rule)


@dataclass(slots=True)
class DiskView:
    """What a server's disk holds and is doing. ``lost_power`` implies that ``synced`` is set."""

    busy_until: float = 0.0
    """The simulated time at which a slow disk finishes its current work; 0 if it is idle."""
    synced: DiskSynced | None = None
    """What would survive a power cut. If it is None, everything counts as synced."""
    lost_power: bool = False
    """Whether a power cut took all that ``synced`` lacks. The view keeps it until the restart."""
    damage: faults.DiskDamaged | None = None
    """The damage to a dead server's files. Only a restart shows how much of the log is left."""

    def note_busy(self, what: DiskBusy) -> None:
        self.busy_until = what.until

    def note_synced(self, what: DiskSynced) -> None:
        self.synced = what if what.is_tracked else None
        self.lost_power &= what.is_tracked

    def note_damage(self, what: faults.DiskDamaged) -> None:
        self.damage = what

    def cut_power(self) -> None:
        self.lost_power = self.synced is not None

    def unsync_after(self, index: Index) -> None:
        if self.synced is not None and index < self.synced.index:
            self.synced = replace(self.synced, index=index)

    def abandon_work(self) -> None:
        """Forget the work in progress and the messages that wait for it, as the process ends."""
        self.busy_until = 0.0
        if self.synced is not None:
            self.synced = replace(self.synced, replies_to=(), requests_to=())

    def rescale(self, ratio: float, now: float) -> None:
        """Multiply the time that the current work still takes at ``now`` by ``ratio``."""
        if self.busy_until:
            self.busy_until = now + (self.busy_until - now) * ratio
