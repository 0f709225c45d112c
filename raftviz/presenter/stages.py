"""The stages in which a lesson step is shown, and the blocks of each.

To add a part to a step, add its blocks here. Paging, drawing and the web page need no change.
"""

from __future__ import annotations

import enum
from collections.abc import Collection
from string import ascii_uppercase
from typing import NamedTuple

from raft.printable import printable
from raftviz.lesson import Lesson, Outline, Question, Step
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.library import course
from raftviz.model.text.titles import short_title
from raftviz.presenter.sheet import Block, Blocks, ChoiceMark, Kind, split_at_code


class Stage(enum.Enum):
    """The stages of a step. A single reader sees none before CHOICES, and no VOTES."""

    TEXT = enum.auto()
    QUESTION = enum.auto()
    CHOICES = enum.auto()
    VOTES = enum.auto()
    """How the class voted. It is skipped if there are no votes."""
    TASK = enum.auto()
    VERDICT = enum.auto()
    """A prediction's verdict follows the task. Any other precedes it, or shares its page."""
    EXPLANATION = enum.auto()


BEFORE_THE_ANSWER = Stage.TEXT, Stage.QUESTION, Stage.CHOICES, Stage.VOTES
"""The stages in which a step's question is open, or still to come."""


class Parts(NamedTuple):
    """The blocks of a sheet."""

    folded: Blocks = ()
    """What the reader has finished. It is shown before the premise, if there is room."""
    premise: Blocks = ()
    """What the reader takes in first."""
    prompt: Blocks = ()
    """What the reader then acts on."""
    outcome: Blocks = ()
    """The few words that say that the goal is reached, to stand beside the title."""
    pinned: Blocks = ()
    """What a column keeps in place, whether or not the other parts have it. An explanation has
    none, and stands alone."""


class Reading(NamedTuple):
    """What has happened in a step so far."""

    answer: int | None = None
    """The index of the reader's choice."""
    votes: tuple[int, ...] = ()
    """The number of guests who voted for each choice."""
    turnout: Blocks = ()
    """A remark on how many guests have voted."""
    status: Blocks = ()
    """The state of the goal, and a hint."""
    notice: Blocks = ()
    """How the cluster disagrees with the text. It is on the first page that the reader sees."""
    is_class: bool = False
    """Whether a class reads the step. It may answer by a show of hands, which leaves no trace."""


def block(kind: Kind, text: str | None) -> Blocks:
    """Return a block without control characters, or nothing if there is no text."""
    return (Block(kind, "\n".join(map(printable, text.splitlines()))),) if text else ()


def slides_of(step: Step, *, has_votes: bool = False) -> list[Stage]:
    """Return the stages in which a class sees a step, in their order."""
    slides = [Stage.TEXT]
    if step.question:
        slides += [Stage.QUESTION, Stage.CHOICES]
        if has_votes:
            slides.append(Stage.VOTES)
    if step.has_prediction:
        slides += [Stage.TASK, Stage.VERDICT]
    else:
        if step.question:
            slides.append(Stage.VERDICT)
        if step.task:
            slides.append(Stage.TASK)
    if step.explanation:
        slides.append(Stage.EXPLANATION)
    return slides


def heading_of(step: Step, stage: Stage, guess: int | None) -> str:
    """Return the title of a stage. The step's own title could answer its question, so it waits."""
    question = step.question
    if question is not None and stage in BEFORE_THE_ANSWER:
        return "Question"
    if question is None or not question.is_prediction or stage is Stage.EXPLANATION:
        return step.title
    if guess is None:
        return "Experiment" if stage is Stage.TASK else "Verdict"
    letter = ascii_uppercase[guess]
    if stage is Stage.TASK:
        return f"Experiment (guess: {letter})"
    return f"Verdict: {letter} was {'right' if guess == question.answer else 'wrong'}"


def for_reader(step: Step, stage: Stage, reading: Reading) -> Parts:
    """Return what a single reader sees in one stage of a step.

    ``premise`` is read first, ``prompt`` is acted on, and ``folded`` is finished text, shown only
    if there is room. A notice, which says how the cluster disagrees with the text, takes precedence
    over the goal's status.
    """
    if step.question is not None and stage is Stage.CHOICES:
        return _asking(step, step.question, reading)
    if step.question is not None and stage is Stage.VERDICT:
        return _verdict(step, step.question, reading)
    folded, premise = _after_question(step, stage, reading)
    task = block(Kind.TASK, step.task)
    pinned = _pinned(step)
    if stage is Stage.TASK or not step.explanation:
        if reading.notice:
            instruction = _hints(reading) or task
            return Parts(
                folded=(*folded, *premise),
                premise=instruction,
                prompt=reading.notice,
                pinned=pinned,
            )
        return Parts(folded=folded, premise=premise, prompt=(*task, *reading.status), pinned=pinned)
    explanation = block(Kind.TEXT, step.explanation)
    if step.goal is None:
        return Parts(
            folded=folded,
            premise=(*reading.notice, *premise, *explanation),
            prompt=task,
            pinned=pinned,
        )
    return _explaining(step, reading)._replace(folded=(*folded, *premise, *task))


def _after_question(step: Step, stage: Stage, reading: Reading) -> tuple[Blocks, Blocks]:
    """Return the finished text and the text to read now, for a step without an open question."""
    text = block(Kind.TEXT, step.narrative)
    question = step.question
    if question is None:
        return (), text
    asked = block(Kind.QUESTION, question.text)
    if question.is_prediction and stage is Stage.TASK:
        guess = _marked(_choices(question, reading.answer))
        return text, (*asked, *guess)
    verdict = _judged(question, reading)
    return (*text, *asked), (*verdict, *_why(question))


def _verdict(step: Step, question: Question, reading: Reading) -> Parts:
    """Return the page that judges a prediction: the question, the guess, the answer and why."""
    verdict = _judged(question, reading)
    return Parts(
        folded=(*block(Kind.TEXT, step.narrative), *block(Kind.TASK, step.task)),
        premise=(*block(Kind.QUESTION, question.text), *verdict),
        prompt=(*reading.notice, *_why(question)),
        pinned=_pinned(step),
    )


def _explaining(step: Step, reading: Reading) -> Parts:
    """Return the explanation, below a notice or the status. A reached goal takes no row of it."""
    explanation = block(Kind.TEXT, step.explanation)
    if reading.notice:
        return Parts(premise=(*reading.notice, *explanation))
    outcome = tuple(remark for remark in reading.status if remark.kind is Kind.GOOD)
    remarks = (remark for remark in reading.status if remark not in outcome)
    return Parts(premise=(*remarks, *explanation), outcome=outcome)


def for_class(step: Step, stage: Stage, reading: Reading) -> Parts:
    """Return one slide. Before the verdict, ``reading.answer`` is marked only as a guess.

    ``premise`` is read first, ``prompt`` is acted on, and ``folded`` is shown only if there is
    room. A notice says how the cluster disagrees with the text.
    """
    if stage is Stage.EXPLANATION:
        return _explaining(step, reading)
    pinned = block(Kind.TEXT, step.narrative) if stage is Stage.TEXT else _pinned(step)
    return _slide(step, stage, reading)._replace(pinned=pinned)


def _slide(step: Step, stage: Stage, reading: Reading) -> Parts:
    """Return a slide that precedes the explanation."""
    notice = reading.notice
    if stage is Stage.TASK:
        hints = _hints(reading) if notice else ()
        instruction = hints or block(Kind.TASK, step.task)
        outcome = notice or reading.status
        return Parts(premise=_prediction_of_class(step, reading), prompt=(*instruction, *outcome))
    text = block(Kind.TEXT, step.narrative)
    question = step.question
    if stage is Stage.TEXT or question is None:
        return Parts(premise=(*notice, *text))
    asked = block(Kind.QUESTION, question.text)
    if stage is Stage.QUESTION:
        return Parts(folded=text, premise=notice, prompt=asked)
    if stage is Stage.VERDICT:
        choices = _choices(question, reading.answer, reading.votes, judged=True)
        return Parts(premise=(*notice, *asked, *choices), prompt=_why(question))
    votes = reading.votes if stage is Stage.VOTES else ()
    choices = _choices(question, reading.answer, votes)
    return Parts(folded=text, premise=notice, prompt=(*asked, *choices, *reading.turnout))


def _prediction_of_class(step: Step, reading: Reading) -> Blocks:
    """Return the prediction that the task decides, if any, with the guess and the votes."""
    question = step.question
    if question is None or not question.is_prediction:
        return ()
    choices = _choices(question, reading.answer, reading.votes)
    return *block(Kind.QUESTION, question.text), *choices


def for_quiz(step: Step, stage: Stage, reading: Reading) -> Parts:
    """Return a quiz's question, or else the verdict and the reason.

    The verdict and the reason form one text, so that a long reason begins on the verdict's page.
    """
    question = step.question
    assert question is not None
    if stage is Stage.CHOICES:
        return _asking(step, question, reading)
    text = block(Kind.TEXT, step.narrative)
    asked = block(Kind.QUESTION, question.text)
    verdict = _judged(question, reading)
    remark = reading.notice or reading.status
    return Parts(
        folded=(*text, *asked), premise=(*verdict, *_why(question), *remark), pinned=_pinned(step)
    )


def closing(lesson: Lesson, done: Collection[int], following: Outline | None) -> Parts:
    """Return what follows the last step: the summary, the reading, and how to continue."""
    left = [str(index + 1) for index in range(len(lesson.steps)) if index not in done]
    noun = "step" if len(left) == 1 else "steps"
    missing = f"Not done yet: {noun} {', '.join(left)}. `j` goes there." if left else ""
    prompt = (
        *(block(Kind.REMARK, missing) or block(Kind.GOOD, "The lesson is finished.")),
        *further_reading(lesson),
        *onward(lesson, following),
    )
    return Parts(premise=summary_of(lesson), prompt=prompt)


def summary_of(lesson: Lesson) -> Blocks:
    """Return the list of a lesson's main points, if it has any."""
    return block(Kind.TEXT, "\n".join(f"- {' '.join(line.split())}" for line in lesson.summary))


def further_reading(lesson: Lesson) -> Blocks:
    return block(Kind.TEXT, lesson.reading and f"Further reading: {lesson.reading}")


def onward(lesson: Lesson, following: Outline | None) -> Blocks:
    """Return how to continue after a lesson: along the core path, or with the electives."""
    if following is None:
        return block(Kind.TASK, "`L` lists all lessons.")
    on_path = set(core_path.PARTS) - set(course())  # a teacher's lesson may replace a part
    if lesson.name == core_path.PARTS[-1]:
        offer = "The core path ends here. `L` lists the electives, and `n` opens the first"
    elif following.name in on_path:
        offer = f"`n` opens part {following.place} of {len(core_path.PARTS)} of the core path"
    else:
        offer = "`n` opens the next one"
    return block(Kind.TASK, f"{offer}: {short_title(following.title)}")


def _asking(step: Step, question: Question, reading: Reading) -> Parts:
    """Return the step's text, and its open question with the choices."""
    text = block(Kind.TEXT, step.narrative)
    choices = _choices(question, reading.answer)
    prompt = (*block(Kind.QUESTION, question.text), *choices, *reading.turnout)
    return Parts(premise=(*text, *reading.notice), prompt=prompt, pinned=_pinned(step))


def _pinned(step: Step) -> Blocks:
    """Return the step's narrative, and its question if it has one."""
    asked = () if step.question is None else block(Kind.QUESTION, step.question.text)
    return *block(Kind.TEXT, step.narrative), *asked


def _hints(reading: Reading) -> Blocks:
    """Return the hint, if one is shown. Beside a notice, it takes the place of the task."""
    return tuple(remark for remark in reading.status if remark.kind is Kind.HINT)


def _judged(question: Question, reading: Reading) -> Blocks:
    """Return the verdict. A skipped question gets no tick, which would pass for a right answer."""
    is_skipped = reading.answer is None and not (reading.is_class or any(reading.votes))
    if not is_skipped:
        return _marked(_choices(question, reading.answer, reading.votes, judged=True))
    letter = ascii_uppercase[question.answer]
    choice = _as_markdown(question.choices[question.answer])
    return block(Kind.TEXT, f"**Skipped.** The answer is {letter}: {choice}")


def _marked(choices: Blocks) -> Blocks:
    """Return the choices that are marked as guessed, right or wrong, or have a count of votes."""
    return tuple(
        choice
        for choice in choices
        if choice.mark is not ChoiceMark.OPEN or choice.votes is not None
    )


def _why(question: Question) -> Blocks:
    """Return why the answer is right."""
    return block(Kind.TEXT, _as_markdown(question.why))


def _as_markdown(plain: str) -> str:
    """Return a text as Markdown in which only backticks have a meaning."""
    parts = [
        text if is_code else text.replace("*", r"\*").replace("<", r"\<")
        for text, is_code in split_at_code(plain)
    ]
    return "`".join(parts)


def _choices(
    question: Question, answer: int | None, votes: tuple[int, ...] = (), *, judged: bool = False
) -> Blocks:
    """Return the choices. Until it is ``judged``, the answer is marked only as a guess."""
    marks = {answer: ChoiceMark.WRONG if judged else ChoiceMark.GUESSED}
    if judged:
        marks[question.answer] = ChoiceMark.RIGHT
    counts = dict(enumerate(votes)) if any(votes) else {}
    return tuple(
        Block(
            Kind.CHOICE,
            printable(text),
            letter=ascii_uppercase[index],
            mark=marks.get(index, ChoiceMark.OPEN),
            votes=counts.get(index),
        )
        for index, text in enumerate(question.choices)
    )
