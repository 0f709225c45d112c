"""Gives each trial its own seed, also where an experiment's commands state one."""

from __future__ import annotations

from dataclasses import replace
from functools import lru_cache

from raftviz.commands import language
from raftviz.commands.begin import Begin
from raftviz.commands.chaos import ChaosOn
from raftviz.commands.settings import MAX_SEED

SEED_SPACING = 100_000
"""The distance between the trials' seeds for two consecutive stated seeds, so that they differ."""

_CACHED_COMMANDS = 4096
_parsed = lru_cache(maxsize=_CACHED_COMMANDS)(language.try_parse)


def stated_seed(text: str) -> int | None:
    """Return the seed that a command states, if any."""
    command = _parsed(text)
    return command.seed if isinstance(command, Begin | ChaosOn) else None


def trial_seed(stated: int, trial: int) -> int:
    """Return the seed that a trial uses in place of a stated one."""
    return (stated * SEED_SPACING + trial) % (MAX_SEED + 1)


def reseeded(text: str, trial: int) -> str:
    """Return a command with the trial's seed in place of the one that it states, if any."""
    command = _parsed(text)
    if isinstance(command, Begin | ChaosOn) and command.seed is not None:
        return str(replace(command, seed=trial_seed(command.seed, trial)))
    return text
