"""What holds for all logs that the unseen servers may have, and what holds for some.

A *completion* gives each unseen server a log. The completions that Raft can produce are analysed
one by one, until each answer has reached a bound that no completion can pass, or none is left.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import combinations, combinations_with_replacement
from typing import NamedTuple

from raft.core.quorum import majority
from raftviz.exam.analysis import Analysis, analyse, contradictions
from raftviz.exam.answers.leader import committable, stored_by
from raftviz.exam.answers.problem import LogsProblem
from raftviz.exam.logs import Log, Logs, common_length, last_term, recency, voters_for
from raftviz.exam.reachability import SearchBudget, UndecidedError, all_prefixes

COMPLETION_COST = 600
"""The work of setting up the searches for one completion, in the units of ``SearchBudget``."""
HIDDEN_TERMS = 2
"""The most terms that an unseen log is tried with besides those of the shown logs.

An entry of the first lets a server win the second. This bound is not proved: a brute force has
found no case that needs more.
"""


class Extremes(NamedTuple):
    """The least and the greatest value of an answer over all completions; None if undecided."""

    for_all: int | None
    for_some: int | None


class Prospects(NamedTuple):
    """The answers for one shown server."""

    wins: Extremes
    """1 if it can win the next election, else 0."""
    safe: Extremes
    """How many of its entries are safe."""


@dataclass(slots=True)
class _Tally:
    """The values that an answer has had so far, and bounds that hold for every completion."""

    floor: int
    ceiling: int
    values: set[int] = field(default_factory=set)

    @property
    def is_settled(self) -> bool:
        """Whether no further completion can change the extremes."""
        return None not in self.extremes(is_exhaustive=False)

    def extremes(self, *, is_exhaustive: bool) -> Extremes:
        """Return the extremes that are certain, after all completions or only after some."""
        if self.floor == self.ceiling:
            return Extremes(self.floor, self.ceiling)
        if is_exhaustive:
            return Extremes(min(self.values), max(self.values))
        return Extremes(
            for_all=self.floor if self.floor in self.values else None,
            for_some=self.ceiling if self.ceiling in self.values else None,
        )


def live_voters(candidate: int, logs: Logs, down: tuple[int, ...]) -> tuple[int, ...]:
    """Return the servers that are up and may vote for a candidate; none if it is down itself."""
    if candidate in down:
        return ()
    return tuple(voter for voter in voters_for(logs[candidate - 1], logs) if voter not in down)


def prospects_of(problem: LogsProblem, example: Analysis) -> tuple[Prospects, ...]:
    """Return the answers for each shown server. ``example`` analyses one possible completion."""
    wins = {server: _winning_bounds(server, problem) for server in problem.shown}
    safe = {server: _safety_bounds(server, problem) for server in problem.shown}
    needed = majority(problem.servers)
    is_exhaustive = True
    for analysis in _analyses(problem, example):
        if analysis.safe_index is None:
            is_exhaustive = False
            break
        safe_log = analysis.newest[: analysis.safe_index]
        for server, log in enumerate(problem.logs, 1):
            votes = len(live_voters(server, analysis.logs, problem.down))
            wins[server].values.add(1 if votes >= needed else 0)
            safe[server].values.add(common_length(log, safe_log))
        if all(tally.is_settled for tally in (*wins.values(), *safe.values())):
            break
    return tuple(
        Prospects(
            wins=wins[server].extremes(is_exhaustive=is_exhaustive),
            safe=safe[server].extremes(is_exhaustive=is_exhaustive),
        )
        for server in problem.shown
    )


def _winning_bounds(server: int, problem: LogsProblem) -> _Tally:
    """Bound whether a server can win: with none of the unseen votes, and with all of them."""
    logs = problem.logs
    if server in problem.down:
        return _Tally(floor=0, ceiling=0)
    has_leaders_voters = (
        problem.leader is not None
        and not problem.down
        and recency(logs[server - 1]) >= recency(logs[problem.leader - 1])
    )
    if has_leaders_voters:  # since they voted, they have received only the leader's entries
        return _Tally(floor=1, ceiling=1)
    missing = majority(problem.servers) - len(live_voters(server, logs, problem.down))
    return _Tally(floor=1 if missing <= 0 else 0, ceiling=1 if missing <= problem.unseen else 0)


def _safety_bounds(server: int, problem: LogsProblem) -> _Tally:
    """Bound how many of a server's entries are safe.

    An entry of the current term on a majority is safe. One that a majority lacks is not, and
    neither is one that the current leader lacks.
    """
    logs = problem.logs
    log = logs[server - 1]
    needed = majority(problem.servers)
    floor = max(
        min(committable(needed, other, logs, problem.term), common_length(log, other))
        for other in logs
    )
    fewest_holders = problem.servers - needed + 1
    ceiling = stored_by(fewest_holders - problem.unseen, log, logs)
    if problem.leader is not None:
        ceiling = min(ceiling, common_length(log, logs[problem.leader - 1]))
    return _Tally(floor, ceiling)


def _analyses(problem: LogsProblem, example: Analysis) -> Iterator[Analysis]:
    """Yield the analysis of each possible completion, and an undecided one if the budget ends."""
    yield example
    budget = SearchBudget()
    premises = problem.premises._replace(unseen=0)
    for completion in _completions(_candidates(problem), problem.unseen):
        logs = (*problem.logs, *completion)
        try:
            budget.spend(COMPLETION_COST)
        except UndecidedError:
            yield Analysis(logs, possible=None)
            return
        analysis = analyse(logs, premises, budget=budget)
        if analysis.possible is not False:
            yield analysis


def _completions(candidates: list[Log], unseen: int) -> Iterator[Logs]:
    """Yield each choice of candidates for the unseen servers, those with fewer kinds first."""
    for kinds in range(1, unseen + 1):
        for distinct in combinations(candidates, kinds):
            for repeated in combinations_with_replacement(distinct, unseen - kinds):
                yield (*distinct, *repeated)


def _candidates(problem: LogsProblem) -> list[Log]:
    """Return the logs to try on unseen servers, those first that tend to give extreme answers.

    Each is a prefix of a shown log, perhaps with one more entry of its last term, and then entries
    of terms that no shown log has. More entries of one term would win no further vote.
    """
    prefixes = all_prefixes(problem.logs)
    stems = prefixes | {(*prefix, last_term(prefix)) for prefix in prefixes if prefix}
    hidden_terms = _hidden_terms(problem)
    candidates = []
    for stem in sorted(stems, key=lambda stem: (stem not in ((), *problem.logs), stem)):
        later = [term for term in hidden_terms if term > last_term(stem)]
        for count in range(HIDDEN_TERMS + 1):
            candidates += [(*stem, *terms) for terms in combinations(later, count)]
    return [
        log for log in candidates if not any(contradictions((*problem.logs, log), problem.premises))
    ]


def _hidden_terms(problem: LogsProblem) -> list[int]:
    """Return the terms that only unseen logs may have. Of a long gap, only its ends are tried."""
    used = {0}.union(*problem.logs)
    end = min(problem.premises.open_terms_end, max(used) + HIDDEN_TERMS + 1)
    bounds = {*used, end}
    return [
        term
        for term in range(1, int(end))
        if term not in used and any(abs(term - bound) <= HIDDEN_TERMS for bound in bounds)
    ]
