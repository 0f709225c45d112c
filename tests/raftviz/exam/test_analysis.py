"""``analyse`` agrees with a brute force, and the reasons that it gives hold."""

import itertools
import re
from functools import cache
from random import Random

import pytest

from raftviz.exam import reachability
from raftviz.exam.analysis import analyse, analyse_possible
from raftviz.exam.logs import LogsError
from raftviz.exam.reading import read_logs
from raftviz.exam.terms import LeaderTerm
from tests.raftviz.exam import brute_force as brute
from tests.support import sample

thorough, slow = pytest.mark.thorough, pytest.mark.slow


def replay(terms, logs, last_term=0):
    """Return the logs after the terms, each step of which must obey Figure 2."""
    for step in terms:
        assert step.term > last_term
        own, voters = logs[step.leader - 1], {step.leader, *step.voters}
        assert own == step.elected_with
        assert voters <= set(range(1, len(logs) + 1))
        assert 2 * len(voters) > len(logs)
        assert all(brute.grants(logs[voter - 1], own) for voter in voters)
        assert step.log == own + (step.term,) * (len(step.log) - len(own))
        after = list(logs)
        after[step.leader - 1] = step.log
        for follower, length in step.sent:
            assert follower != step.leader
            after[follower - 1] = brute.appended(logs[follower - 1], 0, step.log[:length])
            assert after[follower - 1] != logs[follower - 1]
        assert step.after(logs) == tuple(after)
        logs, last_term = tuple(after), step.term
    return logs


def check_witnesses(analysis):
    """Check all that is said of possible logs, except that the safe entries are safe."""
    logs, index = analysis.logs, analysis.safe_index
    assert index is not None, logs
    assert replay(analysis.past, ((),) * len(logs)) == logs
    assert analysis.term == max((step.term for step in analysis.past), default=0)
    assert analysis.can_win == tuple(n + 1 for n in brute.winners(logs)), logs
    assert all(brute.grants(log, analysis.newest) for log in logs), logs
    if index == len(analysis.newest):
        assert not analysis.future, logs
    else:
        end = replay(analysis.future, logs, analysis.term)
        assert all(log[: index + 1] != analysis.newest[: index + 1] for log in end), logs


def check_obstacle(logs, obstacle):
    """Check each fact that the obstacle states."""
    numbers = [int(number) for number in re.findall(r"(?<![§.\d])\d+", obstacle)]
    if "terms never decrease" in obstacle:
        server, term, index, before = numbers
        assert logs[server - 1][index - 2 : index] == (before, term)
        assert before > term
    elif "Log Matching" in obstacle:
        first, second, term, index, differing = numbers
        first_log, second_log = logs[first - 1], logs[second - 1]
        assert first_log[index - 1] == second_log[index - 1] == term
        assert differing < index
        assert first_log[differing - 1] != second_log[differing - 1]
    elif "A term has one leader" in obstacle:
        first, second, term, differing = numbers
        first_log, second_log = logs[first - 1], logs[second - 1]
        assert first_log[: first_log.index(term)] != second_log[: second_log.index(term)]
        assert first_log[differing - 1] != second_log[differing - 1]
    else:
        assert obstacle.startswith("no majority could have elected")
        term, *elected_with, votes, servers = numbers
        assert {log[: log.index(term)] for log in logs if term in log} == {tuple(elected_with)}
        assert 2 * votes <= servers == len(logs)


def check_against_brute_force(logs, top, room):
    analysis = analyse(logs)
    possible = tuple(sorted(logs)) in brute.producible(len(logs), top, room)
    assert analysis.possible is possible, logs
    if possible:
        check_witnesses(analysis)
        assert analysis.safe_index == 0 or brute.is_safe(logs, analysis.safe_index, room), logs
    else:
        assert (analysis.can_win, analysis.safe_index) == (None, None)
        check_obstacle(logs, analysis.obstacle)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("servers", "top", "length", "room"),
    [
        (2, 3, 2, 3),
        (3, 4, 2, 2),
        (5, 3, 1, 1),
        pytest.param(3, 4, 3, 3, marks=thorough),
        pytest.param(4, 4, 2, 2, marks=thorough),
        pytest.param(3, 6, 3, 3, marks=slow),
        pytest.param(4, 6, 2, 2, marks=slow),
        pytest.param(5, 4, 2, 2, marks=slow),
        pytest.param(5, 7, 1, 1, marks=slow),
    ],
)
def test_answers_agree_with_the_brute_force_on_all_small_logs(servers, top, length, room):
    random = Random(sample.seed(1))
    for state in brute.every_state(servers, top, length):
        check_against_brute_force(tuple(random.sample(state, servers)), top, room)


@pytest.mark.parametrize(
    "count", [5, pytest.param(80, marks=thorough), pytest.param(3000, marks=slow)]
)
def test_logs_of_a_random_history_are_possible_and_keep_their_safe_entries(count):
    for seed in sample.seeds(range(count)):
        random, safe = Random(seed), ()
        history = brute.random_history(random, random.choice([3, 4, 5, 5]), terms=12, room=8)
        for logs, _ in itertools.groupby(history):  # a term may change nothing
            analysis = analyse(logs)
            assert analysis.possible, logs
            check_witnesses(analysis)
            assert all(logs[n][: len(safe)] == safe for n in brute.winners(logs)), seed
            assert analysis.safe_index >= len(safe), seed
            safe = analysis.newest[: analysis.safe_index]


@cache
def reached_after_a_forced_election(servers, top, room, term, elected_with, votes):
    """Return the states that can follow if more than ``votes`` servers can vote in this term.

    The term may start with any logs that obey Log Matching, and its leader needs no majority.
    """
    states = set()
    for start in brute.every_state(servers, term - 1, room):
        starts = {log[: log.index(entry_term) + 1] for log in start for entry_term in log}
        matching = len(starts) == len({log[-1] for log in starts})
        granting = sum(brute.grants(log, elected_with) for log in start)
        if matching and elected_with in start and granting > votes:
            states |= brute.led_by(start, start.index(elected_with), term, room)
    for later in range(term + 1, top + 1):
        states = {end for state in states for end in brute.successors(state, later, room)}
    return set(brute.futures(states, top, room))


@pytest.mark.parametrize(
    ("servers", "top", "room"),
    [(3, 3, 2), pytest.param(5, 4, 1, marks=thorough), pytest.param(4, 4, 2, marks=slow)],
)
def test_leader_that_an_obstacle_names_cannot_have_had_more_votes(servers, top, room):
    checked = 0
    for logs in brute.every_state(servers, top, room):
        obstacle = analyse(logs).obstacle or ""
        if claim := re.search(r"leader of term (\d+).* at most (\d+) of", obstacle):
            term, votes = map(int, claim.groups())
            base = next(log[: log.index(term)] for log in logs if term in log)
            assert logs not in reached_after_a_forced_election(
                servers, top, room, term, base, votes
            )
            checked += 1
    assert checked


@pytest.mark.parametrize(
    ("text", "obstacle"),
    [
        ("1 | 1 3 2", "S2 has term 2 at index 3, after term 3."),
        ("1 2 4 | 1 3 4", "S1 and S2 have an entry of term 4 at index 3, but differ at index 2."),
        ("- | 1 2 3 | 1 3", "S2 and S3 have entries of term 3, but their logs differ at index 2."),
        ("1 2 | 1 3 | 1 4", "no majority could have elected the leader of term 4."),
    ],
)
def test_impossible_logs_are_refused_with_their_obstacle(text, obstacle):
    with pytest.raises(LogsError, match=re.escape(f"Raft cannot produce these logs: {obstacle}")):
        analyse_possible(text)


def test_obstacle_does_not_count_votes_that_make_a_majority(monkeypatch):
    deadlock = reachability.Deadlock(term=2, elected_with=(1,), votes=2)
    monkeypatch.setattr("raftviz.exam.analysis.find_past", lambda *given: deadlock)
    analysis = analyse(read_logs("1 2 | 1 | 1").logs)
    assert "term 2. No server can have won that term" in analysis.obstacle


def test_undecided_logs_are_refused(monkeypatch):
    monkeypatch.setattr(reachability, "BUDGET", 0)
    with pytest.raises(LogsError, match="reached its limit"):
        analyse_possible("1 | 1")


def test_entry_on_every_possible_winner_can_still_be_lost():
    analysis = analyse(read_logs("1 2 4 | 1 2 4 | 1 5 | 3 | -").logs)
    assert (analysis.can_win, analysis.safe_index) == ((1, 2, 3), 0)
    check_witnesses(analysis)


VANISHING = "4 | 1 | 4 4 | 4 5 | 1 | 2"
"""Logs that need an entry which none of them has: with it, S1 gets S6's vote in term 6."""


def test_history_with_a_vanishing_entry_obeys_figure_2():
    history = [
        LeaderTerm(1, 1, (2, 3, 4), (), (1,), ()),
        LeaderTerm(2, 6, (2, 3, 4), (), (2,), ()),
        LeaderTerm(3, 1, (2, 3, 4), (1,), (1, 3), ()),
        LeaderTerm(4, 3, (2, 4, 5), (), (4, 4), ((4, 1),)),
        LeaderTerm(5, 4, (1, 2, 5), (4,), (4, 5), ()),
        LeaderTerm(6, 1, (2, 5, 6), (1, 3), (1, 3), ((2, 1), (5, 1))),
        LeaderTerm(7, 3, (1, 2, 5), (4, 4), (4, 4), ((1, 1),)),
    ]
    assert replay(history, ((),) * 6) == read_logs(VANISHING).logs


def test_logs_that_need_a_vanishing_entry_are_possible():
    check_witnesses(analyse(read_logs(VANISHING).logs))


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("- | -", []),
        ("1 | 2", [(3,), (1, 3), (2, 3)]),
        ("1 4 | -", [(2,), (1, 2), (5,), (1, 5), (1, 4, 5)]),
    ],
)
def test_vanishing_entry_has_the_first_term_of_a_gap(text, expected):
    assert list(reachability._vanishing_logs(read_logs(text).logs)) == expected


def test_budget_allows_exactly_its_work(monkeypatch):
    monkeypatch.setattr(reachability, "BUDGET", 10)
    budget = reachability.SearchBudget()
    budget.spend(4)
    budget.spend(6)
    with pytest.raises(reachability.UndecidedError):
        budget.spend(1)


@pytest.mark.parametrize("text", ["2 6 9 | 2 5 7 | 1 3 4 | 2 5 7 | 2 5 8", "1 2 | 1 3 | 1 4"])
def test_exhausted_budget_leaves_an_answer_undecided_and_never_wrong(text, monkeypatch):
    logs = read_logs(text).logs
    full, seen = analyse(logs), set()
    for budget in (0, *(2**power for power in range(5, 20))):
        monkeypatch.setattr(reachability, "BUDGET", budget)
        analysis = analyse(logs)
        seen.add((analysis.possible, analysis.safe_index))
        assert bool(analysis.obstacle) == (analysis.possible is False)
    undecided = {(None, None), (True, None)} if full.possible else {(None, None)}
    assert seen == {*undecided, (full.possible, full.safe_index)}


@thorough
def test_five_logs_of_eight_entries_with_many_terms_are_decided():
    twice = "3 10 13 14 16 17 19 20 | " * 2
    logs = f"{twice} 3 10 13 14 16 17 18 25 | 3 11 12 15 21 22 23 24 | 1 2 4 5 6 7 8 9"
    assert analyse(read_logs(logs).logs).safe_index == 1


def test_budget_limits_the_search_for_a_vanishing_entry(monkeypatch):
    """Each of thousands of vanishing entries fails at once here, but needs a new search."""
    branches = [(1, *sorted([*range(first, first + 10, 2)] * 5)) for first in range(2, 80, 10)]
    searches, build = itertools.count(1), reachability._Search

    def counted(*arguments):
        assert next(searches) < 10
        return build(*arguments)

    monkeypatch.setattr(reachability, "BUDGET", 200_000)
    monkeypatch.setattr(reachability, "_Search", counted)
    assert analyse((*branches, (1, 99))).possible is None
