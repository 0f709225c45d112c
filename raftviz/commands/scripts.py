"""The commands that exist only in scripts and lessons: wait, expect."""

from __future__ import annotations

import re
from dataclasses import field
from functools import partial

from raft.core.value import value
from raftviz.commands.syntax.reader import MAX_TIME, TIME, Reader, format_duration, read_duration
from raftviz.commands.syntax.spec import CommandSpec, Takes, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits

WAIT_SECONDS = 30.0
"""The default timeout of ``wait CONDITION`` in simulated seconds, which ``within`` overrides."""
_LIKE_DURATION = re.compile(r"[0-9.][0-9.,'\u2019_\s]*+[^\W\d]*+\s*+(#|$)")

_WAITING = Traits(
    purpose=Purpose.PACE,
    access=Access.USER,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=False,
)


@written("wait {seconds:duration}")
class Wait:
    """``wait 2s``: pause the script for that much simulated time."""

    seconds: float

    traits = _WAITING


@written("wait until {moment:duration}")
class Until:
    """``wait until 1.5s``: pause the script until the simulated clock reaches that time.

    The script continues at that time, even if the preceding command is still running.
    """

    moment: float

    traits = _WAITING


@value
class Expect:
    """``expect CONDITION [within 5s]`` · ``wait CONDITION [within 5s]``.

    Without ``within``, ``expect`` checks immediately and ``wait`` waits up to 30 s. The condition
    is a CEL expression (``raftviz.model.conditions.condition``).
    """

    condition: str
    within: float
    is_set_up: bool = field(default=False, compare=False)
    """Whether it was written as ``wait``. ``raftviz check`` blames no program if that fails."""

    traits = _WAITING

    def __str__(self) -> str:
        limit = f" within {format_duration(self.within)}" if self.within else ""
        return f"expect {self.condition}{limit}"


ScriptCommand = Wait | Until | Expect


def _wait(reader: Reader) -> ScriptCommand:
    if reader.take("until"):
        return Until(reader.quantity(TIME, partial(read_duration, most=MAX_TIME)))
    if reader.comes(_LIKE_DURATION):
        return Wait(reader.duration())
    return Expect(*reader.condition_within(WAIT_SECONDS), is_set_up=True)


SPECS: tuple[CommandSpec[ScriptCommand], ...] = (
    CommandSpec(
        "wait DURATION | wait until TIME | wait CONDITION [within DURATION]",
        f"wait for simulated time to pass, or (up to {WAIT_SECONDS:g} s) for a condition",
        "wait leader != 0",
        _wait,
        Takes.CONDITION,
        more=("wait 200ms", "wait until 1.5s"),
    ),
    CommandSpec(
        "expect CONDITION [within DURATION]",
        "fail unless a condition holds now, or becomes true within the duration",
        "expect leaders == 1 within 5s",
        lambda reader: Expect(*reader.condition_within(0.0)),
        Takes.CONDITION,
    ),
)
