"""The page's picture of a step's result has the marks that the step lists, and its text cites."""

import re

import pytest

from raftviz import lesson
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.model.screen_parts import ALL_MARKS, LogMark
from tests.raftviz.web.test_reload import PHONE
from tests.raftviz.web.test_reload import tab as tab
from tests.support.cases import only

LAPTOP = 82, 32
PATTERNS = {
    LogMark.STATE: r"\bstate (\w+=|empty)",
    LogMark.MATCH_INDEX: r"match",
    LogMark.NEXT_INDEX: r"next",
}
"""A commitIndex is left out: where its column has no room, the filled entries show it."""
CASES = [(name, size) for name in listed_names() for size in (LAPTOP, PHONE)]
SHOWN_FAULTS = ("reads", LAPTOP), ("stable-storage", PHONE)


def cited_marks(step):
    has_chosen = step.goal is not None and step.marks not in (None, ALL_MARKS)
    return PATTERNS.keys() & step.marks if has_chosen else set()


CLOCK = re.compile(r"\d\.\d{3} s")
CITING_THE_CLOCK = [
    f"?lesson={name}&step={step.id}"
    for name in lesson.names()
    for step in lesson.load(name).steps
    if "the clock" in (step.task or "")
]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("link", CITING_THE_CLOCK)
def test_a_phone_keeps_the_clock_that_a_task_cites(tab, link):
    tab.open(link)
    assert CLOCK.search(tab.screen), tab.screen
    tab.act("answer", "A")
    tab.show_result()
    assert CLOCK.search(tab.screen), tab.screen


@pytest.mark.thorough_variants
@pytest.mark.parametrize("case", only(CASES, *SHOWN_FAULTS), ids=str)
def test_a_result_has_the_marks_that_its_step_lists(tab, case):
    name, size = case
    tab.open(f"?lesson={name}", size=size)
    lacking = {}
    for index, step in enumerate(lesson.load(name).steps):
        if marks := cited_marks(step):
            tab.reach(index)
            tab.act("answer", "A")
            tab.show_result()
            if missing := [mark for mark in marks if not re.search(PATTERNS[mark], tab.screen)]:
                lacking[f"{step.id} lacks {missing}"] = tab.screen
    assert not lacking, "\n".join(f"{problem}\n{screen}" for problem, screen in lacking.items())
