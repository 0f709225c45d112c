"""Chooses the lessons that a quiz asks about: by topic, by name, or by the student's progress."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from difflib import get_close_matches

from raft.printable import printable
from raftviz.lesson.lesson import Outline
from raftviz.lesson.library import course, load, outlines
from raftviz.lesson.quiz.questions import eligible
from raftviz.lesson.saved_progress import ProgressStore

SEPARATOR = ","
MAX_SHOWN = 40
"""The most characters of an unknown name that an error quotes."""


class ScopeError(Exception):
    """A choice of lessons is invalid or has no questions. The message is safe to print."""


def chosen_lessons(
    topics: Sequence[str], about: Sequence[str], finished_in: ProgressStore | None
) -> tuple[str, ...] | None:
    """Return the lessons with questions among those chosen, or None if no choice is made.

    A lesson is chosen if it has one of the ``topics``, is named in ``about``, or is finished in the
    store ``finished_in``. Each text may hold several names, separated by commas. Raises ScopeError.
    """
    if not topics and not about and finished_in is None:
        return None
    lessons = outlines()
    chosen = _of_topics(topics, lessons)
    chosen |= _known_names(about, [outline.name for outline in lessons], "lesson")
    if finished_in is not None:
        chosen |= {
            outline.name
            for outline in lessons
            if finished_in.load(outline.name).done >= set(outline.ids)
        }
    if not chosen:
        raise ScopeError("no lesson has all its steps done yet; choose topics or lessons instead")
    in_order = [outline.name for outline in lessons if outline.name in chosen]
    with_questions = tuple(name for name in in_order if eligible([load(name)]))
    if not with_questions:
        raise ScopeError(
            f"there are no questions about {', '.join(in_order)}; "
            "choose or finish another lesson, such as elections"
        )
    return with_questions


def _of_topics(topics: Sequence[str], lessons: Iterable[Outline]) -> set[str]:
    """Return the names of the built-in lessons that have one of these topics."""
    own = course()  # a teacher's course must not change the questions of a seed
    topic_of = {
        outline.name: outline.topic.lower() for outline in lessons if outline.name not in own
    }
    wanted = _known_names(topics, sorted(set(topic_of.values())), "topic")
    return {name for name, topic in topic_of.items() if topic in wanted}


def _known_names(texts: Sequence[str], known: Collection[str], kind: str) -> set[str]:
    """Return the names in the texts, in lower case. Raises ScopeError for one that is unknown."""
    names = [name.strip().lower() for text in texts for name in text.split(SEPARATOR)]
    for name in names:
        if name in known:
            continue
        problem = f"there is no {kind} '{printable(name, MAX_SHOWN)}'"
        if not name:
            problem = f"the name of a {kind} is missing"
        if near := get_close_matches(name[:MAX_SHOWN], known, 1):
            raise ScopeError(f"{problem}; did you mean {near[0]}?")
        raise ScopeError(f"{problem}; expected one of {', '.join(known)}")
    return set(names)
