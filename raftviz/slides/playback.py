"""Moves the screen's state through clips at the automatic rate, whatever rate they ran at."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import takewhile

from raftviz.model import events as ev
from raftviz.model.pace import INSTANT, NOMINAL_RATE
from raftviz.model.screen_parts import ScreenPart
from raftviz.script.subject import Subject
from raftviz.slides.clips import Clip
from raftviz.viewer.lesson import IN_SCENES
from raftviz.viewer.motion import COMMAND_INTERVAL, STILL, next_move
from raftviz.viewer.screen import ScreenState

FRAME = 0.1
"""The seconds between two frames. A GIF counts in hundredths."""
_BOOKKEEPING = ev.ClockChanged, ev.CommandBegun, ev.CommandGiven


class ClipPlayback:
    """Folds clips into a state. It draws nothing, so it also measures an animation quickly."""

    def __init__(self, state: ScreenState) -> None:
        self._state = state
        self._virtual = 0.0
        self._real = 0.0
        """The seconds that have been played."""
        self._next_frame = 0.0
        self.presentation = IN_SCENES
        state.follow(self)

    @property
    def time(self) -> float:
        """The simulated time that has been reached."""
        return self._virtual

    def skip(self, clip: Clip) -> None:
        """Go to the picture that a clip's caption describes."""
        self._begin(clip)
        self._jump(clip.events, clip.end)
        self.finish(clip)

    def finish(self, clip: Clip) -> None:
        """Highlight the subject of a clip that has been played, and let the picture settle."""
        self.presentation = replace(self.presentation, subject=clip.scene.subject)
        self._state.update_lesson()
        self._state.real_now = None
        self._state.live.traffic.ended.clear()
        self._state.live.caption.settle(self._state.view)

    def hide(self, part: ScreenPart) -> None:
        """Hide a part of the picture, until the next clip."""
        self.presentation = replace(self.presentation, hidden=frozenset({part}))
        self._state.update_lesson()

    def play(self, clip: Clip) -> Iterator[None]:
        """Yield whenever the state is that of the next frame."""
        self._begin(clip)
        events = deque(clip.events)
        has_news = False  # whether something has happened since the last command began
        while events:
            event = events[0]
            if isinstance(event.what, ev.LabStarted):
                self._virtual = event.virtual_time
            yield from self._run_until(event.virtual_time)
            count = 1
            if isinstance(event.what, ev.MessageDelivered):
                deliveries = list(takewhile(self._is_delivery_now, events))
                count = len(deliveries)
                yield from self._deliver(deliveries)
            elif isinstance(event.what, ev.CommandBegun) and has_news:
                has_news = False
                yield from self._elapse(COMMAND_INTERVAL)
            has_news = has_news or not isinstance(event.what, _BOOKKEEPING)
            self._fold([events.popleft() for _ in range(count)])
        yield from self._run_until(clip.end)

    def _begin(self, clip: Clip) -> None:
        state = self._state
        self.presentation = replace(
            IN_SCENES,
            subject=Subject(labels=clip.scene.subject.labels),
            example=clip.scene.example,
            main_picture=clip.scene.layout,
        )
        state.update_lesson()
        state.live.pacer.guidance = state.guidance
        self._jump(clip.before, clip.start)
        if clip.before:
            state.forget_set_up()

    def _jump(self, events: Sequence[ev.Event], virtual: float) -> None:
        moment = self._state.live
        moment.fold(events, self._state.now)
        moment.traffic.ended.clear()
        moment.caption.settle(moment.view)
        self._virtual = virtual
        self._fold([])

    def _is_delivery_now(self, event: ev.Event) -> bool:
        is_now = event.virtual_time - self._virtual <= INSTANT
        return is_now and isinstance(event.what, ev.MessageDelivered)

    def _deliver(self, deliveries: Sequence[ev.Event]) -> Iterator[None]:
        """Carry the messages that a command delivers early to their receivers."""
        move, _ = next_move(deliveries, self._state.live, self._real)
        if move.arriving:
            self._state.animation.steps.move = move
            yield from self._elapse(move.seconds)
            self._state.animation.steps.move = STILL

    def _run_until(self, virtual: float) -> Iterator[None]:
        moment = self._state.live
        while virtual - self._virtual > INSTANT:
            pace = moment.pace = moment.pacer.pace(moment.view, self._virtual, is_scripted=True)
            span = max(min(virtual, pace.until) - self._virtual, INSTANT)
            yield from self._elapse(span / pace.rate, pace.rate)

    def _elapse(self, seconds: float, rate: float = 0.0) -> Iterator[None]:
        """Yield the frames of some real seconds, in which simulated time runs at ``rate``."""
        end = self._real + seconds
        while self._next_frame < end:
            self._move_to(self._next_frame, rate)
            self._fold([])
            self._next_frame += FRAME
            yield
        self._move_to(end, rate)

    def _move_to(self, real: float, rate: float) -> None:
        state = self._state
        seconds = real - self._real
        self._virtual += seconds * rate
        state.now += seconds * (state.rate or 1.0)  # messages and captions age by the lab's clock
        state.real_now = self._real = real

    def _fold(self, events: Sequence[ev.Event]) -> None:
        """Apply events, with the playback's clock in place of the recorded one."""
        state = self._state
        state.view.clock = ev.ClockChanged(self._virtual, state.now, NOMINAL_RATE, auto_rate=True)
        kept = [event for event in events if not isinstance(event.what, ev.ClockChanged)]
        state.live.fold(kept, state.now)
