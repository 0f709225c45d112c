"""The lessons of the core path fit a small terminal, and need no elective or unexplained key."""

import re

import pytest

from raftviz.lesson import load, names
from raftviz.lesson.curriculum import core_path
from raftviz.presenter.guides.reader import NOT_YET, ReaderFlow
from raftviz.presenter.pages.box import Box, paginate
from raftviz.presenter.sheet import Kind, LessonSheet
from raftviz.presenter.stages import Reading, Stage, block, for_reader
from raftviz.viewer.screen import ScreenState

KEYS = {
    "step": ".",
    "thaw": "Space",
    "kill": "k",
    "restart": "r",
    "timeout": "t",
    "heal": "h",
    "resume": "p",
}
"""The commands that a student gives with a key."""
NOT_ASKED_OF_THE_STUDENT = "wait", "freeze"
BOX_AT_80X24 = Box(80, 7)
"""The lesson's box on a terminal of 80x24."""


def core_steps():
    return [step for name in core_path.LESSONS for step in load(name).steps]


@pytest.mark.thorough
def test_the_first_task_that_needs_a_command_says_how_to_give_it():
    first_use = {}
    for step in core_steps():
        for line in step.solution:
            first_use.setdefault(line.split()[0], step)
    for verb, step in first_use.items():
        if verb not in NOT_ASKED_OF_THE_STUDENT:
            spelling = f"`{KEYS[verb]}`" if verb in KEYS else f"`:{verb} "
            assert spelling in step.task, step.id


@pytest.mark.parametrize("name", core_path.LESSONS)
def test_an_elective_is_mentioned_only_as_optional(name):
    electives = set(names()) - set(core_path.LESSONS)
    for step in load(name).steps:
        for sentence in re.split(r"(?<=\.)\s", f"{step.narrative} {step.explanation}"):
            if electives.intersection(re.findall(r"`(.+?)`", sentence)):
                assert "optional" in sentence, step.id


def pages_to_read(step, stage, guess):
    status = block(Kind.GOOD, "goal reached") if stage is Stage.EXPLANATION else NOT_YET
    parts = for_reader(step, stage, Reading(answer=guess, status=status))
    pages = paginate(LessonSheet("", **parts._asdict()), BOX_AT_80X24)
    return len(pages.pages) - pages.first


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", core_path.LESSONS)
def test_each_stage_is_on_one_page_whatever_the_guess(name):
    too_long = set()
    for step in load(name).steps:
        for stage in ReaderFlow().stages(step):
            guesses = [None] if stage is Stage.CHOICES else range(len(step.question.choices))
            if any(pages_to_read(step, stage, guess) > 1 for guess in guesses):
                too_long.add((step.id, stage))
    assert too_long == set()


@pytest.mark.parametrize("name", core_path.LESSONS)
def test_a_step_that_cites_figure_2_shows_its_rule(name):
    for step in load(name).steps:
        prose = f"{step.narrative}\n{step.explanation}"
        if "Figure 2" in " ".join(f"{prose} {step.question} {step.task}".split()):
            assert re.search("^> ", prose, re.MULTILINE), step.id


def test_the_command_line_completes_each_part_of_the_path():
    completions = ScreenState().completions("lesson ")
    assert {f"lesson {name}" for name in core_path.PARTS} <= set(completions)
