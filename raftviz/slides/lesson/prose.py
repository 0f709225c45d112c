"""Fits a built-in lesson's prose to slides, whose audience cannot operate the explorer.

The patterns know only the wording of those lessons, and would remove facts from any other text.
"""

from __future__ import annotations

import re
from itertools import pairwise

from raftviz.presenter.pages.markdown import parse

_SENTENCE = re.compile(r"""(?=\S)(?:`[^`]*`|e\.g\.|.)+?(?:[.!?][)"*]*\s+|\Z)""", re.DOTALL)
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


def for_audience(markdown: str, *, has_listing: bool = False) -> str:
    """Return a text without the instructions in its paragraphs. Tables and code stay as they are.

    If the page ``has_listing`` of a message's bytes, the text refers to that.
    """
    lines = markdown.split("\n")
    for opening, inline in reversed(list(pairwise(parse(markdown)))):
        if opening.type != "paragraph_open":
            continue
        kept = _without_instructions(inline.content, has_listing=has_listing)
        if kept != inline.content:
            assert opening.map is not None
            start, end = opening.map
            first_line = inline.content.splitlines()[0].strip()
            marks_of_list_or_quote, _, _ = lines[start].partition(first_line)
            lines[start:end] = [marks_of_list_or_quote + kept] if kept else []
    return "\n".join(lines).strip("\n")


def _without_instructions(paragraph: str, *, has_listing: bool) -> str:
    def reworded(sentence: re.Match[str]) -> str:
        text = _LISTING.sub("The listing lets you", sentence[0]) if has_listing else sentence[0]
        for instruction, premise in _PREMISES.items():
            text = instruction.sub(premise, text)
        text = _APPENDED_INSTRUCTION.sub(r".\g<space>", text)
        return "" if _INSTRUCTION.search(text) else text

    return _SENTENCE.sub(reworded, paragraph).rstrip()
