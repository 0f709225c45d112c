"""Every step is drawn at four sizes, alone and in class: whole, steady, and with its subject."""

from dataclasses import replace

import pytest

from raftviz.lesson import load, names
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.library import TOUR
from tests.journeys.audience import audience_of_lesson
from tests.journeys.proofs import CLASSROOM, check_stored
from tests.journeys.steps import watch_steps
from tests.journeys.test_next_in_lessons import only

SIZES = (80, 24), (100, 28), CLASSROOM, (200, 50)
BIG_DIGIT_ROWS = 5
STORED_PARTS = TOUR, *core_path.LESSONS, core_path.QUIZ.name
"""The challenges have no deciding picture, because next does not solve them."""
OTHER_SCREENS = (
    ("elections", (200, 50), True),
    ("replication", (100, 28), False),
    ("log-repair", (80, 24), True),
    ("figure-8", (80, 24), False),
    (core_path.QUIZ.name, (100, 28), True),
    ("core-challenges", (80, 24), False),
)
"""The cases of ``.ci/run`` without stored proofs. They have each part and each other size."""


def has_stored_proofs(name, size, in_class):
    return name in STORED_PARTS and size == CLASSROOM and not in_class


def case(name, size, in_class):
    is_thorough = has_stored_proofs(name, size, in_class) or (name, size, in_class) in OTHER_SCREENS
    return pytest.param(
        name,
        size,
        in_class,
        marks=pytest.mark.thorough if is_thorough else pytest.mark.slow,
        id="{}-{}x{}-{}".format(name, *size, "class" if in_class else "alone"),
    )


def check_no_problems(watchers):
    problems = [
        f"{problem}\n{screen}"
        for watcher in watchers
        for problem, screen in watcher.problems.items()
    ]
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


@pytest.mark.parametrize(
    ("name", "size", "in_class"),
    [
        case(name, size, in_class)
        for name in sorted({*core_path.PARTS, *names()})
        for size in SIZES
        for in_class in (False, True)
    ],
)
def test_every_step_is_whole_and_steady(name, size, in_class, pytestconfig):
    watchers = watch_steps(load(name), size, in_class=in_class)
    check_no_problems(watchers)
    if has_stored_proofs(name, size, in_class):
        check_stored(name, [watcher.deciding for watcher in watchers], pytestconfig)


@pytest.mark.parametrize("copies", [1, 6], ids=["usual narrative", "long narrative"])
def test_a_step_of_figure_8_is_whole_and_steady(copies):
    lesson = only("figure-8", "on-a-majority")
    (step,) = lesson.steps
    step = replace(step, narrative="\n\n".join([step.narrative] * copies))
    check_no_problems(watch_steps(replace(lesson, steps=(step,)), CLASSROOM, in_class=True))


def test_a_large_class_screen_has_big_digits_and_advises_a_larger_font_once():
    with audience_of_lesson((160, 45), load("figure-8"), in_class=True) as audience:
        assert audience.recorder.explorer.panels.logs.table.entry_lines >= BIG_DIGIT_ROWS
        assert audience.picture.shows("enlarge the font.*160×45.*120×30")
        audience.press("n", "N")
        assert not audience.picture.shows("enlarge the font")


def test_the_narrative_dims_with_the_experiment_and_the_explanation_stands_alone():
    def colour_of_narrative():
        segments = (segment for row in audience.recorder.screen() for segment in row)
        return next(segment.style.color for segment in segments if "S5 appended" in segment.text)

    with audience_of_lesson(CLASSROOM, only("figure-8", "on-a-majority")) as audience:
        at_question = colour_of_narrative()
        audience.press("a")
        assert colour_of_narrative() == at_question
        assert not audience.picture.shows("y why")
        audience.press("n")
        audience.wait_until(lambda: audience.run.goal_met)
        audience.wait_for("n verdict.*y why")
        assert colour_of_narrative() != at_question
        audience.press("n", "n")
        assert not audience.picture.shows("S5 appended")


def test_a_challenge_offers_the_keys_for_its_faults():
    with audience_of_lesson((80, 24), load("challenges")) as audience:
        assert audience.picture.shows("k kill")


def test_a_new_step_closes_the_panel_that_the_reader_has_opened():
    with audience_of_lesson(CLASSROOM, load("figure-8")) as audience:
        audience.press("y")
        assert audience.picture.shows(r"Why\?")
        audience.skip("j", "2", "Enter")
        audience.wait_for("2/8")
        assert not audience.picture.shows(r"Why\?")


def test_the_footer_leads_to_the_tasks_server_and_back_from_a_panel():
    with audience_of_lesson(CLASSROOM, load("figure-8")) as audience:
        audience.press("a")
        assert audience.picture.shows("1-9 select")
        assert not audience.picture.shows("t time out")
        audience.press("Tab", "Tab")
        assert not audience.picture.shows("Events"), "they are withheld until the first move"
        assert audience.picture.shows("Esc close")
        audience.press("Esc", "5")
        assert audience.recorder.explorer.panels.logs.table.form.is_boxed
        assert audience.picture.shows("t time out S5")
