"""Makes the pages of a lesson from the stages and the texts of class mode."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from math import ceil

from rich.cells import cell_len

from raft.printable import printable
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.public_markdown import public_markdown
from raftviz.lesson.quiz.questions import Quiz
from raftviz.picture.figure.sequence import SequenceDiagram
from raftviz.presenter.hiding import secrets_on_page
from raftviz.presenter.pages.markdown import parse
from raftviz.presenter.sheet import Blocks, ChoiceMark, Kind
from raftviz.presenter.stages import (
    Reading,
    Stage,
    block,
    for_class,
    further_reading,
    heading_of,
    slides_of,
    summary_of,
)
from raftviz.slides.clips import ShowProgress
from raftviz.slides.deck import Deck, Picture, Slide, Text
from raftviz.slides.lesson.edition import Edition
from raftviz.slides.lesson.experiment import experiment_of
from raftviz.slides.lesson.given_logs import given_logs, without_given_logs
from raftviz.slides.lesson.listings import code_block
from raftviz.slides.lesson.pictures import Exposure, Still, Stills, layout_of, stills_of
from raftviz.slides.lesson.takes import Take, takes_of

HEIGHT_OF_BODY, LINE_HEIGHT = 460, 24
"""The points that a page has for its figure and its text, and those of a line of that text."""
LINE_LENGTH = 100
"""About this many characters fit on a line."""
MAX_TITLE_CELLS = 2 * LINE_LENGTH
"""A longer question stands in the body of its pages."""
_WHAT_COUNTS = "An action is one fault, repair, timeout or request."
_CLASS = Reading(is_class=True)


def lesson_deck(
    lesson: Lesson, indexes: Sequence[int] | None, edition: Edition, theme: str, show: ShowProgress
) -> Deck:
    """Return the pages of some steps or, with None, all pages. Raises SlidesError and LabError."""
    if isinstance(lesson, Quiz):
        lesson = replace(lesson, steps=tuple(map(_as_prediction, lesson.steps)))
    is_whole = indexes is None
    is_handout = edition is Edition.HANDOUT
    chosen = range(len(lesson.steps)) if indexes is None else indexes
    shown = [index for index in chosen if edition.includes(lesson.steps[index])]
    takes = takes_of(lesson, shown, show, with_experiments=not is_handout)
    title = printable(lesson.title)
    pages = [Slide(title, is_cover=True)] if is_whole else []
    exposures = [list(_exposures_of(take.step, edition).values()) for take in takes]
    warnings = []
    for take, stills in zip(takes, stills_of(takes, exposures, theme), strict=True):
        pages += _StepPages.of(take, stills, edition).pages()
        *_, last = stills.values()  # the earlier ones may precede the task
        if last.fallback and not is_handout:
            where = f"step {take.index + 1}, {printable(take.step.title)}"
            warnings.append(f"{where}: {last.fallback.warning}")
    ending = *summary_of(lesson), *further_reading(lesson)
    has_secrets = is_handout or all(step.par for step in lesson.steps)
    if ending and is_whole and not has_secrets:
        pages.append(Slide("Summary", body=ending, bookmark="Summary"))
    return Deck(title, tuple(pages), lesson.language, tuple(warnings))


def _as_prediction(step: Step) -> Step:
    """Return a quiz's step. Its verdict stands beside its proof, as that of a prediction does.

    A verdict on given logs stays with them, because the proof may end with other logs.
    """
    assert step.question is not None
    return replace(step, question=replace(step.question, is_prediction=not given_logs(step)))


def _stages_of(step: Step, edition: Edition) -> list[Stage]:
    """Return those of class mode's stages that may get a page.

    A question shares the page of its choices, and a prediction's experiment that of its verdict.
    """
    if step.par or step.plays:
        return [Stage.TEXT]
    if edition is Edition.HANDOUT:
        return [Stage.CHOICES]
    shared = {Stage.QUESTION, Stage.TASK} if step.has_prediction else {Stage.QUESTION}
    return [stage for stage in slides_of(step) if stage not in shared]


def _exposures_of(step: Step, edition: Edition) -> dict[Stage, Exposure]:
    return {stage: _exposure_of(step, stage) for stage in _stages_of(step, edition)}


def _exposure_of(step: Step, stage: Stage) -> Exposure:
    """Return the moment that a stage shows: the goal from the task on, and until then the scene."""
    slides = slides_of(step)
    is_done = step.plays or Stage.TASK in slides[: slides.index(stage) + 1]
    return Exposure(is_done, secrets_on_page(stage, step, is_task_done=is_done))


def _public(step: Step) -> Step:
    """Return a step without its author's comments. A challenge keeps only its problem."""
    step = replace(step, narrative=public_markdown(without_given_logs(step.narrative)))
    if step.par:
        return replace(step, question=None, explanation="")
    return replace(step, explanation=public_markdown(step.explanation))


def _without_explorer(step: Step) -> Step:
    """Return a step without the passages that are only for the explorer."""
    texts = step.on_slides
    if texts is None:
        return step
    return replace(
        step,
        narrative=texts.narrative,
        explanation=texts.explanation,
        task=texts.task,
        question=step.question and replace(step.question, why=texts.why),
    )


@dataclass(frozen=True, slots=True)
class _StepPages:
    """The pages of one step."""

    take: Take
    edition: Edition
    stills: dict[Stage, Still]
    """The picture of each stage that has a page, in their order."""

    @classmethod
    def of(cls, take: Take, drawn: Stills, edition: Edition) -> _StepPages:
        exposures = _exposures_of(take.step, edition)
        stills = {stage: drawn[exposure] for stage, exposure in exposures.items()}
        step = _public(_without_explorer(take.step))
        return cls(replace(take, step=step), edition, stills)

    @property
    def _step(self) -> Step:
        return self.take.step

    def pages(self) -> Iterator[Slide]:
        """Yield the pages. A bookmark is seen from the start, so it has the opening title."""
        stages = list(self.stills)
        if Stage.CHOICES in stages and self._shows_text_with_choices():
            stages = [stage for stage in stages if stage is not Stage.TEXT]
        if self._shows_experiment_with_explanation():
            stages.remove(Stage.TASK)
        first, *others = map(self._page, stages)
        if first.body or first.picture:
            yield replace(first, bookmark=_plain(first.title))
        yield from (page for page in others if page.body)
        if self.edition is Edition.TEACHER and self._step.notes:
            notes = block(Kind.TEXT, self._step.notes)
            yield Slide(f"Notes on step {self.take.index + 1}", body=notes)

    def _page(self, stage: Stage) -> Slide:
        still = self.stills[stage]
        listing = self.take.listing if stage is Stage.EXPLANATION else ""
        body = self._body(stage)
        return Slide(
            title=self._title(stage),
            picture=None if listing else still.picture,
            body=(*code_block(listing or still.given_logs), *body) if body else (),
            strip=still.strip,
            group=(layout_of(self.take), isinstance(still.diagram, SequenceDiagram)),
        )

    @property
    def _question(self) -> Blocks:
        question = self._step.question
        return block(Kind.QUESTION, question.text if question else None)

    @property
    def _is_question_a_title(self) -> bool:
        return any(cell_len(asked.text) <= MAX_TITLE_CELLS for asked in self._question)

    @property
    def _question_in_body(self) -> Blocks:
        return () if self._is_question_a_title else self._question

    def _title(self, stage: Stage) -> Text:
        """Return a page's title. The step's own could answer its question, which stands instead."""
        if stage in (Stage.TEXT, Stage.CHOICES, Stage.VERDICT) and self._is_question_a_title:
            return self._question[0]
        return printable(heading_of(self._step, stage, guess=None))

    def _asking(self) -> Blocks:
        """Return the choices, after the question unless that is the title."""
        prompt = for_class(self._step, Stage.CHOICES, _CLASS).prompt
        return *self._question_in_body, *(text for text in prompt if text.kind is Kind.CHOICE)

    def _shows_text_with_choices(self) -> bool:
        """Return whether the step's text shares the page of its choices, and so needs no other.

        Code always does: the question is about it.
        """
        if self._code() or self.edition is Edition.HANDOUT:
            return True
        tokens = parse(self._step.narrative)
        paragraphs = [token.content for token in tokens if token.type == "inline"]
        lines = sum(map(_lines_of, (*paragraphs, *(text.text for text in self._asking()))))
        return not paragraphs or lines <= _lines_below(self.stills[Stage.CHOICES].picture)

    def _code(self) -> Blocks:
        """Return the code in the step's text, which its question and its verdict are about."""
        tokens = parse(self._step.narrative)
        listings = (token.content for token in tokens if token.type in ("fence", "code_block"))
        return tuple(part for listing in listings for part in code_block(listing.rstrip()))

    def _shows_experiment_with_explanation(self) -> bool:
        """Return whether the experiment lacks a caption, so that only the explanation says more."""
        task = self.stills.get(Stage.TASK)
        return task is not None and not task.caption and Stage.EXPLANATION in self.stills

    def _body(self, stage: Stage) -> Blocks:
        step = self._step
        parts = for_class(step, stage, _CLASS)
        if step.par:
            return *parts.premise, *_challenge(step)
        match stage:
            case Stage.CHOICES:
                narrative = parts.folded if self._shows_text_with_choices() else ()
                return *narrative, *self._asking()
            case Stage.TASK:
                return *self._experiment(), *self._caption(stage)
            case Stage.VERDICT:
                experiment = self._experiment() if step.has_prediction else ()
                answer = (choice for choice in parts.premise if choice.mark is ChoiceMark.RIGHT)
                return *self._code(), *self._question_in_body, *experiment, *answer, *parts.prompt
            case Stage.EXPLANATION if self._shows_experiment_with_explanation():
                return *self._experiment(), *parts.premise
            case _:
                return parts.premise

    def _experiment(self) -> Blocks:
        """Return what was done or, if the step has no solution, what its task asks for."""
        if not self._step.solution:
            return block(Kind.TASK, self._step.task)
        return block(Kind.TASK, experiment_of(self.take))

    def _caption(self, stage: Stage) -> Blocks:
        return block(Kind.REMARK, self.stills[stage].caption)


def _lines_below(picture: Picture | None) -> int:
    """Return about how many lines of text a page has room for."""
    return int(HEIGHT_OF_BODY - (picture.drawing.height if picture else 0)) // LINE_HEIGHT


def _lines_of(paragraph: str) -> int:
    return ceil(cell_len(" ".join(paragraph.split())) / LINE_LENGTH)


def _plain(title: Text) -> str:
    """Return a title on one line, and without the marks of code."""
    return title if isinstance(title, str) else " ".join(title.text.replace("`", "").split())


def _challenge(step: Step) -> Blocks:
    """Return a challenge's task and its par."""
    enough = "1 action is" if step.par == 1 else f"{step.par} actions are"
    task = block(Kind.QUESTION, step.task)
    return *task, *block(Kind.REMARK, f"{enough} enough. {_WHAT_COUNTS}")
