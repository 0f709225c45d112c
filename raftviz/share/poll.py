"""A question to a room, and how it votes."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass, field

MAX_GUESTS = 400


@dataclass(frozen=True, slots=True)
class Poll:
    """What the room is asked."""

    question: str
    choices: tuple[str, ...]
    answer: int | None = None
    """The place of the right choice, from 0, once it is told. Then nobody votes any more."""


@dataclass(slots=True)
class Ballot:
    """Counts one vote for each guest: the last one."""

    poll: Poll | None = None
    """What the room is asked now."""
    number: int = 0
    """Tells a question from the one before."""
    _asked: object = None
    _votes: dict[str, int] = field(default_factory=dict)

    def ask(self, poll: Poll | None) -> None:
        """Ask something, or nothing more. The votes stay until there is another question."""
        self.poll = poll
        if poll is not None and (asked := (poll.question, poll.choices)) != self._asked:
            self._asked = asked
            self.number += 1
            self._votes.clear()

    def vote(self, guest: str, number: int, choice: int, present: Container[str] = ()) -> None:
        """Take a guest's vote on question ``number``. One that comes too late changes nothing.

        If there is no room for it, it takes the place of the newest one of somebody who is not
        ``present``: whoever comes again and again under new names keeps nobody else from voting.
        """
        poll = self.poll
        if poll is None or poll.answer is not None or number != self.number:
            return
        if not 0 <= choice < len(poll.choices):
            return
        if guest not in self._votes and len(self._votes) >= MAX_GUESTS:
            gone = next((one for one in reversed(self._votes) if one not in present), None)
            if gone is None:
                return
            del self._votes[gone]
        self._votes[guest] = choice

    @property
    def votes(self) -> tuple[int, ...]:
        """How many have chosen each answer; without a question, none."""
        chosen = list(self._votes.values())
        return tuple(map(chosen.count, range(len(self.poll.choices)))) if self.poll else ()

    def public_state(self) -> dict[str, object] | None:
        """Return what guests are told of it. They learn the votes with the answer."""
        poll = self.poll
        if poll is None:
            return None
        ask: dict[str, object] = {
            "number": self.number,
            "text": poll.question,
            "choices": poll.choices,
        }
        if poll.answer is not None:
            ask |= {"answer": poll.answer, "votes": self.votes}
        return ask
