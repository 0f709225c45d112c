"""Draws a step as class mode does, in the fewest cells that show all of it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from textwrap import wrap
from typing import NamedTuple

from rich.segment import Segment
from textual.geometry import Region, Size

from raft.printable import printable
from raft.wire.frames import Consistency
from raftviz.lesson.lesson import Step
from raftviz.lesson.secrecy import Secret
from raftviz.model.events import ClockChanged, Event
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.view import ClusterView
from raftviz.presenter.hiding import hidden_in
from raftviz.presenter.presentation import step_presentation
from raftviz.script.subject import resolve_subject
from raftviz.slides.deck import Picture
from raftviz.slides.description import description_of
from raftviz.slides.lesson.given_logs import given_logs
from raftviz.slides.lesson.shortage import Shortage, shortage_of
from raftviz.slides.lesson.takes import Take
from raftviz.slides.playback import FRAME
from raftviz.slides.shots import BOTH, narration
from raftviz.tui.bars.header import Header
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.screenshot import rows_of
from raftviz.tui.recorder.frames import FrameRecorder, frame_recorder
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.panel_names import CLUSTER, LOGS
from raftviz.viewer.preferences.document import Preferences

SMALLEST = Size(86, 16)
"""The columns and rows that give letters of 18 pt above five lines of text."""
SMALLEST_FOR_LOGS = Size(86, 15)
LARGEST = Size(104, 22)
COLUMNS_ADDED = 6
TOUR_SIZE = Size(86, 18)
"""The size of all of a tour's pictures, whose texts have only two lines."""
LISTING_MARGIN = " "
MAX_FACT = 36
"""The most characters of one of the header's facts."""


class Exposure(NamedTuple):
    """A moment of a step, and what is concealed in it."""

    is_after_experiment: bool
    secrets: frozenset[Secret]


@dataclass(frozen=True, slots=True)
class Still:
    """What the explorer shows for an exposure."""

    picture: Picture
    size: Size
    caption: str
    facts: dict[str, str]
    """The items of its header, by name."""
    is_unsafe: bool
    shortage: Shortage


Stills = dict[Exposure, Still]


class Studio:
    """Draws takes, in the order in which they were played. It is the screen's presenter."""

    def __init__(self, recorder: FrameRecorder, title: str) -> None:
        self._recorder = recorder
        self._state = recorder.explorer.state
        self._panels = recorder.explorer.panels
        self._header = Header(self._state, id="facts")
        self._header.guide_title = title
        self.presentation = LessonPresentation()
        self._state.follow(self)

    def stills(self, take: Take, exposures: Sequence[Exposure]) -> Stills:
        """Return a still for each exposure, all of one size. They must be in the order of time."""
        if take.step.plays:  # its scene continues the previous step's, so it can be set only once
            return self._stills_at(TOUR_SIZE, take, exposures)
        tries: dict[Size, Stills] = {}
        size = SMALLEST_FOR_LOGS if _panels_of(take.step) == (LOGS,) else SMALLEST
        while size not in tries:
            tries[size] = self._stills_at(size, take, exposures)
            size = _grown(size, _shortage(tries[size]))
        return min(tries.values(), key=lambda stills: sum(_shortage(stills)))

    def listing(self, text: str, size: Size) -> Picture:
        """Return lines of text as a picture. If they are too many, their middle is left out."""
        width, height = size.width - 2 * len(LISTING_MARGIN), size.height
        *lines, last = map(printable, text.splitlines())
        ending = wrap(last, width, max_lines=height // 2, break_on_hyphens=False)
        room = height - len(ending)
        if len(lines) > room:
            lines = [*lines[: room - 1], f"{'…':>4}  {len(lines) - room + 1} more lines"]
        shown = [*lines, *ending]
        shown += [""] * (height - len(shown))
        style = self._state.palette.text
        rows = [
            [Segment(f"{LISTING_MARGIN}{line[:width]}".ljust(size.width), style)] for line in shown
        ]
        return Picture(rows, "\n".join(shown).strip())

    def _stills_at(self, size: Size, take: Take, exposures: Sequence[Exposure]) -> Stills:
        step = take.step
        self._set_scene(take)
        self._panels.slide = _panels_of(step)
        self._recorder.call(lambda: self._panels.arrange(size))
        self._recorder.advance()
        stills = {}
        unplayed = take.experiment
        for exposure in exposures:
            if exposure.is_after_experiment:
                self._fold(unplayed)
                unplayed = ()
            presentation = replace(
                self.presentation,
                hidden=hidden_in(step, exposure.secrets),
                subject=resolve_subject(step.subject, self._state.live.view.leader),
                holds_goal=exposure.is_after_experiment and step.goal is not None,
            )
            self._present(presentation)
            still = self._still(size)
            if (logs := given_logs(step)) and not exposure.is_after_experiment:
                still = replace(still, picture=self.listing(logs, size), facts={})
            stills[exposure] = still
        return stills

    def _set_scene(self, take: Take) -> None:
        step = take.step
        if step.par:  # the room that the logs keep for a solution's entries would be a hint
            step = replace(step, solution=())
        presentation = replace(
            step_presentation(step, take.index),
            is_touring=step.plays,
            frames_subject=False,  # on paper, a thick border fuses with the labels beside it
        )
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

    def _still(self, size: Size) -> Still:
        state = self._state
        for moment in filter(None, (state.live, state.masked)):
            moment.traffic.ended.clear()  # folded at once, all would seem to have just arrived
            moment.caption.settle(moment.view)
        self._recorder.screen()
        rows = rows_of(self._recorder.explorer, Region(0, 0, *size))
        facts = self._header.facts(MAX_FACT)
        if state.view.measured is None:  # until then, the header repeats the load's command
            facts.pop("load", None)
        is_unsafe = bool(self._header.violated_properties())
        if not is_unsafe and _has_unchecked_read(state.view):  # "safe" would seem to vouch for it
            facts.pop("safety", None)
        return Still(
            picture=Picture(rows, description_of(state)),
            size=size,
            caption=narration(state),
            facts=facts,
            is_unsafe=is_unsafe,
            shortage=shortage_of(self._panels),
        )


@contextmanager
def open_studio(theme: str, title: str) -> Iterator[Studio]:
    """Open an explorer that has no lab, for the pictures of the lesson with this title."""
    with frame_recorder(FRAME) as recorder:
        explorer = Explorer(recorder.loop.create_future(), overrides=Preferences(theme=theme))
        explorer.panels.slide = BOTH
        explorer.state.animation.enabled = False
        recorder.open(explorer, LARGEST)
        recorder.advance()
        yield Studio(recorder, title)


def _panels_of(step: Step) -> tuple[str, ...]:
    """Return the panels that a step is about."""
    if ScreenPart.LOGS in step.hidden:
        return (CLUSTER,)
    return (LOGS,) if step.layout == LOGS else BOTH


def _has_unchecked_read(view: ClusterView) -> bool:
    return any(asked.consistency is not Consistency.LINEARIZABLE for asked in view.operations)


def _shortage(stills: Stills) -> Shortage:
    shortages = [still.shortage for still in stills.values()]
    return Shortage(
        of_columns=sum(shortage.of_columns for shortage in shortages),
        of_rows=sum(shortage.of_rows for shortage in shortages),
    )


def _grown(size: Size, shortage: Shortage) -> Size:
    """Return the next size to try: the same if nothing is left out, or if it cannot grow."""
    width = size.width + COLUMNS_ADDED if shortage.of_columns else size.width
    height = size.height + 1 if shortage.of_rows else size.height
    return Size(min(width, LARGEST.width), min(height, LARGEST.height))
