"""What the simulator knows of each server beyond its events: its saves, and harm to its disk."""

from __future__ import annotations

import enum
from collections import Counter
from dataclasses import dataclass, field

from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.core.messages import Index, ServerId, Term
from raft.testing.invariants.chains import EMPTY, Prefix
from raft.testing.invariants.facts import Facts, Violation


class Harm(enum.Enum):
    """The kind of damage that a disk has suffered."""

    NONE = enum.auto()
    """The disk is undamaged, although a crash or a power cut may have lost unsynced writes."""
    NOTICED = enum.auto()
    """The disk has damage that a store can detect, namely a flipped bit.

    The store must report the damage, or else load the correct state.
    """
    UNNOTICED = enum.auto()
    """The disk has lost data in a way that a store may be unable to detect.

    The data can look as if it was never synced, so the store is allowed to load an older state.
    """
    LOST = enum.auto()
    """The disk was replaced with an empty one."""


@dataclass(slots=True)
class NodeFacts(Facts):
    """The checker's model of one simulated server, including its disk."""

    durable: list[Prefix] = field(default_factory=lambda: [EMPTY])
    """The server's log on disk, which would survive a crash. Item i identifies entries 1 to i."""
    interrupted: tuple[list[Prefix], HardState] | None = None
    """The log and hard state that are on disk if a save that was interrupted did complete.

    The server may load either these or the previous ones when it restarts. None means that no save
    was interrupted.
    """
    damaged: bool = False
    """Whether the disk has been damaged since the server last started."""
    lost: list[list[Prefix]] = field(default_factory=list)
    """The logs that the server had on disk before each damage from which it is still recovering.

    Their entries still count as replicas when the checker counts a majority.
    """
    forgotten: bool = False
    """Whether the server lost the record of its votes, and does not count toward quorums yet."""
    has_live_leader: bool = False
    """Whether the server knew of another live leader when it was last asked for a (pre-)vote.

    If so, it must refuse that request (thesis §4.2.3).
    """
    backed_up: Counter[tuple[ServerId, Term]] = field(default_factory=Counter)
    """How often this server, as leader, lowered a follower's nextIndex, by follower and term."""
    transfer_ended_at: Index | None = None
    """The server's last log index at the moment when its latest leadership transfer ended.

    It is None before any transfer, and while one is in progress.
    """

    @property
    def may_lack(self) -> bool:
        """Whether the server may lack data that it had before its disk was damaged or lost."""
        return self.damaged or self.forgotten or self.hard_state.recovering > 0

    @property
    def copies(self) -> list[list[Prefix]]:
        """The logs that count as this server's replica when the checker counts a majority.

        Entries lost to disk damage still count while the server is recovering, because it does not
        vote until then. If it has also lost its votes, entries stored since do not count.
        """
        return self.lost if self.forgotten else [self.durable, *self.lost]

    def forget(self) -> None:
        """Record that the server has lost its votes and its log."""
        if not self.forgotten:
            self.lost.append(self.durable)
        self.forgotten = True
        self.forget_votes()

    def record_vote(self, term: Term, candidate: ServerId) -> None:
        if self.forgotten and candidate != self.server:
            raise Violation("33 forgotten promises", f"S{self.server} lost its disk, and votes")
        Facts.record_vote(self, term, candidate)  # super() fails in a dataclass with slots

    def may_count(self, commit: Index) -> list[Configuration]:
        """Return the configuration in effect at index ``commit``, and every later one in the log.

        Any of them can be in effect again, because uncommitted entries may be overwritten.
        """
        later = sum(index > commit for index, _ in self.configurations)
        return [configuration for _, configuration in self.configurations[-later - 1 :]]
