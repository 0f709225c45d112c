"""Encodes a page's texts as the data that ``deck.typ`` sets.

A *run* is some text in one style. A *node* is a paragraph, a list or the like, and names its kind.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from markdown_it.tree import SyntaxTreeNode

from raft.printable import printable
from raftviz.model.text.addresses import is_web_address
from raftviz.presenter.pages.markdown import parse
from raftviz.presenter.sheet import Block, Kind, split_at_code
from raftviz.slides.deck import Text

Run = dict[str, Any]
Node = dict[str, Any]

_SENTENCE_END = re.compile(r"(?<=[.?!] )(?![a-z])|(?<=\N{IDEOGRAPHIC FULL STOP})")
_TAB_SIZE = 4


def line_of(text: Text) -> Node:
    """Encode a text whose only markup is a block's code in backticks."""
    if isinstance(text, str):
        runs = [_run(text)]
    elif text.text.count("`") % 2:  # a backtick without a partner is no markup
        runs = [_run(text.text)]
    else:
        runs = [_run(part, code=is_code) for part, is_code in split_at_code(text.text)]
    tone = Kind.TEXT if isinstance(text, str) else text.kind
    return {"tone": tone, "runs": runs, "direction": _direction_of(runs)}


def _direction_of(runs: Iterable[Run]) -> str:
    """Return the direction of most letters outside code. The first one is often that of "S1"."""
    prose = "".join(run["text"] for run in runs if not run.get("code"))
    classes = Counter(map(unicodedata.bidirectional, prose))
    return "rtl" if classes["R"] + classes["AL"] > classes["L"] else "ltr"


def nodes_of(text: Text) -> list[Node]:
    """Encode a text of a page's body."""
    match text:
        case Block(kind=Kind.TEXT):
            return _nodes(SyntaxTreeNode(parse(text.text)))
        case Block(kind=Kind.CHOICE):
            return [{"kind": "choice", "letter": text.letter, "mark": text.mark, **line_of(text)}]
        case _:
            line = line_of(text)
            return [_paragraph(line["runs"], line["tone"]) | {"direction": line["direction"]}]


def _paragraph(runs: Iterable[Run], tone: Kind = Kind.TEXT) -> Node:
    """Encode a paragraph as its sentences, between which it may continue on another page."""
    sentences: list[list[Run]] = [[]]
    for run in runs:
        first, *others = [run["text"]] if run.get("code") else _SENTENCE_END.split(run["text"])
        sentences[-1].append(run | {"text": first})
        sentences += [[run | {"text": other}] for other in others]
    return {"kind": "paragraph", "tone": tone, "sentences": sentences}


def _nodes(parent: SyntaxTreeNode) -> list[Node]:
    return [_node(child) | {"direction": _direction_of(_runs(child))} for child in parent.children]


def _node(node: SyntaxTreeNode) -> Node:
    match node.type:
        case "heading":
            return _paragraph(_runs(node, strong=True))
        case "fence" | "code_block":
            lines = node.content.rstrip("\n").expandtabs(_TAB_SIZE).split("\n")
            return {"kind": "code", "text": "\n".join(map(printable, lines))}
        case "bullet_list":
            return {"kind": "bullets", "items": [_nodes(item) for item in node.children]}
        case "ordered_list":
            items = [_nodes(item) for item in node.children]
            return {"kind": "numbers", "start": node.attrs.get("start", 1), "items": items}
        case "blockquote":
            return {"kind": "quote", "nodes": _nodes(node)}
        case "table":
            rows = [row for section in node.children for row in section.children]
            cells = [[list(_runs(cell)) for cell in row.children] for row in rows]
            return {"kind": "table", "rows": cells}
        case "hr":
            return {"kind": "rule"}
        case _:
            return _paragraph(_runs(node))


def _runs(parent: SyntaxTreeNode, **style: bool | str) -> Iterator[Run]:
    for node in parent.children:
        match node.type:
            case "text":
                yield _run(node.content, **style)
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
