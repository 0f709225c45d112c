"""Finds what a step's pages show: the moments of class mode, with the same parts hidden."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import NamedTuple

from raft.wire.frames import Consistency
from raftviz.lesson.lesson import Step
from raftviz.lesson.secrecy import Secret
from raftviz.model.events import ClockChanged, Event
from raftviz.model.screen_parts import ALL_MARKS, FigureMark, LogMark, Marks, ScreenPart
from raftviz.model.view import ClusterView
from raftviz.picture.content.header import HeaderFacts, wording_of
from raftviz.picture.describer.cluster import diagram_of
from raftviz.picture.describer.focus import Focus, usual_marks
from raftviz.picture.describer.sequence.page import Fallback, sequence_of
from raftviz.picture.figure.diagram import Diagram
from raftviz.picture.figure.drawer import SLIDE_HEIGHT
from raftviz.picture.figure.sequence import SequenceDiagram
from raftviz.presenter.hiding import hidden_in
from raftviz.presenter.presentation import step_presentation
from raftviz.presenter.sheet import Kind
from raftviz.presenter.stages import block
from raftviz.script.subject import resolve_subject
from raftviz.slides.deck import Picture, Text
from raftviz.slides.figures import HEIGHT_ABOVE_CAPTION, pictures_of
from raftviz.slides.lesson.given_logs import given_logs
from raftviz.slides.lesson.takes import Take
from raftviz.slides.shots import narration
from raftviz.viewer.copies import copy_of
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.panel_names import LOGS
from raftviz.viewer.screen import ScreenState

MAX_FACT = 36
"""The most characters of one of the header's facts."""


class Exposure(NamedTuple):
    """A moment of a step, and what is concealed in it."""

    is_after_experiment: bool
    secrets: frozenset[Secret]


@dataclass(frozen=True, slots=True)
class Still:
    """What a page shows of an exposure."""

    diagram: Diagram | SequenceDiagram | None
    """None if the step is only text, and while the question is about given logs."""
    caption: str
    strip: tuple[Text, ...]
    """The facts of the explorer's header that the page needs."""
    given_logs: str = ""
    """Those logs, as text."""
    picture: Picture | None = None
    """The diagram, once it is drawn."""
    fallback: Fallback | None = None
    """Why the diagram is not the sequence diagram that the step asks for."""


Stills = dict[Exposure, Still]


def stills_of(
    takes: Sequence[Take], exposures: Sequence[Sequence[Exposure]], theme: str
) -> Iterator[Stills]:
    """Yield a drawn still for each of each take's exposures, which are in the order of time."""
    studio = Studio()
    described = [
        (take, studio.stills(take, each)) for take, each in zip(takes, exposures, strict=True)
    ]
    for _, group in groupby(described, key=lambda pair: layout_of(pair[0])):
        (first, *_), steps = zip(*group, strict=True)
        yield from _drawn(steps, theme, HEIGHT_ABOVE_CAPTION if first.step.plays else SLIDE_HEIGHT)


def layout_of(take: Take) -> int | str:
    """Name the pages whose servers keep their places: a step's, or a tour's until it adds logs."""
    if not take.step.plays:
        return take.index
    return "tour" if ScreenPart.LOGS in take.step.hidden else "tour with logs"


def _drawn(steps: Sequence[Stills], theme: str, height: float) -> list[Stills]:
    """Draw the stills with one layout, but those that conceal faults with their own.

    The order of the rows, and the gaps between them, would show a partition.
    """
    drawn = [dict(stills) for stills in steps]
    for conceals in (False, True):
        diagrams = {
            (number, exposure): still.diagram
            for number, stills in enumerate(steps)
            for exposure, still in stills.items()
            if still.diagram is not None and (Secret.FAULTS in exposure.secrets) == conceals
        }
        pictures = pictures_of(list(diagrams.values()), theme, height)
        for (number, exposure), picture in zip(diagrams, pictures, strict=True):
            drawn[number][exposure] = replace(steps[number][exposure], picture=picture)
    return drawn


class Studio:
    """Folds takes, in the order in which they were played. It is the state's presenter."""

    def __init__(self) -> None:
        self._state = ScreenState()
        self.presentation = LessonPresentation()
        self._state.follow(self)

    def stills(self, take: Take, exposures: Sequence[Exposure]) -> Stills:
        """Return a still for each exposure, not yet drawn. They must be in the order of time."""
        step = take.step
        if step.is_text_only:
            return dict.fromkeys(exposures, Still(diagram=None, caption="", strip=()))
        self._set_scene(take)
        before = copy_of(self._state.view) if step.wants_sequence else None
        stills = {}
        news: Sequence[Event] = ()
        for exposure in dict.fromkeys(exposures):
            if exposure.is_after_experiment and not news:
                news = take.experiment
                self._fold(news)
            presentation = replace(
                self.presentation,
                hidden=hidden_in(step, exposure.secrets),
                subject=resolve_subject(step.subject, self._state.live.view.leader),
                holds_goal=exposure.is_after_experiment and step.goal is not None,
            )
            self._present(presentation)
            if (logs := given_logs(step)) and not exposure.is_after_experiment:
                stills[exposure] = Still(diagram=None, caption="", strip=(), given_logs=logs)
            else:
                stills[exposure] = self._still(step, news, before)
        return stills

    def _set_scene(self, take: Take) -> None:
        presentation = step_presentation(take.step, take.index, plays=take.step.plays)
        self._present(replace(presentation, is_setting_up=True))
        self._fold(take.scene)
        self._present(presentation)

    def _present(self, presentation: LessonPresentation) -> None:
        self.presentation = presentation
        self._state.update_lesson()

    def _fold(self, events: Sequence[Event]) -> None:
        """Apply events, and freeze time after them."""
        if not events:
            return
        last = events[-1]
        frozen = ClockChanged(last.virtual_time, last.monotonic_time, rate=0.0)
        self._state.fold([*events, replace(last, what=frozen)], last.monotonic_time)

    def _still(self, step: Step, news: Sequence[Event], before: ClusterView | None) -> Still:
        """Return the present still. Only a step that wants a sequence diagram has ``before``."""
        state = self._state
        state.shown.caption.settle(state.view)
        focus = Focus(state, _marks_of(step, state), news)
        caption, strip = narration(state), () if step.plays else _strip(focus)
        sequence = None if before is None else sequence_of(focus, before, news)
        if isinstance(sequence, SequenceDiagram):
            return Still(sequence, caption, strip)
        return Still(diagram_of(focus), caption, strip, fallback=sequence)


def _marks_of(step: Step, state: ScreenState) -> Marks:
    """Return the marks that a step lists, and the usual ones of each kind that it cannot list."""
    usual = usual_marks(state)
    others = usual.intersection(FigureMark) if step.figure_marks is None else step.figure_marks
    # The text of a lesson from before marks may cite any mark, if the logs are its main picture.
    if step.marks is None or (step.marks == ALL_MARKS and step.layout != LOGS):
        return usual.intersection(LogMark).union(others)
    return step.marks | others


def _strip(focus: Focus) -> tuple[Text, ...]:
    """Return any violation of safety and, if it is marked, the cluster's status with the time."""
    header = HeaderFacts(focus.state)
    facts = {name: wording_of(fact, MAX_FACT) for name, fact in header.by_name().items()}
    alarm = block(Kind.BAD, facts.pop("safety", "")) if header.violated_properties() else ()
    if _has_unchecked_read(focus.view):  # "safe" would seem to vouch for it
        facts.pop("safety", None)
    names = ("up", "safety", "time") if focus.has_mark(FigureMark.STATUS) else ()
    return *alarm, *(facts[name] for name in names if name in facts)


def _has_unchecked_read(view: ClusterView) -> bool:
    return any(asked.consistency is not Consistency.LINEARIZABLE for asked in view.operations)
