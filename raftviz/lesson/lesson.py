"""What a lesson is: steps beside a live cluster, each with a scene, a text and a goal."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from raft.core.compat import old_arguments
from raft.core.messages import ServerId
from raft.printable import abridged, printable
from raftviz.model.simulation import SIMULATION_VERSION

MAX_ACCOUNT = 300
"""Characters to which both parts of an error message are shortened: they repeat the file."""


class LessonError(Exception):
    """A lesson file cannot be used: where, what is wrong there, and what would be right."""

    def __init__(self, file: str, line: int, wrong: str, right: str, column: int = 0) -> None:
        """Say so; the line counts from 1, and the column, too, if it is known."""
        wrong, right = (abridged(text, MAX_ACCOUNT) for text in (wrong, right))
        place = f"line {line}, column {column}" if column else f"line {line}"
        super().__init__(f"{printable(file)}, {place}: {wrong}; {right}")
        self.file = file
        self.line = line


@dataclass(frozen=True, slots=True)
class Question:
    """Something to predict before it is seen. ``answer`` is the right choice's place, from 0."""

    text: str
    choices: tuple[str, ...]
    answer: int
    why: str


@dataclass(frozen=True, slots=True)
class Advice:
    """A text that helps while ``condition`` holds on the live cluster; None: always."""

    text: str
    condition: str | None = None


def _is_old_call(_self: object, *args: object, **kwargs: Any) -> bool:
    """Return whether a call of ``Step`` passes its scene third, or its hints as plain text."""
    if len(args) > 2:
        return not isinstance(args[2], str)
    return any(isinstance(hint, str) for hint in kwargs.get("hints", ()))


@old_arguments(when=_is_old_call)
@dataclass(frozen=True, slots=True)
class Step:
    """One idea: what to read, what to predict, what to do, and why it went as it did."""

    title: str
    narrative: str
    """Markdown, read first."""
    explanation: str = ""
    """Markdown, shown when the question is answered, or without one when the goal is reached."""
    settings: str = ""
    """What the step's cluster begins with, in the words of the command ``begin``."""
    leader: ServerId | None = None
    """Who leads that cluster before the scene; None: anybody. 0: nobody yet, it is time 0."""
    scene: tuple[str, ...] = ()
    """Commands that set the stage."""
    question: Question | None = None
    task: str | None = None
    """What to do."""
    goal: str | None = None
    """The condition on the live cluster that the learner makes true."""
    solution: tuple[str, ...] = ()
    """Commands that do it."""
    hints: tuple[Advice, ...] = ()
    """Each is more of a help than the one before."""
    lost: tuple[Advice, ...] = ()
    """When the goal can no longer be reached, and why."""
    rule: str = ""
    """The rule that the step shows, as ``break`` names it: without it the step ends otherwise."""
    notes: str = ""
    """For whoever teaches: shown only to viewers that attach."""
    line: int = field(default=0, compare=False)
    """Where it begins in its file, from 1."""


@dataclass(frozen=True, slots=True)
class Outline:
    """What a lesson is about, without what is in it."""

    name: str
    title: str
    steps: tuple[str, ...]
    """The titles of its steps."""
    topic: str
    minutes: int
    place: int


@dataclass(frozen=True, slots=True)
class Lesson:
    """A lesson for a cluster of ``servers``, whose time runs at ``rate`` while one learns."""

    name: str
    """By which ``load`` finds it: of one's own lesson the whole path."""
    title: str
    servers: int
    rate: float
    steps: tuple[Step, ...]
    topic: str = ""
    """The part of Raft that it belongs to."""
    minutes: int = 0
    """How long it takes; 0: nobody said."""
    place: int = 0
    """Its place on the way through all lessons, from 1; 0: it is not on it."""
    seed: int = 1
    """Decides all chance in it, so that everybody sees the same."""
    simulation: int = SIMULATION_VERSION
    """The simulation version for which the seed was chosen."""
