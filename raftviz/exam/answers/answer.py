"""All answers to a problem, and their form as JSON."""

from __future__ import annotations

from dataclasses import asdict, dataclass, replace

from raft.core.quorum import majority
from raftviz.exam.analysis import Analysis, analyse
from raftviz.exam.answers.leader import Repair, Request, committable, repair
from raftviz.exam.answers.problem import LogsProblem
from raftviz.exam.answers.unseen import Extremes, Prospects, live_voters, prospects_of
from raftviz.exam.logs import MAX_SERVERS, common_length, recency
from raftviz.exam.names import Names
from raftviz.exam.reachability import SearchBudget
from raftviz.exam.reading import TermTable

SPARE_TERMS = 9
"""How many terms after the last entry's are tried for a leader whose term is not given."""
_UNDECIDED = Extremes(None, None)


@dataclass(frozen=True, slots=True)
class FollowerVerdict:
    """Whether a follower's log can occur beside the leader's, whatever the other logs are."""

    follower: int
    possible: bool | None
    obstacle: str | None = None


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
    verdicts: tuple[FollowerVerdict, ...] = ()
    """The verdict on each shown follower, if there is a leader."""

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
            repair(
                server,
                log,
                current=self.analysis.past[-1],
                next_index=problem.next_index,
                fast_backup=problem.fast_backup,
            )
            for server, log in enumerate(problem.logs, 1)
            if server != problem.leader and server not in problem.down
        )


def solve(problem: LogsProblem) -> LogsAnswer:
    """Answer a problem. The work is bounded, and the same on every host."""
    answer = find_run(problem)
    verdicts = _verdicts(problem, answer.analysis)
    if answer.analysis.possible is False:
        larger = in_larger_cluster(problem, answer.analysis)
        if larger is not None and answer.is_term_assumed:  # both must assume the same term
            in_that_term = replace(problem, term=larger.problem.term)
            answer = replace(find_run(in_that_term), is_term_assumed=True)
        return replace(answer, larger=larger, verdicts=verdicts)
    if not problem.unseen:
        prospects = tuple(_known_prospects(server, answer) for server in problem.shown)
    elif answer.analysis.possible:
        prospects = prospects_of(answer.problem, answer.analysis)
    else:
        prospects = (Prospects(_UNDECIDED, _UNDECIDED),) * len(problem.logs)
    return replace(answer, prospects=prospects, verdicts=verdicts)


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


def _verdicts(problem: LogsProblem, whole: Analysis) -> tuple[FollowerVerdict, ...]:
    """Check each follower's log against the leader's. ``whole`` analyses all logs together."""
    leader = problem.leader
    if leader is None:
        return ()
    followers = [server for server in problem.shown if server != leader]
    budget = SearchBudget()
    verdicts = []
    for follower in followers:
        analysis = whole
        if not whole.possible and len(followers) > 1:
            analysis = find_run(_pair(problem, leader, follower), budget).analysis
        verdicts.append(FollowerVerdict(follower, analysis.possible, analysis.obstacle))
    return tuple(verdicts)


def _pair(problem: LogsProblem, leader: int, follower: int) -> LogsProblem:
    """Return the problem in which only these two logs of the cluster are shown."""
    table = TermTable(
        labels=(problem.names.server(leader), problem.names.server(follower)),
        logs=(problem.logs[leader - 1], problem.logs[follower - 1]),
        first_index=problem.table.first_index,
    )
    return LogsProblem(table, stated_servers=problem.servers, leader=1, term=problem.term)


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
        "repairs": _repairs_json(answer),
        "repairs_with_servers": answer.larger and _repairs_json(answer.larger),
        "next_index": problem.next_index and names.index(problem.next_index),
        "fast_backup": problem.fast_backup,
        "verdicts": [asdict(verdict) for verdict in answer.verdicts],
    }


def _winners(wins: list[int | None]) -> list[int] | None:
    """Return the numbers of the servers that can win, or None unless that is known of each."""
    if not wins or None in wins:
        return None
    return [server for server, can_win in enumerate(wins, 1) if can_win]


def _last_index(entries: int | None, names: Names) -> int | None:
    """Return the typed index of the last of so many shown entries, or 0 if there are none."""
    return names.index(entries) if entries else entries


def _repairs_json(answer: LogsAnswer) -> list[dict[str, object]] | None:
    repairs = answer.repairs
    if repairs is None:
        return None
    return [_repair_json(log_repair, answer.problem.names) for log_repair in repairs]


def _repair_json(log_repair: Repair, names: Names) -> dict[str, object]:
    requests = [_request_json(request, names) for request in log_repair.requests]
    return {"follower": log_repair.follower, "requests": requests}


def _request_json(request: Request, names: Names) -> dict[str, object]:
    fields: dict[str, object] = {
        "prev_log_index": names.index(request.prev_log_index),
        "prev_log_term": None if names.hides(request.prev_log_index) else request.prev_log_term,
        "entries": request.entries,
        "success": request.success,
        "next_index": names.index(request.next_index),
    }
    if request.hint is not None:
        fields["conflict_term"] = request.hint.term
        fields["conflict_index"] = names.index(request.hint.first_index)
    return fields
