"""Requests that the lab itself hold time at a coming moment, which a late viewer would miss.

They travel as the text of a command, but are none: the lab neither logs nor replays them. A run
stores only the ``thaw`` and the ``freeze`` that they lead to, with their times.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from raft.core.value import value
from raftviz.model.pace import Guidance

_NEXT = "#!next"
_HURRY = "#!hurry"
_GOAL = "#!goal"
_REACHED = "#!reached"
_ABANDONED = "#!abandoned"
_GUIDANCE = "#!guidance"
_DRAWN = "#!drawn"


@value
class NextStop:
    """Run to the next stop, and freeze time there. A second request gets there at full speed.

    The answer's text is empty, unless the stop has no news.
    """

    def __str__(self) -> str:
        return _NEXT


@value
class Hurry:
    """Finish the commands in progress at full speed. A goal still holds time."""

    def __str__(self) -> str:
        return _HURRY


@value
class RestAtGoal:
    """Rest at the end of the next instant in which a lesson's goal seems to be reached.

    The lab answers once it rests. It knows nothing of the student's moves, so the lesson then
    sends ``GoalReached``, or else this request again. A rest causes no event.
    """

    conditions: tuple[str, ...]
    """The conditions that must all hold."""
    start: Mapping[str, Any]
    """The value of their variable ``start``."""
    judged: int
    """The sequence number up to which the lesson has judged the events."""
    needs_command: bool
    """Whether the goal cannot count before a later command."""

    def __str__(self) -> str:
        fields = [self.conditions, self.start, self.judged, self.needs_command]
        return f"{_GOAL}\n{json.dumps(fields)}"


@value
class GoalReached:
    """Stop watching the goal, and freeze time unless it is frozen."""

    def __str__(self) -> str:
        return _REACHED


@value
class GoalAbandoned:
    """Stop watching the goal, and let time go on, because nobody is left to judge it."""

    def __str__(self) -> str:
        return _ABANDONED


@value
class GuidanceChanged:
    """Give the stops from now on the reading time that suits this guidance. It causes no event."""

    guidance: Guidance

    def __str__(self) -> str:
        return f"{_GUIDANCE} {self.guidance.value}"


@value
class FrameDrawn:
    """Let time start in a lab that ``awaits_frame``. It causes no event."""

    def __str__(self) -> str:
        return _DRAWN


Hold = NextStop | Hurry | RestAtGoal | GoalReached | GoalAbandoned | FrameDrawn
Request = Hold | GuidanceChanged
"""A hold concerns one cluster. The guidance outlasts it."""


def parse_hold(text: str) -> Request | None:
    """Return the request that a command's text is; None if it is no valid one."""
    name, _, encoded = text.partition("\n")
    if name == _GOAL:
        return _parse_goal(encoded)
    requests: list[Request] = [NextStop(), Hurry(), GoalReached(), GoalAbandoned(), FrameDrawn()]
    requests += map(GuidanceChanged, Guidance)
    return next((request for request in requests if str(request) == text), None)


def _parse_goal(encoded: str) -> RestAtGoal | None:
    try:
        fields = json.loads(encoded)
    except (ValueError, RecursionError):
        return None
    match fields:
        case [list(conditions), dict(start), int(judged), bool(needs_command)]:
            return RestAtGoal(tuple(map(str, conditions)), start, judged, needs_command)
    return None
