"""How does a lesson run?

A lesson is a Markdown file that guides a reader through Raft on a live cluster. Its format is
described in ``lessons/README.md``.
"""

from typing import TYPE_CHECKING

from raft.core.exports import exports

if TYPE_CHECKING:
    from raftviz.lesson.curriculum.core_path import load
    from raftviz.lesson.lesson import Advice, Lesson, LessonError, Outline, Question, Step
    from raftviz.lesson.library import after, names, outlines
    from raftviz.lesson.run import LessonRun, SceneError

__all__ = [
    "Advice",
    "Lesson",
    "LessonError",
    "LessonRun",
    "Outline",
    "Question",
    "SceneError",
    "Step",
    "after",
    "load",
    "names",
    "outlines",
]

__getattr__, __dir__ = exports(
    __name__, __all__, ("lesson", "curriculum.core_path", "library", "run")
)
