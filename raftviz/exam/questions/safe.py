"""Asks how much of the most up-to-date of five logs is safe. Its last entry never is."""

from __future__ import annotations

from collections.abc import Sequence

from raft.core.quorum import majority, quorum_value
from raftviz.exam.logs import Log, Logs, common_length, electable, recency
from raftviz.exam.questions.dice import Dice
from raftviz.exam.questions.proofs import play_and_keep_leader, play_and_restart
from raftviz.exam.questions.question import CHOICES, RESTARTED, ExamQuestion, offer
from raftviz.exam.questions.runs import RandomRun, diverge, random_run
from raftviz.exam.reachability import find_future
from raftviz.exam.script import Director
from raftviz.exam.terms import LeaderTerm, term_texts

SERVERS = 5
NOT_COMMITTED = "Safe is not the same as committed: an entry can be safe before a leader knows it."


def ask(dice: Dice, position: int, variant: int) -> ExamQuestion | None:
    """Draw a question on which entries are safe, so that no future leader can overwrite them.

    The choices are consecutive indexes, of which ``variant`` is the lowest. Returns None, so that
    the caller draws again, unless the last safe index is the choice at ``position``.
    """
    run = random_run(dice, servers=SERVERS, terms=dice.between(3, 5))
    newest = max(run.logs, key=recency)
    indexes = range(variant, variant + CHOICES)
    safe_index = indexes[position]
    if not diverge(run.logs) or not _fits_position(newest, run.logs, safe_index, position):
        return None
    mistakes = _misconceptions(newest, run.logs)
    choices = offer(indexes, right=safe_index, position=position, mistakes=mistakes, show=_up_to)
    if choices is None:
        return None
    future = _future_that_keeps_exactly(run, newest, safe_index)
    if future is None:
        return None
    director = Director(SERVERS)
    scene = play_and_restart(director, run.terms)
    solution = play_and_keep_leader(director, future)
    return ExamQuestion(
        kind="safe",
        logs=run.logs,
        situation=f"{RESTARTED} An entry is safe if no future leader can overwrite it.",
        prompt=f"Which of S{run.logs.index(newest) + 1}'s entries are safe?",
        choices=choices.texts,
        answer=position,
        why=f"{_explain(safe_index, future, run.logs)} {choices.why_wrong} {NOT_COMMITTED}",
        scene=tuple(scene),
        solution=tuple(solution),
        goal=director.condition,
    )


def _last_index_on(copies: int, newest: Log, logs: Logs) -> int:
    """Return the last index of ``newest`` whose entry is in at least ``copies`` of the logs."""
    return quorum_value([common_length(log, newest) for log in logs], copies)


def _fits_position(newest: Log, logs: Logs, safe_index: int, position: int) -> bool:
    """Return whether ``safe_index`` may be the right choice at this position.

    The lowest choice is right only as in Figure 8, where an entry on a majority can still be lost.
    The others are right only if every entry on a majority is safe.
    """
    on_majority = _last_index_on(majority(len(logs)), newest, logs)
    if position == 0:
        return safe_index < on_majority
    return safe_index == on_majority


def _misconceptions(newest: Log, logs: Logs) -> dict[str, int]:
    """Return the last safe index of ``newest`` according to each misconception."""
    on_every_winner = min(common_length(logs[server - 1], newest) for server in electable(logs))
    on_majority = _last_index_on(majority(len(logs)), newest, logs)
    return {
        "assumes that an entry on a majority is safe": on_majority,
        "looks only at the next election": on_every_winner,
        "requires a copy on every server": _last_index_on(SERVERS, newest, logs),
        "requires four copies": _last_index_on(4, newest, logs),
        "assumes that the most up-to-date log wins": len(newest),
        "assumes that two copies are enough": _last_index_on(2, newest, logs),
    }


def _future_that_keeps_exactly(
    run: RandomRun, newest: Log, safe_index: int
) -> tuple[LeaderTerm, ...] | None:
    """Return terms that overwrite the entry of ``newest`` after ``safe_index``.

    Returns None unless it is the first entry that can be lost.
    """
    if find_future(run.logs, newest[:safe_index], run.current_term) is not None:
        return None
    return find_future(run.logs, newest[: safe_index + 1], run.current_term)


def _explain(safe_index: int, future: Sequence[LeaderTerm], logs: Logs) -> str:
    """Say which entries are safe, and how ``future`` overwrites the next one."""
    loss = f"Index {safe_index + 1} can be lost: {' '.join(term_texts(future, logs))}"
    if safe_index == 0:
        return loss
    return f"Every future leader has the entries up to index {safe_index} (§5.4). {loss}"


def _up_to(index: int) -> str:
    """Word the choice that the entries up to this index are safe."""
    return f"Only those up to index {index}" if index else "None of its entries"
