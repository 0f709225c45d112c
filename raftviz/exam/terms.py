"""A run of Raft as a sequence of terms, each with one election and one round of replication.

Every run can be rearranged so that its terms follow one another, because each server handles them
in order and any message may be late or lost. A term is then one election, after which the leader
may append entries and may replicate any prefix of its log to each other server.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from raft.core.quorum import majority
from raftviz.exam.logs import Log, Logs, starts_with, voters_for
from raftviz.exam.names import PLAIN, Names


class LeaderTerm(NamedTuple):
    """A term that has a leader. Servers are numbered from 1."""

    term: int
    leader: int
    voters: tuple[int, ...]
    """The other servers whose votes make a majority."""
    elected_with: Log
    """The leader's log at its election."""
    log: Log
    """The leader's log after it has appended its entries, if any."""
    sent: tuple[tuple[int, int], ...]
    """The followers whose logs change, each with the last index that it receives."""

    @property
    def appended(self) -> Log:
        """The entries that the leader creates in this term."""
        return self.log[len(self.elected_with) :]

    def after(self, logs: Logs) -> Logs:
        """Return the logs at the end of this term, given those at its start."""
        changed = list(logs)
        changed[self.leader - 1] = self.log
        for follower, last_index in self.sent:
            changed[follower - 1] = self.log[:last_index]
        return tuple(changed)


def needed_voters(candidate: int, logs: Logs) -> tuple[int, ...]:
    """Return the first other servers whose votes give an electable candidate a majority."""
    others = [voter for voter in voters_for(logs[candidate - 1], logs) if voter != candidate]
    return tuple(others[: majority(len(logs)) - 1])


def played(terms: Iterable[LeaderTerm], logs: Logs) -> Iterator[tuple[LeaderTerm, Logs]]:
    """Yield each term with the logs at its start, given those at the start of the first."""
    for term in terms:
        yield term, logs
        logs = term.after(logs)


def term_texts(terms: Iterable[LeaderTerm], logs: Logs, names: Names = PLAIN) -> list[str]:
    """Describe each of these consecutive terms, of which the first starts with ``logs``."""
    return [term_text(term, before, names) for term, before in played(terms, logs)]


def term_text(term: LeaderTerm, logs: Logs, names: Names = PLAIN) -> str:
    """Describe the election and the replication of a term that starts with these logs."""
    return " ".join([election_text(term, names), *replication_texts(term, logs, names)])


def replication_texts(term: LeaderTerm, logs: Logs, names: Names) -> list[str]:
    """Return the sentences on what the followers receive in a term that starts with these logs."""
    last_indexes = sorted({last_index for _, last_index in term.sent})
    return [_replication_text(term, logs, last_index, names) for last_index in last_indexes]


def election_text(term: LeaderTerm, names: Names) -> str:
    """Return the sentence that says who elects the leader, and what the leader appends."""
    votes = "the vote" if len(term.voters) == 1 else "the votes"
    if not term.appended:
        appended = "nothing"
    elif len(term.appended) == 1:
        appended = f"index {names.index(len(term.log))}"
    else:
        first = names.index(len(term.elected_with) + 1)
        appended = f"indexes {first} to {names.index(len(term.log))}"
    return (
        f"{names.server(term.leader)} wins term {term.term} with {votes} of "
        f"{names.servers(term.voters)}, and appends {appended}."
    )


def _replication_text(term: LeaderTerm, logs: Logs, last_index: int, names: Names) -> str:
    """Return the sentence on the followers that receive the leader's log up to ``last_index``."""
    followers = [follower for follower, received in term.sent if received == last_index]
    conflicting = [
        follower for follower in followers if not starts_with(term.log, logs[follower - 1])
    ]
    sentence = f"It brings {names.servers(followers)} up to index {names.index(last_index)}"
    if conflicting:
        return f"{sentence}, and overwrites entries on {names.servers(conflicting)}."
    return f"{sentence}."
