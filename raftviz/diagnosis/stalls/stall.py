"""A lack of progress, with its cause, its evidence and its remedies."""

from __future__ import annotations

import enum

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.link_rules import LinkId


class StallKind(enum.Enum):
    """Which progress is missing."""

    NO_LEADER = enum.auto()
    CHANGING_LEADERS = enum.auto()
    NO_COMMIT = enum.auto()
    NO_ANSWER = enum.auto()


class StallFactor(enum.Enum):
    """Something that can contribute to a stall."""

    DOWN = enum.auto()
    PAUSED = enum.auto()
    LOST_STATE = enum.auto()
    BLOCKED_LINKS = enum.auto()
    LOSS = enum.auto()
    DELAY = enum.auto()
    BANDWIDTH = enum.auto()
    SLOW_DISK = enum.auto()
    CLOCK = enum.auto()
    REMOVED = enum.auto()
    STALE_LOG = enum.auto()
    DISRUPTION = enum.auto()
    SPLIT_VOTES = enum.auto()
    BROKEN_RULE = enum.auto()
    PROGRAM = enum.auto()


@value
class Remedy:
    """A change that would end a stall, and the commands that make it, in order."""

    text: str
    commands: tuple[str, ...]


@value
class StallCause:
    """Why the cluster stalls. Each text is a clause that follows the headline and a colon."""

    text: str
    brief: str
    """The same in fewer words, for a caption on a phone."""
    factors: frozenset[StallFactor] = frozenset()
    servers: frozenset[ServerId] = frozenset()
    """The servers whose process, disk, clock or rules are to blame."""
    links: frozenset[LinkId] = frozenset()
    """The links that are to blame."""
    seconds: float | None = None
    """How long the exchange takes that is too slow, if one is."""
    calculation: str = ""
    """A sentence that shows what adds up to ``seconds``."""
    further_factors: frozenset[StallFactor] = frozenset()
    """What would still prevent progress, once the faults to blame are removed."""

    @property
    def culprits(self) -> object:
        """What is blamed. Two causes with equal culprits differ only in words and numbers."""
        return self.factors, self.servers, self.links, self.further_factors


@value
class ClusterStall:
    """A cluster's lack of progress since the simulated time ``since``."""

    kind: StallKind
    since: float
    headline: str
    """What was observed, such as "No leader for 12 terms". It names no fault."""
    cause: StallCause | None = None
    """None if the evidence does not establish a cause."""
    evidence: tuple[str, ...] = ()
    """The observations that support the headline and the cause, one sentence each."""
    remedies: tuple[Remedy, ...] = ()

    @property
    def sentence(self) -> str:
        """The headline, with the cause if there is one."""
        return f"{self.headline}: {self.cause.text}." if self.cause else f"{self.headline}."
