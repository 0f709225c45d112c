"""The emphasis and the code in a script's comment, which are written as in a lesson.

A comment has no other markup, so one that begins with "1." or has a link stays as it is written.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from rich.text import Text

from raft.printable import printable
from raftviz.script.walkthrough import Comment

if TYPE_CHECKING:
    from markdown_it.token import Token

_SYNTAX = re.compile(r"[\\*_`<\[&~#>+-]|(?<=[0-9])[.)]")
"""What a lesson's Markdown could read as markup, within a line or at its start."""
_STYLES = {"strong": "bold", "em": "italic", "code": "bold"}
"""The style of each HTML tag."""


def has_markup(caption: str) -> bool:
    """Return whether a caption is a comment that is not shown as it is written."""
    return isinstance(caption, Comment) and as_styled_text(caption).plain != printable(caption)


def as_markdown(comment: str) -> str:
    """Return a comment as a paragraph of a lesson."""
    parts = []
    for token in _tokens(comment):
        if token.type == "text":
            parts.append(_SYNTAX.sub(r"\\\g<0>", token.content))
        elif token.type == "code_inline":
            parts.append(f"{token.markup} {token.content} {token.markup}")
        else:
            parts.append(token.markup)
    return "".join(parts)


def as_styled_text(comment: str) -> Text:
    """Return a comment in bold and italics, where there is only one font."""
    text = Text()
    starts: list[int] = []
    for token in _tokens(comment):
        if token.nesting > 0:
            starts.append(len(text))
        elif token.nesting < 0:
            text.stylize(_STYLES[token.tag], starts.pop())
        else:
            text.append(token.content, _STYLES.get(token.tag))
    return text


def _tokens(comment: str) -> list[Token]:
    from raftviz.presenter.pages.markdown import parse_emphasis  # slow to import

    return parse_emphasis(printable(comment))
