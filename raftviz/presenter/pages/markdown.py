"""Renders a lesson's Markdown with Rich, without Rich's own colours, links or highlighting."""

from __future__ import annotations

import re
import sys
from copy import copy
from typing import ClassVar

from markdown_it import MarkdownIt
from markdown_it.token import Token
from rich.console import Console, ConsoleOptions, RenderResult
from rich.markdown import CodeBlock, Heading, Markdown, MarkdownElement, TableElement
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

_PARSER = MarkdownIt("commonmark", {"html": False}).enable(["strikethrough", "table"])
_LETTER = "[A-Za-z\u0391-\u03c9]"
"""Latin and Greek. Other scripts name no variables, and may have no space around an emphasis."""
_LEFT_OPERAND = rf"(?:{_LETTER}|[0-9²³)\]])"
_PRODUCT = re.compile(rf"{_LEFT_OPERAND}\*(?:{_LETTER}|-?[0-9]|[(\[])")
_POWER = re.compile(rf"{_LEFT_OPERAND}\*\*[0-9]")
_WITHIN_WORD = re.compile(rf"{_LETTER}{{2}}\*{_LETTER}{{2}}")
_CONTEXT = 2
"""The characters on each side of an asterisk that decide what it is."""


class _Code(CodeBlock):
    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        code = Text(self.text.plain.rstrip(), "bold", overflow="fold")
        yield Padding.indent(code, 2)


class _Heading(Heading):
    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        yield Text(self.text.plain, "bold")


class _Table(TableElement):
    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        for table in super().__rich_console__(console, options):
            assert isinstance(table, Table)
            for column in table.columns:
                column.overflow = "fold"
            unlimited = options.update_width(sys.maxsize)
            if console.measure(table, options=unlimited).minimum > options.max_width:
                table.padding = 0  # Rich would keep the padding, and drop whole columns
            yield table


class LessonMarkdown(Markdown):
    """Markdown with plain headings and code. A word that is wider than a row is folded."""

    elements: ClassVar[dict[str, type[MarkdownElement]]] = {
        **Markdown.elements,
        "fence": _Code,
        "code_block": _Code,
        "heading_open": _Heading,
        "table_open": _Table,
    }


_BLANK = LessonMarkdown("", hyperlinks=False)
"""Rich builds a parser for each new instance, which takes longer than rendering a paragraph."""


def markdown_of(text: str) -> LessonMarkdown:
    markdown = copy(_BLANK)
    markdown.parsed = parse(text)
    return markdown


def parse(text: str) -> list[Token]:
    """Parse a lesson's Markdown. HTML becomes text, and an image its alternative text."""
    blocks = _PARSER.parse(text)
    for block in blocks:
        _keep_multiplication_signs(block.children or [])
    for token in (child for block in blocks for child in block.children or ()):
        if token.type == "image":
            token.type = "text"
            token.tag = ""
            token.children = None
    return blocks


def _keep_multiplication_signs(tokens: list[Token]) -> None:
    """Turn an emphasis whose two marks are both operators, as in 2*3*4, back into asterisks."""
    openings: list[int] = []
    for index, token in enumerate(tokens):
        if token.type in ("em_open", "strong_open"):
            openings.append(index)
        elif token.type in ("em_close", "strong_close"):
            marks = openings.pop(), index
            if _is_arithmetic([_in_context(tokens, mark) for mark in marks]):
                for mark in marks:
                    tokens[mark] = Token("text", "", 0, content=token.markup)


def _in_context(tokens: list[Token], index: int) -> str:
    """Return a mark of emphasis, between the characters of plain text that touch it."""

    def text_at(place: int) -> str:
        is_text = 0 <= place < len(tokens) and tokens[place].type == "text"
        return tokens[place].content if is_text else ""

    return text_at(index - 1)[-_CONTEXT:] + tokens[index].markup + text_at(index + 1)[:_CONTEXT]


def _is_arithmetic(marks: list[str]) -> bool:
    """Return whether all marks stand between operands, and do not merely stress a syllable."""
    if all(map(_WITHIN_WORD.fullmatch, marks)):
        return False
    return all(_PRODUCT.search(mark) or _POWER.search(mark) for mark in marks)
