"""The walkthrough that puts typed logs on real servers."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise

from raftviz.exam.answers.parts import DeckPart
from raftviz.exam.answers.problem import LogsProblem, format_problem, read_problem
from raftviz.exam.answers.staging import live_answer, live_notes
from raftviz.exam.answers.walkthrough import REWIND_NOTICE, walkthrough_script
from raftviz.script.parser import read_script
from raftviz.script.setup import example_of
from raftviz.script.walkthrough import Scene, Walkthrough, is_assertion, parse_walkthrough


def logs_walkthrough(text: str) -> Walkthrough:
    """Return a walkthrough that opens at the logs in ``text``. Raises LogsError.

    Its links are equal, whichever lab it is opened in.
    """
    walkthrough = problem_walkthrough(read_problem(text))
    scenes = (
        replace(scene, lines=tuple(line.with_spread(0.0) for line in scene.lines))
        for scene in walkthrough.scenes
    )
    return replace(walkthrough, scenes=tuple(scenes))


def problem_walkthrough(problem: LogsProblem) -> Walkthrough:
    """Return a walkthrough that opens at a problem's logs. Raises LogsError."""
    answer = live_answer(problem)
    script, parts = walkthrough_script(answer)
    walkthrough = parse_walkthrough(script, read_script(script.encode(), answer.problem.servers))
    arrival = parts.index(DeckPart.FIGURE)
    example = example_of(answer)
    scenes = [  # the captions quote typed labels and commands, which are no markup
        replace(scene, caption=str(scene.caption), example=example, part=part)
        for scene, part in zip(walkthrough.scenes, parts, strict=True)
    ]
    scenes[arrival] = replace(scenes[arrival], notes=live_notes(problem))
    return replace(
        walkthrough,
        title=str(walkthrough.title),
        scenes=tuple(scenes),
        opens_at=walkthrough.ends[arrival],
        logs=format_problem(problem),
    )


def expanded_walkthrough(written: Walkthrough) -> Walkthrough:
    """Return all scenes for a script whose only command is ``logs``, with the author's comments."""
    (own,) = written.scenes
    generated = problem_walkthrough(read_problem(own.lines[0].logs))
    arrival = generated.ends.index(generated.opens_at)
    scenes = list(generated.scenes)
    usual = scenes[arrival]
    has_caption = bool(written.title and own.caption)
    scenes[arrival] = replace(
        usual,
        title=own.title or usual.title,
        caption=own.caption if has_caption else usual.caption,
        notes=() if has_caption else usual.notes,
        subject=own.subject,
    )
    title = written.title or generated.title
    return replace(generated, title=title, scenes=tuple(scenes), problems=written.problems)


def as_excerpt(walkthrough: Walkthrough, chosen: Sequence[Scene]) -> list[Scene]:
    """Return some scenes of given logs, with captions that do not rely on the omitted ones.

    A caption announces a return to the given logs if the previous chosen scene has left them.
    """
    excerpt = [chosen[0]]
    for previous, scene in pairwise(chosen):
        first = walkthrough.scenes.index(previous) + 1
        last = walkthrough.scenes.index(scene)
        rewinds = any(map(_rewinds, walkthrough.scenes[first : last + 1]))
        caption = scene.caption
        if caption.startswith(REWIND_NOTICE):  # otherwise it may be a ``Comment``, and stays one
            caption = caption.removeprefix(REWIND_NOTICE)
        if rewinds and _leaves_given_logs(previous):
            caption = REWIND_NOTICE + caption
        excerpt.append(replace(scene, caption=caption))
    return excerpt


def _rewinds(scene: Scene) -> bool:
    """Return whether a scene starts from the given logs again."""
    return any(line.logs for line in scene.lines)


def _leaves_given_logs(scene: Scene) -> bool:
    """Return whether a scene acts on servers that have reached the given logs."""
    if scene.part in (DeckPart.HISTORY, DeckPart.FIGURE):
        return False
    return not all(line.logs or is_assertion(line) for line in scene.lines)
