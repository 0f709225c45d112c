"""Reads a lesson's outline. The list of lessons needs no more, and no slow imports."""

from __future__ import annotations

from functools import cache

from raftviz.lesson.ids import ID, MAX_ID, derive_ids
from raftviz.lesson.lesson import Outline
from raftviz.lesson.parsing.formats import read_format
from raftviz.lesson.parsing.sections import (
    FENCE,
    StepSection,
    split_front,
    split_sections,
    table_with_id,
)
from raftviz.lesson.table import Source
from raftviz.model.text.typography import visible

MAX_MINUTES = 240
MAX_PLACE = 999


@cache
def outline(name: str, text: str, file: str) -> Outline:
    """Parse only the front matter, the headings and the ids. This is faster than ``parse``."""
    source = Source(file, tuple(text.split("\n")))
    front, end = split_front(source)
    sections = split_sections(source, end)
    return Outline(
        name,
        visible(front.needed_text("title")),
        tuple(section.title for section in sections),
        front.prose("topic") or "",
        front.number("minutes", 0, 1, MAX_MINUTES),
        front.number("place", 0, 1, MAX_PLACE),
        tuple(read_ids(source, sections, read_format(front))),
    )


def read_ids(source: Source, sections: list[StepSection], version: int) -> list[str]:
    """Return the id of each step: the stated one, or in format 1 one derived from its title."""
    derived = derive_ids(section.title for section in sections)
    if version == 1:
        return derived
    lines: dict[str, int] = {}
    for section, proposal in zip(sections, derived, strict=True):
        table = table_with_id(source, section)
        example = f'id = "{proposal if ID.fullmatch(proposal) else "leader-crashes"}"'
        stated = table.text("id")
        if stated is None:
            right = f"write {example} in a {FENCE}toml block below the heading"
            raise source.error(section.line, "a step without an id", right)
        if len(stated) > MAX_ID or not ID.fullmatch(stated):
            right = f"write lower-case words with hyphens, up to {MAX_ID} characters: {example}"
            raise table.error("id", f"`{stated}` is not a valid id", right)
        if stated in lines:
            wrong = f"the step on line {lines[stated]} is also `{stated}`"
            raise table.error("id", wrong, "give each step its own id")
        lines[stated] = section.line
    return list(lines)
