"""Makes the frames of an animation from clips."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from itertools import compress, groupby
from typing import NamedTuple

from raftviz.explain.narrator import WORDS_PER_SECOND
from raftviz.model.events import LabStarted
from raftviz.slides.clips import Clip, ShowProgress
from raftviz.slides.playback import FRAME, ClipPlayback
from raftviz.slides.shots import Shot, narration
from raftviz.slides.speed import SpeedPlan, headline
from raftviz.tui.explorer import Explorer
from raftviz.tui.recorder.frames import FrameRecorder, frame_recorder
from raftviz.viewer.panel_names import CLUSTER, LOGS
from raftviz.viewer.preferences.document import Preferences

BOTH = CLUSTER, LOGS
LARGE_CELLS = 78, 16
"""The columns and rows for one picture of at most ``FEW_SERVERS``."""
SMALL_CELLS = 104, 22
FEW_SERVERS = 5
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
    with _explorer_recorder(clips, theme, pictures or BOTH) as recorder:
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


@contextmanager
def _explorer_recorder(
    clips: Sequence[Clip], theme: str, pictures: tuple[str, ...]
) -> Iterator[FrameRecorder]:
    """Open an explorer that has no lab, and shows only these pictures."""
    payloads = (event.what for clip in clips for event in (*clip.before, *clip.events))
    servers = max(len(what.servers) for what in payloads if isinstance(what, LabStarted))
    is_roomy = pictures != BOTH and servers <= FEW_SERVERS
    with frame_recorder(FRAME) as recorder:
        explorer = Explorer(recorder.loop.create_future(), overrides=Preferences(theme=theme))
        explorer.panels.slide = pictures
        explorer.state.animation.enabled = True
        recorder.open(explorer, LARGE_CELLS if is_roomy else SMALL_CELLS)
        recorder.advance()
        yield recorder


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
