"""The guests' votes: the only record of what has been counted."""

from __future__ import annotations

from collections.abc import Container, Hashable
from dataclasses import dataclass, field
from typing import NamedTuple

from raftviz.model.poll import Poll

MAX_GUESTS = 400


class Vote(NamedTuple):
    """A guest's choice for one question."""

    number: int
    """The question's serial number."""
    choice: int
    stamp: int
    """When the guest chose, on the browser's clock. It orders the votes of that browser's tabs,
    which the network may deliver in any order."""


@dataclass(slots=True)
class _Question:
    number: int
    votes: dict[str, Vote] = field(default_factory=dict)
    """By the guest's id."""


class Ballot:
    """The questions that have been asked, each with every browser's latest vote."""

    def __init__(self) -> None:
        self.poll: Poll | None = None
        """The question that the audience is being asked; None if no question is shown."""
        self._questions: dict[Hashable, _Question] = {}
        self._current = _Question(0)

    def ask(self, poll: Poll | None) -> None:
        """Set or hide the question. One that was asked before has its votes again."""
        self.poll = poll
        if poll is None:
            return
        if poll.identity not in self._questions:
            self._questions[poll.identity] = _Question(len(self._questions) + 1)
        self._current = self._questions[poll.identity]

    def vote(self, guest: str, vote: Vote, present: Container[str] = ()) -> None:
        """Count a vote, unless its question is closed or the guest has made a later choice.

        If the ballot is full, the vote evicts the newest one of a guest that is not ``present``.
        A client that keeps reconnecting under new ids therefore cannot lock others out.
        """
        poll = self.poll
        if poll is None or not poll.takes_votes or vote.number != self._current.number:
            return
        if not 0 <= vote.choice < len(poll.choices):
            return
        votes = self._current.votes
        if guest in votes and vote.stamp <= votes[guest].stamp:
            return
        if guest not in votes and len(votes) >= MAX_GUESTS:
            gone = next((voter for voter in reversed(votes) if voter not in present), None)
            if gone is None:
                return
            del votes[gone]
        votes[guest] = vote

    def votes_of(self, guest: str) -> list[Vote]:
        """Return a guest's counted votes, on all the questions that have been asked."""
        questions = self._questions.values()
        return [question.votes[guest] for question in questions if guest in question.votes]

    @property
    def votes(self) -> tuple[int, ...]:
        """The number of votes for each choice. Empty if there is no question."""
        chosen = [vote.choice for vote in self._current.votes.values()]
        return tuple(map(chosen.count, range(len(self.poll.choices)))) if self.poll else ()

    def public_state(self) -> dict[str, object] | None:
        """Return the question to send to guests, or None. Vote counts come once the vote ends."""
        poll = self.poll
        if poll is None:
            return None
        ask: dict[str, object] = {
            "number": self._current.number,
            "text": poll.question,
            "choices": poll.choices,
        }
        if not poll.takes_votes:
            ask["votes"] = self.votes
        if poll.answer is not None:
            ask["answer"] = poll.answer
        return ask
