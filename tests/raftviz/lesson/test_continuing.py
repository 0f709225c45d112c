"""The player completes a task from wherever the student has left it."""

import pytest

from raftviz.lesson import Lesson, Step, load, names
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.proof import Proof
from raftviz.lesson.rehearsal import headless, on_new_lab
from tests.support.cases import some_steps

ELECTIVES = [name for name in names() if name not in (*core_path.LESSONS, "tour", "challenges")]


async def by_hand(run, index, lines):
    """Set a step's scene, give some commands, and return the attempt."""
    await run.go(index)
    for line in lines:
        await run.send(line)
        await run.settle()
    return run._attempt


def lesson_of(solution, **keys):
    keys = {"goal": "term == 99", "scene": ("freeze",)} | keys
    step = Step("Step", "Text", leader=1, solution=tuple(solution.split("; ")), **keys)
    return Lesson("test", "Test", 5, 0.1, (step,), is_strict=True, simulation=2)


@pytest.mark.parametrize(
    "name",
    [
        *(pytest.param(name, marks=pytest.mark.thorough) for name in core_path.LESSONS),
        *(pytest.param(name, marks=pytest.mark.slow) for name in ELECTIVES),
    ],
)
@some_steps
def test_every_prefix_of_a_solution_is_continued_to_the_goal(name, steps):
    async def missed(on):
        prefixes = [
            (index, step.solution[:length])
            for index, step in list(enumerate(on.lesson.steps))[steps]
            for length in range(len(step.solution) + 1)
            if step.goal and not step.par
        ]
        assert prefixes
        misses = []
        async with headless(on) as (run, problems):
            for index, prefix in prefixes:
                attempt = await by_hand(run, index, prefix)
                rest = attempt.remainder()
                if attempt.is_lost or not await Proof(attempt, pause=0, lines=rest).play():
                    misses.append((run.step.id, prefix, rest))
        return misses + problems

    assert on_new_lab(load(name), missed) == []


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("solution", "moves", "done", "rest"),
    [
        ("kill leader; thaw", None, "kill 1", "thaw"),
        ("timeout 2 3; thaw", None, "timeout 3", "timeout 2; thaw"),
        ("kill 2; kill 3", None, "kill 3", "kill 2"),
        ("put x 1; step 5", ("put * *",), "put y 7; step; step", "step 3"),
        ("kill 3 4", ("kill *", "kill *"), "kill 5", "kill 4"),
        ("kill 2; step", None, "kill 2; thaw", "freeze; step"),
        ("kill 2; thaw", None, "kill 2; thaw", ""),
        ("thaw; kill 2", None, "thaw; kill 2; freeze", "thaw"),
        ("thaw; wait 50ms; kill 2", None, "advance 20ms", "thaw; wait 30ms; kill 2"),
    ],
)
def test_only_what_is_missing_remains(solution, moves, done, rest):
    async def remainder(on):
        async with headless(on) as (run, _):
            return (await by_hand(run, 0, done.split("; "))).remainder()

    assert "; ".join(on_new_lab(lesson_of(solution, moves=moves), remainder)) == rest


@pytest.mark.thorough_variants
@pytest.mark.parametrize("at_once", [False, True], ids=["watched", "checked"])
def test_step_until_stops_within_an_instant(at_once):
    lesson = lesson_of(
        "step until s2.last_index == 2",
        scene=("freeze", "put x 1 @1"),
        goal="s2.last_index == 2 && s3.last_index == 1",
    )

    async def reaches_goal(on):
        async with headless(on) as (run, _):
            return await Proof(await by_hand(run, 0, ()), at_once=at_once).play()

    assert on_new_lab(lesson, reaches_goal)
