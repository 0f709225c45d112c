"""Fits a lesson's prose to slides, whose audience cannot operate the explorer."""

from __future__ import annotations

import re
from typing import NamedTuple

_FENCED_BLOCK = re.compile(
    r"(^ {0,3}(?:```|~~~).*?^ {0,3}(?:```|~~~)[^\n]*)", re.MULTILINE | re.DOTALL
)
_SENTENCE = re.compile(
    r"""
    (?=[^\s>*+-]|\*\S)                  # after the mark of a quote or a list
    (?:`[^`]*`|[^\n]|\n(?![ ]*(?:\n|[*+-][ ])))+?
    (?:[.!?][)"*]*(?=\s|\Z)[ ]*|(?=\n[ ]*(?:\n|[*+-][ ]))|\Z)
    """,
    re.VERBOSE,
)
_LISTING = re.compile(r"\AType\s+`:bytes\s[^`]*`\s+to\b")
_PREMISES = {
    re.compile(r"\AResume\s+time,\s+and\b"): "Afterwards,",
    re.compile(r"\AType\s+`:heal`,?\s+and\s+resume\s+time\b"): "Suppose that the network heals",
}
"""The instructions on which the following text depends, each with the words that replace it."""
_INSTRUCTION = re.compile(
    r"""
    \b[Tt]ype\s+`:
    | \b[Pp]ress\s+`
    | \A(?:Resume\s+time|Reset\s+the\s+step)\b
    | `(?:[^\w`\s]|:find\s[^`]*)`\s+(?:lists|filters)\b
    | \AIn\s+free\s+play\b
    | \ATime\s+is\s+frozen\.
    | \AEvents\s+lists\b
    """,
    re.VERBOSE,
)
"""Typing a command, pressing a key, or what a key or a panel of the explorer does."""
_APPENDED_INSTRUCTION = re.compile(r":\s+(?:type|press)\s+`.*?(?P<space>\s*)\Z", re.DOTALL)


class CodeBlock(NamedTuple):
    """A fenced block: the language that it names, if any, and the number of its lines."""

    language: str
    lines: int


def code_blocks(markdown: str) -> list[CodeBlock]:
    blocks = (block.splitlines() for block in _FENCED_BLOCK.findall(markdown))
    return [CodeBlock(opening.strip("`~ "), len(code)) for opening, *code, _ in blocks]


def for_audience(markdown: str, *, has_listing: bool = False) -> str:
    """Return a text without its instructions. Blocks of code stay, and so do mentions of commands.

    If the page ``has_listing`` of a message's bytes, the text refers to that.
    """

    def reworded(sentence: re.Match[str]) -> str:
        text = _LISTING.sub("The listing lets you", sentence[0]) if has_listing else sentence[0]
        for instruction, premise in _PREMISES.items():
            text = instruction.sub(premise, text)
        text = _APPENDED_INSTRUCTION.sub(r".\g<space>", text)
        return "" if _INSTRUCTION.search(text) else text

    parts = _FENCED_BLOCK.split(markdown)
    parts[::2] = [_SENTENCE.sub(reworded, prose) for prose in parts[::2]]
    return "".join(parts).strip()
