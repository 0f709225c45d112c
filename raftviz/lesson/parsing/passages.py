"""Reads the passages of a step that are only for the explorer: ``<explorer>Press k.</explorer>``.

The explorer shows such a passage without its tags, as GitHub does. Slides omit it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from raftviz.lesson.lesson import Lesson, LessonError, SlideTexts, Step
from raftviz.lesson.parsing.sections import RULE, StepSection
from raftviz.lesson.table import Source, Table

OPENING, CLOSING = "<explorer>", "</explorer>"
_MARKER = r"(?:[-+*]|\d++[.)]|\#++)[ ]"
"""Begins an item of a list, or a heading."""
_NEXT_BLOCK = rf"\n[ >]*+(?:\n|\||{_MARKER})"
"""An empty line, a table's row or a marker. Code in backticks cannot continue there."""
_TAG_OR_LITERAL = re.compile(
    rf"""
    ^[ ]*+(?P<fence>```++(?=[^`\n]*+$)|~~~++) .*? (?:^[ ]*+(?P=fence)|\Z)
    | (?P<ticks>`++) (?:(?:(?!{_NEXT_BLOCK}).)*? (?<!`)(?P=ticks)(?!`))?
    | <!-- .*? (?:-->|\Z)
    | \\[`<\\]
    | (?P<tag></?explorer>)
    """,
    re.DOTALL | re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
"""A tag, or a place in which a tag is only text: code, a comment or an escape."""
_CUT = "\0"
"""Stands where something was removed, until the white space around it is closed up."""
_EMPTIED_EMPHASIS = re.compile(rf"(?P<delimiter>\*\*?){_CUT}(?P=delimiter)")
_EMPTIED_START_OF_ITEM = re.compile(rf"(?<=[-+*.)] ){_CUT}\n ++(?!{_MARKER})")
_EMPTIED_LINE = re.compile(rf"^[ >]*+(?:{_MARKER})?+ *+{_CUT}[ {_CUT}]*+$\n?", re.MULTILINE)
_END_OF_CLAUSE = r"(?m:$)|[.,)](?!\w)"
_CUT_AND_SPARE_SPACE = re.compile(rf"(?<!\S){_CUT}++ | {_CUT}++(?={_END_OF_CLAUSE})|{_CUT}")
_WHERE_TAGS_WORK = "use it only in a step's text, its explanation, `task` and `why`"


def with_passages(step: Step, source: Source, section: StepSection) -> Step:
    """Return a step without the tags, and with its texts for slides. Raises LessonError."""
    reader = _TagReader(source, section)
    question = step.question
    for text in _texts_without_passages(step):
        reader.refuse_tags(text)
    narrative, narrative_on_slides = reader.readings(step.narrative)
    explanation, explanation_on_slides = reader.readings(step.explanation)
    task, task_on_slides = reader.readings(step.task or "")
    why, why_on_slides = reader.readings(question.why if question else "")
    unmarked = replace(
        step,
        narrative=narrative,
        explanation=explanation,
        task=task or None,
        question=question and replace(question, why=why),
    )
    if unmarked == step:
        return step
    texts = SlideTexts(narrative_on_slides, explanation_on_slides, task_on_slides, why_on_slides)
    return replace(unmarked, on_slides=texts)


def refuse_tags_in_front_matter(front: Table, lesson: Lesson) -> None:
    texts = {"title": [lesson.title], "summary": lesson.summary, "reading": [lesson.reading]}
    for key, lines in texts.items():
        if any(map(_tags_in, lines)):
            raise front.error(key, f"{OPENING} has no effect here", _WHERE_TAGS_WORK)


def _texts_without_passages(step: Step) -> Iterator[str]:
    """Yield the texts that are the same everywhere, or that only one kind of reader sees."""
    yield from (step.title, step.notes)
    yield from (advice.text for advice in (*step.hints, *step.lost))
    if step.question is not None:
        yield from (step.question.text, *step.question.choices)


class _TagReader:
    """Reads the tags in the texts of one step, and locates their mistakes."""

    def __init__(self, source: Source, section: StepSection) -> None:
        self._source = source
        self._section = section

    def readings(self, text: str) -> tuple[str, str]:
        """Return a text as the explorer shows it, and as a slide does."""
        tags = _tags_in(text)
        if not tags:
            return text, text
        self._refuse_unpaired(tags)
        starts = [0, *(tag.end() for tag in tags)]
        ends = [*(tag.start() for tag in tags), len(text)]
        pieces = [text[start:end] for start, end in zip(starts, ends, strict=True)]
        outside_passages = _EMPTIED_EMPHASIS.sub(_CUT, _CUT.join(pieces[::2]))
        return _closed_up(_CUT.join(pieces)), _closed_up(outside_passages)

    def refuse_tags(self, text: str) -> None:
        if tags := _tags_in(text):
            raise self._error(tags[0], "has no effect here", _WHERE_TAGS_WORK)

    def _refuse_unpaired(self, tags: list[re.Match[str]]) -> None:
        opening = None
        for tag in tags:
            is_closing = tag[0].lower() == CLOSING
            if is_closing and opening is None:
                raise self._error(tag, "has no beginning", f"write {OPENING} before the passage")
            if not is_closing and opening is not None:
                break
            opening = None if is_closing else tag
        if opening is not None:
            right = f"write {CLOSING} after the passage, before any other {OPENING} or a {RULE}"
            raise self._error(opening, "has no end", right)

    def _error(self, tag: re.Match[str], wrong: str, right: str) -> LessonError:
        """Return an error at the tag's line or, if TOML's escapes hide that, at the heading."""
        text = tag.string
        start_of_line = text.rfind("\n", 0, tag.start()) + 1
        line, _, _ = text[start_of_line:].partition("\n")
        numbered = enumerate(self._section.lines, self._section.line + 1)
        numbers = (number for number, written in numbered if line in written)
        return self._source.error(next(numbers, self._section.line), f"{tag[0]} {wrong}", right)


def _tags_in(text: str) -> list[re.Match[str]]:
    return [found for found in _TAG_OR_LITERAL.finditer(text) if found["tag"]]


def _closed_up(text: str) -> str:
    """Remove a text's cuts, and leave no empty line, list item or spare space in their place."""
    text = _EMPTIED_START_OF_ITEM.sub(_CUT, text)
    text = _EMPTIED_LINE.sub("", text)
    return _CUT_AND_SPARE_SPACE.sub("", text).strip()
