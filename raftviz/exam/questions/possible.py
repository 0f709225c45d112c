"""Asks whether Raft can produce three logs: those of a run, or of a run with one illegal step."""

from __future__ import annotations

from typing import NamedTuple

from raftviz.exam.analysis import analyse
from raftviz.exam.logs import Logs, common_length, empty_logs, recency, with_log
from raftviz.exam.questions.dice import Dice
from raftviz.exam.questions.proofs import hold_election, play_and_keep_leader
from raftviz.exam.questions.question import ExamQuestion
from raftviz.exam.questions.runs import ENTRIES_PER_TERM, MAX_LENGTH, RandomRun, diverge, random_run
from raftviz.exam.reachability import Deadlock, find_past
from raftviz.exam.script import Director, new_heartbeats
from raftviz.exam.terms import term_texts

SERVERS = 3
TERMS_BY_VARIANT = (3, 4, 5)
VERDICTS = (
    "Yes: some run of Raft ends with them.",
    "No: they violate Log Matching.",
    "No: Log Matching holds, but a leader lacked votes.",
)


class _Case(NamedTuple):
    """Logs, and the fields of ``ExamQuestion`` that explain and prove their verdict."""

    logs: Logs
    why: str
    solution: list[str]
    goal: str


def ask(dice: Dice, position: int, variant: int) -> ExamQuestion | None:
    """Draw a question on whether Raft can produce three logs.

    Its right answer is ``VERDICTS[position]``, and ``variant`` selects the number of terms. Returns
    None, so that the caller draws again, if the run does not suit that answer.
    """
    run = random_run(dice, servers=SERVERS, terms=TERMS_BY_VARIANT[variant])
    if not run.terms[-1].appended:
        return None
    case_by_verdict = (_legal, _unchecked_append, _unelected_leader)
    case = case_by_verdict[position](dice, run)
    if case is None:
        return None
    return ExamQuestion(
        kind="possible",
        logs=case.logs,
        situation="Three servers start with empty logs.",
        prompt="Can Raft produce these logs?",
        choices=VERDICTS,
        answer=position,
        why=case.why,
        scene=("freeze",),
        solution=tuple(case.solution),
        goal=case.goal,
    )


def _legal(_dice: Dice, run: RandomRun) -> _Case | None:
    """Return a case whose logs Raft can produce: those of the run, or None unless they diverge.

    Its solution plays the run on real servers.
    """
    if not diverge(run.logs):
        return None
    history = " ".join(term_texts(run.terms, empty_logs(SERVERS)))
    director = Director(SERVERS)
    solution = play_and_keep_leader(director, run.terms)
    return _Case(
        logs=run.logs,
        why=f"Logs may conflict until a leader overwrites them (§5.3). {history}",
        solution=solution,
        goal=director.condition,
    )


def _unchecked_append(dice: Dice, run: RandomRun) -> _Case | None:
    """Return a case whose logs violate Log Matching, as if a follower had skipped its check.

    The follower gets the last leader's first entry, although the entry before it differs. Returns
    None if the drawn server has no such differing entry, or the logs do not diverge. The solution
    shows a real follower rejecting the request.
    """
    last = run.terms[-1]
    follower = dice.between(1, SERVERS)
    log = run.logs[follower - 1]
    prev_log_index = len(last.elected_with)
    if not common_length(log, last.log) < prev_log_index <= len(log):
        return None
    logs = with_log(run.logs, follower, (*log[:prev_log_index], last.term))
    if not diverge(logs):
        return None
    rejection = f'm.kind == "append_refused" && m.src == {follower} && m.term == {last.term}'
    return _Case(
        logs=logs,
        why=f"{analyse(logs).obstacle}. S{follower} rejects that entry in the consistency check.",
        solution=[
            *play_and_keep_leader(Director(SERVERS), run.terms),
            *new_heartbeats(last.leader),
            f"deliver AppendEntries {last.leader} -> {follower}",
        ],
        goal=f"messages.exists(m, {rejection})",
    )


def _unelected_leader(dice: Dice, run: RandomRun) -> _Case | None:
    """Return a case whose logs are impossible because a leader cannot have had the votes.

    The run's last term is replaced by one in which the least up-to-date server appends entries.
    Returns None if the logs are then too long, do not diverge, or can result from another run. The
    solution shows that server losing the election.
    """
    director = Director(SERVERS)
    earlier_terms = director.play(run.terms[:-1])
    stalest = min(director.logs, key=recency)
    candidate = director.logs.index(stalest) + 1
    log = stalest + (run.current_term,) * dice.pick(ENTRIES_PER_TERM)
    logs = with_log(director.logs, candidate, log)
    if len(log) > MAX_LENGTH or not diverge(logs) or not isinstance(find_past(logs), Deadlock):
        return None
    election = hold_election(director, candidate, run.current_term)
    return _Case(
        logs=logs,
        why=f"Log Matching holds, but {analyse(logs).obstacle}. S{candidate} loses that election.",
        solution=earlier_terms + election.commands,
        goal=election.outcome,
    )
