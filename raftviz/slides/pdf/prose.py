"""Encodes a page's texts as the data that ``deck.typ`` sets.

A *run* is some text in one style. A *node* is a paragraph, a list or the like, and names its kind.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from markdown_it.tree import SyntaxTreeNode

from raft.printable import printable
from raftviz.model.text.addresses import is_web_address
from raftviz.picture.figure.diagram import SUBSCRIPT
from raftviz.presenter.pages.markdown import parse
from raftviz.presenter.sheet import Kind, split_at_code
from raftviz.slides.deck import Text

Run = dict[str, Any]
Node = dict[str, Any]

_SENTENCE_END = re.compile(r"(?<=[.?!] )(?![a-z])|(?<=\N{IDEOGRAPHIC FULL STOP})")
_TAB_SIZE = 4
_BREAKING_SPACE = re.compile(r"[ \n]")
_MAX_JOINED = 30
"""The most characters of a word in several styles. ``text.typ`` folds only a word in one style."""
_BREAK: Run = {"text": "\N{ZERO WIDTH SPACE}"}
_LEFT_TO_RIGHT: Run = {"text": "\N{LEFT-TO-RIGHT MARK}"}


@dataclass(frozen=True, slots=True)
class Prose:
    """Encodes the texts of one deck."""

    is_right_to_left: bool
    """Whether the deck's language is. In any other deck, each text's letters decide."""

    def line_of(self, text: Text) -> Node:
        """Encode a text whose only markup is a block's code in backticks."""
        if isinstance(text, str):
            runs = [_run(text)]
        elif text.text.count("`") % 2:  # a backtick without a partner is no markup
            runs = [_run(text.text)]
        else:
            runs = [_run(part, code=is_code) for part, is_code in split_at_code(text.text)]
        tone = Kind.TEXT if isinstance(text, str) else text.kind
        return {"tone": tone, "runs": self._line(runs), "direction": self._direction_of(runs)}

    def nodes_of(self, text: Text) -> list[Node]:
        """Encode a text of a page's body."""
        if not isinstance(text, str) and text.kind is Kind.TEXT:
            return self._nodes(SyntaxTreeNode(parse(text.text)))
        line = self.line_of(text)
        if not isinstance(text, str) and text.kind is Kind.CHOICE:
            return [{"kind": "choice", "letter": text.letter, "mark": text.mark, **line}]
        return [_paragraph(line["runs"], line["tone"]) | {"direction": line["direction"]}]

    def _direction_of(self, runs: Iterable[Run]) -> str:
        """Return the deck's direction or that of most letters. The first is often the S of "S1"."""
        letters = _letters_by_direction(runs)
        return "rtl" if self.is_right_to_left or letters["rtl"] > letters["ltr"] else "ltr"

    def _line(self, runs: Iterable[Run]) -> list[Run]:
        """Return the runs of a line. An English one keeps its order in a right-to-left deck."""
        line = [part for run in _with_breaks(runs) for part in _with_subscripts(run)]
        if self.is_right_to_left and not _letters_by_direction(line)["rtl"]:
            return [_LEFT_TO_RIGHT, *line, _LEFT_TO_RIGHT]
        return line

    def _nodes(self, parent: SyntaxTreeNode) -> list[Node]:
        return [
            self._node(child) | {"direction": self._direction_of(_runs(child))}
            for child in parent.children
        ]

    def _node(self, node: SyntaxTreeNode) -> Node:
        match node.type:
            case "heading":
                return _paragraph(self._line(_runs(node, strong=True)))
            case "fence" | "code_block":
                lines = node.content.rstrip("\n").expandtabs(_TAB_SIZE).split("\n")
                return {"kind": "code", "text": "\n".join(map(printable, lines))}
            case "bullet_list":
                return {"kind": "bullets", "items": list(map(self._nodes, node.children))}
            case "ordered_list":
                items = list(map(self._nodes, node.children))
                return {"kind": "numbers", "start": node.attrs.get("start", 1), "items": items}
            case "blockquote":
                return {"kind": "quote", "nodes": self._nodes(node)}
            case "table":
                return self._table(node)
            case "hr":
                return {"kind": "rule"}
            case _:
                return _paragraph(self._line(_runs(node)))

    def _table(self, table: SyntaxTreeNode) -> Node:
        head, *body = (row.children for section in table.children for row in section.children)
        styles = [str(cell.attrs.get("style", "start")) for cell in head]
        rows = [[self._line(_runs(cell, strong=True)) for cell in head]]
        rows += [[self._line(_runs(cell)) for cell in row] for row in body]
        return {
            "kind": "table",
            "rows": rows,
            "alignments": [style.removeprefix("text-align:") for style in styles],
        }


def _letters_by_direction(runs: Iterable[Run]) -> dict[str, int]:
    """Count the letters outside code."""
    prose = "".join(run["text"] for run in runs if not run.get("code"))
    classes = Counter(map(unicodedata.bidirectional, prose))
    return {"ltr": classes["L"], "rtl": classes["R"] + classes["AL"]}


def _with_breaks(runs: Iterable[Run]) -> Iterator[Run]:
    """Yield the runs. A line may end between two that continue a long word."""
    word_length = 0
    for run in runs:
        first, *others = _BREAKING_SPACE.split(run["text"])
        if word_length and first and word_length + len(first) > _MAX_JOINED:
            yield _BREAK
            word_length = 0
        word_length = len(others[-1]) if others else word_length + len(first)
        yield run


def _with_subscripts(run: Run) -> list[Run]:
    """Split a run so that the names of configurations look as they do in figures."""
    if run.get("code"):
        return [run]
    parts = enumerate(SUBSCRIPT.split(run["text"]))
    return [run | {"text": text} | ({"sub": True} if at % 2 else {}) for at, text in parts]


def _paragraph(runs: Iterable[Run], tone: Kind = Kind.TEXT) -> Node:
    """Encode a paragraph as its sentences, between which it may continue on another page."""
    sentences: list[list[Run]] = [[]]
    for run in runs:
        first, *others = [run["text"]] if run.get("code") else _SENTENCE_END.split(run["text"])
        sentences[-1].append(run | {"text": first})
        sentences += [[run | {"text": other}] for other in others]
    return {"kind": "paragraph", "tone": tone, "sentences": sentences}


def _runs(parent: SyntaxTreeNode, **style: bool | str) -> Iterator[Run]:
    for node in parent.children:
        match node.type:
            case "text":
                yield {"text": node.content, **style}  # the parser has made it printable
            case "code_inline":
                yield _run(node.content, code=True, **style)
            case "softbreak":
                yield _run(" ", **style)
            case "hardbreak":
                yield {"text": "\n"}
            case "strong" | "em" | "s":
                yield from _runs(node, **style | {node.type: True})
            case "link" if is_web_address(address := str(node.attrs["href"])):
                yield from _runs(node, **style | {"address": address})
            case _:
                yield from _runs(node, **style)


def _run(text: str, **style: bool | str) -> Run:
    return {"text": printable(text.replace("\n", " ")), **style}
