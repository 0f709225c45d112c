"""Encodes a lesson's sheet for ``raftviz/share/browser/sheet.js``, which shows it as HTML.

Lesson text is untrusted, so it never travels as HTML. A node is either a string, or a list of a
tag name and child nodes. Only a link has an attribute: its address, before its children.
Images, and links to anything but a web page, are reduced to their text.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from markdown_it.tree import SyntaxTreeNode

from raftviz.model.text.addresses import is_web_address
from raftviz.presenter.pages.markdown import parse
from raftviz.presenter.sheet import Block, Kind, LessonSheet, split_at_code

Node = str | list[Any]


@lru_cache(maxsize=1)
def encode_sheet(sheet: LessonSheet) -> dict[str, Any]:
    """Return the sheet as a JSON object. The caller must not change it."""
    return {
        "title": sheet.title,
        "language": sheet.language,
        "step": sheet.step,
        "steps": sheet.steps,
        "folded": [_block(block) for block in sheet.folded],
        "premise": [_block(block) for block in (*sheet.outcome, *sheet.premise)],
        "prompt": [_block(block) for block in sheet.prompt],
        "pinned": [_block(block) for block in sheet.pinned],
        "isNarrativePast": sheet.is_narrative_past,
        "isEnding": sheet.is_ending,
        "isClosed": sheet.is_closed,
    }


def _block(block: Block) -> dict[str, Any]:
    """Encode a block for the browser. Only a choice has a ``letter``, a ``mark`` and ``votes``."""
    if block.kind is Kind.TEXT:
        nodes = _children(SyntaxTreeNode(parse(block.text)))
    else:
        nodes = _plain_with_code(block.text)
    of_choice = {"letter": block.letter, "mark": block.mark, "votes": block.votes}
    return {"kind": block.kind, "nodes": nodes, **of_choice}


def _plain_with_code(text: str) -> list[Node]:
    """Encode a text whose only markup is code between backticks."""
    return [["code", part] if is_code else part for part, is_code in split_at_code(text)]


def _children(parent: SyntaxTreeNode) -> list[Node]:
    return [node for child in parent.children for node in _nodes(child)]


def _nodes(node: SyntaxTreeNode) -> list[Node]:
    """Encode a node of Markdown. A mere container leaves only its children."""
    match node.type:
        case "text":
            return [node.content]
        case "softbreak":
            return [" "]
        case "code_inline":
            return [["code", node.content]]
        case "fence" | "code_block":
            return [["pre", node.content]]
        case "link" if is_web_address(address := str(node.attrs["href"])):
            return [["a", address, *_children(node)]]
        case "inline" | "link":
            return _children(node)
        case "heading":
            return [["h3", *_children(node)]]
        case _:
            return [[node.tag, *_children(node)]]
