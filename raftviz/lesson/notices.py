"""What the player says when a step's text and its cluster no longer agree."""

from __future__ import annotations

import enum
from dataclasses import dataclass, replace

RESET = "`s` repeats the step."
"""On the web page, the key reads "reset", so the sentence needs another verb."""


class NoticeKind(enum.Enum):
    """The ways in which a step can go wrong."""

    OFF_PATH = enum.auto()
    """The student did something that the task does not name."""
    SPOILED = enum.auto()
    """The step's premise no longer held before the first move."""
    LOST = enum.auto()
    """One of the step's ``lost`` conditions holds."""
    DRIFTED = enum.auto()
    """A log changed before the first move. The goal can still count."""
    REFUSED = enum.auto()
    """The lab refused a move that the task names."""
    MISSED = enum.auto()
    """The student went on to a later move of the task without completing an earlier one."""
    OVERDUE = enum.auto()
    """The result that the task waits for should have occurred by now."""
    OUTDATED = enum.auto()
    """The cluster has left the state that the explanation describes."""
    SKIPPED = enum.auto()
    """The explanation describes the result of a task that the student skipped, or did earlier."""


@dataclass(frozen=True, slots=True)
class Notice:
    """A message for the student: what happened, and how to recover."""

    kind: NoticeKind
    problem: str
    remedy: str = RESET

    @property
    def text(self) -> str:
        """The whole message, in Markdown."""
        return f"{self.problem} {self.remedy}"


OUTDATED = Notice(NoticeKind.OUTDATED, "This describes an earlier moment.")
PAST_GOAL = replace(OUTDATED, problem="This describes the moment when you reached the goal.")
SKIPPED = Notice(
    NoticeKind.SKIPPED, "The experiment was not run, so the picture lacks this result."
)
REVISITED = Notice(NoticeKind.SKIPPED, "This describes your earlier result.", OUTDATED.remedy)
