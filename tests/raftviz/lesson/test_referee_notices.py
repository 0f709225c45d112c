"""When a repair comes too late, when a result is overdue, and when an explanation is outdated."""

import pytest

from raftviz.lesson.lesson import Advice
from raftviz.lesson.notices import NoticeKind
from raftviz.lesson.referee.states import change_of_logs, state_of
from raftviz.model.events import Event, Verdict
from tests.raftviz.lesson.test_referee import CRASH, VOTE, play
from tests.raftviz.model.test_whole_protocol import folded
from tests.support.fake_lab import cluster, entries, server_state

WRITE = {"goal": "s3.last_index == 2", "solution": ("put x 1",)}


def test_a_timeout_of_all_servers_leaves_out_the_leader():
    run, _ = play("timeout all", scene=("freeze",), goal="term == 2", solution=("timeout 2 3",))
    assert (run.goal_met, run.notice) == (True, None)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("meanwhile", "is_undone"),
    [([], True), (["timeout 2", "wait leader == 2"], False), (["put x 1"], False)],
    ids=["in-time", "after-an-election", "after-the-move"],
)
def test_a_restart_undoes_a_stray_kill_only_before_an_election_or_a_move(meanwhile, is_undone):
    run, _ = play("kill 3", *meanwhile, "restart 3", allow=("timeout",), **WRITE)
    stray = "`kill 3` is not part of this task."
    assert (run.notice and run.notice.problem) == (None if is_undone else stray)


@pytest.mark.thorough
def test_a_fork_into_the_set_up_of_a_frozen_scene_leaves_the_scene():
    _, before_the_kill = play(**VOTE | {"scene": ("freeze",)})
    run, view = play(f"fork event {before_the_kill.sequence}", **VOTE)
    assert (view.time, view.leader) == (before_the_kill.time, 1)
    assert run.notice.problem == "The fork has left this step's scene."


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("waited", "kind"), [("3.5s", None), ("4.5s", NoticeKind.OVERDUE)])
def test_a_result_is_not_overdue_before_the_solution_stops_waiting(waited, kind):
    run, _ = play("kill 1 2", f"wait {waited}", goal="term == 99", solution=("kill 1 2", "wait 4s"))
    assert (run.notice and run.notice.kind) == kind


def test_a_result_is_not_overdue_in_the_instant_that_brings_it():
    notices = []
    solution = ("kill 2 3", "put x 1")
    run, _ = play(*solution, goal='last.outcome == "unknown"', solution=solution, notices=notices)
    assert run.goal_met
    assert NoticeKind.OVERDUE not in [notice.kind for notice in notices if notice]


def test_a_violation_after_the_goal_outdates_the_explanation():
    run, view = play("kill 1", "wait 1s", "get x", **CRASH)
    assert run.goal_met
    assert run.explanation_is_current
    verdict = Verdict("Linearizability", "§8", "a read returned an old value")
    view.apply(event := Event(view.sequence + 1, view.time, view.monotonic, 0, verdict))
    run.view_changed([event])
    assert not run.explanation_is_current
    assert run.notice.problem.endswith("See the verdict on Linearizability.")


def test_an_overwritten_entry_is_a_change_of_the_log_although_its_length_stays():
    def state(*terms):
        reported = server_state(2, term=3, log=entries(*terms))
        return state_of(folded(*cluster(3, term=3), (2, reported)))

    assert change_of_logs(state(1, 2), state(1, 2)) is None
    assert change_of_logs(state(1, 2), state(1, 3)) == "S2's log has changed"


def test_the_effect_of_a_first_move_that_is_not_yet_answered_is_no_drift():
    notices = []
    step = {"goal": "!s1.alive", "solution": ("kill 1",), "premise": "s1.alive"}
    run, _ = play("kill 1", scene=("freeze",), notices=notices, **step)
    assert (run.goal_met, set(notices)) == (True, {None})


@pytest.mark.parametrize(
    ("move", "lines", "problem"),
    [
        ("timeout 2", ["timeout 2", "timeout 2"], "You repeated `timeout 2`, but once was enough."),
        (
            "timeout 2 3",
            ["fire 2", "timeout 2 3"],
            "You repeated `timeout 2`, but once was enough.",
        ),
        ("timeout 2", ["timeout 2", "timeout 3"], "`timeout 3` is not part of this task."),
        ("kill *", ["kill 2", "kill 3"], "`kill 3` was one `kill` too many."),
    ],
)
def test_a_surplus_move_is_distinguished_from_a_wrong_command(move, lines, problem):
    run, _ = play(*lines, moves=(move,), **VOTE)
    assert run.notice.problem == problem


@pytest.mark.parametrize(
    ("line", "version", "problem"),
    [
        ("timeout 3", 2, "`timeout 3` is not part of this task."),
        ("step until term > 1", 2, "Time was running."),
        ("kill 2\nstep until term > 1", 1, "Time was running."),
    ],
    ids=["wrong-command", "running-time", "format-1-forbids-no-command"],
)
def test_a_dead_end_is_blamed_on_a_wrong_command_if_there_was_one(line, version, problem):
    run, _ = play(line, version=version, lost=(Advice("Time was running.", "term > 1"),), **VOTE)
    assert (run.notice.kind, run.notice.problem) == (NoticeKind.LOST, problem)


def test_a_wrong_command_does_not_hide_an_error_of_the_lesson():
    run, _ = play("timeout 3", **VOTE)
    run.lost = "The goal cannot be evaluated."
    assert run.notice.problem == run.lost
