"""Linearizable queries without an entry in the log (§8; thesis §6.4).

The server asks the leader for the index that a read must see, and answers when it has applied that
index. All reads that arrive within one turn of the event loop share one question. A leader asks its
own core; a follower sends ReadIndex, and asks again if no answer comes.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from raft.clock import host_rng
from raft.core.core import Core
from raft.core.events import Role
from raft.core.messages import Index, ServerId, Term
from raft.core.readonly import ReadState

MAX_WAITING = 10_000
"""The most reads that may wait in one server; further ones are refused."""
READ_BYTES = 4096
"""A long query counts as one more read for each of these bytes."""

Answer = Callable[[], None]
"""Answers a read from the present state."""
Refuse = Callable[[], None]
"""Tells the client to ask another server."""


@dataclass(frozen=True, slots=True, eq=False)
class WaitingRead:
    """A read that is not answered yet, or several that came together.

    ``owner`` identifies the client, and ``count`` is how many reads it counts as.
    """

    owner: object
    answer: Answer
    refuse: Refuse
    count: int = 1


@dataclass(slots=True)
class _Question:
    """One question to the leader of ``term``, for all of ``reads``."""

    term: Term
    leader: ServerId | None
    asked_at: float
    patience: float
    """Seconds after which the question or its answer is considered lost."""
    reads: list[WaitingRead] = field(default_factory=list)


class Reads:
    """The reads of one server that are not answered yet."""

    def __init__(self, core: Core) -> None:
        self._core = core
        self._new: list[WaitingRead] = []
        self._questions: dict[int, _Question] = {}
        self._confirmed: list[tuple[Index, WaitingRead]] = []
        self._context: int | None = None

    def __len__(self) -> int:
        confirmed = sum(read.count for _, read in self._confirmed)
        return _count(self._new) + confirmed + self._asked

    @property
    def _asked(self) -> int:
        return sum(_count(question.reads) for question in self._questions.values())

    def begin(self, read: WaitingRead) -> None:
        """Begin a linearizable read: ask the leader which index it must see."""
        self._new.append(read)

    def begin_at(self, index: Index, read: WaitingRead) -> None:
        """Begin a read that must see ``index``."""
        self._confirmed.append((index, read))

    def ask(self, now: float) -> None:
        """Ask the leader about new reads, and again about those whose question may be lost.

        A question is lost if its leader is replaced. The question of a follower may also be lost on
        the way: without an answer for an election timeout, its reads are asked about again. They
        join the new reads in a new question, because the answer to the old one would be too old for
        the new reads. The time to wait is doubled each time, since the answers may only be slow.
        """
        if not self._new and not self._questions:
            return
        core = self._core
        patience = core.config.election_timeout_min
        for context, question in list(self._questions.items()):
            moved = (question.term, question.leader) != (core.term, core.leader)
            late = now - question.asked_at >= question.patience
            if moved or (late and core.role is not Role.LEADER):
                self._new += self._questions.pop(context).reads
                if not moved:
                    patience = max(patience, 2 * question.patience)
        if not self._new:
            return
        reads, self._new = self._new, []
        context = self._next_context()
        if core.read_index(context):
            self._questions[context] = _Question(core.term, core.leader, now, patience, reads)
        else:
            _refuse(reads)

    def _next_context(self) -> int:
        """Return a number that no question had, of this process or of one before it.

        The first is drawn when the server runs, by the chance of its machine.
        """
        last = host_rng().getrandbits(64) if self._context is None else self._context
        self._context = (last + 1) % 2**64
        return self._context

    def confirm(self, states: Iterable[ReadState]) -> None:
        """Handle the leader's answers."""
        for state in states:
            question = self._questions.pop(state.context, None)
            if question is not None:
                self._confirmed += [(state.index, read) for read in question.reads]

    def answer(self) -> None:
        """Answer the reads whose index is applied. Those that are partly answered wait again."""
        applied = self._core.last_applied
        confirmed, self._confirmed = self._confirmed, []
        for index, read in confirmed:
            if index <= applied:
                read.answer()
            else:
                self._confirmed.append((index, read))

    def forget(self, owner: object) -> None:
        """Drop the reads of a client whose connection is gone."""
        self._new = [read for read in self._new if read.owner is not owner]
        self._confirmed = [one for one in self._confirmed if one[1].owner is not owner]
        for question in self._questions.values():
            question.reads = [read for read in question.reads if read.owner is not owner]

    def close(self) -> None:
        """Refuse all reads."""
        _refuse(self._new)
        _refuse(read for _, read in self._confirmed)
        for question in self._questions.values():
            _refuse(question.reads)
        self._new, self._confirmed, self._questions = [], [], {}


def _count(reads: Iterable[WaitingRead]) -> int:
    return sum(read.count for read in reads)


def _refuse(reads: Iterable[WaitingRead]) -> None:
    for read in reads:
        read.refuse()
