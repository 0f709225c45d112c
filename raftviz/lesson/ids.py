"""Step ids, by which saved progress and links refer to a step."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import count

MAX_ID = 60
ID = re.compile(r"[a-z][a-z0-9]*(?:-[a-z0-9]+)*")
"""The form of an id that a lesson states. It starts with a letter, unlike a step's number."""


def derive_ids(titles: Iterable[str]) -> list[str]:
    """Return a distinct id for each title, for a lesson that states no ids."""
    ids: list[str] = []
    for title in titles:
        stem = "-".join(re.findall(r"[^\W_]+", title.lower()))[:MAX_ID].rstrip("-")
        if not stem[:1].isalpha():
            stem = f"step-{stem}".rstrip("-")
        candidates = (stem if n == 1 else f"{stem}-{n}" for n in count(1))
        ids.append(next(one for one in candidates if one not in ids))
    return ids
