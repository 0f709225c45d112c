"""A lesson's steps on a lab without processes: order, goals and navigation."""

import asyncio
from collections.abc import AsyncIterator, Callable
from dataclasses import replace

import pytest

from raft.core.messages import ServerId
from raftviz.lesson import Lesson, LessonRun, Question, SceneError, Step, load
from raftviz.lesson.rehearsal import headless, on_new_lab
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.events import (
    ClockChanged,
    ServerExited,
)
from raftviz.model.view import ClusterView
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import (
    Emitted,
    FakeLab,
    Stream,
    cluster,
    entries,
    server_state,
    spawned,
    started,
)

WHOLE = ["begin seed 1 simulation 1", "rate 1/10", "wait settled && size(messages) == 0 within 10s"]
"""What is done before a scene."""

LOG = entries(1)

PLAIN = Step("Plain", "Nothing to do.")
KILL = Step(
    "Kill",
    "Kill S1.",
    scene=("put x 1", "put y 2"),
    goal="alive < start.alive",
    solution=("kill 1",),
)


def exited(server: int) -> ServerExited:
    return ServerExited(ServerId(server), 80 + server, "killed (SIGKILL)", expected=True, status=-9)


def restarted(server: int) -> list[Emitted]:
    follows = server_state(server, term=1, leader=1, log=LOG, commit=1)
    return [spawned(server), (server, follows)]


def states(*, leader: int, term: int) -> list[Emitted]:
    """All servers follow that leader, whose empty entry they have."""
    told = cluster(3, leader=leader, term=term, log=entries(1, term))
    return [report for report in told if isinstance(report, tuple)]


class Stage:
    """A fake lab, its view, and a lesson running on it."""

    def __init__(
        self, *steps: Step, without: str = "", run_class: type[LessonRun] = LessonRun
    ) -> None:
        self.lab = FakeLab(*cluster(3, leader=1, term=1, log=LOG))
        self.view = ClusterView()
        lesson = Lesson("test", "Test", 3, 0.1, steps)
        self.run = run_class(lesson, self.lab, self.view, without=without)
        self.fold = asyncio.Event()
        self.fold.set()
        self.pump = asyncio.create_task(self._pump())

    async def _pump(self) -> None:
        while events := await self.lab.next_events():
            await self.fold.wait()
            for event in events:
                self.view.apply(event)
            self.run.view_changed()

    async def until(self, holds: Callable[[], bool]) -> None:
        async with asyncio.timeout(DEADLINE):
            while not holds():
                await asyncio.sleep(0)

    async def settle(self) -> None:
        """Let everything happen that waits for nothing."""
        for _ in range(100):
            await asyncio.sleep(0)

    async def tell(self, *told: Emitted) -> None:
        """Let these happen, and wait until they are seen."""
        self.lab.feed(*told)
        await self.until(lambda: self.view.sequence == self.lab.sequence)
        await self.settle()


@pytest.fixture
async def stages() -> AsyncIterator[Callable[..., Stage]]:
    made: list[Stage] = []

    def make(*steps: Step, **options: object) -> Stage:
        made.append(Stage(*steps, **options))
        return made[-1]

    yield make
    for stage in made:
        await stage.lab.close()
        await stage.pump


async def test_a_scene_is_set_on_a_whole_cluster(stages) -> None:
    stage = stages(PLAIN, KILL)
    await stage.run.go(1)
    assert stage.lab.commands == [*WHOLE, "put x 1", "put y 2"]
    assert stage.run.step is KILL
    assert stage.run.progress == "step 2 of 2"
    assert stage.run.ready


async def test_a_lesson_can_be_played_without_a_rule(stages) -> None:
    stage = stages(PLAIN, without="vote-twice in 2")
    await stage.run.go(0)
    begin, rate, *more = WHOLE
    assert stage.lab.commands == [begin, rate, "break vote-twice in 2", *more]


async def test_a_step_chooses_its_leader_and_settings(stages) -> None:
    stage = stages(replace(PLAIN, leader=ServerId(2), settings="servers 3 delay 40ms"))
    await stage.run.go(0)
    assert stage.lab.commands == [
        "begin seed 1 simulation 1 servers 3 delay 40ms",
        "rate 1/10",
        "timeout 2",
        "wait settled && leader == 2 within 10s",
    ]


async def test_a_step_begins_as_if_no_other_had_been_there(stages) -> None:
    stage = stages(PLAIN, PLAIN)
    await stage.run.go(0)
    await stage.tell(replace(started(3), delay=0.040))
    await stage.run.go(1)
    assert stage.lab.commands == WHOLE * 2


async def test_time_resumes_at_the_rate_of_the_lesson_after_a_frozen_scene(stages) -> None:
    stage = stages(replace(PLAIN, scene=("freeze",)))
    await stage.run.go(0)
    assert stage.lab.commands == [*WHOLE, "freeze"]


async def test_a_refused_command_names_itself_and_the_reason(stages) -> None:
    stage = stages(KILL)
    stage.lab.react("put y 2", ok=False, answer="there is no disk")
    with pytest.raises(SceneError, match="step 1 of 1: `put y 2` failed: there is no disk"):
        await stage.run.go(0)
    assert not stage.run.ready


async def test_a_goal_counts_from_when_its_scene_is_set(stages) -> None:
    dies = replace(KILL, scene=("kill 2", "restart 2"))
    stage = stages(dies)
    stage.lab.react("kill 2", exited(2))
    stage.lab.react("restart 2", *restarted(2))
    await stage.run.go(0)
    assert not stage.run.goal_met
    await stage.tell(exited(2))
    assert stage.run.goal_met
    assert stage.run.done == {0}


async def test_start_includes_the_effects_of_the_scene(stages) -> None:
    """The view may be folded later than the answer comes: the start waits for it."""
    stage = stages(replace(KILL, scene=("kill 2",)))
    stage.lab.react("kill 2", exited(2))
    stage.fold.clear()
    going = asyncio.create_task(stage.run.go(0))
    await stage.until(lambda: "kill 2" in stage.lab.commands)
    await stage.settle()
    assert not stage.run.ready
    stage.fold.set()
    await going
    assert not stage.run.goal_met


async def test_a_goal_that_was_met_stays_met(stages) -> None:
    stage = stages(KILL)
    await stage.run.go(0)
    await stage.tell(exited(1))
    await stage.tell(*restarted(1))
    assert stage.run.goal_met


async def test_going_again_asks_for_the_goal_again(stages) -> None:
    stage = stages(KILL)
    await stage.run.go(0)
    await stage.tell(exited(2))
    stage.lab.react("restart 2", *restarted(2))
    await stage.run.go(0)
    assert not stage.run.goal_met
    assert stage.run.done == {0}


async def test_a_goal_that_cannot_be_evaluated_raises_once(stages) -> None:
    stage = stages(replace(KILL, goal='alive == 2 && leader < "S1"'))
    await stage.run.go(0)
    stage.view.apply(Stream().event(exited(2)))
    with pytest.raises(SceneError, match="cannot be evaluated"):
        stage.run.view_changed()
    stage.run.view_changed()
    assert not stage.run.goal_met


async def test_the_solution_leads_to_the_goal(stages) -> None:
    stage = stages(KILL)
    await stage.run.go(0)
    stage.lab.react("kill 1", exited(1))
    await stage.run.solve()
    assert stage.run.goal_met


async def test_a_solution_that_solves_nothing_says_so(stages) -> None:
    stage = stages(replace(KILL, scene=("freeze",)))
    stage.lab.react("freeze", ClockChanged(5.0, 0.0, 0.0))
    await stage.run.go(0)
    with pytest.raises(SceneError, match=r"`alive < start\.alive` still does not hold"):
        await stage.run.solve()


async def test_changing_the_step_does_not_wait_for_the_previous_scene(stages) -> None:
    stage = stages(PLAIN, PLAIN)
    await stage.until(lambda: stage.view.sequence)
    stage.fold.clear()  # so the first scene never gets any further
    first = asyncio.create_task(stage.run.go(0))
    await stage.until(lambda: stage.lab.commands)
    second = asyncio.create_task(stage.run.next())
    await first
    assert not stage.run.ready
    stage.fold.set()
    await second
    assert stage.run.index == 1
    assert stage.run.ready
    assert stage.lab.commands == 2 * WHOLE


async def test_a_reader_who_leaves_stops_the_scene(stages) -> None:
    stage = stages(KILL)
    stage.fold.clear()
    going = asyncio.create_task(stage.run.go(0))
    await stage.until(lambda: stage.lab.commands)
    going.cancel()
    with pytest.raises(asyncio.CancelledError):
        await going
    stage.fold.set()
    await stage.settle()
    assert not stage.run.ready


async def test_next_and_back_stop_at_the_ends(stages) -> None:
    stage = stages(PLAIN, KILL)
    await stage.run.back()
    assert stage.run.index == 0
    await stage.run.next()
    commands = list(stage.lab.commands)
    await stage.run.next()
    assert (stage.run.index, stage.lab.commands) == (1, commands)
    await stage.run.back()
    assert stage.run.progress == "step 1 of 2"


async def test_there_are_only_its_own_steps(stages) -> None:
    stage = stages(PLAIN)
    for index in (-1, 1):
        with pytest.raises(IndexError):
            await stage.run.go(index)


def test_a_program_can_assign_the_outcome_of_an_attempt():
    async def assign(on):
        async with headless(on) as (run, _):
            await run.go(0)
            run.answer(0)
            run.goal_met = True
            assert run.explains
            run.goal_met = False
            run.violation = "too slow"
            assert (run.explains, run.violation) == (False, "too slow")

    on_new_lab(load("elections"), assign)


@pytest.mark.parametrize("is_skipped", [False, True])
async def test_the_reset_for_a_demonstration_leaves_the_question_as_it_was(
    stages, is_skipped
) -> None:
    question = Question("Does S1 still lead?", ("No.", "Yes."), 0, "It is down.")
    run = stages(replace(KILL, question=question, task="Kill S1."), run_class=WatchedRun).run
    await run.go(0)
    if is_skipped:
        run.pass_by()
    run.begin_demonstration()
    await run.go(0)
    assert run.asks != is_skipped


@pytest.mark.parametrize(("step", "done"), [(KILL, {0}), (replace(KILL, par=1), set())])
async def test_skipping_completes_a_task_but_not_a_challenge(stages, step, done) -> None:
    run = stages(step, run_class=WatchedRun).run
    await run.go(0)
    run.pass_by()
    assert run.done == done
