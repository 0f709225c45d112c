"""The pages of the manual, and what they contain: code blocks, inline code, links and anchors."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

from markdown_it import MarkdownIt
from markdown_it.token import Token

from tests.support.paths import ROOT

DIRECTIVES = ("file", "patch", "prints", "output", "status", "screen", "slow", "tested")
"""The comments that may precede a code block. ``tests.docs.blocks`` describes them."""

_COMMENT = re.compile(r"\s*<!--\s*(.*?)\s*-->\s*")
_POINTER = re.compile(r'<a id="([\w-]+)"></a>')
_MARKDOWN = MarkdownIt("commonmark").enable("table")
_parse = cache(_MARKDOWN.parse)  # many links lead to the same page


class PageError(AssertionError):
    """A page is wrong. The message starts with its name and line."""


@dataclass(frozen=True)
class Block:
    """A fenced code block, with the directives above it as ``(name, argument)``."""

    where: str
    language: str
    text: str
    directives: tuple[tuple[str, str], ...]

    def arguments(self, directive: str) -> list[str]:
        return [argument for name, argument in self.directives if name == directive]

    def has(self, directive: str) -> bool:
        return bool(self.arguments(directive))

    @property
    def commands(self) -> list[str]:
        """The lines of a shell block, with continuations joined and comment lines omitted."""
        lines = (line.strip() for line in self.text.replace("\\\n", " ").splitlines())
        return [line for line in lines if line and not line.startswith("#")]


@dataclass(frozen=True)
class Page:
    """A Markdown file."""

    path: Path

    def __str__(self) -> str:
        inside = self.path.is_relative_to(ROOT)
        return self.path.relative_to(ROOT).as_posix() if inside else self.path.name

    @cached_property
    def text(self) -> str:
        return self.path.read_text(encoding="utf-8")

    @cached_property
    def _tokens(self) -> list[Token]:
        return _parse(self.text)

    @cached_property
    def blocks(self) -> list[Block]:
        """The fenced code blocks. Raises PageError for an unknown directive."""
        return [
            Block(
                self._where(token),
                token.info.strip(),
                token.content,
                tuple(reversed(list(self._directives_above(token.map[0])))),
            )
            for token in self._tokens
            if token.type == "fence"
        ]

    def block(self, word: str) -> Block:
        """Return the only block that contains ``word``."""
        (found,) = (block for block in self.blocks if word in block.text)
        return found

    def inline_code(self) -> Iterator[tuple[str, str]]:
        """Yield the location and text of each code span."""
        for where, token in self._inline():
            if token.type == "code_inline":
                yield where, token.content

    def links(self) -> Iterator[tuple[str, str]]:
        """Yield the location and target of each link and image."""
        for where, token in self._inline():
            if token.type in ("link_open", "image"):
                yield where, str(token.attrs.get("href", token.attrs.get("src")))

    @cached_property
    def pointers(self) -> set[str]:
        """The anchors of moved or renamed sections. Each is an empty ``<a id>``."""
        return set(_POINTER.findall(self.text))

    @cached_property
    def anchors(self) -> set[str]:
        """The anchors that GitHub derives from the headings, and those of moved sections."""
        anchors = set(self.pointers)
        for opening, heading in zip(self._tokens, self._tokens[1:], strict=False):
            if opening.type == "heading_open":
                title = "".join(child.content for child in heading.children)
                anchor = first = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
                repeats = 0
                while anchor in anchors:
                    repeats += 1
                    anchor = f"{first}-{repeats}"
                anchors.add(anchor)
        return anchors

    def _where(self, token: Token) -> str:
        return f"{self}:{token.map[0] + 1}"

    def _inline(self) -> Iterator[tuple[str, Token]]:
        for token in self._tokens:
            for child in token.children or ():
                yield self._where(token), child

    def _directives_above(self, line: int) -> Iterator[tuple[str, str]]:
        for above in reversed(self.text.splitlines()[:line]):
            comment = _COMMENT.fullmatch(above)
            if comment is None or "generated" in comment[1].partition(":")[0]:
                return
            name, _, argument = comment[1].partition(":")
            if name not in DIRECTIVES:
                known = ", ".join(DIRECTIVES)
                raise PageError(f"{self}:{line + 1}: unknown directive {name!r}; expected {known}")
            yield name, argument.strip()


def manual() -> list[Page]:
    """Return all pages of the manual."""
    readmes = (ROOT / folder / "README.md" for folder in (".", "lessons", "schemas", "tests"))
    return [Page(path) for path in (*readmes, *sorted(ROOT.glob("docs/*.md")))]
