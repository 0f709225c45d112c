"""The answers with unseen servers, a leader, a term and down servers agree with a brute force."""

from collections import defaultdict
from itertools import combinations

import pytest

from raftviz.exam import reachability
from raftviz.exam.answers.answer import solve
from raftviz.exam.answers.problem import LogsProblem, read_problem
from raftviz.exam.reading import TermTable
from tests.raftviz.exam import brute_force as brute

thorough, slow = pytest.mark.thorough, pytest.mark.slow


def problem_of(logs, servers, **known):
    labels = tuple(f"S{server}" for server in range(1, len(logs) + 1))
    return LogsProblem(TermTable(labels, logs), stated_servers=servers, **known)


def split(state, shown):
    """Yield each choice of shown logs, with the other logs."""
    for chosen in combinations(range(len(state)), shown):
        rest = tuple(log for at, log in enumerate(state) if at not in chosen)
        yield tuple(state[at] for at in chosen), rest


def completions_of(states, shown):
    found = defaultdict(set)
    for state in states:
        for logs, rest in split(state, shown):
            found[logs].add(rest)
    return found


def completions_with_leader(servers, shown, term, room):
    """Like ``completions_of``, for the states in which the first shown server leads the term."""
    found = defaultdict(set)
    for before in brute.after_term(servers, term - 1, room):
        for leader in brute.winners(before):
            for state in brute.led_by(before, leader, term, room):
                own = max(
                    (log for log in state if log[-1:] == (term,)), key=len, default=before[leader]
                )
                others = list(state)
                others.remove(own)
                for logs, rest in split(others, shown - 1):
                    found[own, *logs].add(rest)
    return found


def safe_entries(state, room):
    newest = next(log for log in state if all(brute.grants(other, log) for other in state))
    safe = [index for index in range(1, len(newest) + 1) if brute.is_safe(state, index, room)]
    return newest[: max(safe, default=0)]


def shared(log, other):
    return max(length for length in range(len(log) + 1) if log[:length] == other[:length])


def check(problem, completions, room):
    answer = solve(problem)
    assert answer.analysis.possible is bool(completions), problem
    if not completions:
        return
    states = [problem.logs + rest for rest in completions]
    safe_logs = {safe_entries(state, room) for state in states}
    for server, log in enumerate(problem.logs, 1):
        wins = set()
        for state in states:
            up = [own for number, own in enumerate(state, 1) if number not in problem.down]
            votes = sum(brute.grants(own, log) for own in up)
            wins.add(server not in problem.down and 2 * votes > len(state))
        safe = {shared(log, safe_log) for safe_log in safe_logs}
        expected = (min(wins), max(wins)), (min(safe), max(safe))
        assert answer.prospects[server - 1] == expected, (problem, server)
    if problem.acting_leader:
        commits = {commit_index(state, problem.term) for state in states}
        assert answer.commit == (min(commits), max(commits)), problem


def commit_index(state, term):
    """Return what the first server may commit, by the last rule for leaders in Figure 2."""
    log = state[0]
    indexes = [
        index
        for index in range(1, len(log) + 1)
        if log[index - 1] == term
        and 2 * sum(own[:index] == log[:index] for own in state) > len(state)
    ]
    return max(indexes, default=0)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("servers", "shown", "top", "length"),
    [
        (3, 2, 1, 1),
        (3, 1, 2, 1),
        (3, 2, 3, 1),
        pytest.param(3, 2, 3, 2, marks=slow),
        pytest.param(4, 2, 3, 1, marks=slow),
        pytest.param(5, 3, 2, 1, marks=slow),
    ],
)
def test_unseen_servers_agree_with_the_brute_force(servers, shown, top, length):
    room = length + 1
    found = completions_of(brute.producible(servers, top + 2, room), shown)
    for logs in brute.every_state(shown, top, length):
        for down in ((), (1,), (shown,)):
            check(problem_of(logs, servers, down=down), found[logs], room)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("servers", "shown", "term", "length"),
    [
        (3, 2, 2, 1),
        (3, 3, 2, 1),
        (3, 2, 4, 1),
        pytest.param(3, 3, 3, 2, marks=thorough),
        pytest.param(3, 2, 4, 2, marks=slow),
        pytest.param(4, 3, 4, 1, marks=slow),
        pytest.param(5, 2, 3, 1, marks=slow),
        pytest.param(5, 3, 4, 1, marks=slow),
        pytest.param(5, 4, 4, 1, marks=slow),
    ],
)
def test_term_and_leader_agree_with_the_brute_force(servers, shown, term, length):
    room = length + 1
    in_term = completions_of(brute.after_term(servers, term, room), shown)
    led = completions_with_leader(servers, shown, term, room)
    for logs in brute.every_state(shown, term + 1, length):
        check(problem_of(logs, servers, term=term), in_term[logs], room)
        for (own,), others in set(split(logs, 1)):
            ordered = (own, *others)
            for down in ((), (1,), (shown,)):
                problem = problem_of(ordered, servers, term=term, leader=1, down=down)
                check(problem, led[ordered], room)


def test_a_small_budget_leaves_answers_undecided_but_never_changes_one(monkeypatch):
    problem = read_problem("1 2 | 1 2 | 1; servers 5; term 4")
    full = [value for prospect in solve(problem).prospects for pair in prospect for value in pair]
    assert None not in full
    for budget in (0, 500, 2_000, 10_000):
        monkeypatch.setattr(reachability, "BUDGET", budget)
        limited = [
            value for prospect in solve(problem).prospects for pair in prospect for value in pair
        ]
        assert None in limited
        assert all(value in (None, exact) for value, exact in zip(limited, full, strict=True))
