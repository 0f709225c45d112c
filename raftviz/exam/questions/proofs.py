"""The commands that several kinds of question use to show their answers on real servers.

Each function advances its ``director`` past the commands that it returns.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raftviz.exam.logs import electable
from raftviz.exam.script import Director
from raftviz.exam.terms import LeaderTerm


def play_and_restart(director: Director, terms: Sequence[LeaderTerm]) -> list[str]:
    """Freeze a new cluster, play terms, and restart all servers.

    The restart resets every commitIndex, which could give an answer away.
    """
    return ["freeze", *director.play(terms), "kill all", "restart all"]


def play_and_restart_in_one_term(director: Director, terms: Sequence[LeaderTerm]) -> list[str]:
    """Like ``play_and_restart``, but all servers then have the same currentTerm.

    So the logs alone decide the next election. A server in a lower term would lose its first one.
    """
    return ["freeze", *director.play(terms), *director.catch_up_terms(), "kill all", "restart all"]


def play_and_keep_leader(director: Director, terms: Sequence[LeaderTerm]) -> list[str]:
    """Play terms, but do not restart the leader of the last one."""
    *earlier, last = terms
    return [*director.play(earlier), *director.lead(last)]


def acknowledge(term: LeaderTerm) -> list[str]:
    """Deliver the last replies of a term, which ``Director.replicate`` leaves in flight."""
    if not term.sent:
        return []
    return [f"deliver AppendEntriesReply all -> {term.leader}"]


class ScriptedElection(NamedTuple):
    """An election in which every server replies to the candidate."""

    commands: list[str]
    outcome: str
    """The condition that all votes are counted, and that the candidate has won or has not."""


def hold_election(director: Director, candidate: int, term: int) -> ScriptedElection:
    """Make a server a candidate in a new term, and deliver all its requests and their replies."""
    commands = [
        *director.campaign(candidate, term),
        f"deliver RequestVote {candidate} -> all",
        f"deliver RequestVoteReply all -> {candidate}",
    ]
    director.terms = dict.fromkeys(director.terms, term)
    role = "leader" if candidate in electable(director.logs) else "candidate"
    counted = '!messages.exists(m, m.kind in ["request_vote", "vote_granted", "vote_refused"])'
    outcome = f's{candidate}.role == "{role}" && s{candidate}.term == {term} && {counted}'
    return ScriptedElection(commands, outcome)
