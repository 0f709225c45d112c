"""Removes from Markdown what its readers do not see: comments, and the paths of images.

markdown-it decides what is code, an image or a link's definition. All else keeps its spelling.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from itertools import accumulate
from typing import NamedTuple

from markdown_it import MarkdownIt, rules_inline
from markdown_it.rules_inline import StateInline
from markdown_it.token import Token

_InlineRule = Callable[[StateInline, bool], bool]
_SOURCE = "source"
"""The key in a token's ``meta`` for the text from which it was parsed."""
_PRIVATE = re.compile(
    r"""
    <!-- .*? -->
    | (?P<tag><img) \s (?:"[^"]*+"|'[^']*+'|[^<>])*+ >
    | ^\[[^\]\n]*+\]:[ ]*+(?:\#|<>)[ ][^\n]*+       # a comment in the form of a link's definition
    | (?P<image>!\[[^\]\n]*+\]) \((?:[^()\n]|\([^()\n]*+\))*+\)
    """,
    re.DOTALL | re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
"""What is private outside code: HTML, and what the parser rejects, such as a path with a space."""


class _Span(NamedTuple):
    """A part of the text that the parser has recognized, and what students get in its place."""

    start: int
    end: int
    public: str


class _Parser(MarkdownIt):
    """Reports definitions, and the source of inline code and images. Indented text is no code."""

    def __init__(self) -> None:
        super().__init__("commonmark", {"inline_definitions": True, "store_labels": True})
        self.enable("table").disable("code")
        self.inline.ruler.at("backticks", _keeping_source(rules_inline.backtick))
        self.inline.ruler.at("image", _keeping_source(rules_inline.image))

    def validateLink(self, url: str) -> bool:  # noqa: N802 - markdown-it's name
        """Accept every address, also one with ``file:``."""
        return True


def public_markdown(text: str) -> str:
    """Return a text without comments, images' paths, and definitions that no link uses."""
    parts: list[str] = []
    position = 0
    private = _PRIVATE.search(text)
    for span in (*_spans(text), _Span(len(text), len(text), "")):
        while private and private.start() < span.start:
            parts += text[position : private.start()], _public_part(private)
            position = private.end()
            private = _PRIVATE.search(text, position)
        if span.start >= position:  # otherwise it is within a comment
            parts += text[position : span.start], span.public
            position = span.end
        if private and private.start() < position:
            private = _PRIVATE.search(text, position)
    return "".join(parts).strip()


def _public_part(private: re.Match[str]) -> str:
    if private["image"]:
        return f"{private['image']}()"
    return "<img>" if private["tag"] else ""


def _spans(text: str) -> Iterator[_Span]:
    """Yield the code, the images and the unused definitions, in their order."""
    blocks = _blocks(text)
    inlines = (token for block in blocks for token in block.children or ())
    linked_labels = {token.meta.get("label") for token in inlines if token.type == "link_open"}
    line_starts = [0, *accumulate(len(line) + 1 for line in text.split("\n"))]
    position = 0
    for block in blocks:
        if block.map is None:
            continue
        start, end = (min(line_starts[line], len(text)) for line in block.map)
        if block.type == "fence":
            yield _Span(start, end, text[start:end])
        elif block.type == "definition":
            if block.meta["id"] not in linked_labels:
                yield _Span(start, end, "")
            linked_labels.discard(block.meta["id"])  # only a label's first definition counts
        for token in block.children or ():
            if _SOURCE not in token.meta:
                continue
            if found := _pattern_of(token.meta[_SOURCE]).search(text, max(start, position), end):
                position = found.end()
                is_image = token.type == "image"
                public = f"![{public_markdown(token.content)}]()" if is_image else found[0]
                yield _Span(found.start(), position, public)


def _blocks(text: str) -> list[Token]:
    """Parse a text. A block of HTML is parsed further, because a lesson shows it as Markdown."""
    parser = _Parser()
    definitions: dict[str, object] = {}
    blocks = parser.parse(text, definitions)
    for block in blocks:
        if block.type == "html_block":
            block.children = parser.inline.parse(block.content, parser, definitions, [])
    return blocks


def _pattern_of(source: str) -> re.Pattern[str]:
    """Return a pattern for inline text, whose lines have lost their indentation and ``>``."""
    lines = (re.escape(line.lstrip()) for line in source.split("\n"))
    return re.compile(r"\n[ \t>]*".join(lines))


def _keeping_source(rule: _InlineRule) -> _InlineRule:
    """Return a rule that also notes in its token which text it has consumed."""

    def noting_rule(state: StateInline, is_silent: bool) -> bool:
        start = state.pos
        tokens_before = len(state.tokens)
        has_matched = rule(state, is_silent)
        if len(state.tokens) > tokens_before:
            state.tokens[-1].meta[_SOURCE] = state.src[start : state.pos]
        return has_matched

    return noting_rule
