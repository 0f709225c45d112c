"""Makes the pages of a lesson from the stages and the texts of class mode."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from textwrap import wrap

from rich.cells import cell_len

from raft.printable import printable
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.public_markdown import public_markdown
from raftviz.lesson.quiz.questions import Quiz
from raftviz.presenter.hiding import secrets_on_page
from raftviz.presenter.pages.markdown import parse
from raftviz.presenter.sheet import Block, Blocks, ChoiceMark, Kind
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
    for take, stills in zip(takes, stills_of(takes, exposures, theme), strict=True):
        pages += _StepPages.of(take, stills, edition).pages()
    ending = *summary_of(lesson), *further_reading(lesson)
    has_secrets = is_handout or all(step.par for step in lesson.steps)
    if ending and is_whole and not has_secrets:
        pages.append(Slide("Summary", body=ending, bookmark="Summary"))
    return Deck(title, tuple(pages), lesson.language)


def _as_prediction(step: Step) -> Step:
    """Return a quiz's step. Its verdict stands beside its proof, as that of a prediction does.

    A verdict on given logs stays with them, because the proof may end with other logs.
    """
    assert step.question is not None
    return replace(step, question=replace(step.question, is_prediction=not given_logs(step)))


def _stages_of(step: Step, edition: Edition) -> list[Stage]:
    """Return those of class mode's stages that get a page.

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

    @property
    def _number(self) -> int:
        return self.take.index + 1

    def pages(self) -> Iterator[Slide]:
        """Yield the pages. A bookmark is seen from the start, so it has the opening title."""
        first, *others = map(self._page, self.stills)
        yield replace(first, bookmark=self._opening_title())
        yield from (page for page in others if page.body)
        if self.edition is Edition.TEACHER and self._step.notes:
            notes = block(Kind.TEXT, self._step.notes)
            yield Slide(f"Notes on step {self._number}", body=notes)

    def _page(self, stage: Stage) -> Slide:
        still = self.stills[stage]
        listing = self.take.listing if stage is Stage.EXPLANATION else ""
        title = self._title(stage)
        body = self._body(stage)
        if isinstance(title, Block) and cell_len(title.text) > MAX_TITLE_CELLS:
            body = _with_question(body, title) if stage is Stage.CHOICES else (title, *body)
            title = self._opening_title()
        return Slide(
            title=title,
            picture=None if listing else still.picture,
            body=(*code_block(listing or still.given_logs), *body) if body else (),
            strip=still.strip,
            group=layout_of(self.take),
        )

    def _opening_title(self) -> str:
        heading = printable(heading_of(self._step, Stage.TEXT, guess=None))
        return heading if self._step.question is None else f"{heading} {self._number}"

    def _title(self, stage: Stage) -> Text:
        """Return a page's title. The question stays there until it has its verdict."""
        question = self._step.question
        if stage is Stage.TEXT or self.edition is Edition.HANDOUT:
            return self._opening_title()
        if question is not None and stage in (Stage.CHOICES, Stage.VERDICT):
            return block(Kind.QUESTION, question.text)[0]
        return printable(heading_of(self._step, stage, guess=None))

    def _body(self, stage: Stage) -> Blocks:
        step = self._step
        parts = for_class(step, stage, _CLASS)
        if step.par:
            return *parts.premise, *_challenge(step)
        if self.edition is Edition.HANDOUT:
            return *parts.folded, *parts.prompt
        match stage:
            case Stage.CHOICES:
                choices = tuple(choice for choice in parts.prompt if choice.kind is Kind.CHOICE)
                room = _lines_below(self.stills[stage].picture) - len(choices)
                return (*parts.folded, *choices) if _is_repeated(step.narrative, room) else choices
            case Stage.TASK:
                return *self._experiment(), *self._caption(stage)
            case Stage.VERDICT:
                experiment = self._experiment() if step.has_prediction else ()
                answer = (choice for choice in parts.premise if choice.mark is ChoiceMark.RIGHT)
                return *experiment, *answer, *parts.prompt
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


def _with_question(body: Blocks, question: Block) -> Blocks:
    """Return a page's body with its question above the choices."""
    first_choice = [text.kind for text in body].index(Kind.CHOICE)
    return *body[:first_choice], question, *body[first_choice:]


def _is_repeated(narrative: str, room: int) -> bool:
    """Return whether a step's text is repeated above its choices, as class mode does given room.

    ``room`` is in lines. Code is always repeated: the question is about it.
    """
    if any(token.type in ("fence", "code_block") for token in parse(narrative)):
        return True
    return sum(len(wrap(paragraph, LINE_LENGTH)) for paragraph in narrative.split("\n\n")) <= room


def _challenge(step: Step) -> Blocks:
    """Return a challenge's task and its par."""
    commands = "1 command" if step.par == 1 else f"{step.par} commands"
    task = block(Kind.QUESTION, step.task)
    return *task, *block(Kind.REMARK, f"Par: {commands}.")
