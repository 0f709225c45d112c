"""Divides a lesson's file into its front matter and steps, and a step into its TOML and text."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from raft.printable import printable
from raftviz.lesson.table import Source, Table
from raftviz.model.text.typography import normalize, visible

MAX_TEXT = 20_000
"""The most characters of Markdown that one lesson step may contain."""
MAX_BLOCKS = 500
"""The most lines, list items and table cells that one lesson step may contain.

The limit exists because the screen creates a widget for each.
"""
FRONT = "+++"
HEADING = re.compile(r"##\s")
FENCE = "```"
FENCE_LINE = re.compile(r"```|\s+```[^`]*$")
_CONTAINERS = re.compile(r"(?:\s*+(?:>|[-+*]\s|[0-9]++[.)]\s))*+")
_ID_LINE = re.compile(r'id = "([a-z0-9-]+)"')
RULE = "---"
_RULES = (RULE, "\u2014", "\u2014-", "\u2013-")
"""The Markdown separator ``---``, and the forms into which autocorrection turns it."""


@dataclass(slots=True)
class StepSection:
    """The lines of one step. ``line`` is the line number of its heading."""

    title: str
    line: int
    lines: list[str] = field(default_factory=list)


def refuse_control_characters(source: Source) -> None:
    for number, line in enumerate(source.lines, 1):
        if (shown := printable(visible(line))) != visible(line):
            raise source.error(number, f"invisible or control characters: {shown}", "remove them")


def _marker(line: str) -> str:
    """Normalize a line, without case or whitespace, for comparison with ``+++`` or a code fence."""
    return "".join(normalize(line).lower().split())


def split_front(source: Source) -> tuple[Table, int]:
    """Return the table of the front matter and the number of the line that closes it."""
    markers = ((n, marker) for n, line in enumerate(source.lines, 1) if (marker := _marker(line)))
    opening, marker = next(markers, (1, ""))
    if marker != FRONT:
        right = f"begin with {FRONT}, a title, and {FRONT} again"
        raise source.error(opening, "no front matter", right)
    for number, marker in markers:
        if marker == FRONT:
            return source.toml(opening + 1, number - 1), number
    raise source.error(opening, "the front matter has no end", f"close it with a line {FRONT}")


def split_sections(source: Source, front_end: int) -> list[StepSection]:
    sections: list[StepSection] = []
    fenced = False
    for number, line in enumerate(map(visible, source.lines[front_end:]), front_end + 1):
        if FENCE_LINE.match(line):
            fenced = not fenced
        if not fenced and (heading := HEADING.match(line)):
            sections.append(StepSection(line[heading.end() :].strip(), number))
        elif sections:
            sections[-1].lines.append(line)
        elif line.strip():
            raise source.error(number, "text before the first step", "begin with `## its title`")
    return sections


def split_block(source: Source, section: StepSection) -> tuple[Table, str]:
    """Split a step into the TOML block below its heading (empty if absent) and its text."""
    start = text_start(source, section)
    text = "\n".join(section.lines[start:]).strip()
    if start == 0:
        return Table(source, {}, section.line, section.line), text
    opening = section.line + 1 + _first_content(section.lines)
    closing = section.line + start
    return source.toml(opening + 1, closing - 1), text


def table_with_id(source: Source, section: StepSection) -> Table:
    """Return a step's TOML block, or only its first line if that states the id, which is faster."""
    if text_start(source, section):
        first = section.line + 2 + _first_content(section.lines)
        if stated := _ID_LINE.fullmatch(source.lines[first - 1]):
            return Table(source, {"id": stated[1]}, first, first)
    table, _ = split_block(source, section)
    return table


def text_start(source: Source, section: StepSection) -> int:
    """Return the position in a step's lines after its TOML block, or 0 if it has none."""
    lines = section.lines
    start = _first_content(lines)
    if not lines or _marker(lines[start]) != FENCE + "toml":
        return 0
    indented = lines[start].partition("`")[0] + FENCE
    for end in range(start + 1, len(lines)):
        if lines[end].rstrip() in (FENCE, indented):
            return end + 1
    opening = section.line + 1 + start
    raise source.error(opening, "the block has no end", f"close it with a line {FENCE}")


def _first_content(lines: list[str]) -> int:
    return next((n for n, line in enumerate(lines) if line.strip()), 0)


def refuse_long_text(source: Source, section: StepSection, text: str) -> None:
    if len(text) > MAX_TEXT:
        excess = f"{MAX_TEXT} characters of text"
    elif sum(map(_blocks, text.split("\n\n"))) > MAX_BLOCKS:
        excess = f"{MAX_BLOCKS} lines, list items and table cells"
    else:
        return
    raise source.error(section.line, f"a step with more than {excess}", "split it")


def _blocks(paragraph: str) -> int:
    """Return an upper bound on the number of Markdown blocks in a paragraph."""
    lines = paragraph.split("\n")
    columns = max(line.count("|") for line in lines) + 1
    return len(lines) * columns + sum(map(_nesting_depth, lines))


def _nesting_depth(line: str) -> int:
    """Return the number of block quote and list markers with which a line of Markdown begins."""
    markers = _CONTAINERS.match(line)
    return len(markers[0].replace(">", "> ").split()) if markers else 0


def split_at_rule(text: str) -> tuple[str, str]:
    """Split a step's text at the first ``---`` line into the narrative and the explanation."""
    lines = text.split("\n")
    rules = (n for rule in _RULES for n, line in enumerate(lines) if line.rstrip() == rule)
    at = next(rules, len(lines))
    return "\n".join(lines[:at]).strip(), "\n".join(lines[at + 1 :]).strip()
