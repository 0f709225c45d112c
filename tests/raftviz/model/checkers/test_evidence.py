"""The events that a verdict quotes, and those in which it says that the violation arose."""

import pytest

from raft.core import events as core
from raft.core.messages import Granted, StaleTerm
from raftviz.model.checkers.evidence import EvidenceLog, origins_of, quote_events
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import Event, Warned
from raftviz.model.view import ClusterView
from tests.raftviz.model.checkers.test_safety import appends, commits, leads
from tests.support.fake_lab import Stream, cluster, entries, server_state

MATCHING, COMPLETENESS = SafetyProperty.LOG_MATCHING, SafetyProperty.LEADER_COMPLETENESS
FOLLOWS = 1, core.RoleChanged(core.Role.FOLLOWER, 2, core.RoleReason.HIGHER_TERM)


def recorded(*emitted):
    log = EvidenceLog()
    for event in Stream().events(*emitted):
        log.apply(event)
    return log


def numbers(events):
    return [event.sequence for event in events]


@pytest.mark.parametrize(
    ("property_", "index", "emitted", "expected"),
    [
        (COMPLETENESS, 0, [leads(1, 1), FOLLOWS, leads(2, 2), commits(1, 1)], [1]),
        (MATCHING, 2, [leads(1, 1)], []),
        (MATCHING, 2, [appends(1, 2, 1), appends(1, 1, 1), appends(1, 3, 1)], [1]),
        (MATCHING, 2, [appends(1, 2, 1), appends(1, 2, 2), appends(1, 1, 3, 3)], [3]),
        (MATCHING, 2, [commits(1, 1), commits(1, 2), commits(1, 3)], [2]),
        (MATCHING, 2, [commits(2, 2), appends(1, 2, 1), commits(1, 3)], [2, 3]),
    ],
    ids=["election", "no-election", "append-at-index", "last-append", "first-commit", "own"],
)
def test_the_evidence_is_what_the_server_did_with_the_entry(property_, index, emitted, expected):
    violation = Violation(property_, 0.0, (1,), index, "")
    assert numbers(recorded(*emitted).leading_to(violation)) == expected


def test_each_server_contributes_its_last_deletion_of_the_entry():
    deletes = [(1, 1), (1, 2), (1, 3), (2, 1), (3, 3)]
    log = recorded(*((server, core.EntriesTruncated(at)) for server, at in deletes), commits(1, 1))
    assert numbers(log.deletions(Violation(MATCHING, 0.0, (1,), 2, ""))) == [2, 4]


@pytest.mark.parametrize(
    ("vote", "voters_log", "is_faulty"),
    [
        (core.VoteCast(3, 1, Granted()), entries(1, 1, 1), True),
        (core.VoteCast(3, 1, Granted()), entries(2), True),
        (core.VoteCast(3, 1, Granted()), entries(1, 1), False),
        (core.VoteCast(3, 1, StaleTerm()), entries(2), False),
        (core.VoteCast(2, 1, Granted()), entries(2), False),
    ],
    ids=["longer", "later-term", "equal", "denied", "earlier-election"],
)
def test_a_vote_is_faulty_if_it_elected_an_older_log(vote, voters_log, is_faulty):
    view, voter = ClusterView(), server_state(2, term=3, log=voters_log)
    for event in Stream().events(*cluster(3, leader=1, term=3, log=entries(1, 1)), (2, voter)):
        view.apply(event)
    log = recorded((2, vote))
    assert numbers(log.faulty_votes(1, view)) == ([1] if is_faulty else [])
    assert numbers(log.faulty_votes(9, view)) == []


def event(sequence, source, at, what=None):
    return Event(sequence, at, at, source, what or core.CommitAdvanced(sequence))


@pytest.mark.parametrize(
    ("earlier", "last", "origins"),
    [
        ([event(1, 1, 0.0), event(2, 1, 0.0), event(3, 2, 0.0)], event(4, 1, 1.0), (4, 3, 2)),
        ([event(1, 1, 0.0)], event(2, 1, 1.0, server_state(1)), (1,)),
        ([], event(2, 1, 1.0, server_state(1)), (2,)),
        ([event(1, 1, 0.0)], event(2, 0, 1.0, Warned("")), (1,)),
        ([], event(2, 0, 1.0, Warned("")), (2,)),
        ([event(n, 1, n) for n in range(1, 9)], event(9, 1, 9.0), (9, 8, 7, 6, 5, 4)),
    ],
    ids=["one-per-turn", "restart", "only-a-restart", "lab", "only-the-lab", "at-most-six"],
)
def test_the_origins_are_the_latest_turns_of_servers(earlier, last, origins):
    assert origins_of(earlier, last) == origins


def test_the_six_latest_events_are_quoted_once_each_in_order():
    earlier = [event(n, 1, n) for n in (7, 7, 1, 6, 5, 4, 3, 2)]
    lines = quote_events(earlier, event(8, 1, 8.0), ClusterView()).text.splitlines()
    assert [line[:9] for line in lines] == [f"00:0{n}.000" for n in range(3, 9)]
