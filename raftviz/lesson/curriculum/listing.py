"""The list of lessons, as the terminal and the web page show it, and what follows each lesson."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

from raftviz.lesson import library
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.lesson import Outline

ROUNDED_TO = 10
"""The path's duration is an estimate, so it is stated as a multiple of this many minutes."""


def sections() -> dict[str, list[Outline]]:
    """Return the lessons by heading: the core path, and then the electives.

    A teacher's course comes between the tour and the rest of the path. An outline's ``place`` is
    its number in the path or the course. Electives have none.
    """
    outlines = {outline.name: outline for outline in (*core_path.COMPOSED, *library.outlines())}
    own = library.course()
    course = [outlines.pop(name) for name in list(outlines) if name in own]
    parts = [outlines.pop(name) for name in core_path.PARTS if name in outlines]
    path = [replace(part, place=number) for number, part in enumerate(parts, 1)]
    electives = [replace(outline, place=0) for outline in outlines.values()]
    minutes = ROUNDED_TO * round(sum(part.minutes for part in path) / ROUNDED_TO)
    heading = f"Core path, about {minutes} minutes"
    if not course:
        return {heading: path, "Electives": electives}
    tour, *rest = path
    return {"Start here": [tour], "This course": course, heading: rest, "Electives": electives}


def listed() -> list[Outline]:
    """Return the outlines of all that opens by name, in the order of the list."""
    return [outline for section in sections().values() for outline in section]


def listed_names() -> list[str]:
    """Return the names of ``listed()``, in no particular order and without reading the lessons."""
    return [*library.names(), *(part.name for part in core_path.COMPOSED)]


def following(name: str) -> Outline | None:
    """Return what the end of a lesson offers; None after the last one and after a user's file."""
    return next((later for outline, later in pairwise(listed()) if outline.name == name), None)
