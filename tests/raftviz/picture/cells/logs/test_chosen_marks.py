"""The marks that a step lists, and the commitIndex in the logs beside the cluster."""

from dataclasses import replace

import pytest

from raft.core.messages import Appended, AppendEntries, AppendEntriesReply
from raft.wire.frames import FollowerProgress
from raftviz.model.journal import Flight
from raftviz.model.screen_parts import ALL_MARKS, LogMark
from raftviz.script.subject import parse_subject
from raftviz.viewer.panel_names import LOGS
from tests.raftviz.lesson.test_format_7 import step_with
from tests.raftviz.picture.cells.logs.pictures import drawn, state_of
from tests.raftviz.picture.cells.logs.test_boxes import FIRST, GOLD, boxed, figure_8, text_of
from tests.raftviz.viewer.presenting import present

SIGNS = {
    LogMark.COMMIT_INDEX: {"commit "},
    LogMark.MATCH_INDEX: {" match", "●"},
    LogMark.NEXT_INDEX: {" next", "↑"},
    LogMark.POINTERS: {"●", "↑"},
    LogMark.CHECKS: {"prev t2?"},
    LogMark.IN_FLIGHT: {"in flight"},
    LogMark.REPLIES: {"✓"},
    LogMark.VOTED_FOR: {"voted for S5"},
    LogMark.STATE: {"state "},
}
ALL_SIGNS = set().union(*SIGNS.values())
MAIN = 107, 28
BESIDE_CLUSTER = 44, 16


def busy_state(marks, subject="S3 -> S1"):
    """Return a state in which every mark applies."""
    state = figure_8(marks=marks, subject=parse_subject(subject))
    view = state.view
    view.servers[1].progress[4] = FollowerProgress(4, next_index=2, match_index=1)
    view.servers[1].machine.kv["a"] = "1"
    view.servers[2].leader = 1
    view.servers[2].term = 4
    view.servers[4].voted_for = 5
    request = AppendEntries(1, 2, 4, 2, 2, (GOLD,), leader_commit=1)
    view.flights[1] = Flight(1, request, sent=0, due=1)
    view.flights[2] = Flight(2, AppendEntriesReply(3, 1, 4, Appended(2)), sent=0, due=1)
    return state


def signs_in(state):
    text = text_of(boxed(state, *MAIN)[1]).replace("Index", " ")
    return {sign for sign in ALL_SIGNS if sign in text}


@pytest.mark.parametrize("mark", LogMark)
def test_an_omitted_mark_takes_only_its_own_signs(mark):
    assert signs_in(busy_state(ALL_MARKS - {mark})) == ALL_SIGNS - SIGNS[mark]


def test_a_lesson_of_format_6_keeps_all_marks():
    state = busy_state(step_with("", version=6).marks)
    assert signs_in(state) == ALL_SIGNS
    assert "✓1" in text_of(drawn(state, *BESIDE_CLUSTER)[1])


def test_omitted_marks_keep_no_room_and_no_sign_in_the_margin():
    table, canvas = boxed(busy_state(frozenset()), *MAIN)
    assert canvas.width - table.right == pytest.approx(table.left, abs=1)
    assert "▼" not in text_of(canvas)


def test_the_subject_keeps_its_entry_in_flight_and_its_pointers():
    state = busy_state({LogMark.NEXT_INDEX}, subject="index 3, S4")
    assert signs_in(state) == {"in flight", " next", "↑"}


def test_a_narrow_footer_states_only_the_listed_index():
    state = busy_state({LogMark.NEXT_INDEX}, subject="S4")
    assert "S1 keeps for S4: nextIndex 2 " in text_of(boxed(state, 50, 24)[1])


def test_enlarged_logs_have_all_marks_at_a_revisited_place():
    state = busy_state(None)
    state.revisited = replace(state.lesson, marks=frozenset())
    assert not signs_in(state)
    state.display.enlarged = LOGS
    assert signs_in(state) == ALL_SIGNS


@pytest.mark.parametrize(
    ("length", "commits", "marks", "numbers"),
    [
        (0, [0, 0], None, []),
        (3, [2, 0], None, []),
        (3, [2, 0], {LogMark.COMMIT_INDEX}, ["✓2", "✓0"]),
        (3, [3, 4], None, ["✓4"]),
        (30, [30, 29], None, []),
        (30, [30, 0], None, ["✓0"]),
        (30, [30, 0], frozenset(), []),
    ],
)
def test_commit_index_stands_below_a_name_only_where_it_is_needed(length, commits, marks, numbers):
    state = state_of([[FIRST] * length] * 2, commits=commits)
    present(state, marks=marks)
    words = text_of(drawn(state, *BESIDE_CLUSTER)[1]).split()
    assert [word for word in words if word.startswith("✓") and word != "✓n"] == numbers
    assert ("✓n" in words) == bool(numbers)
