"""The mutants that a real server can run: those of the Raft rules and those of the log store.

``raft serve --held --rules NAME`` runs a server that breaks only the named rules.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from typing import TypeVar

from raft.core.rules import Rules
from raft.storage.wal import Wal
from raft.testing.mutants.rules import MUTANTS
from raft.testing.mutants.store import STORE_MUTANTS

_T = TypeVar("_T")

_SECTION = re.compile(r"\(((?:end of |thesis )?§[^)]*|Figure [^)]*|AppendEntries \d)\)")


@dataclass(frozen=True, slots=True)
class Breakable:
    """A catalogue entry that describes one mutant (a variant of Raft with one rule broken)."""

    name: str
    what: str
    section: str
    """The section of the Raft paper or thesis that the mutant violates.

    For a mutant of the log store, it is Figure 2, which defines the persistent state.
    """
    deed: str
    """The start of ``what``, without the consequence, to follow a server's name."""


@dataclass(frozen=True, slots=True)
class Broken:
    """The Raft rules and the log store class with which a server breaks chosen rules on purpose."""

    rules: Rules
    store: type[Wal]


@cache
def catalogue() -> dict[str, Breakable]:
    """Return every mutant that a real server can run, by name."""
    return {name: _describe(name, mutant) for name, mutant in {**MUTANTS, **STORE_MUTANTS}.items()}


def _describe(name: str, mutant: type) -> Breakable:
    summary = (mutant.__doc__ or "").split("\n")[0]
    section = _SECTION.search(summary)
    what = " ".join(_SECTION.sub("", summary).split())
    deed = summary[: section.start()] if section else summary.partition(", so ")[0]
    return Breakable(
        name=name,
        what=re.sub(r" (?=[.,:])", "", what),
        section=section[1] if section else "Figure 2",
        deed=deed[:1].lower() + deed[1:].rstrip(),
    )


def broken(names: Iterable[str]) -> Broken:
    """Combine the named mutants into one set of rules and one log store class.

    Raises ValueError if a name is unknown, or if two mutants override the same method.
    """
    names = tuple(dict.fromkeys(names))
    unknown = [name for name in names if name not in catalogue()]
    if unknown:
        raise ValueError(f"there is no rule {unknown[0]!r} to break")
    rules = _combined(Rules, [name for name in names if name in MUTANTS], MUTANTS)
    store = _combined(Wal, [name for name in names if name in STORE_MUTANTS], STORE_MUTANTS)
    return Broken(rules(), store)


def _combined(base: type[_T], names: list[str], mutants: dict[str, type[_T]]) -> type[_T]:
    if not names:
        return base
    taken: dict[str, str] = {}
    for name in names:
        for member in vars(mutants[name]):
            if not member.startswith("__") and (other := taken.setdefault(member, name)) != name:
                raise ValueError(f"{other} and {name} break the same rule; mend one first")
    return type("Broken", (*(mutants[name] for name in names), base), {})
