"""The checker's model of a server, and the exception that reports a violation."""

from __future__ import annotations

from dataclasses import dataclass, field

from raft.core.events import Role
from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.core.messages import Index, ServerId, Term
from raft.picklable import PicklableError
from raft.testing.invariants.chains import EMPTY, Prefix

Configurations = list[tuple[Index, Configuration]]
"""The configurations of a log, oldest first, each paired with its log index."""


class SafetyViolation(PicklableError):  # noqa: N818 - the cluster is wrong, not the caller
    """Raised when a checker finds that the cluster has violated a safety property of Raft."""


class Violation(SafetyViolation):
    """Raised when a cluster violates an invariant, which ``invariant`` names."""

    def __init__(self, invariant: str, what: str) -> None:
        super().__init__(f"{invariant}: {what}")
        self.invariant = invariant


@dataclass(slots=True)
class Facts:
    """A model of one server, derived from its events and messages, not from the state in its core.

    A log is represented as a list in which item i is an integer that identifies the log's first i
    entries (see ``chains``).
    """

    server: ServerId
    chain: list[Prefix] = field(default_factory=lambda: [EMPTY])
    """The server's current log, including compacted entries. Item i identifies entries 1 to i."""
    hard_state: HardState = field(default_factory=HardState)
    """The server's hard state (its term and vote) as stored on its disk."""
    votes: dict[Term, ServerId] = field(default_factory=dict)
    """The candidate to which the server has sent its vote in each term."""
    forgotten_votes: set[tuple[Term, ServerId]] = field(default_factory=set)
    configurations: Configurations = field(default_factory=list)
    term: Term = Term(0)
    role: Role = Role.FOLLOWER
    commit: Index = Index(0)
    applied: Index = Index(0)

    @property
    def configuration(self) -> Configuration:
        """The configuration in effect: the latest in the log."""
        return self.configurations[-1][1]

    def restart(
        self, hard_state: HardState, chain: list[Prefix], configurations: Configurations, at: int
    ) -> None:
        """Record that the server starts with this log, whose snapshot ends at index ``at``."""
        self.hard_state, self.chain, self.configurations = hard_state, chain, configurations
        self.term, self.role = hard_state.term, Role.FOLLOWER
        self.commit = self.applied = Index(at)

    def record_vote(self, term: Term, candidate: ServerId) -> None:
        """Record a vote that the server sends, and check that it is the only one (invariant 7)."""
        if (earlier := self.votes.setdefault(term, candidate)) != candidate:
            raise Violation(
                "7 one vote a term",
                f"in term {term} S{self.server} votes for S{candidate} after it voted for "
                f"S{earlier}",
            )

    def forget_votes(self) -> None:
        """Record that the server has lost its votes, so that it may vote again in their terms."""
        self.forgotten_votes |= set(self.votes.items())
        self.votes = {}

    def has_voted(self, term: Term, candidate: ServerId) -> bool:
        """Return whether the server sent this vote, even if it has forgotten it since."""
        return self.votes.get(term) == candidate or (term, candidate) in self.forgotten_votes
