"""Presents a lesson to a class as slides, revealing answers only when the teacher advances."""

from __future__ import annotations

import enum

from textual.events import Resize

from raftviz.lesson import LessonRun, Step
from raftviz.tui.teaching.lesson import ROOMY, LessonPanel


class Slide(enum.Enum):
    """The slides in which one lesson step is presented to a class, in order."""

    TEXT = enum.auto()
    QUESTION = enum.auto()
    CHOICES = enum.auto()
    VOTES = enum.auto()
    """The slide that shows how the class voted. It is skipped if there are no votes."""
    VERDICT = enum.auto()
    TASK = enum.auto()


OPEN = Slide.CHOICES, Slide.VOTES
"""The slides on which answers are accepted."""


class ClassPanel(LessonPanel):
    """Shows a lesson as slides, driven by next and back: the only keys of a presenter remote.

    An answer is recorded as the class's guess, and checked on the verdict slide.
    """

    _slides: tuple[Slide, ...] = (Slide.TEXT,)
    _slide = 0
    _guess: int | None = None

    def on_resize(self, event: Resize) -> None:
        """Put a blank row between the question's choices if the panel is tall enough."""
        super().on_resize(event)
        self._answered.gap = self._prompt.quiz.gap = int(event.size.height >= ROOMY)

    def _go(self, index: int) -> None:
        self._slides, self._slide, self._guess = _slides_of(self._lesson.steps[index]), 0, None
        super()._go(index)

    def _turn_page(self, run: LessonRun) -> bool:
        if self._slide + 1 == len(self._slides):
            return run.pass_by()
        self._turn(1)
        self._text.scroll_home(animate=False)
        if self._at is Slide.TASK and run.asks:
            run.pass_by()
        return True

    def back(self) -> None:
        """Go to the slide before, and from the first one to the step before."""
        if self._slide and not self._finished:
            self._turn(-1)
        else:
            super().back()

    def _turn(self, direction: int) -> None:
        self._slide += direction
        if self._at is Slide.VOTES and not any(self._state.votes):
            self._slide += direction

    def _is_revealed(self, run: LessonRun) -> bool | None:
        return {Slide.CHOICES: False, Slide.VOTES: False, Slide.VERDICT: True}.get(self._at)

    def answer(self, choice: int) -> None:
        """Record the class's guess."""
        question = self._run.step.question if self._run else None
        if question and self._at in OPEN and 0 <= choice < len(question.choices):
            self._guess = choice

    @property
    def _at(self) -> Slide:
        return self._slides[self._slide]

    def _content_key(self, run: LessonRun) -> tuple[object, ...]:
        return *super()._content_key(run), self._at, self._guess, self._answered.gap

    def _update_widgets(self, run: LessonRun) -> None:
        step, at, palette = run.step, self._at, self._state.palette
        if self._finished or self._error:
            at = Slide.TASK
        question = step.question
        self._head.quiet = at is not Slide.TASK
        self._narrative.display = at is Slide.TEXT
        judged = question if at is Slide.VERDICT else None
        right = question.answer if question else None
        guess = right if self._guess is None else self._guess
        self._answered.show(judged, palette, answer=guess, votes=self._state.votes)
        explains = at is self._slides[-1] and (run.explains or not step.task)
        self._explanation.display = explains and bool(step.explanation)
        if question is not None and at in (Slide.QUESTION, *OPEN):
            votes = self._state.votes if at is Slide.VOTES else ()
            remark = self._turnout if at in OPEN else ""
            self._prompt.ask(
                question, palette, guess=self._guess, open=at in OPEN, votes=votes, remark=remark
            )
        elif at is Slide.TASK:
            self._show_task(run)
        else:
            self._prompt.display = False


def _slides_of(step: Step) -> tuple[Slide, ...]:
    asks = (Slide.QUESTION, *OPEN, Slide.VERDICT) if step.question else ()
    return Slide.TEXT, *asks, *([Slide.TASK] if step.task else [])
