"""The guests' votes on a poll."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass, field

from raftviz.model.poll import Poll

MAX_GUESTS = 400


@dataclass(slots=True)
class Ballot:
    """The current question and the votes on it. A browser's new vote replaces its previous one."""

    poll: Poll | None = None
    """The question that the audience is being asked; None if no question is shown."""
    number: int = 0
    """The serial number of the current question. Each vote carries it, so that a late vote on an
    earlier question can be ignored."""
    _asked: object = None
    _votes: dict[str, int] = field(default_factory=dict)

    def ask(self, poll: Poll | None) -> None:
        """Set or hide the question. The votes are kept until a different question is set."""
        self.poll = poll
        if poll is not None and (asked := (poll.question, poll.choices)) != self._asked:
            self._asked = asked
            self.number += 1
            self._votes.clear()

    def vote(self, guest: str, number: int, choice: int, present: Container[str] = ()) -> None:
        """Record a guest's vote on question ``number``. Ignore it if that question is closed.

        If the ballot is full, the vote evicts the newest one of a guest that is not ``present``.
        A client that keeps reconnecting under new ids therefore cannot lock others out.
        """
        poll = self.poll
        if poll is None or not poll.takes_votes or number != self.number:
            return
        if not 0 <= choice < len(poll.choices):
            return
        if guest not in self._votes and len(self._votes) >= MAX_GUESTS:
            gone = next((voter for voter in reversed(self._votes) if voter not in present), None)
            if gone is None:
                return
            del self._votes[gone]
        self._votes[guest] = choice

    def vote_of(self, guest: str) -> int | None:
        """Return a guest's choice for the current question; None if the guest has not voted."""
        return self._votes.get(guest)

    @property
    def votes(self) -> tuple[int, ...]:
        """The number of votes for each choice. Empty if there is no question."""
        chosen = list(self._votes.values())
        return tuple(map(chosen.count, range(len(self.poll.choices)))) if self.poll else ()

    def public_state(self) -> dict[str, object] | None:
        """Return the question to send to guests, or None. Vote counts come once the vote ends."""
        poll = self.poll
        if poll is None:
            return None
        ask: dict[str, object] = {
            "number": self.number,
            "text": poll.question,
            "choices": poll.choices,
        }
        if not poll.takes_votes:
            ask["votes"] = self.votes
        if poll.answer is not None:
            ask["answer"] = poll.answer
        return ask
