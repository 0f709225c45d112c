"""Step ids, by which saved progress and links refer to a step."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable, Mapping
from functools import cache
from importlib.resources import files
from itertools import count

from raftviz.model.text.typography import without_zero_width

MAX_ID = 60
ID = re.compile(r"[a-z][a-z0-9]*(?:-[a-z0-9]+)*")
"""The form of an id that a lesson states. It starts with a letter, unlike a step's number."""
_ADDED_STEPS = {"tour": ("timeouts", "one-vote", "split-vote", "new-term", "behind", "up-to-date")}
"""The steps that were added to a lesson without making it unfinished for its earlier readers."""


def derive_ids(titles: Iterable[str]) -> list[str]:
    """Return a distinct id for each title, for a lesson that states no ids."""
    ids: list[str] = []
    for title in titles:
        words = re.findall(r"[^\W_]+", without_zero_width(title).lower())
        stem = "-".join(words)[:MAX_ID].rstrip("-")
        if not stem[:1].isalpha():
            stem = f"step-{stem}".rstrip("-")
        candidates = (stem if n == 1 else f"{stem}-{n}" for n in count(1))
        ids.append(next(candidate for candidate in candidates if candidate not in ids))
    return ids


def former_steps(lesson: str) -> Mapping[str, str]:
    """Return the former title of each step by id, in the former order.

    These are the steps that a built-in lesson had when links named steps by number. Other lessons
    have none.
    """
    return _former_lessons().get(lesson, {})


def with_added_steps(lesson: str, done: frozenset[str]) -> frozenset[str]:
    """Return the ids of the steps that are done. Finishing the former steps counts for new ones."""
    has_finished = done >= former_steps(lesson).keys()
    return done.union(_ADDED_STEPS.get(lesson, ())) if has_finished else done


@cache
def _former_lessons() -> dict[str, dict[str, str]]:
    return tomllib.loads((files(__package__) / "former_steps.toml").read_text(encoding="utf-8"))
