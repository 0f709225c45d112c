"""Words each voter's ballot beside its log (§5.2)."""

from __future__ import annotations

from raft.core.events import Role
from raft.core.messages import Granted, ServerId
from raftviz.explain.ballots import BallotStage, BallotState
from raftviz.model.text.denials import short_denial
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.marks.text import MarkText
from raftviz.picture.content.marks.votes import named_ballots
from raftviz.viewer.screen import ScreenState


def vote_marks(state: ScreenState) -> dict[ServerId, MarkText]:
    """Return the marks of the ballots that the subject names, by voter."""
    return {voter: _mark(ballot, state) for voter, ballot in named_ballots(state).items()}


def _mark(ballot: BallotState, state: ScreenState) -> MarkText:
    """Describe a request in flight, a reply in flight, or a reply that has arrived."""
    candidate = state.view.servers[ballot.candidate]
    vote = "pre-vote" if candidate.role is Role.PRE_CANDIDATE else "vote"
    if ballot.outcome is None:
        name = state.lesson.example.name(candidate.id)
        return MarkText((f"{vote} for {name}?", f"{vote}?", "?"))
    if not isinstance(ballot.outcome, Granted):
        reason = short_denial(ballot.outcome, ballot.voter)
        if ballot.stage is BallotStage.REPLY_IN_FLIGHT:
            wordings = f"× denial in flight: {reason}", "× denial in flight", "× sent", "×…"
            return MarkText(wordings, Emphasis.BAD)
        return MarkText((f"× denied: {reason}", "× denied", "×"), Emphasis.BAD)
    if ballot.stage is BallotStage.REPLY_IN_FLIGHT:
        return MarkText((f"✓ {vote} in flight", "✓ sent", "✓…"), Emphasis.GOOD)
    if ballot.stage is BallotStage.LATE:
        return MarkText(("✓ vote, after the win", "✓ late vote", "✓"), Emphasis.GOOD)
    return MarkText((f"✓ {vote}", "✓"), Emphasis.GOOD)
