"""Derives the students' copy of a teacher's lesson, for a web page and for homework.

The copy is written anew from the parsed tables, so it has none of their comments. It lacks the
notes, and a challenge has the traits of its solution in place of the commands. A copy for homework
has only what homework shows: the challenges, without their spoilers.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Container, Iterable

from raftviz.environment.toml_text import toml_lines
from raftviz.lesson import library
from raftviz.lesson.lesson import Advice, Step
from raftviz.lesson.parsing.commands import SCENE_REFERENCE
from raftviz.lesson.parsing.formats import FORMAT_WITH_COPIES, read_format
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.parsing.sections import (
    FENCE,
    FRONT,
    split_at_rule,
    split_block,
    split_front,
    split_sections,
)
from raftviz.lesson.public_markdown import public_markdown
from raftviz.lesson.secrecy import AT_THE_START, Secret, secrets_of, without_help
from raftviz.lesson.table import Source, Table
from raftviz.lesson.traits import traits_of

_TEACHERS_KEYS = ("notes",)
_KEYS_OF_SOLUTION = ("solution", "moves", "rule", "withheld")
"""Besides the solution, the keys that can hint at it, and that no attempt at a challenge reads."""
_KEYS_OF_ENDING = ("summary", "reading")
"""The front matter that a lesson shows after its last step. Homework has an ending of its own."""
_STAMP = f"{FRONT}\n# The students' copy of a lesson, written by raftviz. Checksum: "
_CHECKSUM_DIGITS = 16
_ORIGIN = "# Homework from the lesson: "
"""Precedes the original's name. It is a comment, because only the build of a site reads it."""


def students_copy(text: str, file: str, *, is_graded: bool = False, origin: str = "") -> str:
    """Return the text of the students' copy. ``file`` is named in errors. Raises LessonError.

    ``origin`` is the lesson's name in links, which ``origin_of`` returns. The copy of a copy lacks
    what an earlier release or an editor has left in that.
    """
    lesson = parse(file, text, file)
    source = Source(file, tuple(text.split("\n")))
    front, front_end = split_front(source)
    step_lines: list[str] = []
    scene_commands: list[str] = []
    for section, step in zip(split_sections(source, front_end), lesson.steps, strict=True):
        if is_graded and not step.par:
            continue
        table, prose = split_block(source, section)
        secrets = secrets_of(step, AT_THE_START, is_graded=is_graded)
        step_lines += ["", f"## {section.title}", "", *_step_lines(table, prose, step, secrets)]
        scene_commands += table.texts("scene")
    values = _homework_front_matter(front, scene_commands) if is_graded else _front_matter(front)
    lines = [_ORIGIN + origin] if origin else []
    lines += [*toml_lines(values), FRONT, *step_lines]
    copy = _stamped("\n".join(lines) + "\n")
    # The copy can exceed a limit, and a step may have no text but a comment.
    library.read(file, copy.encode(), f"the students' copy of {file}")
    return copy


def origin_of(copy: str) -> str:
    """Return the name of the lesson from which a copy for homework came; empty if it has none."""
    stated = re.search(f"^{re.escape(_ORIGIN)}(?P<name>.*)$", copy, re.MULTILINE)
    return stated["name"] if stated else ""


def is_unedited_copy(text: str) -> bool:
    """Return whether ``students_copy`` returned exactly this text, and so can make it again."""
    _, _, body = text.removeprefix(_STAMP).partition("\n")
    return text == _stamped(body)


def _stamped(body: str) -> str:
    checksum = hashlib.sha256(body.encode()).hexdigest()[:_CHECKSUM_DIGITS]
    return f"{_STAMP}{checksum}\n{body}"


def _front_matter(front: Table) -> dict[str, object]:
    original = read_format(front)
    formats = {"format": max(original, FORMAT_WITH_COPIES), "original_format": original}
    return formats | front.values_without(formats)


def _homework_front_matter(front: Table, scene_commands: list[str]) -> dict[str, object]:
    """Return the front matter without the ending, and with only the scenes that are referred to.

    The scene of a step that homework lacks may continue from a challenge's solution.
    """
    values = _without(_front_matter(front), (*_KEYS_OF_ENDING, "scenes"))
    shared = front.table("scenes")
    if shared is None:
        return values
    used = _scenes_named_in(scene_commands)
    for name in reversed(shared.names()):  # a scene can include only earlier ones
        if name in used:
            used |= _scenes_named_in(shared.texts(name))
    scenes = {name: list(shared.texts(name)) for name in shared.names() if name in used}
    return values | {"scenes": scenes} if scenes else values


def _scenes_named_in(commands: Iterable[str]) -> set[str]:
    references = map(SCENE_REFERENCE.match, commands)
    return {reference[1].rstrip() for reference in references if reference}


def _step_lines(table: Table, prose: str, step: Step, secrets: frozenset[Secret]) -> list[str]:
    """Return a step's block and text. The player needs all secrets but those of a challenge."""
    values = table.values_without(_TEACHERS_KEYS)
    text = public_markdown(prose)
    if Secret.SPOILERS in secrets:
        values = _without_spoilers(values, step)
        text, _explanation = split_at_rule(text)
    if Secret.SOLUTION in secrets:
        values = _without_solution(values, text, step)
    return [f"{FENCE}toml", *toml_lines(values), FENCE, "", text]


def _without_spoilers(values: dict[str, object], challenge: Step) -> dict[str, object]:
    shown = without_help(challenge)
    values = _without(values, ["hints", "lost"])
    if shown.question is None:
        values = _without(values, ["question"])
    if shown.lost:
        values["lost"] = [_advice_value(dead_end) for dead_end in shown.lost]
    return values


def _advice_value(advice: Advice) -> object:
    if advice.condition is None:
        return advice.text
    return {"when": advice.condition, "text": advice.text}


def _without_solution(values: dict[str, object], text: str, challenge: Step) -> dict[str, object]:
    values = _without(values, _KEYS_OF_SOLUTION)
    shown = "\n".join((*toml_lines(values), text))
    traits = traits_of(challenge)
    # A key of the store matters only where a text names it, and any other would be a clue.
    keys = sorted(key for key in traits.keys if f"`{key}`" in shown)
    values["withheld"] = {"time": traits.time.value, "uses_log": traits.uses_log, "keys": keys}
    return values


def _without(values: dict[str, object], keys: Container[str]) -> dict[str, object]:
    return {key: value for key, value in values.items() if key.lower() not in keys}
