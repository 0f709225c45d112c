"""Asks which of three servers can win the next election in a cluster of five (§5.4.1).

The question names only three servers, because at least three of all five can always win.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple, TypeVar

from raft.core.quorum import majority
from raftviz.exam.logs import Log, Logs, electable, last_term, recency, voters_for
from raftviz.exam.questions.dice import Dice
from raftviz.exam.questions.proofs import hold_election, play_and_restart_in_one_term
from raftviz.exam.questions.question import RESTARTED, ExamQuestion, OfferedChoices, offer
from raftviz.exam.questions.runs import diverge, random_run
from raftviz.exam.script import Director
from raftviz.model.text.servers import listed

SERVERS = 5
CANDIDATES = 3
TERMS_BY_VARIANT = (3, 4, 5)

_Rank = TypeVar("_Rank", int, tuple[int, int])


class _Winners(NamedTuple):
    """An answer. ``size`` comes first, so that the choices are sorted by it."""

    size: int
    servers: tuple[int, ...]


def ask(dice: Dice, position: int, variant: int) -> ExamQuestion | None:
    """Draw a question on which of three servers can win the next election.

    ``variant`` selects the number of earlier terms. Returns None, so that the caller draws again,
    unless the right choice is at index ``position``.
    """
    run = random_run(dice, servers=SERVERS, terms=TERMS_BY_VARIANT[variant])
    candidates = sorted(dice.shuffled(range(1, SERVERS + 1))[:CANDIDATES])
    if not diverge(run.logs):
        return None
    choices = _choices(candidates, run.logs, position)
    if choices is None:
        return None
    director = Director(SERVERS)
    scene = play_and_restart_in_one_term(director, run.terms)
    solution, goal = _elections_in_turn(director, candidates, first_term=run.current_term + 1)
    return ExamQuestion(
        kind="winners",
        logs=run.logs,
        situation=RESTARTED,
        prompt=f"Which of {listed(candidates)} can win the next election?",
        choices=choices.texts,
        answer=position,
        why=f"{_explain(candidates, run.logs)} {choices.why_wrong}",
        scene=tuple(scene),
        solution=tuple(solution),
        goal=goal,
    )


def _choices(candidates: Sequence[int], logs: Logs, position: int) -> OfferedChoices | None:
    """Offer three choices with different numbers of winners, the right one at ``position``.

    Return None if the misconceptions do not supply two such wrong choices.
    """
    quorum = majority(len(logs))

    def winners(rank: Callable[[Log], _Rank], votes: int) -> _Winners:
        """Return who gets this many votes, if a server votes for logs of at least its own rank."""
        least = sorted(map(rank, logs))[votes - 1]
        servers = tuple(server for server in candidates if rank(logs[server - 1]) >= least)
        return _Winners(len(servers), servers)

    right = winners(recency, votes=quorum)
    mistakes = {
        "compares logs by length": winners(len, votes=quorum),
        "compares only the last terms": winners(last_term, votes=quorum),
        "requires every server's vote": winners(recency, votes=SERVERS),
        "forgets the candidate's own vote": winners(recency, votes=quorum + 1),
        "lets the higher term win, whatever the log": winners(recency, votes=1),
    }
    first_of_size: dict[int, _Winners] = {}
    for answer in (right, *mistakes.values()):
        if answer.servers:
            first_of_size.setdefault(answer.size, answer)
    return offer(
        first_of_size.values(),
        right=right,
        position=position,
        mistakes=mistakes,
        show=lambda answer: listed(answer.servers),
    )


def _explain(candidates: Sequence[int], logs: Logs) -> str:
    """State the election restriction, and the votes that each candidate can get.

    If several can win, a last sentence says why the proof ends with only one of them as leader.
    """
    voters = {server: voters_for(logs[server - 1], logs) for server in candidates}
    votes = "; ".join(f"S{server} from {listed(voters[server])}" for server in candidates)
    explanation = (
        "A server denies its vote if its own log has a later last term, or the same last term and "
        f"more entries (§5.4.1). Three votes win. Possible votes: {votes}."
    )
    winners = [server for server in candidates if len(voters[server]) >= majority(len(logs))]
    if len(winners) > 1:
        explanation += " If they campaign in turn, each deposes the previous winner."
    return explanation


def _elections_in_turn(
    director: Director, candidates: Sequence[int], first_term: int
) -> tuple[list[str], str]:
    """Return the commands of one election for each candidate, and the outcome of the last.

    The commands themselves check the outcomes of the earlier elections. Those who cannot win
    campaign first, so that the proof ends with a winner as leader.
    """
    winners = electable(director.logs)
    losers_first = sorted(candidates, key=lambda candidate: candidate in winners)
    *earlier, last = (
        hold_election(director, candidate, term)
        for term, candidate in enumerate(losers_first, first_term)
    )
    commands = []
    for election in earlier:
        commands += [*election.commands, f"expect {election.outcome}"]
    return commands + last.commands, last.outcome
