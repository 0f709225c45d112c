"""Guesses the role and term of a program that reports no state, from the messages that it sends.

Nothing else is guessed. A log deduced from replies would be that of a correct follower, and would
hide the very bug that the user is looking for.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from raft.core.events import Role
from raft.core.messages import Term
from raft.wire.frames import JsonMessage
from raftviz.lab.maelstrom.lines import is_count
from raftviz.model.events import RoleGuessed
from raftviz.model.maelstrom import rpc_of, values_named
from raftviz.model.rpc import FROM_LEADERS, PRE_VOTES, Rpc

_TERM_FIELDS = ("term", "currentterm", "leaderterm", "candidateterm", "cterm")


def term_of(body: Mapping[str, Any]) -> Term:
    """Return the sender's term, if the body of a message seems to state it, or else 0."""
    for value in values_named(body, _TERM_FIELDS):
        if is_count(value):
            return Term(value)
    return Term(0)


def next_guess(last: RoleGuessed, sent: JsonMessage) -> RoleGuessed:
    """Return the guess after the program has sent a message."""
    rpc = rpc_of(sent)
    term = sent.term or last.term
    if rpc is None or rpc in PRE_VOTES or term < last.term:
        return last  # a pre-vote states a term that its sender has not entered
    if rpc in FROM_LEADERS:
        return RoleGuessed(Role.LEADER, term)
    if rpc is Rpc.REQUEST_VOTE:
        has_won = last == RoleGuessed(Role.LEADER, sent.term)
        return last if has_won else RoleGuessed(Role.CANDIDATE, term)
    has_leader = rpc is Rpc.APPEND_ENTRIES_REPLY and last.role is Role.CANDIDATE
    return RoleGuessed(Role.FOLLOWER, term) if term > last.term or has_leader else last
