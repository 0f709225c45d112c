"""Assembles the page's films from a recording of each lesson, which is cached."""

from __future__ import annotations

import json
import zlib
from collections import defaultdict
from functools import partial
from pathlib import Path

from raftviz.lesson import library
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.curriculum.listing import following, listed_names
from raftviz.tui.recorder import film_colours
from raftviz.web import film
from raftviz.web.incremental.cache import BuildCache, Files


def record(folder: str, cache_folder: str, program: str) -> None:
    """Write all films, and their colours in each theme, into a folder.

    The other arguments are those of the ``BuildCache``.
    """
    cache = BuildCache(Path(cache_folder), program)
    films: dict[str, dict[str, object]] = defaultdict(dict)
    films["themes"] |= film_colours.translations()
    for lesson in listed_names():
        parts = cache.reuse(_inputs(lesson), partial(_record_lesson, lesson))
        for name, part in parts.items():
            films[name] |= json.loads(part)
    for name, scenes in films.items():
        text = json.dumps(scenes, separators=(",", ":"), ensure_ascii=False)
        data = zlib.compress(text.encode(), zlib.Z_BEST_COMPRESSION)
        Path(folder, f"{name}.film").write_bytes(data)


def _inputs(lesson: str) -> list[str]:
    """Return all that a lesson's recording depends on, besides the program."""
    sources = [lesson]
    if lesson not in library.names():  # it is composed of steps of the core path
        sources = [*core_path.LESSONS, library.CHALLENGES]
    inputs = ["film", lesson, *map(_text_of, sources)]
    if lesson == library.TOUR and (offered := following(lesson)):
        inputs += [offered.name, offered.title]  # the tour's ending offers that lesson
    return inputs


def _text_of(lesson: str) -> str:
    return (library.folder() / (lesson + library.SUFFIX)).read_text(encoding="utf-8")


def _record_lesson(lesson: str) -> Files:
    """Return a lesson's part of each film as JSON, by the film's name."""
    parts = {}
    if lesson == library.TOUR:
        parts["cluster"] = film.cluster()
        for screen, size in film.TOUR_SIZES.items():
            parts[f"tour-{screen}"] = film.tour(size)
    else:
        for screen, size in film.LESSON_SIZES.items():
            parts[f"lessons-{screen}"] = film.lessons([lesson], size)
    return {name: json.dumps(part).encode() for name, part in parts.items()}
