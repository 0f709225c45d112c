"""What others get of a lesson's step: the teacher's notes, and the guests' poll and sheet."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import replace
from string import ascii_uppercase

from raft.printable import abridged, printable
from raftviz.commands.teach import Teach
from raftviz.lesson import LessonRun, Question, Step
from raftviz.model.poll import Poll
from raftviz.presenter.guides.protocols import PollState
from raftviz.presenter.sheet import Block, Kind, LessonSheet
from raftviz.presenter.trail import LessonVisit
from raftviz.recording.path_guard import PathGuard

MAX_TITLE = 100
"""The most characters of a title that are sent to other viewers."""
MAX_NOTES = 1200
"""The most characters of the teacher's notes that are sent to other viewers."""


def teach_command(run: LessonRun) -> str:
    """Return the ``teach`` command that publishes the current step, its notes and answers."""
    step = run.step
    # The title of a step with a question could answer it, so it goes into the notes.
    heading = run.progress if step.question else f"{run.progress}: {step.title}"
    title = abridged(run.lesson.title, MAX_TITLE)
    # Only the student can attach to the lab of a homework.
    notes = "" if run.lesson.is_graded else "\n".join(_notes(step))[:MAX_NOTES]
    return str(Teach(title, abridged(heading, MAX_TITLE), notes, run.is_waiting))


def _notes(step: Step) -> list[str]:
    """Return the lines that only the teacher sees."""
    question = step.question
    lines = []
    if question is not None:
        lines.append(step.title)
    if step.notes:
        lines.append(step.notes)
    if question is not None:
        letter = ascii_uppercase[question.answer]
        lines.append(f"Answer: {letter}  {question.choices[question.answer]}")
    if step.solution:
        lines.append(f"Solution: {' · '.join(step.solution)}")
    return lines


def without_paths(sheet: LessonSheet, paths: PathGuard) -> LessonSheet:
    """Return a sheet whose reports of success and failure have no path. The author's text stays."""

    def hide(blocks: tuple[Block, ...]) -> tuple[Block, ...]:
        reports = Kind.GOOD, Kind.BAD
        return tuple(paths.hide(block) if block.kind in reports else block for block in blocks)

    return replace(sheet, premise=hide(sheet.premise), prompt=hide(sheet.prompt))


def poll_of(question: Question, state: PollState, identity: Hashable = None) -> Poll | None:
    """Return a question in plain text, for guests. It has the answer only if that is revealed."""
    if state is PollState.HIDDEN:
        return None
    text = printable(" ".join(question.text.replace("`", "").split()))
    choices = tuple(printable(choice.replace("`", "")) for choice in question.choices)
    answer = question.answer if state is PollState.REVEALED else None
    return Poll(text, choices, answer, is_closed=state is PollState.CLOSED, identity=identity)


def revisited_poll(visit: LessonVisit, step: Step, identity: Hashable) -> Poll | None:
    """Return a step's question as guests saw it at an earlier place, but closed to votes."""
    if step.question is None or visit.place.stage is None:
        return None
    state = PollState.CLOSED if visit.poll is PollState.OPEN else visit.poll
    return poll_of(step.question, state, identity)
