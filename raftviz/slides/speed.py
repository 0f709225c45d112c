"""Fits an animation into its time limit, by speeding up the stretches in which nothing is new."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby

from raftviz.slides.clips import Clip, SlidesError
from raftviz.slides.playback import FRAME, ClipPlayback
from raftviz.viewer.screen import ScreenState

MAX_SECONDS = 60
"""The most seconds of movement in an animation. Pillow holds a megabyte for each frame."""
MAX_SPEED = 3
"""The highest speed-up. It leaves a message four frames on its way."""
GLANCE_FRAMES = 7
"""No stretch is shortened to fewer frames than these, in which a headline can be read."""


class GifTooLongError(SlidesError):
    """An animation exceeds the limit even at the highest speed."""

    def __init__(self, fitting_clips: int, time: float) -> None:
        super().__init__(
            f"a GIF moves for at most {MAX_SECONDS} s, and this one would be too fast to read"
        )
        self.fitting_clips = fitting_clips
        self.time = time
        """The simulated time of the first frame that does not fit."""


@dataclass(frozen=True, slots=True)
class SpeedPlan:
    """Which frames an animation shows. A stretch is a run of frames with the same headline."""

    stretches: Sequence[int]
    """The number of frames in each stretch, at the automatic rate."""
    cap: int
    """The number of frames to which a longer stretch is shortened, as ``MAX_SPEED`` allows."""

    @property
    def frames(self) -> int:
        return sum(_shortened(length, self.cap) for length in self.stretches)

    @property
    def is_sped_up(self) -> bool:
        return self.frames < sum(self.stretches)

    def choices(self) -> Iterator[bool]:
        """Yield whether each frame is shown. Those of a stretch are evenly spaced."""
        for length in self.stretches:
            count = _shortened(length, self.cap)
            shown = {number * length // count for number in range(count)}
            yield from (frame in shown for frame in range(length))

    def notice(self) -> str:
        """Return what to tell the user of an animation that is sped up."""
        return (
            f"Sped up to fit: {sum(self.stretches) * FRAME:.1f} s of movement take "
            f"{self.frames * FRAME:.1f} s, and brief captions show only their headline."
        )


def plan_speed(clips: Sequence[Clip]) -> SpeedPlan:
    """Return the slowest plan that fits, without drawing. Raises GifTooLongError."""
    max_frames = round(MAX_SECONDS / FRAME)
    stretches = _stretches(clips, max_frames)
    plan = SpeedPlan(stretches, cap=max(stretches, default=0))
    while plan.frames > max_frames:
        plan = SpeedPlan(stretches, plan.cap - 1)
    return plan


def headline(state: ScreenState) -> str:
    """Return the first part of the explorer's caption, which says what happens but not why."""
    return "" if state.statement is None else state.statement.headline


def _stretches(clips: Sequence[Clip], max_frames: int) -> list[int]:
    """Return the length of each stretch. Raises GifTooLongError as soon as no plan can fit."""
    state = ScreenState()
    playback = ClipPlayback(state)
    stretches = []
    frames_left = max_frames
    for number, clip in enumerate(clips):
        for _, frames in groupby(headline(state) for _ in playback.play(clip)):
            length = 0
            for _ in frames:
                length += 1
                if _shortened(length, GLANCE_FRAMES) > frames_left:
                    raise GifTooLongError(number, playback.time)
            stretches.append(length)
            frames_left -= _shortened(length, GLANCE_FRAMES)
        playback.finish(clip)
    return stretches


def _shortened(length: int, cap: int) -> int:
    at_highest_speed = math.ceil(length / MAX_SPEED)
    return max(min(length, cap), at_highest_speed)
