"""Where the reader is, as one value for lessons, quizzes, homework and walkthroughs.

The web page keeps a bookmark in each entry of the browser's history, for a reload and for Back.
Saved progress cannot serve there. All tabs share it, and it says where a later visit begins: after
a solved step, or at the start of a finished lesson.

A lesson's bookmark holds no cluster: the step's solution, played at full speed, restores the
picture of a result. Saved progress and the hand-in take precedence over a bookmark's answers.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from raftviz.lesson.phases import Disclosure
from raftviz.lesson.saved_progress import ReaderWork
from raftviz.presenter.stages import Stage


class StepState(NamedTuple):
    """How far the reader has got within a step."""

    stage: Stage
    disclosure: Disclosure
    guess: int | None
    """The index of the marked choice, which may not be an answer yet."""
    has_result: bool
    """Whether the experiment has reached its goal."""
    is_revisit: bool
    """Whether the step was opened at its explanation, because it was done before."""
    is_finished: bool
    """Whether the reader has left this step, the last, for the ending."""


class ScriptPosition(NamedTuple):
    """How many lines of a walkthrough are played, and in which of its runs."""

    lines: int
    seed: int
    simulation: int


@dataclass(frozen=True, slots=True)
class Bookmark:
    """A walkthrough has only a ``script``, and all other content has the rest."""

    step: str = ""
    """The id of the step on the screen."""
    state: StepState | None = None
    """None opens the step as a link to it does."""
    work: ReaderWork = field(default_factory=ReaderWork)
    script: ScriptPosition | None = None

    def to_json(self) -> dict[str, Any]:
        """Return the bookmark as a JSON object."""
        if self.script is not None:
            return {"script": self.script._asdict()}
        state = None if self.state is None else _state_to_json(self.state)
        return {"step": self.step, "state": state, "work": _work_to_json(self.work)}

    @classmethod
    def from_json(cls, members: Mapping[str, Any]) -> Bookmark:
        """Return the bookmark in a JSON object. Of another release's, only the step may remain."""
        step = str(members.get("step", ""))
        try:
            if "script" in members:
                return cls(script=_script_from_json(members["script"]))
            return cls(step, _state_from_json(members["state"]), _work_from_json(members["work"]))
        except (AttributeError, KeyError, TypeError, ValueError):
            return cls(step)


def _state_to_json(state: StepState) -> dict[str, Any]:
    return state._asdict() | {"stage": state.stage.name, "disclosure": state.disclosure.name}


def _state_from_json(members: Any) -> StepState:
    guess = members["guess"]
    return StepState(
        stage=Stage[members["stage"]],
        disclosure=Disclosure[members["disclosure"]],
        guess=None if guess is None else int(guess),
        has_result=bool(members["has_result"]),
        is_revisit=bool(members["is_revisit"]),
        is_finished=bool(members["is_finished"]),
    )


def _work_to_json(work: ReaderWork) -> dict[str, Any]:
    return {
        "done": sorted(work.done),
        "answers": dict(work.answers),
        "unjudged": sorted(work.unjudged),
    }


def _work_from_json(members: Any) -> ReaderWork:
    return ReaderWork(
        done=frozenset(members["done"]),
        answers={step: int(choice) for step, choice in members["answers"].items()},
        unjudged=frozenset(members["unjudged"]),
    )


def _script_from_json(members: Any) -> ScriptPosition:
    return ScriptPosition(
        lines=max(int(members["lines"]), 0),
        seed=int(members["seed"]),
        simulation=int(members["simulation"]),
    )
