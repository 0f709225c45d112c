"""All answers to a problem, and their form as JSON."""

from __future__ import annotations

from dataclasses import dataclass, replace

from raft.core.quorum import majority
from raftviz.exam.analysis import Analysis, analyse
from raftviz.exam.answers.leader import Repair, Request, committable, repair
from raftviz.exam.answers.problem import LogsProblem
from raftviz.exam.answers.unseen import Extremes, Prospects, live_voters, prospects_of
from raftviz.exam.logs import MAX_SERVERS, common_length, recency
from raftviz.exam.names import Names
from raftviz.exam.search import SearchBudget

SPARE_TERMS = 9
"""How many terms after the last entry's are tried for a leader whose term is not given."""
_UNDECIDED = Extremes(None, None)


@dataclass(frozen=True, slots=True)
class LogsAnswer:
    """The answers to a problem. Indexes count from 1, whatever the typed ones are."""

    problem: LogsProblem
    """The problem, with a term if it has a leader."""
    is_term_assumed: bool
    analysis: Analysis
    """The analysis of the logs, with those of one possible run on the unseen servers."""
    prospects: tuple[Prospects, ...] = ()
    """The answers for each shown server, unless the logs are impossible."""
    larger: LogsAnswer | None = None
    """For logs that are impossible in this cluster, the smallest found that can produce them."""

    @property
    def newest(self) -> int:
        """The first shown server with the most up-to-date log."""
        logs = self.problem.logs
        return logs.index(max(logs, key=recency)) + 1

    @property
    def commit(self) -> Extremes | None:
        """The last index that an acting leader may commit by counting replicas, or 0."""
        problem = self.problem
        if problem.acting_leader is None or not self.analysis.possible:
            return None
        log = problem.logs[problem.acting_leader - 1]
        needed = majority(problem.servers)
        return Extremes(
            for_all=committable(needed, log, problem.logs, problem.term),
            for_some=committable(needed - problem.unseen, log, problem.logs, problem.term),
        )

    @property
    def repairs(self) -> tuple[Repair, ...] | None:
        """How an acting leader repairs each shown follower that is up."""
        problem = self.problem
        if problem.acting_leader is None or not self.analysis.possible:
            return None
        return tuple(
            repair(server, log, current=self.analysis.past[-1])
            for server, log in enumerate(problem.logs, 1)
            if server != problem.leader and server not in problem.down
        )


def solve(problem: LogsProblem) -> LogsAnswer:
    """Answer a problem. The work is bounded, and the same on every host."""
    answer = find_run(problem)
    if answer.analysis.possible is False:
        larger = in_larger_cluster(problem, answer.analysis)
        if larger is not None and answer.is_term_assumed:  # both must assume the same term
            in_that_term = replace(problem, term=larger.problem.term)
            answer = replace(find_run(in_that_term), is_term_assumed=True)
        return replace(answer, larger=larger)
    if not problem.unseen:
        prospects = tuple(_known_prospects(server, answer) for server in problem.shown)
    elif answer.analysis.possible:
        prospects = prospects_of(answer.problem, answer.analysis)
    else:
        prospects = (Prospects(_UNDECIDED, _UNDECIDED),) * len(problem.logs)
    return replace(answer, prospects=prospects)


def find_run(problem: LogsProblem, budget: SearchBudget | None = None) -> LogsAnswer:
    """Answer only whether the logs can occur. A leader without a term gets the first that fits."""
    if problem.leader is None or problem.term is not None:
        analysis = analyse(problem.logs, problem.premises, problem.names, budget)
        return LogsAnswer(problem, is_term_assumed=False, analysis=analysis)
    budget = budget or SearchBudget()
    latest = max({1}.union(*problem.logs))
    for term in range(latest, latest + SPARE_TERMS + 1):
        answer = find_run(replace(problem, term=term), budget)
        if answer.analysis.possible is not False:
            return replace(answer, is_term_assumed=True)
    # No term fits, so give the obstacle in the first term that no entry contradicts.
    return replace(find_run(replace(problem, term=latest + 1)), is_term_assumed=True)


def in_larger_cluster(problem: LogsProblem, analysis: Analysis) -> LogsAnswer | None:
    """Return the run in the smallest larger cluster that is found to produce the logs."""
    if analysis.deadlock is None:  # only votes depend on the size
        return None
    budget = SearchBudget()
    for servers in range(problem.servers + 1, MAX_SERVERS + 1):
        answer = find_run(replace(problem, stated_servers=servers), budget)
        if answer.analysis.possible:
            return answer
    return None


def _known_prospects(server: int, answer: LogsAnswer) -> Prospects:
    """Return a server's answers in a cluster without unseen servers."""
    problem = answer.problem
    analysis = answer.analysis
    votes = len(live_voters(server, problem.logs, problem.down))
    wins = 1 if votes >= majority(problem.servers) else 0
    safe = None
    if analysis.safe_index is not None:
        safe = common_length(problem.logs[server - 1], analysis.newest[: analysis.safe_index])
    return Prospects(wins=Extremes(wins, wins), safe=Extremes(safe, safe))


# --- JSON ----------------------------------------------------------------------------------------


def as_json(answer: LogsAnswer) -> dict[str, object]:
    """Return the answers with the typed indexes. Servers are positions from 1 in ``labels``."""
    problem = answer.problem
    names = problem.names
    can_win = _winners([prospect.wins.for_some for prospect in answer.prospects])
    safe = answer.prospects[answer.newest - 1].safe if answer.prospects else _UNDECIDED
    commit = answer.commit or _UNDECIDED
    repairs = answer.repairs
    return {
        "possible": answer.analysis.possible,
        "can_win": can_win,
        "safe_index": _last_index(safe.for_all, names),
        "labels": problem.table.labels,
        "logs": problem.logs,
        "first_index": names.first_index,
        "notes": problem.table.notes,
        "servers": problem.servers,
        "leader": problem.leader,
        "term": problem.term,
        "down": problem.down,
        "possible_with_servers": answer.larger and answer.larger.problem.servers,
        "can_win_labels": None if can_win is None else [names.server(server) for server in can_win],
        "can_win_for_all": _winners([prospect.wins.for_all for prospect in answer.prospects]),
        "safe_index_for_some": _last_index(safe.for_some, names),
        "commit_index": _last_index(commit.for_all, names),
        "commit_index_for_some": _last_index(commit.for_some, names),
        "repairs": None
        if repairs is None
        else [_repair_json(log_repair, names) for log_repair in repairs],
    }


def _winners(wins: list[int | None]) -> list[int] | None:
    """Return the numbers of the servers that can win, or None unless that is known of each."""
    if not wins or None in wins:
        return None
    return [server for server, can_win in enumerate(wins, 1) if can_win]


def _last_index(entries: int | None, names: Names) -> int | None:
    """Return the typed index of the last of so many shown entries, or 0 if there are none."""
    return names.index(entries) if entries else entries


def _repair_json(log_repair: Repair, names: Names) -> dict[str, object]:
    requests = [_request_json(request, names) for request in log_repair.requests]
    return {"follower": log_repair.follower, "requests": requests}


def _request_json(request: Request, names: Names) -> dict[str, object]:
    return {
        "prev_log_index": names.index(request.prev_log_index),
        "prev_log_term": None if names.hides(request.prev_log_index) else request.prev_log_term,
        "entries": request.entries,
        "success": request.success,
        "next_index": names.index(request.next_index),
    }
