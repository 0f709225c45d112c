"""Derives from a step's solution the few facts that the screen and the referee need of it."""

from __future__ import annotations

from functools import lru_cache

from raft.printable import printable
from raftviz.commands.clients import ClientCommand, KeyCommand
from raftviz.commands.language import Command, try_parse
from raftviz.commands.members import MemberCommand
from raftviz.commands.servers import Snapshot
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.time import Advance, Freeze, Rate, RunUntil, StepCommand, StepUntil, Thaw
from raftviz.lesson.lesson import SolutionTraits, Step, TimeControl

_ON_THE_LOG = ClientCommand | MemberCommand | Snapshot
"""The commands that read or change the logs."""
_STEPPING = StepCommand | StepUntil | Advance
"""The commands that advance frozen time."""
_PACING = Freeze | Thaw | Rate | RunUntil
"""The commands that stop or start time."""


def traits_of(step: Step) -> SolutionTraits:
    """Return the traits of a step's solution, also if the students' copy withholds that."""
    return step.withheld or _traits_of_commands(step.solution)


def keys_of_store(step: Step) -> frozenset[str]:
    """Return the keys of the key-value store that a step's scene or solution reads or writes."""
    return _traits_of_commands(step.scene).keys | traits_of(step).keys


@lru_cache(maxsize=4)
def _traits_of_commands(lines: tuple[str, ...]) -> SolutionTraits:
    commands = [try_parse(line) for line in lines]
    on_keys = (command for command in commands if isinstance(command, KeyCommand))
    return SolutionTraits(
        time=_time_control(commands),
        uses_log=any(isinstance(command, _ON_THE_LOG) for command in commands),
        keys=frozenset(printable(command.key) for command in on_keys),
    )


def _time_control(commands: list[Command | CommandError]) -> TimeControl:
    if any(isinstance(command, _STEPPING) for command in commands):
        return TimeControl.STEP
    if any(isinstance(command, _PACING) for command in commands):
        return TimeControl.FREEZE
    return TimeControl.NONE
