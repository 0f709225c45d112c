"""The stages in which a lesson step is shown, and the blocks of each.

To add a part to a step, add its blocks here. Paging, drawing and the web page need no change.
"""

from __future__ import annotations

import enum
from string import ascii_uppercase
from typing import NamedTuple

from raft.printable import printable
from raftviz.lesson import Question, Step
from raftviz.tui.teaching.sheet import Block, ChoiceMark, Kind

Blocks = tuple[Block, ...]


class Stage(enum.Enum):
    """The stages of a step, in order. A single reader sees only CHOICES, TASK and EXPLANATION."""

    TEXT = enum.auto()
    QUESTION = enum.auto()
    CHOICES = enum.auto()
    VOTES = enum.auto()
    """How the class voted. It is skipped if there are no votes."""
    VERDICT = enum.auto()
    TASK = enum.auto()
    EXPLANATION = enum.auto()


class Parts(NamedTuple):
    """The blocks of a sheet."""

    folded: Blocks = ()
    premise: Blocks = ()
    prompt: Blocks = ()


class Reading(NamedTuple):
    """What has happened in a step so far."""

    answer: int | None = None
    votes: tuple[int, ...] = ()
    turnout: Blocks = ()
    """A remark on how many guests have voted."""
    status: Blocks = ()
    """The state of the goal, and a hint."""


def block(kind: Kind, text: str | None) -> Blocks:
    """Return a block without control characters, or nothing if there is no text."""
    return (Block(kind, "\n".join(map(printable, text.splitlines()))),) if text else ()


def for_reader(step: Step, stage: Stage, reading: Reading) -> Parts:
    """Return what a single reader sees. The parts that the reader has finished are folded."""
    text, question = block(Kind.TEXT, step.narrative), step.question
    folded: Blocks = ()
    premise = text
    if question is not None:
        asked = block(Kind.QUESTION, question.text)
        if stage is Stage.CHOICES:
            return Parts((), text, (*asked, *_choices(question), *reading.turnout))
        if reading.answer is None:  # skipped, but a letter still answers it
            folded, premise = (*text, *asked, *_choices(question)), ()
        else:
            choices = _judged(question, reading.answer, reading.votes)
            marked = (
                one for one in choices if one.mark is not ChoiceMark.OPEN or any(reading.votes)
            )
            folded, premise = (*text, *asked), (*marked, *_why(question))
    task = block(Kind.TASK, step.task)
    if stage is Stage.TASK or not step.explanation:
        return Parts(folded, premise, (*task, *reading.status))
    explanation = block(Kind.TEXT, step.explanation)
    if step.goal is None:
        return Parts(folded, (*premise, *explanation), task)
    return Parts((*folded, *premise, *task), (*reading.status, *explanation))


def for_class(step: Step, stage: Stage, reading: Reading) -> Parts:
    """Return one slide. Before the verdict, ``reading.answer`` is marked only as a guess."""
    text, question = block(Kind.TEXT, step.narrative), step.question
    if stage is Stage.TASK:
        return Parts(prompt=(*block(Kind.TASK, step.task), *reading.status))
    if stage is Stage.EXPLANATION:
        return Parts(premise=(*reading.status, *block(Kind.TEXT, step.explanation)))
    if stage is Stage.TEXT or question is None:
        return Parts(premise=text)
    asked = block(Kind.QUESTION, question.text)
    if stage is Stage.QUESTION:
        return Parts(text, (), asked)
    if stage is Stage.VERDICT:
        choices = _judged(question, reading.answer, reading.votes)
        return Parts((), (*asked, *choices), _why(question))
    marks = {} if reading.answer is None else {reading.answer: ChoiceMark.GUESSED}
    choices = _choices(question, marks, reading.votes if stage is Stage.VOTES else ())
    return Parts(text, (), (*asked, *choices, *reading.turnout))


def _why(question: Question) -> Blocks:
    """Return the reason as Markdown, in which only backticks have a meaning."""
    parts = question.why.split("`")
    parts[::2] = (part.replace("*", r"\*").replace("<", r"\<") for part in parts[::2])
    return block(Kind.TEXT, "`".join(parts))


def _judged(question: Question, answer: int | None, votes: tuple[int, ...]) -> Blocks:
    wrong = {} if answer is None else {answer: ChoiceMark.WRONG}
    return _choices(question, {**wrong, question.answer: ChoiceMark.RIGHT}, votes)


def _choices(
    question: Question, marks: dict[int, ChoiceMark] | None = None, votes: tuple[int, ...] = ()
) -> Blocks:
    counts = dict(enumerate(votes)) if any(votes) else {}
    return tuple(
        Block(
            Kind.CHOICE,
            printable(text),
            ascii_uppercase[index],
            (marks or {}).get(index, ChoiceMark.OPEN),
            counts.get(index),
        )
        for index, text in enumerate(question.choices)
    )
