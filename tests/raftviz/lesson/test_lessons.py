"""Every lesson is played to its end.

Each rule that a step shows is needed for that.
"""

import re
from dataclasses import replace
from typing import Any

import pytest
from PIL.ImageColor import colormap

from raftviz import lesson
from raftviz.lesson.ids import former_steps
from raftviz.lesson.rehearsal import rehearse
from tests.support import sample
from tests.support.paths import ROOT


def wrong_with(
    name: str, *, seed: int | None = None, rules: int | None = None, backwards=False, **how: Any
) -> list[str]:
    """Rehearse a lesson. Only the first ``rules`` steps that show a rule are played without it."""
    found: list[str] = []

    def hear(step: lesson.Step, problem: str | None) -> None:
        if problem is not None:
            found.append(f"{name}.md, line {step.line}: {problem}")

    read = lesson.load(name)
    read = read if seed is None else replace(read, seed=seed)
    steps = read.steps[::-1] if backwards else read.steps
    kept = [step for step in steps if step.rule][:rules]
    steps = tuple(step if step in kept else replace(step, rule="") for step in steps)
    assert rehearse(replace(read, steps=steps), hear, **how) == (not found)
    return found


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", lesson.names())
def test_a_lesson_has_a_summary_a_reading_and_every_former_step(name):
    read = lesson.load(name)
    assert (read.format >= 4, 3 <= len(read.summary) <= 5, bool(read.reading)) == (True, True, True)
    assert former_steps(name).keys() <= {step.id for step in read.steps}


@pytest.mark.parametrize("name", lesson.names())
def test_plain_text_has_no_markdown_emphasis(name):
    for step in lesson.load(name).steps:
        plain = repr((step.title, step.task, step.question, step.hints, step.lost))
        assert "**" not in plain, f"{name}.md, line {step.line}"


def test_no_value_is_the_name_of_a_colour():
    """An entry has the colour of its term, which such a value would contradict."""
    written_value = re.compile(r"(?:\w=|(?:put|append) \w+ |cas \w+ \w+ )(\w+)")
    for folder in ("lessons", "raftviz/lesson/curriculum", "raftviz/scenarios"):
        files = [file for file in (ROOT / folder).iterdir() if file.is_file()]
        for file in files:
            values = written_value.findall(file.read_text(encoding="utf-8").lower())
            assert colormap.keys() & values == set(), file.name


def test_a_lesson_plays_to_its_end() -> None:
    assert wrong_with("replication", rules=False, backwards=False) == []


@pytest.mark.thorough
@pytest.mark.parametrize("name", [name for name in lesson.names() if name != "challenges"])
def test_every_step_can_be_solved_in_either_order(name: str) -> None:
    """``test_challenges_file.py`` solves the challenges."""
    assert wrong_with(name, rules=name in ("elections", "figure-8"), backwards=True) == []


@pytest.mark.slow
@pytest.mark.parametrize("name", lesson.names())
def test_every_rule_is_needed_that_a_lesson_shows(name: str) -> None:
    assert wrong_with(name) == []


@pytest.mark.slow
@pytest.mark.parametrize("name", lesson.names())
def test_the_same_on_server_processes(name: str) -> None:
    assert wrong_with(name, in_process=False, rules=0) == []


@pytest.mark.slow
@pytest.mark.parametrize("name", lesson.names())
def test_every_step_can_be_done_whatever_the_seed(name: str) -> None:
    found = {
        seed: wrong_with(name, seed=seed, rules=0) for seed in sample.seeds(range(1, 51), one_in=25)
    }
    assert not {seed: wrong for seed, wrong in found.items() if wrong}
