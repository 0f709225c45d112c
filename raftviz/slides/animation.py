"""Makes the frames of an animation from clips."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import compress, groupby
from typing import NamedTuple

from raftviz.explain.narrator import WORDS_PER_SECOND
from raftviz.slides.clips import Clip, ShowProgress
from raftviz.slides.playback import FRAME, ClipPlayback
from raftviz.slides.shots import BOTH, Shot, narration, slide_recorder
from raftviz.slides.speed import SpeedPlan, headline

MIN_REST = 2.0
"""The fewest seconds for which an animation rests at the end of a scene."""


class _MovingFrame(NamedTuple):
    shot: Shot
    headline: str


def animation_shots(
    clips: Sequence[Clip],
    theme: str,
    pictures: tuple[str, ...],
    show: ShowProgress,
    plan: SpeedPlan,
) -> list[Shot]:
    """Return the frames of the clips. Each rests on its caption."""
    choices = plan.choices()
    total = plan.frames + len(clips)
    shots: list[Shot] = []
    with slide_recorder(clips, theme, pictures or BOTH) as recorder:
        state = recorder.explorer.state
        playback = ClipPlayback(state)
        for clip in clips:
            frames = []
            for _ in compress(playback.play(clip), choices):
                shot = Shot(clip.scene.title, recorder.screen(), narration(state))
                frames.append(_MovingFrame(shot, headline(state)))
                show((len(shots) + len(frames)) / total)
            if plan.is_sped_up:
                shots += _with_readable_captions(frames)
            else:
                shots += [frame.shot for frame in frames]
            playback.finish(clip)
            caption = clip.scene.caption or narration(state)
            rest = max(_reading_time(caption), MIN_REST)
            shots.append(Shot(clip.scene.title, recorder.screen(), caption, rest))
            show(len(shots) / total)
    return _without_repeats(shots)


def _reading_time(caption: str) -> float:
    return len(caption.split()) / WORDS_PER_SECOND


def _with_readable_captions(frames: Sequence[_MovingFrame]) -> Iterator[Shot]:
    """Cut each caption to its headline, unless it stays long enough to be read in full."""
    for caption, group in groupby(frames, key=lambda frame: frame.shot.caption):
        run = list(group)
        is_readable = len(run) * FRAME >= _reading_time(caption)
        for frame in run:
            yield frame.shot if is_readable else replace(frame.shot, caption=frame.headline)


def _without_repeats(shots: Sequence[Shot]) -> list[Shot]:
    """Show a frame for longer, instead of several times."""
    kept: list[Shot] = []
    for shot in shots:
        if kept and replace(kept[-1], seconds=shot.seconds) == shot:
            kept[-1] = replace(shot, seconds=kept[-1].seconds + shot.seconds)
        else:
            kept.append(shot)
    return kept
