"""The events made from ``state`` messages rebuild the reported state, and guesses stay modest."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft.core import events as core
from raft.core.events import Role
from raft.wire.frames import JsonMessage
from raftviz.lab.backends.prints import ErrorLines
from raftviz.lab.backends.process import MisbehavedError
from raftviz.lab.maelstrom.guess import next_guess, term_of
from raftviz.lab.maelstrom.lines import OutputLine
from raftviz.lab.maelstrom.state import ReportedState, changes, has_events
from raftviz.model.events import RoleGuessed
from raftviz.model.server.process import ProcessView
from raftviz.model.server.timer import TimerView
from raftviz.model.server_view import ServerView

SERVERS = {"n1": 1, "n2": 2, "n3": 3}


def updated(state, **fields):
    line = json.dumps({"dest": "lab", "body": {"type": "state", **fields}})
    return state.updated(OutputLine.parse(line.encode()), SERVERS)


def log(*terms):
    return [{"term": term, "op": index} for index, term in enumerate(terms)]


REPORTS = st.fixed_dictionaries(
    {},
    optional={
        "role": st.sampled_from(["follower", "Candidate", "leader"]),
        "term": st.integers(0, 3),
        "leader": st.sampled_from([None, *SERVERS]),
        "commit": st.integers(0, 4),
        "snapshot_index": st.integers(0, 5),
        "log": st.lists(st.integers(0, 3), max_size=4).map(lambda terms: log(*terms)),
    },
)


@pytest.mark.thorough
@given(st.lists(REPORTS, max_size=6))
def test_a_view_that_folds_the_events_has_the_reported_state(reports):
    state, view = (
        ReportedState(),
        ServerView(
            1, process=ProcessView(alive=True), timer=TimerView(kind=core.TimerKind.ELECTION)
        ),
    )
    for report in reports:
        before, state = state, updated(state, snapshot_term=1, **report)
        if state.snapshot_index < before.snapshot_index:
            assert not has_events(before, state)
            return
        for event in changes(before, state):
            view.apply(event)
        assert (view.role, view.term, view.leader) == (state.role, state.term, state.leader)
        assert (tuple(view.log.entries), view.commit_index) == (state.log, state.commit)
        assert view.log.first_index == state.snapshot_index + 1


def test_a_snapshot_of_the_log_is_taken_after_its_entries_are_applied():
    old = updated(ReportedState(), log=log(1, 1, 2))
    new = updated(old, snapshot_index=2, snapshot_term=1)
    taken = [core.CommitAdvanced(2), core.Applied(2), core.LogCompacted(2, 1, 3)]
    assert (list(changes(old, new)), new.log) == (taken, old.log[2:])
    assert updated(new, **{"log": log(1, 1, 2), "from": 1}) == new


def test_any_other_snapshot_replaces_the_log():
    old = updated(ReportedState(), log=log(1, 1, 1))
    new = updated(old, snapshot_index=2, snapshot_term=2, log=log(2))
    installed = core.SnapshotInstalled(2, 2, retained=False)
    assert list(changes(old, new)) == [installed, core.EntriesAppended(3, new.log), core.Applied(2)]
    assert new.persistent().last_index == 3


@pytest.mark.parametrize("index", [2, -1, "2"])
def test_a_snapshot_needs_an_index_and_a_term(index):
    with pytest.raises(MisbehavedError, match="snapshot_index and snapshot_term must"):
        updated(ReportedState(), snapshot_index=index)


def test_other_fields_are_the_programs_own_variables():
    state = updated(ReportedState(), next_index={"n2": 3}, note="a\x1b" + "b" * 500)
    state = updated(state, last_log_term=1, commit=0, commit_index=0)
    assert list(state.variables) == ["next_index", "note", "last_log_term", "commit_index"]
    assert state.variables["next_index"] == '{"n2": 3}'
    assert state.variables["note"].isprintable()
    assert len(state.variables["note"]) <= 200
    assert not state.persistent().variables
    with pytest.raises(MisbehavedError, match="over 32 variables"):
        updated(state, **{f"x{number}": 0 for number in range(29)})


@pytest.mark.parametrize(
    ("name", "meant"),
    [("votedFor", "voted_for"), ("currentTerm", "term"), ("comit", "commit"), ("logs", "log")],
)
def test_a_misspelt_field_is_not_taken_for_a_variable(name, meant):
    with pytest.raises(MisbehavedError, match=f'has "{name}" but has never had "{meant}"'):
        updated(ReportedState(), **{name: 1})


@pytest.mark.parametrize("name", ["nextIndex", "match_index", "store", "peers", "last_log_index"])
def test_a_usual_variable_is_not_taken_for_a_field(name):
    assert updated(ReportedState(), **{name: 1}).variables == {name: "1"}


def test_only_the_entries_that_differ_are_replaced():
    old = updated(ReportedState(), log=log(1, 1, 2))
    assert list(changes(old, updated(old, log=log(1, 1, 2)))) == []
    new = updated(old, **{"log": log(1, 1, 3, 3)[1:], "from": 2})
    truncated, appended = changes(old, new)
    assert (truncated.from_index, appended.first_index, len(appended.entries)) == (3, 3, 2)


def test_a_sparse_report_never_shows_a_leader_that_truncates():
    def kinds(old, new):
        return [type(event).__name__ for event in changes(old, new)]

    follower = updated(ReportedState(), term=1, log=log(1, 1))
    leader = updated(follower, role="leader", term=3, log=log(1, 2, 3))
    replaced = ["EntriesTruncated", "EntriesAppended"]
    assert kinds(follower, leader) == ["TermChanged", *replaced, "RoleChanged", "EntriesAppended"]
    deposed = updated(leader, role="follower", term=4, log=log(1, 2, 4))
    assert kinds(leader, deposed) == ["TermChanged", "RoleChanged", *replaced]
    again = updated(leader, term=5, log=log(1, 2, 4))
    assert kinds(leader, again) == ["TermChanged", "RoleChanged", *replaced, "RoleChanged"]


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"role": "boss"}, "one of follower, candidate, leader"),
        ({"role": []}, "one of follower"),
        ({"commit": -1}, "a whole number from 0"),
        ({"term": True}, "a whole number from 0"),
        ({"term": 2**64}, "a whole number from 0"),
        ({"voted_for": 2}, "one of n1, n2, n3"),
        ({"votes": "n1"}, "a list of node ids"),
        ({"election_at": float("nan")}, "seconds"),
        ({"log": [1]}, "a list of entries"),
        ({"log": [], "from": 2}, "an index from 1 to 1"),
        ({"from": "1", "log": []}, "an index from 1 to 1"),
    ],
)
def test_an_invalid_field_is_named(fields, expected):
    with pytest.raises(MisbehavedError, match=f"of state is .*, expected {expected}"):
        updated(ReportedState(), **fields)


@pytest.mark.parametrize(
    ("sent", "role", "term"),
    [
        ([("request_vote", 1)], Role.CANDIDATE, 1),
        ([("request_vote", 1), ("append_entries", 1), ("request_vote", 1)], Role.LEADER, 1),
        ([("append_entries", 1), ("request_vote_res", 2)], Role.FOLLOWER, 2),
        ([("request_vote", 2), ("append_entries_ok", 2)], Role.FOLLOWER, 2),
        ([("request_vote", 2), ("request_vote_ok", 2), ("append_entries", 1)], Role.CANDIDATE, 2),
        ([("pre_vote", 5), ("gossip", 7)], Role.FOLLOWER, 0),
    ],
)
def test_role_and_term_are_guessed_from_the_messages_sent(sent, role, term):
    guess = RoleGuessed(Role.FOLLOWER, 0)
    for kind, number in sent:
        guess = next_guess(guess, JsonMessage(1, 2, term_of({"Term": number}), kind, "{}"))
    assert guess == RoleGuessed(role, term)


def test_printed_lines_are_plain_and_short():
    errors = ErrorLines()
    for data in (b"\x1b[31mred\x1b[0m\r\n\n\tta", b"b \xff\x07\n", *[b"x" * 3000] * 9, b"\n"):
        errors.feed(data, 0.0)
    assert errors.take() == ["red", r"    tab \xff\x07", "x" * 999 + "…"]
