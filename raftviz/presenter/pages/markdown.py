"""Renders a lesson's Markdown with Rich, without Rich's own colours, links or highlighting."""

from __future__ import annotations

import re
import sys
from copy import copy
from typing import ClassVar

from markdown_it import MarkdownIt, rules_block
from markdown_it.rules_block import StateBlock
from markdown_it.token import Token
from rich.console import Console, ConsoleOptions, RenderResult
from rich.markdown import CodeBlock, Heading, Markdown, MarkdownElement, TableElement
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from raft.printable import printable
from raftviz.model.text.typography import INVISIBLE, visible

_LEVELS_OF_LIST = 2
"""The parser counts a list and its item."""
_LAYOUT_HINT = re.compile(f"([{INVISIBLE}])")
"""A soft hyphen, a mark of direction or the like. A browser and a typesetter obey it."""
_NOT_SHOWN = {ord("\t"): " ", ord("\n"): " ", **dict.fromkeys(range(0x2061, 0x2065))}
"""What else HTML has entities for: white space, and the invisible operators of mathematics."""
_LETTER = "[A-Za-z\u0391-\u03c9]"
"""Latin and Greek. Other scripts name no variables, and may have no space around an emphasis."""
_LEFT_OPERAND = rf"(?:{_LETTER}|[0-9²³)\]])"
_PRODUCT = re.compile(rf"{_LEFT_OPERAND}\*(?:{_LETTER}|-?[0-9]|[(\[])")
_POWER = re.compile(rf"{_LEFT_OPERAND}\*\*[0-9]")
_WITHIN_WORD = re.compile(rf"{_LETTER}{{2}}\*{_LETTER}{{2}}")
_CONTEXT = 2
"""The characters on each side of an asterisk that decide what it is."""


def _deepest_paragraph(state: StateBlock, start: int, end: int, is_silent: bool) -> bool:
    """Read a list or a quotation as a paragraph, where the parser would drop it as too deep."""
    is_too_deep = state.level + _LEVELS_OF_LIST >= state.md.options.maxNesting
    return is_too_deep and rules_block.paragraph(state, start, end, is_silent)


_PARSER = MarkdownIt("commonmark", {"html": False}).enable(["strikethrough", "table"])
_PARSER.block.ruler.before("blockquote", "deepest_paragraph", _deepest_paragraph)
_EMPHASIS_PARSER = MarkdownIt("zero").enable(["emphasis", "backticks", "escape"])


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
    for token in _inline_tokens(markdown.parsed):
        token.content = visible(token.content)  # a terminal obeys no hint
    return markdown


def parse(text: str) -> list[Token]:
    """Parse a lesson's Markdown. HTML becomes text, and an image its alternative text."""
    blocks = _PARSER.parse(text)
    for block in blocks:
        _keep_multiplication_signs(block.children or [])
    for token in _inline_tokens(blocks):
        if token.type == "image":
            token.type = "text"
            token.tag = ""
            token.children = None
        if token.type == "text":
            token.content = _printable_with_hints(token.content)
    return blocks


def parse_emphasis(line: str) -> list[Token]:
    """Parse a line whose only markup is emphasis and code."""
    tokens = _inline_tokens(_EMPHASIS_PARSER.parseInline(line))
    _keep_multiplication_signs(tokens)
    return tokens


def _inline_tokens(blocks: list[Token]) -> list[Token]:
    return [child for block in blocks for child in block.children or ()]


def _printable_with_hints(text: str) -> str:
    """Return a text without the control characters for which its entities may stand."""
    parts = _LAYOUT_HINT.split(text.translate(_NOT_SHOWN))
    return "".join(part if part in INVISIBLE else _printable_within_line(part) for part in parts)


def _printable_within_line(text: str) -> str:
    """Like ``printable``, but a leading mark stays as it is: its letter may be in another style."""
    return printable(f" {visible(text)}")[1:]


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
