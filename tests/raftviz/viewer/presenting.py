"""Does to a screen's state what a lesson would, without a lesson."""

from dataclasses import replace
from types import SimpleNamespace


def present(state, **changes):
    """Change these fields of the state's ``LessonPresentation``."""
    state.follow(SimpleNamespace(presentation=replace(state.lesson, **changes)))
