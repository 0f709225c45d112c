"""A viewer's knowledge of a server's part in elections."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from raft.core import events as core
from raft.core.messages import Granted, ServerId, Term, VoteOutcome
from raftviz.model import events as ev
from raftviz.model.tally import Tally


@dataclass(slots=True)
class ElectionView:
    """The votes that a server has received as a candidate, and the last that it has refused."""

    votes: dict[ServerId, VoteOutcome] = field(default_factory=dict)
    """The replies that a candidate counted, including its own vote. A leader keeps them."""
    late_votes: set[ServerId] = field(default_factory=set)
    """The servers whose votes arrived after the election was won."""
    refused: core.VoteCast | None = None
    """The event in which the server's current process last refused a vote; None if it has not."""
    won_at: float = field(default=0.0, compare=False, repr=False)
    """The simulated time at which the viewer last saw the server become the leader."""
    winning_tally: Tally | None = field(default=None, compare=False, repr=False)
    """The votes with which a leader won, if the viewer saw that; None for other servers."""

    @property
    def granted(self) -> list[ServerId]:
        """The servers that granted their votes to this one, sorted by id."""
        return sorted(v for v, outcome in self.votes.items() if isinstance(outcome, Granted))

    def count(self, voter: ServerId, outcome: VoteOutcome) -> None:
        """Record a reply. A later refusal does not revoke a granted vote."""
        if not isinstance(self.votes.get(voter), Granted):
            self.votes[voter] = outcome

    def reset_votes(self, granted: tuple[ServerId, ...] = ()) -> None:
        """Forget all replies, and count only the votes of ``granted``."""
        self.votes = {voter: Granted() for voter in granted}
        self.late_votes = set()
        self.winning_tally = None

    def as_events(self, role: core.Role, term: Term) -> Iterator[ev.Payload]:
        """Yield what a ``ServerState`` lacks: the refusals and the late votes."""
        for voter, outcome in self.votes.items():
            if isinstance(outcome, Granted):
                continue
            if role is core.Role.PRE_CANDIDATE:
                yield core.PreVoteReceived(Term(term + 1), voter, outcome)
            else:
                yield core.VoteReceived(term, voter, outcome)
        for voter in sorted(self.late_votes):
            yield core.VoteReceived(term, voter, Granted())
        if self.refused is not None:
            yield self.refused
