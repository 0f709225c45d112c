"""Parses and validates a lesson. Each error is reported with its line, before the lesson runs.

A lesson is untrusted input. It cannot name files, it can use only lab and script commands, its
conditions are CEL and never Python, and terminal control characters are rejected.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from raftviz.lesson.comparisons import conditions_of
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.parsing.commands import MAX_COMMANDS
from raftviz.lesson.parsing.formats import FORMAT_WITH_PASSAGES, FORMAT_WITH_VIOLATIONS, read_format
from raftviz.lesson.parsing.front_matter import read_front_matter
from raftviz.lesson.parsing.passages import with_passages
from raftviz.lesson.parsing.sections import (
    refuse_control_characters,
    split_at_rule,
    split_block,
    split_front,
    split_sections,
)
from raftviz.lesson.parsing.steps import read_question, read_steps
from raftviz.lesson.table import Source
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.error import ConditionError
from raftviz.model.conditions.variables import VIOLATIONS

MAX_STEPS = 50


def step_texts(text: str, file: str) -> Iterator[Step]:
    """Yield the steps without their scenes, tasks and conditions. This is faster than ``parse``."""
    source = Source(file, tuple(text.split("\n")))
    front, end = split_front(source)
    version = read_format(front)
    for section in split_sections(source, end):
        table, prose = split_block(source, section)
        narrative, explanation = split_at_rule(prose)
        step = Step(
            title=section.title,
            narrative=narrative,
            explanation=explanation,
            question=read_question(table.table("question"), version),
            id=table.text("id") or "",
            conceal=table.flag("conceal", default=False),
            par=table.number("par", 0, 1, MAX_COMMANDS),
        )
        yield with_passages(step, source, section) if version >= FORMAT_WITH_PASSAGES else step


def parse(name: str, text: str, file: str) -> Lesson:
    """Return the lesson written in ``text``; ``file`` is named in errors. Raises LessonError."""
    source = Source(file, tuple(text.split("\n")))
    refuse_control_characters(source)
    front, end = split_front(source)
    version = read_format(front)
    lesson, shared = read_front_matter(name, front, version)
    sections = split_sections(source, end)
    if not 1 <= len(sections) <= MAX_STEPS:
        right = f"write 1 to {MAX_STEPS}, each under a line `## its title`"
        raise source.error(end, f"{len(sections)} steps", right)
    steps = read_steps(source, sections, shared)
    if version < FORMAT_WITH_VIOLATIONS:
        _refuse_violations(source, steps)
    return replace(lesson, steps=steps)


def _refuse_violations(source: Source, steps: Iterable[Step]) -> None:
    """Raise LessonError if a step's conditions use the variable ``violations``."""
    for step in steps:
        if any(map(_reads_violations, conditions_of(step))):
            wrong = f"`{VIOLATIONS}` needs lesson format {FORMAT_WITH_VIOLATIONS}"
            right = f"write format = {FORMAT_WITH_VIOLATIONS} in the front matter"
            raise source.error(step.line, wrong, right)


def _reads_violations(condition: str) -> bool:
    try:
        return VIOLATIONS in condition.lower() and Condition(condition).reads(VIOLATIONS)
    except ConditionError:  # the lab refuses its command
        return False
