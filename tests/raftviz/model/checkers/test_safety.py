from __future__ import annotations

from contextlib import AbstractContextManager, suppress
from unittest import mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raft.core.events import (
    Applied,
    CommitAdvanced,
    EntriesAppended,
    EntriesTruncated,
    LogCompacted,
    Role,
    RoleChanged,
    RoleReason,
    SnapshotInstalled,
    TermChanged,
)
from raft.core.log import InvariantViolation
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.core.rules import Rules
from raft.machine.kv import Put, encode_command
from raft.printable import printable
from raft.testing.mutants import rules
from raftviz.model.checkers import safety
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.checkers.safety import KEPT_PREFIXES, SafetyChecker, Violation
from raftviz.model.events import Event, ServerExited
from raftviz.model.faults import ServerRemoved
from raftviz.model.view import ClusterView
from tests.raftviz.model.simulated import SimulatedLab
from tests.support.fake_lab import Emitted, Stream, cluster, entries, server_state, spawned, started


def check(events: list[Event], *, view_first: bool = False) -> list[Violation]:
    view, invariants = ClusterView(), SafetyChecker()
    found = []
    for event in events:
        if view_first:
            view.apply(event)
        found += invariants.apply(event, view)
        if not view_first:
            view.apply(event)
    assert {v.property: v for v in found} == invariants.broken
    return found


def checked(*emitted: Emitted) -> list[Violation]:
    return check(Stream().events(*emitted))


def leads(server: int, term: int) -> tuple[int, RoleChanged]:
    return server, RoleChanged(Role.LEADER, Term(term), RoleReason.WON_ELECTION)


def appends(server: int, index: int, *terms: int, data: bytes = b"") -> tuple[int, EntriesAppended]:
    return server, EntriesAppended(Index(index), entries(*terms, data=data))


def commits(server: int, index: int) -> tuple[int, CommitAdvanced]:
    return server, CommitAdvanced(Index(index))


def applies(server: int, index: int) -> tuple[int, Applied]:
    return server, Applied(Index(index))


X = encode_command(Put(b"x", b"1"))
Y = encode_command(Put(b"y", b"2"))


def remembering(prefixes: int) -> AbstractContextManager[object]:
    """Make checkers discard unused prefixes as soon as they know more than this many."""
    return mock.patch.object(safety, "KEPT_PREFIXES", prefixes)


@pytest.mark.thorough
@given(
    st.integers(0, 10_000), st.integers(3, 5), st.booleans(), st.sampled_from([0, KEPT_PREFIXES])
)
@settings(max_examples=60)
def test_correct_servers_violate_nothing(seed: int, size: int, view_first: bool, kept: int) -> None:
    with remembering(kept):
        assert check(SimulatedLab(size, seed).run(300), view_first=view_first) == []


def test_a_repeated_state_violates_nothing() -> None:
    """A late viewer receives the state, and servers report theirs again after lost events."""
    lab = SimulatedLab(5, 11)
    events = lab.run(500)
    view = ClusterView()
    for event in events:
        view.apply(event)
    again = [(server, lab.state(server)) for server in lab.network.cores]
    stream = Stream()
    assert check(events + stream.events(*again)) == []
    assert check(view.as_events() + stream.events(*again)) == []


def test_a_new_cluster_owes_nothing_to_the_one_before() -> None:
    before = cluster(3, leader=2, term=3, log=entries(1, 2, 3))
    assert checked(*before, *cluster(3, leader=1, term=3, log=entries(3))) == []


def test_a_leader_may_report_its_state_after_it_committed() -> None:
    emitted = [*cluster(3, leader=2, term=3, log=entries(1)), appends(2, 2, 3), commits(2, 2)]
    state = server_state(2, role=Role.LEADER, term=3, log=entries(1, 3), commit=2)
    assert checked(*emitted, (2, state)) == []


def test_two_leaders_of_one_term_break_election_safety() -> None:
    [violation] = checked(*cluster(3, leader=2, term=3), leads(3, 3))
    assert violation.property is SafetyProperty.ELECTION_SAFETY
    assert violation.servers == (2, 3)
    assert violation.text == "S2 and S3 both lead term 3"


def test_a_leader_may_be_reported_twice_and_others_lead_other_terms() -> None:
    emitted = cluster(3, leader=2, term=3)
    assert checked(*emitted, leads(2, 3), (3, TermChanged(Term(4))), leads(3, 4)) == []


@pytest.mark.parametrize(
    "emitted",
    [(2, EntriesTruncated(Index(2))), appends(2, 2, 4)],
    ids=["removes", "overwrites"],
)
def test_a_leader_that_changes_its_log_breaks_append_only(emitted: Emitted) -> None:
    log = [*entries(1), *entries(2, data=X)]
    [violation] = checked(*cluster(3, leader=2, term=4, log=log, commit=0), emitted)
    assert violation.property is SafetyProperty.LEADER_APPEND_ONLY
    assert (violation.servers, violation.index) == ((2,), 2)
    assert violation.text == "S2 leads term 4 and no longer has its own entry 2 (t2) x=1"


def test_a_leader_whose_whole_state_has_lost_entries_breaks_append_only() -> None:
    emitted = cluster(3, leader=2, term=4, log=entries(1, 2), commit=0)
    state = server_state(2, role=Role.LEADER, term=4, log=entries(1))
    [violation] = checked(*emitted, (2, state))
    assert violation.property is SafetyProperty.LEADER_APPEND_ONLY


def test_others_may_change_their_logs() -> None:
    emitted = cluster(3, leader=2, term=4, log=entries(1, 2), commit=0)
    steps_down = (2, RoleChanged(Role.FOLLOWER, Term(5), RoleReason.HIGHER_TERM))
    assert checked(*emitted, (3, EntriesTruncated(Index(2)))) == []
    assert checked(*emitted, steps_down, (2, EntriesTruncated(Index(2)))) == []
    dies = ServerExited(ServerId(2), 82, "killed", expected=True, status=-9)
    assert checked(*emitted, dies, spawned(2), (2, server_state(2, term=4, log=entries(1)))) == []


def test_one_term_and_index_with_two_histories_breaks_log_matching() -> None:
    emitted = [
        *cluster(3),
        appends(1, 1, 1, data=X),
        appends(2, 1, 2, data=Y),
        appends(1, 2, 3),
        appends(2, 2, 3),
    ]
    [violation] = checked(*emitted)
    assert violation.property is SafetyProperty.LOG_MATCHING
    assert (violation.servers, violation.index) == ((1, 2), 2)


def test_one_term_and_index_with_two_commands_breaks_log_matching() -> None:
    emitted = [*cluster(3), appends(1, 1, 1, data=X), appends(3, 1, 1, data=Y)]
    [violation] = checked(*emitted)
    assert violation.property is SafetyProperty.LOG_MATCHING
    assert (violation.servers, violation.index) == ((1, 3), 1)


def test_logs_may_differ_where_their_terms_do() -> None:
    assert checked(*cluster(3), appends(1, 1, 1, 1), appends(2, 1, 1, 2), appends(3, 1, 2, 3)) == []


def test_a_leader_without_a_committed_entry_breaks_completeness() -> None:
    emitted = [
        *cluster(3, leader=2, term=2, log=entries(1), commit=0),
        appends(2, 2, 2, data=X),
        commits(2, 2),
        (3, TermChanged(Term(3))),
        leads(3, 3),
    ]
    [violation] = checked(*emitted)
    assert violation.property is SafetyProperty.LEADER_COMPLETENESS
    assert (violation.servers, violation.index) == ((3, 2), 2)
    assert "without the entry 2 (t2) x=1, which S2 knew to be committed in term 2" in violation.text


def wiped(server: int) -> list[Emitted]:
    """A server crashes and restarts with an empty disk."""
    dies = ServerExited(ServerId(server), 82, "killed", expected=True, status=-9)
    return [dies, spawned(server), (server, server_state(server))]


def test_a_server_that_wins_its_old_term_without_what_it_committed_breaks_completeness() -> None:
    emitted = cluster(3, leader=1, term=1, log=entries(1, 1, data=X), commit=2)
    again = [*wiped(1), leads(1, 1)]
    [violation] = checked(*emitted, *again)
    assert violation.property is SafetyProperty.LEADER_COMPLETENESS
    assert "S1 leads term 1 without the entry 2 (t1) x=1" in violation.text


def test_losing_every_copy_of_a_committed_entry_breaks_completeness() -> None:
    """With any leader or none. An entry is not lost while one server has it."""
    emitted = cluster(3, leader=1, term=1, log=entries(1, 1, data=X), commit=2)
    assert checked(*emitted, *wiped(1), *wiped(2)) == []
    [violation] = checked(*emitted, *wiped(1), *wiped(2), *wiped(3))
    assert violation.property is SafetyProperty.LEADER_COMPLETENESS
    assert violation.text.startswith(
        "2 (t1) x=1, which S1 knew to be committed in term 1, is no longer"
    )


def test_completeness_is_checked_when_the_commit_is_reported_late() -> None:
    emitted = [
        *cluster(3, leader=2, term=2, log=entries(1), commit=0),
        appends(2, 2, 2),
        (3, TermChanged(Term(3))),
        leads(3, 3),
        appends(3, 2, 3),
    ]
    assert checked(*emitted) == []
    assert [v.property for v in checked(*emitted, commits(2, 2))] == [
        SafetyProperty.LEADER_COMPLETENESS
    ]


def test_a_leader_of_an_earlier_term_need_not_have_what_is_committed_later() -> None:
    """S1 led term 2 with an entry of its own and was cut off; term 3 commits without it (§5.4)."""
    emitted = [
        *cluster(3, leader=1, term=2, log=entries(1), commit=1),
        appends(1, 2, 2),
        (2, TermChanged(Term(3))),
        leads(2, 3),
        appends(2, 2, 3),
        commits(2, 2),
        (1, server_state(1, role=Role.LEADER, term=2, log=entries(1, 2), commit=1)),
    ]
    assert checked(*emitted) == []


def test_two_entries_applied_at_one_index_break_machine_safety() -> None:
    emitted = [
        *cluster(3),
        appends(1, 1, 1, data=X),
        appends(2, 1, 2, data=Y),
        applies(1, 1),
        applies(2, 1),
    ]
    [violation] = checked(*emitted)
    assert violation.property is SafetyProperty.STATE_MACHINE_SAFETY
    assert (violation.servers, violation.index) == ((1, 2), 1)
    assert violation.text == "S1 applied 1 (t1) x=1, S2 applied 1 (t2) y=2"


def test_a_restarted_server_must_apply_the_same_entries() -> None:
    dies = ServerExited(ServerId(1), 81, "killed", expected=True, status=-9)
    emitted = [*cluster(3, log=entries(1, 1)), dies]
    assert checked(*emitted, spawned(1), (1, server_state(1, log=entries(1, 1), commit=2))) == []
    found = checked(*emitted, spawned(1), (1, server_state(1, log=entries(1, 2), commit=2)))
    assert [v.property for v in found] == [SafetyProperty.STATE_MACHINE_SAFETY]
    assert found[0].index == 2


def test_each_property_is_reported_once_with_its_time() -> None:
    stream = Stream()
    events = stream.events(*cluster(3, leader=2, term=3))
    events += stream.events(leads(3, 3), at=1.5) + stream.events(leads(1, 3), at=2.5)
    [violation] = check(events)
    assert violation.time == 1.5


def test_a_violation_escapes_control_characters() -> None:
    wild = Entry(Term(2), EntryKind.COMMAND, encode_command(Put(b"\x1b]0;", b"\xff\x07" * 50)))
    emitted = cluster(3, leader=2, term=4, log=[wild], commit=0)
    [violation] = checked(*emitted, (2, EntriesTruncated(Index(1))))
    assert printable(violation.text) == violation.text
    assert len(violation.text) < 120


def test_a_hole_in_a_log_is_no_violation() -> None:
    assert checked(*cluster(3), appends(1, 7, 1), applies(1, 9), commits(1, 9)) == []


def test_before_anything_is_known_nothing_is_broken() -> None:
    assert checked(started(3), commits(1, 1), commits(9, 1), applies(1, 1)) == []


@pytest.mark.parametrize(
    ("broken", "property_", "first_seed"),
    [
        (rules.VoteTwice, SafetyProperty.ELECTION_SAFETY, 69),
        (rules.HalfIsAQuorum, SafetyProperty.ELECTION_SAFETY, 3),
        (rules.LogNotCompared, SafetyProperty.LEADER_COMPLETENESS, 39),
        (rules.GapsAccepted, SafetyProperty.LOG_MATCHING, 0),
        (rules.ConflictKept, SafetyProperty.LOG_MATCHING, 51),
        (rules.LogNotCompared, SafetyProperty.STATE_MACHINE_SAFETY, 39),
    ],
)
def test_servers_that_break_a_rule_are_detected(
    broken: type[Rules], property_: SafetyProperty, first_seed: int
) -> None:
    """``first_seed`` is known to show the violation. The others serve if the core changes."""

    def is_detected(events: list[Event], kept: int) -> bool:
        with remembering(kept):
            return any(violation.property is property_ for violation in check(events))

    for seed in (first_seed, *range(200)):
        lab = SimulatedLab(4 if broken is rules.HalfIsAQuorum else 3, seed, broken())
        with suppress(InvariantViolation):  # the core itself notices; what it did before counts
            lab.run(400)
        if is_detected(lab.events, KEPT_PREFIXES) and is_detected(lab.events, 0):
            return
    pytest.fail(f"no run shows that {broken.__name__} violates {property_.value}")


def test_a_log_that_conflicts_with_its_own_past_is_not_called_two_logs():
    rewrite = appends(1, 1, 1, data=X), (1, EntriesTruncated(1)), appends(1, 1, 1, data=Y)
    [violation] = checked(*cluster(3), *rewrite)
    assert violation.text.startswith("the log of S1 and an earlier version of it both have")


MATCHING = SafetyProperty.LOG_MATCHING
COMPLETENESS, MACHINE = SafetyProperty.LEADER_COMPLETENESS, SafetyProperty.STATE_MACHINE_SAFETY
DIVERGED = appends(1, 1, 1, 1, 1), appends(2, 1, 2, 2, 2)
COMMITTED = (1, TermChanged(1)), appends(1, 1, 1, 1), commits(1, 2)
CASES = {
    "two-leaders-have-no-index": ([leads(1, 1), leads(2, 1)], (SafetyProperty.ELECTION_SAFETY, 0)),
    "leader-deletes-nothing": ([appends(1, 1, 1), leads(1, 1), (1, EntriesTruncated(2))], None),
    "leader-of-a-new-term-has-another-log": (
        [appends(1, 1, 1), leads(1, 1), (1, server_state(1, role=Role.LEADER, term=2))],
        None,
    ),
    "append-after-a-gap-is-ignored": ([appends(1, 1, 1), appends(2, 2, 1, data=X)], None),
    "append-into-the-snapshot-is-ignored": (
        [appends(1, 1, 1, 1), (1, LogCompacted(1, 1, 2)), appends(1, 1, 1, data=X)],
        None,
    ),
    "append-just-after-the-snapshot": (
        [appends(1, 1, 1, 1), (1, LogCompacted(1, 1, 2)), appends(1, 2, 1, data=X)],
        (MATCHING, 2),
    ),
    "state-after-a-snapshot": (
        [appends(1, 1, 1, 1), (2, server_state(2, log=entries(1, data=X), behind=(1, 1)))],
        (MATCHING, 2),
    ),
    "installed-snapshot-replaces-the-log": (
        [appends(1, 1, 1, 1), (2, SnapshotInstalled(1, 1, False)), appends(2, 2, 1, data=X)],
        (MATCHING, 2),
    ),
    "installed-snapshot-retains-the-log": (
        [*DIVERGED, applies(1, 3), (2, SnapshotInstalled(1, 2, True)), applies(2, 3)],
        (MACHINE, 2),
    ),
    "installed-snapshot-is-committed": (
        [(2, SnapshotInstalled(2, 1, False)), leads(3, 2)],
        (COMPLETENESS, 2),
    ),
    "snapshot-of-an-unknown-server": ([(9, SnapshotInstalled(2, 1, False)), leads(3, 2)], None),
    "several-entries-applied-at-once": ([*DIVERGED, applies(1, 3), applies(2, 3)], (MACHINE, 1)),
    "unapplied-entries-may-differ": (
        [appends(1, 1, 1, 1), appends(2, 1, 1, 2), applies(1, 1), applies(2, 2)],
        None,
    ),
    "restart-applies-from-the-first-entry": (
        [appends(1, 1, 1), applies(1, 1), (1, server_state(1, log=entries(2), applied=1))],
        (MACHINE, 1),
    ),
    "leader-of-the-next-term": ([*COMMITTED, appends(2, 1, 1), leads(2, 2)], (COMPLETENESS, 2)),
    "leader-of-the-same-term": ([*COMMITTED, leads(2, 1)], None),
    "shorter-commit-changes-nothing": (
        [*COMMITTED, commits(1, 1), appends(2, 1, 1), leads(2, 2)],
        (COMPLETENESS, 2),
    ),
    "longest-commit-of-all-terms-counts": (
        [*COMMITTED, (2, TermChanged(2)), appends(2, 1, 1), commits(2, 1), leads(2, 3)],
        (COMPLETENESS, 2),
    ),
    "late-commit-binds-only-later-leaders": (
        [leads(1, 1), appends(2, 1, 1, 1), leads(2, 2), *COMMITTED],
        None,
    ),
    "removed-server-holds-nothing": (
        [*COMMITTED, appends(2, 1, 1, 1), ServerRemoved(2), *wiped(1)],
        (COMPLETENESS, 2),
    ),
}


@pytest.mark.parametrize("kept", [0, KEPT_PREFIXES])
@pytest.mark.parametrize(("emitted", "expected"), CASES.values(), ids=CASES)
def test_a_violation_is_found_at_its_index_however_little_is_kept(emitted, expected, kept):
    with remembering(kept):
        found = [
            (violation.property, violation.index) for violation in checked(*cluster(3), *emitted)
        ]
    assert found == ([expected] if expected else [])


def test_the_first_server_to_know_a_commit_is_named():
    also = (2, TermChanged(1)), appends(2, 1, 1, 1), commits(2, 2)
    [violation] = checked(*cluster(3), *COMMITTED, *also, leads(3, 2))
    assert violation.servers == (3, 1)


def test_memory_stays_bounded_while_terms_pass_and_logs_are_compacted(monkeypatch):
    monkeypatch.setattr(safety, "KEPT_PREFIXES", 10)
    monkeypatch.setattr(safety, "KEPT_LEADER_TERMS", 3)
    view, checker, sizes = ClusterView(), SafetyChecker(), []
    emitted = cluster(1)
    for n in range(1, 41):
        emitted += (1, TermChanged(n)), leads(1, n), appends(1, n, n), commits(1, n), applies(1, n)
        emitted.append((1, LogCompacted(n, n, n + 1)))
    for event in Stream().events(*emitted):
        assert checker.apply(event, view) == []
        view.apply(event)
        sizes.append(len(checker._prefixes))
    assert (min(sizes[100:]), max(sizes)) == (5, 10)
