"""Says why a server denied its vote."""

from __future__ import annotations

from typing import assert_never

from raft.core import messages as msg
from raft.core.words import vote_refusal
from raftviz.model.text.messages import with_log_end


def denial(outcome: msg.VoteOutcome, voter: msg.ServerId) -> str:
    """Return the reason in full, as in ``it voted for S2``."""
    return with_log_end(vote_refusal(outcome, voter), outcome)


def short_denial(outcome: msg.VoteOutcome, voter: msg.ServerId) -> str:
    """Return the reason in a few words, for a label; empty if the vote was granted."""
    match outcome:
        case msg.Granted():
            return ""
        case msg.AlreadyVoted(candidate):
            return f"voted S{candidate}"
        case msg.LogBehind():
            return f"S{voter}'s log newer"
        case msg.StaleTerm():
            return f"S{voter}'s term higher"
        case msg.LeaderAlive():
            return "has a leader"
        case _:
            assert_never(outcome)
