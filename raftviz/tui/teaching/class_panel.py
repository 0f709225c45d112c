"""Presents a lesson to a class as slides, revealing answers only when the teacher advances."""

from __future__ import annotations

from raftviz.lesson import LessonRun, Step
from raftviz.tui.teaching.lesson import LessonPanel
from raftviz.tui.teaching.stages import Parts, Reading, Stage, for_class

OPEN = Stage.CHOICES, Stage.VOTES
"""The slides on which answers are accepted."""


class ClassPanel(LessonPanel):
    """Shows a lesson as slides, driven by next and back: the only keys of a presenter remote.

    An answer is recorded as the class's guess, and checked on the verdict slide.
    """

    REVISITS = False
    _slide = Stage.TEXT
    _guess: int | None = None

    def _go(self, index: int) -> None:
        self._slide, self._guess = Stage.TEXT, None
        super()._go(index)

    async def _set_scene(self, index: int) -> None:
        await super()._set_scene(index)
        if self._run is not None and self._run.asks and self._slide.value >= Stage.TASK.value:
            self._run.pass_by()  # a reset stays on its slide, behind the question

    def _stages(self, step: Step) -> list[Stage]:
        votes = [Stage.VOTES] if any(self.state.votes) or self._slide is Stage.VOTES else []
        asks = [Stage.QUESTION, Stage.CHOICES, *votes, Stage.VERDICT] if step.question else []
        task = [Stage.TASK] if step.task else []
        return [Stage.TEXT, *asks, *task, *([Stage.EXPLANATION] if step.explanation else [])]

    def _stage(self, run: LessonRun) -> Stage:
        return self._slide

    def _parts(self, step: Step, stage: Stage, reading: Reading) -> Parts:
        return for_class(step, stage, reading._replace(answer=self._guess))

    def _following(self, run: LessonRun) -> Stage | None:
        later = (one for one in self._stages(run.step) if one.value > self._slide.value)
        return next(later, None)

    def _next_label(self, run: LessonRun) -> str:
        following = self._following(run)
        if following is None:
            return self._onward_label(run)
        return "reveal" if following is Stage.VERDICT else following.name.lower()

    def _advance(self, run: LessonRun) -> bool:
        following = self._following(run)
        if following is None:
            run.pass_by()  # completes a step that is only text
            return False
        self._slide = following
        if following is Stage.TASK and run.asks:
            run.pass_by()
        return True

    def _retreat(self, run: LessonRun) -> bool:
        earlier = [one for one in self._stages(run.step) if one.value < self._slide.value]
        if earlier:
            self._slide = earlier[-1]
        return bool(earlier)

    def _is_at_start(self, run: LessonRun) -> bool:
        return run.index == 0 and self._slide is Stage.TEXT

    def _conceals(self, run: LessonRun) -> bool:
        reveal = Stage.VERDICT if run.step.goal is None else Stage.EXPLANATION
        return run.step.conceal and not run.goal_met and self._slide.value < reveal.value

    def _is_revealed(self, run: LessonRun) -> bool | None:
        return {Stage.CHOICES: False, Stage.VOTES: False, Stage.VERDICT: True}.get(self._slide)

    def answer(self, choice: int) -> None:
        """Record the class's guess."""
        question = self._run.step.question if self._run else None
        if question and self._slide in OPEN and 0 <= choice < len(question.choices):
            self._guess = choice
