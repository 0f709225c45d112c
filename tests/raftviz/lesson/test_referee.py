"""The player on a real in-process lab: what counts as the task, and what it says otherwise."""

import asyncio
from dataclasses import replace

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands.language import parse as parse_command
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson import Lesson, LessonRun, Step
from raftviz.lesson.notices import NoticeKind
from raftviz.lesson.referee.effects import effects
from raftviz.lesson.referee.moves import Pattern, Task
from raftviz.model.events import ServerExited
from raftviz.model.view import ClusterView
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import Stream, cluster, entries

CRASH = {"goal": "leader > 1", "solution": ("kill 1",)}
VOTE = {
    "scene": ("freeze", "kill 1"),
    "goal": "leader == 2",
    "solution": ("timeout 2", "step until leader == 2"),
}


def play(*lines, version=2, with_events=True, notices=None, **keys):
    """Give the commands in a step of three servers that S1 leads. Return the run and the view.

    A list ``notices`` receives the notice after each event.
    """
    step = Step("Step", "Text", "Why", leader=1, **keys)

    async def main(lab):
        view = ClusterView()
        run = LessonRun(Lesson("test", "Test", 3, 0.1, (step,), is_strict=version >= 2), lab, view)

        async def follow():
            while events := await lab.next_events():
                for event in events:
                    view.apply(event)
                    if notices is not None:
                        run.view_changed([event])
                        notices.append(run.notice)
                if notices is None:
                    run.view_changed(events if with_events else None)

        following = asyncio.create_task(follow())
        await run.go(0)
        start = view.sequence
        for line in lines:
            answer = await lab.command(line.format(start=start))
            while view.sequence < answer.sequence:
                await asyncio.sleep(0)
            await run.settle()
        following.cancel()
        run._attempt.hold.cancel()
        return run, view

    return asyncio.run(run_batch(LabOptions(servers=3, seed=1, in_process=True), main))


@pytest.fixture
def view():
    view, stream = ClusterView(), Stream()
    for happening in cluster(3, leader=1, term=1, log=entries(1)):
        view.apply(stream.event(happening))
    return view


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("kill leader", "kill 1", True),
        ("kill 2", "kill 1", False),
        ("isolate 1", "partition 2 3 | 1", True),
        ("isolate 1", "cut 1 all", True),
        ("isolate 1", "cut 1 -> all", False),
        ("fire 2", "timeout 2", True),
        ("put x 1", "put x 1 @1", True),
        ("put x 1", "put x 1 @2", False),
        ("get x", "get x stale", False),
        ("begin seed 2", "begin", True),
    ],
)
def test_commands_are_compared_by_effect(view, one, other, same):
    assert (effects(parse_command(one), view) == effects(parse_command(other), view)) is same


@pytest.mark.parametrize(
    ("moves", "given", "pending", "strays"),
    [
        (["timeout 2 3"], ["timeout 3", "timeout 2"], [], []),
        (["timeout 2 3"], ["timeout 3"], [0], []),
        (["timeout 2"], ["timeout 2", "timeout 2"], [], ["timeout 2"]),
        (["put * *"], ["put a b", "put c d"], [], []),
        (["kill *", "kill *"], ["kill 2 3"], [], []),
        (["kill *"], ["kill 2", "kill 3"], [], ["kill 3"]),
        (["cut *", "cut *"], ["cut 1 2"], [1], []),
        (["heal"], ["heal 1 2", "get x"], [], ["get x @1"]),
    ],
)
def test_actions_are_assigned_to_moves(view, moves, given, pending, strays):
    task = Task(Step("Step", "Text", moves=tuple(moves)), strict=True)
    tally = task.tally([task.resolve(parse_command(line), view) for line in given])
    assert (tally.pending, list(map(str, tally.strays))) == (pending, strays)


@pytest.mark.parametrize("text", ["", "kil 1", "freeze", "step *"])
def test_a_pattern_must_name_an_action(text):
    with pytest.raises(ValueError, match="not a command that changes the cluster"):
        Pattern.parse(text)


def test_time_freezes_at_the_goal():
    run, view = play("kill leader", "wait 1s", **CRASH)
    assert (run.goal_met, view.clock.rate, run.notice) == (True, 0, None)


def test_an_explanation_is_flagged_once_the_cluster_moves_on():
    run, _ = play("kill 1", "wait 1s", "kill leader", **CRASH)
    assert run.notice.kind is NoticeKind.OUTDATED
    assert run.notice.problem == "This describes the moment when you reached the goal."
    assert not run.explanation_is_current


def test_a_wrong_move_earns_no_goal():
    run, view = play("timeout 2", "wait leader == 2", "kill 1", **CRASH)
    assert (view.leader, run.goal_met) == (2, False)
    assert run.notice.text == "`timeout 2` is not part of this task. `s` repeats the step."


@pytest.mark.parametrize("how", [{"version": 1}, {"with_events": False}])
def test_older_lessons_and_callers_credit_any_way_to_the_goal(how):
    run, view = play("timeout 2", "wait leader == 2", **CRASH, **how)
    assert run.goal_met
    assert view.clock.rate > 0


def test_a_stray_kill_can_be_undone():
    assert "`:restart 3` undoes it" in play("kill 3", **CRASH)[0].notice.text
    assert play("kill 3", "restart 3", "kill 1", "wait 2s", **CRASH)[0].goal_met


@pytest.mark.thorough
def test_a_fork_undoes_a_wrong_move():
    run, _ = play("timeout 3", "fork event {start}", *VOTE["solution"], **VOTE)
    assert run.goal_met


def test_a_fork_undoes_a_right_move():
    run, _ = play("timeout 2", "step", "fork event {start}", **VOTE)
    assert (run.pending_moves, run.notice) == (("timeout 2",), None)


def test_a_slow_command_counts_before_its_answer():
    run, _ = play("put x 1", goal="s1.last_index == 2", solution=("put x 1",))
    assert run.goal_met


def test_a_goal_is_not_judged_between_a_delivery_and_its_effect():
    goal = "size(messages) == 0 && s2.last_index == 1 && s1.last_index == 2"
    run, view = play("put x 1", scene=("kill 3",), goal=goal, solution=("put x 1",))
    assert not run.goal_met
    assert view.clock.rate > 0


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lines", "keys", "kind"),
    [
        (["thaw", "wait leader != 0"], VOTE, NoticeKind.SPOILED),
        (["wait 20ms"], CRASH | {"premise": "time == start.time"}, NoticeKind.SPOILED),
        (["kill 1"], CRASH | {"scene": ("freeze", "kill 1")}, NoticeKind.REFUSED),
        (["kill 1", "wait 3.5s"], CRASH | {"holds": "term == 99"}, NoticeKind.OVERDUE),
        (["kill 1", "wait 3.5s"], CRASH | {"goal": "s2.kv['rate'] == 'x'"}, NoticeKind.OVERDUE),
        (["kill 1", "wait 3.5s"], CRASH | {"goal": "leader > 1 && rate == 0"}, None),
        (["fork 1ms"], CRASH, NoticeKind.OFF_PATH),
        (["wait 3.5s"], CRASH, None),
        (["kill 4"], CRASH, None),
        (["get x"], CRASH | {"allow": ("get",)}, None),
    ],
)
def test_a_dead_end_has_a_notice_and_nothing_else_has(lines, keys, kind):
    run, _ = play(*lines, **keys)
    assert not run.goal_met
    assert (run.notice and run.notice.kind) == kind


def test_skipping_the_task_reveals_faults_and_flags_the_explanation():
    run, _ = play(conceal=True, **CRASH)
    assert run.conceals
    run.pass_by()
    assert (run.conceals, run.notice.kind) == (False, NoticeKind.SKIPPED)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("task", "lines", "missed"),
    [
        ("`:kill 2 3`, `:isolate 1`", ["kill 2", "isolate 1"], "kill 3"),
        ("`:kill 2 3`, `:isolate 1`", ["isolate 1"], "kill 2 3"),
        ("`:kill 2 3`, `:isolate 1`", ["kill 2"], None),
        ("`:kill 2 3`, `:isolate 1`", ["kill 2", "isolate 1", "kill 3"], None),
        ("Find the two servers to kill.", ["kill 2", "isolate 1"], None),
    ],
)
def test_a_move_that_was_passed_over_is_named_if_the_task_names_it(task, lines, missed):
    run, _ = play(*lines, task=task, goal="term == 99", solution=("kill 2 3", "isolate 1"))
    assert (run.notice and run.notice.problem) == (missed and f"The task needs `:{missed}` first.")


@pytest.mark.thorough
def test_progress_resumes_after_a_solved_step():
    for lines, expected in ([], 0), (["kill 1", "wait 1s"], 1):
        run, _ = play(*lines, **CRASH)
        run.lesson = replace(run.lesson, steps=(run.step, Step("Next", "Text")))
        assert LessonRun(run.lesson, None, None).resume(run.reading) == expected


@pytest.mark.parametrize("is_stopped", [False, True])
async def test_the_lab_waits_at_the_goal_for_a_late_run_but_not_for_a_stopped_one(is_stopped):
    step = Step("Step", "Text", leader=1, goal="!s2.alive", solution=("kill 2",))
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, in_process=True))
    view = ClusterView()
    run = LessonRun(Lesson("test", "Test", 3, 0.1, (step,), is_strict=True), lab, view)
    reading = asyncio.Lock()
    killed_at = []

    async def follow():
        while events := await lab.next_events():
            async with reading:
                for event in events:
                    view.apply(event)
                    if isinstance(event.what, ServerExited):
                        killed_at.append(view.time)
                run.view_changed(events)

    following = asyncio.create_task(follow())
    try:
        async with asyncio.timeout(DEADLINE):
            await run.go(0)
            if is_stopped:
                run.stop()
            async with reading:
                await lab.command("kill 2")
                waiting = asyncio.create_task(run.send("wait 1s\n"))
                await lab.command("links")
            await waiting
        assert view.time - killed_at[-1] == pytest.approx(1 if is_stopped else 0, rel=0.5)
    finally:
        following.cancel()
        await lab.close()


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("server", "read", "counts"),
    [(1, "get x", True), (0, "get x", False), (2, "get x", False), (1, "get x @2", False)],
)
def test_a_request_counts_for_the_server_that_got_it(server, read, counts):
    goal = f'last.server == {server} && last.outcome == "ok"'
    run, _ = play(read, "freeze", goal=goal, solution=("get x @1",), moves=("get",))
    assert run.goal_met == counts
    assert run.notice is None
