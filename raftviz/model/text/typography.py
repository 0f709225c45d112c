"""Undoes what word processors, slides and input methods do to a line of code."""

from __future__ import annotations

import re

from raft.printable import JOINER, NON_JOINER, is_spelling

INVISIBLE = (
    "\u00ad\u061c\u200b\u200e\u200f\u202a\u202b\u202c\u202d\u2060\u2066\u2067\u2068\u2069\ufeff"
)
"""The invisible characters that copied text may contain, such as soft hyphens and bidi marks."""
JOINERS = NON_JOINER + JOINER
"""The zero-width non-joiner and joiner.

They are invisible, but belong to the spelling of emoji and of Persian and Indic words.
"""
SPACES = "\u00a0\u1680\u202f\u205f\u3000" + "".join(map(chr, range(0x2000, 0x200B)))
DASHES = "\u2010\u2011\u2012\u2013\u2014\u2015\u2212"

CLOSING_QUOTES = {
    "\u201c": "\u201d\u201c",  # English
    "\u201d": "\u201d",  # Swedish
    "\u201e": "\u201c\u201d",  # German, Polish
    "\u00ab": "\u00bb",  # French, Russian
    "\u00bb": "\u00ab\u00bb",  # Danish
    "\uff02": "\uff02",  # full width
    "\u2018": "\u2019\u2018",
    "\u2019": "\u2019",
    "\u201a": "\u2018\u2019",
}
"""The typographic marks that open a string, each with the marks that can close it."""
_HALF_CURLED = {"\u201c": '"', '"': "\u201d", "\u2018": "'", "'": "\u2019"}
"""The (opening, closing) quotation marks of strings in which autocorrection curled only one."""

STRING = re.compile(
    "|".join(
        [
            *(rf"(?<!\\){mark}(?:[^{mark}\\]|\\.)*+{mark}" for mark in "'\""),
            *(
                rf"(?<![\w\\]){opening}(?:[^{opening}\\]|\\.)*?[{closing}](?!\w)"
                for opening, closing in (*CLOSING_QUOTES.items(), *_HALF_CURLED.items())
            ),
        ]
    ),
    re.DOTALL,
)
"""The pattern of a quoted string, including its straight or typographic quotation marks."""

# Quotation marks count only in pairs, and a value may begin with a full-width # or @.
_FULL_WIDTH = {ord(c) + 0xFEE0: c for c in map(chr, range(0x21, 0x7F)) if c not in "\"'#@"}
_ZERO_WIDTH = dict.fromkeys(map(ord, INVISIBLE + JOINERS))
_ASCII = {
    **_FULL_WIDTH,
    **dict.fromkeys(map(ord, SPACES + INVISIBLE + JOINERS), " "),
    **dict.fromkeys(map(ord, DASHES), "-"),
}
_WORD = re.compile(rf"(?![{INVISIBLE}{JOINERS}])\S+")
_HIDDEN = re.compile(rf"[{INVISIBLE}{JOINERS}\ufe0e\ufe0f]")  # and the style of an emoji
_ESCAPE = re.compile(r"\\.", re.DOTALL)


def normalize(line: str) -> str:
    """Replace typographic spaces, dashes and quotes, and full-width characters, by ASCII ones.

    The content of a quoted string is never changed. The result is as long as ``line`` and each
    word starts in the same column: a zero-width character leaves a space behind its word.
    """
    if line.isascii():
        return line
    parts, end = [], 0
    for string in STRING.finditer(line):
        parts += [_unquoted(line[end : string.start()]), _straightened(string[0])]
        end = string.end()
    return "".join([*parts, _unquoted(line[end:])])


def visible(prose: str) -> str:
    """Return prose without the tabs and zero-width characters that a screen would show escaped."""
    if prose.isascii():
        return prose.expandtabs(4)

    def if_spelling(hidden: re.Match[str]) -> str:
        return hidden[0] if is_spelling(prose, hidden.start()) else ""

    return _HIDDEN.sub(if_spelling, prose).expandtabs(4)


def without_zero_width(text: str) -> str:
    """Return a text without zero-width characters, even those that spell an emoji or a word."""
    return _HIDDEN.sub("", text)


def _unquoted(text: str) -> str:
    text = _WORD.sub(lambda word: word[0].translate(_ZERO_WIDTH).ljust(len(word[0])), text)
    return text.translate(_ASCII)


def _straightened(string: str) -> str:
    """Requote a string literal with whichever ASCII quotation mark it does not contain.

    Return the literal unchanged if it contains both ``'`` and ``"``.
    """
    content = string[1:-1]
    unescaped = _ESCAPE.sub("", content)
    marks = "'\"" if string[0] in "'\u2018\u2019\u201a" else "\"'"
    return next((mark + content + mark for mark in marks if mark not in unescaped), string)
