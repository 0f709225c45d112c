"""The glossary: the terms of the Raft paper, each with a short definition and its section."""

from __future__ import annotations

import re
import tomllib
from dataclasses import dataclass
from functools import cache
from importlib.resources import files


@dataclass(frozen=True, slots=True)
class Definition:
    """One entry of the glossary. All fields are plain text."""

    term: str
    text: str
    section: str
    """Where the extended paper, or the thesis, treats the term."""
    also: tuple[str, ...] = ()
    """Other spellings of the term."""
    asked: tuple[str, ...] = ()
    """How beginners ask for what the text answers. These are searched, and never shown."""

    @property
    def spellings(self) -> tuple[str, ...]:
        """The term and its other spellings, in lower case."""
        return tuple(spelling.lower() for spelling in (self.term, *self.also))


@cache
def definitions() -> tuple[Definition, ...]:
    """Return all entries in alphabetical order."""
    tables = tomllib.loads((files(__package__) / "glossary.toml").read_text(encoding="utf-8"))
    found = (
        Definition(
            term,
            table["text"],
            table["section"],
            also=tuple(table.get("also", ())),
            asked=tuple(table.get("asked", ())),
        )
        for term, table in tables.items()
    )
    return tuple(sorted(found, key=lambda definition: definition.term.lower()))


def mentioned_in(text: str) -> list[Definition]:
    """Return the entries that a Markdown text mentions: bold ones first, then in reading order."""
    by_spelling = {
        spelling: definition for definition in definitions() for spelling in definition.spellings
    }
    longest_first = "|".join(map(re.escape, sorted(by_spelling, key=len, reverse=True)))
    text = " ".join(text.lower().split())
    bold = re.findall(r"\*\*(.+?)\*\*", text)
    found = re.findall(rf"\b({longest_first})s?\b", " · ".join((*bold, text)))
    return list(dict.fromkeys(by_spelling[spelling] for spelling in found))


def search(query: str) -> list[Definition]:
    """Return the entries that contain every word of the query. Matches in the term come first."""
    words = query.lower().split()

    def has_words(*texts: str) -> bool:
        return all(word in " ".join(texts).lower() for word in words)

    found = (
        definition
        for definition in definitions()
        if has_words(*definition.spellings, definition.text, definition.section)
    )
    return sorted(
        found,
        key=lambda definition: (
            " ".join(words) not in definition.spellings,
            not has_words(*definition.spellings),
        ),
    )
