"""Next performs a step's task, and the screen holds the goal's picture until it is left."""

import asyncio
import re
from dataclasses import replace
from string import ascii_lowercase

import pytest

from raftviz.api.holds import RestAtGoal, parse_hold
from raftviz.commands.language import parse
from raftviz.commands.scripts import ScriptCommand
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson import load, names
from raftviz.model.text.logs import status_text
from raftviz.presenter.keystrokes import keystrokes_of
from tests.journeys.audience import audience_of_lesson
from tests.support import cases

SMALL, PROJECTOR = (80, 24), (100, 28)
CORE = "elections", "replication", "log-repair", "figure-8"
ELECTIVES = [name for name in names() if name not in (*CORE, "tour", "challenges")]
CORE_SECONDS = 20
LAG_SECONDS = 1.5
EXTRA_STEPS = 5


class LaggingLab(EmbeddedLab):
    """A lab whose viewer gets its events and its answers late."""

    has_seen_goal = False
    """Whether the lab has answered the latest request to rest at a goal."""

    @property
    def view(self):
        """The lab's own view, which is ahead of the viewer's."""
        return self._current.handle.stream.view

    async def next_events(self):
        events = await super().next_events()
        await asyncio.sleep(LAG_SECONDS)
        return events

    async def command(self, text):
        is_goal = isinstance(parse_hold(text), RestAtGoal)
        self.has_seen_goal &= not is_goal
        answer = await super().command(text)
        self.has_seen_goal |= is_goal
        await asyncio.sleep(LAG_SECONDS)
        return answer


def only(name, step_id):
    lesson = load(name)
    return replace(lesson, steps=tuple(step for step in lesson.steps if step.id == step_id))


def part_of(name, steps):
    lesson = load(name)
    return replace(lesson, steps=lesson.steps[steps])


def tasks_of(lesson):
    return [index for index, step in enumerate(lesson.steps) if step.goal and step.solution]


def open_task(audience, index):
    """Begin a step anew, and answer its question."""

    def begin():
        audience.run.ask_again()
        audience.run.set_done(())
        audience.lesson.open_step(index)

    audience.recorder.call(begin)
    audience.wait_until(lambda: audience.run.ready and not audience.state.lesson.is_setting_up)
    audience.recorder.call(lambda: audience.run.answer(0))
    audience.pause(0.2)
    while not audience.picture.shows("n show me"):
        assert audience.picture.shows("n more"), audience.picture.text
        audience.press("n")


def wait_for_goal(audience):
    """Return what the picture holds at the goal, and the time of its last event."""
    audience.wait_until(lambda: audience.run.goal_met and audience.state.frozen)
    audience.pause(2 * LAG_SECONDS)
    assert audience.run.holds_goal
    assert audience.run.notice is None, audience.picture.text
    view = audience.state.view
    messages = sorted(repr(flight.message) for flight in view.flights.values())
    return round(view.time, 6), status_text(view), messages, audience.picture.caption


def without_pids(result):
    return re.sub(r"pid \d+", "", repr(result))


def show_fresh(audience):
    audience.press("n")


def show_when_half_done(audience):
    solution = audience.run.step.solution
    typed = [line for line in solution if not isinstance(parse(line), ScriptCommand)]
    first_half = typed[: len(typed) // 2] or ["timeout followers"]
    for line in first_half[:3]:
        audience.recorder.call(lambda line=line: audience.recorder.explorer.actions.run(line))
        audience.pause(0.2)
    if audience.run.goal_met:
        audience.press("s")
        audience.wait_until(lambda: audience.run.ready and not audience.run.goal_met)
    while audience.picture.shows("n more"):
        audience.press("n")
    audience.press("n")


def show_at_once(audience):
    audience.press("n", "n")


def result_of_task(audience, index, show):
    """Have a task shown, and return the picture at its goal."""
    open_task(audience, index)
    show(audience)
    pressed = audience.now
    audience.wait_until(lambda: audience.run.goal_met)
    assert audience.run.lesson.name not in CORE or audience.now - pressed < CORE_SECONDS, index
    result = without_pids(wait_for_goal(audience))
    assert index in audience.run.done
    return result


@pytest.mark.thorough
@pytest.mark.parametrize("name", cases.only([*CORE, *ELECTIVES], *CORE))
@cases.some_steps
def test_every_task_reaches_its_goal_by_next_alone(name, steps):
    lesson = part_of(name, steps)
    with audience_of_lesson(SMALL, lesson) as audience:
        for index in tasks_of(lesson):
            fresh = result_of_task(audience, index, show_fresh)
            at_once = result_of_task(audience, index, show_at_once)
            assert name not in CORE or at_once == fresh, index


@pytest.mark.thorough
@pytest.mark.parametrize("name", cases.only([*CORE, *ELECTIVES], *CORE))
@cases.some_steps
def test_every_half_done_task_reaches_its_goal_by_next_alone(name, steps):
    lesson = part_of(name, steps)
    with audience_of_lesson(SMALL, lesson) as audience:
        for index in tasks_of(lesson):
            result_of_task(audience, index, show_when_half_done)


def results_of(lesson, act, lab=None, keep=without_pids):
    results = []
    with audience_of_lesson(SMALL, lesson, lab=lab) as audience:
        for index in tasks_of(lesson):
            open_task(audience, index)
            act(audience)
            results.append(keep(wait_for_goal(audience)))
    return results


def show_and_step_on(audience):
    audience.press("n")
    audience.wait_until(lambda: audience.run.goal_met)
    audience.press(*"." * EXTRA_STEPS)


def lags(lesson, usual):
    return results_of(lesson, show_fresh, LaggingLab())


def lags_at_rate_1(lesson, usual):
    return results_of(replace(lesson, rate=1.0, auto_rate=False), show_fresh, LaggingLab())


def steps_on(lesson, usual):
    return results_of(lesson, show_and_step_on)


def steps_before_it_sees_the_goal(lesson, usual):
    lab = LaggingLab()
    goal_times = (time for time, *_ in usual)

    def show_and_step_early(audience):
        goal_time = pytest.approx(next(goal_times), abs=1e-6)
        audience.press("n")
        audience.wait_until(lambda: lab.view.time == goal_time and lab.has_seen_goal)
        assert not audience.run.goal_met
        audience.press(*"." * EXTRA_STEPS)

    return results_of(lesson, show_and_step_early, lab)


VIEWERS = lags, steps_on, lags_at_rate_1, steps_before_it_sees_the_goal


@pytest.mark.thorough
@pytest.mark.parametrize(("name", "viewer"), cases.each_once(CORE, VIEWERS))
@cases.some_steps
def test_a_core_step_ends_on_the_same_event_whatever_the_viewer_does(name, viewer, steps):
    lesson = part_of(name, steps)
    usual = results_of(lesson, show_fresh, keep=tuple)
    assert usual
    assert viewer(lesson, usual) == [without_pids(result) for result in usual]


BY_HAND = [
    ("elections", "split-vote", ["2", "t", "3", "t", "Space"]),
    ("replication", "match-index", [".", ".", "."]),
    ("figure-8", "overwritten", ["5", "t", "Space"]),
    ("figure-8", "on-a-majority", [".", "."]),
]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("name", "step_id", "keys"), BY_HAND)
def test_keys_in_the_queue_of_a_late_viewer_do_not_pass_the_goal(name, step_id, keys):
    lesson = only(name, step_id)
    usual = results_of(lesson, lambda audience: audience.press(*keys))
    at_rate_1 = replace(lesson, rate=1.0, auto_rate=False)
    assert results_of(at_rate_1, lambda audience: audience.press(*keys), LaggingLab()) == usual
    if keys[-1] == ".":
        for extra in (["."] * EXTRA_STEPS, [">", ">"], ["Space"]):
            typed = [*keys, *extra]
            late = results_of(lesson, lambda audience, t=typed: audience.press(*t), LaggingLab())
            assert late == usual, extra


@pytest.mark.thorough
def test_one_command_of_many_steps_shows_the_goal_and_then_the_rest():
    with audience_of_lesson(SMALL, only("figure-8", "on-a-majority")) as audience:
        open_task(audience, 0)
        audience.press(":step 12")
        reached_at, *_ = wait_for_goal(audience)
        assert audience.picture.shows("on 3 of 5, yet not committed")
        assert audience.picture.shows("step 12  … the picture stays at the goal")
        audience.press(".")
        assert audience.picture.shows("time holds at the goal")
        assert audience.state.view.time == pytest.approx(reached_at)
        audience.press("Space")
        audience.wait_until(lambda: audience.state.view.time > reached_at and audience.run.notice)


def test_a_reader_sees_the_keys_then_the_picture_and_then_the_verdict():
    with audience_of_lesson(SMALL, only("figure-8", "on-two-servers")) as audience:
        open_task(audience, 0)
        audience.press("n")
        assert audience.picture.shows("playing 1 of 2: 5 t.*\n(.*\n)* : timeout 5")
        audience.wait_for("playing 2 of 2: Space")
        audience.wait_for("S5 wins term 3: ", "✓ goal reached", "n verdict")
        audience.pause(5)
        assert not any(picture.shows("Verdict") for picture in audience.pictures)
        audience.press("n")
        audience.wait_for("Verdict", "S5 wins term 3: ")
        audience.press("s", ascii_lowercase[0], "5", "t", "Space")
        audience.wait_for("✓ goal reached")
        assert audience.run.done == {0}


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("keys", "starts_over"),
    [
        (["2", "t", "n"], False),
        (["2", "t", "n", "n"], False),
        (["2", "t", "3", "t", "Space", "n", "n"], False),
        (["4", "t", "n"], True),
        (["2", "t", ":step 8", "n", "n"], True),
    ],
)
def test_next_keeps_the_work_that_can_reach_the_goal(keys, starts_over):
    with audience_of_lesson(SMALL, only("elections", "split-vote")) as audience:
        open_task(audience, 0)
        attempt = audience.run.attempt
        audience.press(*keys)
        wait_for_goal(audience)
        assert (audience.run.attempt is not attempt) == starts_over
        assert bool(audience.picture.shows("Started over after a failed")) == starts_over
        assert audience.run.done == {0}


@pytest.mark.thorough
def test_a_skipped_question_leaves_its_step_open_as_announced():
    with audience_of_lesson(SMALL, only("figure-8", "on-two-servers")) as audience:
        audience.wait_for("Question")
        audience.press("n")
        audience.wait_for("Skipping leaves it open")
        while not audience.lesson.is_finished:
            audience.press("n")
        assert audience.run.goal_met
        assert "Not done yet: step 1." in audience.lesson.sheet.text
        assert "is finished" not in audience.lesson.sheet.text


@pytest.mark.thorough
def test_a_command_takes_over_from_a_demonstration():
    with audience_of_lesson(SMALL, only("figure-8", "on-two-servers")) as audience:
        open_task(audience, 0)
        audience.press("n")
        audience.wait_for("S5 starts an election", "► auto")
        audience.press("Space")
        audience.pause(5)
        assert audience.picture.shows("frozen"), audience.picture.text
        assert audience.picture.shows("n continue")
        audience.press("Space")
        audience.wait_for("✓ goal reached")


@pytest.mark.thorough
@pytest.mark.parametrize("key", ["Ctrl-U", "PgUp"])
def test_going_back_ends_a_demonstration_before_its_outcome(key):
    lesson = only("figure-8", "on-two-servers")
    with audience_of_lesson(PROJECTOR, lesson, in_class=True) as audience:
        while not audience.picture.shows("playing"):
            audience.press("PgDn")
        audience.wait_for("S5 starts an election")
        audience.press(key)
        audience.pause(25)
        assert not audience.picture.shows("playing")
        assert not any(picture.shows("wins term 3") for picture in audience.pictures)


@pytest.mark.thorough
def test_going_back_to_the_question_restores_its_scene():
    with audience_of_lesson(PROJECTOR, only("figure-8", "overwritten"), in_class=True) as audience:
        while not audience.picture.shows("Verdict"):
            audience.press("PgDn")
        audience.press("PgUp", "PgUp", "PgUp")
        audience.wait_for("What becomes of x=ant", "no leader")
        audience.press("PgDn")
        audience.wait_for("n run")


@pytest.mark.thorough
def test_the_lab_holds_the_goal_after_an_undo():
    with audience_of_lesson(
        SMALL, only("figure-8", "on-two-servers"), lab=LaggingLab()
    ) as audience:
        open_task(audience, 0)
        audience.press("4", "t")
        audience.wait_for("not part of this task")
        audience.press("Ctrl-U")
        audience.wait_for("goal: not yet")
        audience.press("5", "t", "Space")
        assert wait_for_goal(audience)[0] == pytest.approx(0.1)


@pytest.mark.thorough
def test_next_gives_nothing_of_a_challenge_away():
    for in_class in (False, True):
        with audience_of_lesson(PROJECTOR, load("challenges"), in_class=in_class) as audience:
            while audience.run.index == 0:
                audience.press("n")
                assert not audience.run.is_demonstrated
            assert not any(picture.shows("timeout 2|show me") for picture in audience.pictures)


@pytest.mark.thorough
@pytest.mark.parametrize("in_class", [False, True], ids=["alone", "in class"])
def test_a_step_without_a_solution_says_that_its_experiment_was_not_run(in_class):
    lesson = only("figure-8", "on-two-servers")
    lesson = replace(lesson, steps=(replace(lesson.steps[0], solution=()),))
    with audience_of_lesson(PROJECTOR, lesson, in_class=in_class) as audience:
        while not audience.picture.shows("Verdict"):
            audience.press("n")
        assert audience.picture.shows("The experiment was not run")


@pytest.mark.parametrize(
    ("command", "keys"),
    [
        ("timeout 5", ("5", "t")),
        ("resume 1", ("1", "p")),
        ("thaw", ("Space",)),
        ("step", (".",)),
        ("heal", ("h",)),
        ("rate auto", ("@",)),
        ("kill 10", ()),
        ("kill leader", ()),
        ("timeout 2 3", ()),
        ("step server 4", ()),
        ("run until leader == 1", ()),
        ("put x 1", ()),
    ],
)
def test_a_command_is_shown_as_the_keys_that_give_it(command, keys):
    assert keystrokes_of(command) == keys


def test_resuming_at_the_automatic_rate_is_shown_as_the_key_that_resumes():
    assert keystrokes_of("rate auto", is_auto_rate=True) == ("Space",)
