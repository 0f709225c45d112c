"""Finds the options that choose a part of an animation which is too long as a whole."""

from __future__ import annotations

import math
from collections.abc import Sequence

from raftviz.api.options import LabOptions
from raftviz.commands.syntax.reader import format_duration
from raftviz.script.walkthrough import Scene, Walkthrough
from raftviz.slides.clips import Clip, SlidesError, script_span
from raftviz.slides.scenes import scene_clips, shown_scenes
from raftviz.slides.speed import GifTooLongError, plan_speed

_DIVIDE = "divide the script with `# @scene TITLE` lines, and choose some with --scene"


def span_advice(error: GifTooLongError, start: float) -> str:
    """Return what to export instead of the span that begins at ``start``."""
    end = _last_millisecond_before(error.time)
    if end <= start:
        return f"too much happens at {format_duration(start)}: use a later --from, or {_DIVIDE}"
    return f"this part fits: --from {format_duration(start)} --until {format_duration(end)}"


def scene_advice(
    error: GifTooLongError, clips: Sequence[Clip], walkthrough: Walkthrough, options: LabOptions
) -> str:
    """Return what to export instead of these scenes: the first of them, or a span of one."""
    scenes = shown_scenes(walkthrough)
    fitting = [_line_numbers(clip.scene) for clip in clips[: error.fitting_clips]]
    numbers = [number for number, scene in enumerate(scenes, 1) if _line_numbers(scene) in fitting]
    if numbers:
        return f"this part fits: --scene {scene_list(numbers)}"
    start = round(clips[error.fitting_clips].start, 3)
    try:
        # A span is cut from the last cluster of the whole script, so it is measured there.
        whole = scene_clips(walkthrough, options, scenes, show=lambda _: None)
        plan_speed([script_span(whole, start, None)])
    except GifTooLongError as span_error:
        return span_advice(span_error, start)
    except SlidesError:
        pass  # no span can be exported
    return _DIVIDE


def scene_list(numbers: Sequence[int]) -> str:
    """Return ascending numbers in the syntax of ``--scene``, such as ``1,4-6``."""
    firsts = [number for number in numbers if number - 1 not in numbers]
    lasts = [number for number in numbers if number + 1 not in numbers]
    ranges = zip(firsts, lasts, strict=True)
    return ",".join(str(first) if first == last else f"{first}-{last}" for first, last in ranges)


def _line_numbers(scene: Scene) -> list[int]:
    """Identify a scene in any reading of its script. Lines with a condition never compare equal."""
    return [line.number for line in scene.lines]


def _last_millisecond_before(time: float) -> float:
    milliseconds = round(time * 1000, 3)
    return (math.ceil(milliseconds) - 1) / 1000
