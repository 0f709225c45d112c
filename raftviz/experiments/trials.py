"""Runs the trials of an experiment in simulated time."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Mapping
from dataclasses import dataclass, field

from raftviz.api.lab import Answer, Lab, LabError
from raftviz.api.options import LabOptions
from raftviz.commands.clients import ClientCommand
from raftviz.commands.language import parse, try_parse
from raftviz.commands.scripts import Expect
from raftviz.experiments.experiment import Experiment
from raftviz.experiments.series import Series
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import (
    CommandBegun,
    Event,
    Mismatch,
    OperationInvoked,
    OperationReturned,
    Outcome,
)
from raftviz.model.simulation import SIMULATION_VERSION

Key = tuple[str, int]
"""The identity of a trial: the name of its series (group of trials), and its number in it."""


@dataclass(frozen=True, slots=True)
class Trial:
    """The result of one run of an experiment's commands, with its series' name and its number."""

    series: str
    number: int
    value: float
    """The trial's measurement: a duration in simulated milliseconds, or infinity on a timeout.

    In an experiment that counts how often a condition holds, it is 1 if it held and 0 if not.
    """
    lacks_data: bool = False
    """Whether the counted condition did not hold because it names something that is missing."""


@dataclass(frozen=True, slots=True)
class TrialJob:
    """A job for ``campaign`` (the parallel runner of seeds) that runs an experiment's trials.

    Each seed selects one trial. Consecutive seeds cycle through the experiment's series, so that
    all of them advance together.
    """

    experiment: Experiment
    known: Mapping[Key, float] = field(default_factory=dict)
    """The measured values of the trials that are already done, so that they are not run again."""
    in_process: bool = True
    simulation: int = SIMULATION_VERSION

    def run(self, seed: int) -> Trial:
        """Run the trial that ``seed`` selects. Raises LabError if a command is refused."""
        all_series = self.experiment.series
        series, number = all_series[seed % len(all_series)], seed // len(all_series) + 1
        if (value := self.known.get((series.name, number))) is not None:
            return Trial(series.name, number, value)
        options = LabOptions(seed=number, simulation=self.simulation, in_process=self.in_process)
        return asyncio.run(run_batch(options, lambda lab: _measure(lab, series, number)))

    def always_lacked_data(self, results: Results) -> bool:
        """Return whether the counted condition never held, and no new trial had its data."""
        finished = [trial for trial in results.trials if trial.value != math.inf]
        new = [trial for trial in finished if (trial.series, trial.number) not in self.known]
        has_held = any(trial.value for trial in finished)
        return bool(new) and not has_held and all(trial.lacks_data for trial in new)

    def summary(self) -> Results:
        """Return an empty summary for ``campaign`` to fill."""
        return Results()


async def _measure(lab: Lab, series: Series, number: int) -> Trial:
    before, until, counts = series.script(number)
    trial = f"{series.name}, trial {number}"
    first = await lab.command(before)
    if not first.ok:
        raise LabError(f"{trial}: {first.text}")
    events = await _events_of_last_command(lab, first)
    begun = events[0].virtual_time
    if not (until or counts) and _is_unanswered_request(events):
        return Trial(series.name, number, math.inf)
    if until and not await _holds(lab, until, trial):
        return Trial(series.name, number, math.inf)
    if counts:
        has_held = await _holds(lab, counts, trial)
        lacks_data = not has_held and await _lacks_data(lab, counts)
        return Trial(series.name, number, float(has_held), lacks_data)
    duration = round(1000 * (lab.now() - begun), 6)  # the CSV's precision, so resuming keeps it
    return Trial(series.name, number, duration)


async def _events_of_last_command(lab: Lab, answer: Answer) -> list[Event]:
    """Return the events from the beginning of the last command to at least its answer."""
    events = list(await lab.next_events())
    while events[-1].sequence < answer.sequence:
        events += await lab.next_events()
    starts = [place for place, event in enumerate(events) if isinstance(event.what, CommandBegun)]
    return events[starts[-1] :]


def _is_unanswered_request(events: list[Event]) -> bool:
    """Return whether the command that begins these events is a request that got no answer."""
    begun, *payloads = [event.what for event in events]
    assert isinstance(begun, CommandBegun)
    if not isinstance(try_parse(begun.text), ClientCommand):
        return False
    request = next(what for what in payloads if isinstance(what, OperationInvoked))
    return not any(
        isinstance(what, OperationReturned)
        and what.operation_id == request.operation_id
        and (what.outcome is Outcome.OK or what.mismatch is not Mismatch.NONE)
        for what in payloads
    )


async def _lacks_data(lab: Lab, expectation: str) -> bool:
    """Return whether the condition of an ``expect`` is neither true nor false."""
    command = parse(expectation)
    assert isinstance(command, Expect)
    answer = await lab.command(f"expect size([{command.condition}]) == 1")
    return answer.is_unmet


async def _holds(lab: Lab, command: str, trial: str) -> bool:
    """Return whether a ``wait`` or ``expect`` succeeds. Raises LabError if it has no result."""
    answer = await lab.command(command)
    if not answer.ok and not answer.is_unmet:
        raise LabError(f"{trial}: {answer.text}")
    return answer.ok


@dataclass(slots=True)
class Results:
    """The results of all trials of an experiment that have run so far."""

    trials: list[Trial] = field(default_factory=list)
    failures: list[Trial] = field(default_factory=list)
    """An always empty list, which ``campaign`` (the parallel runner of seeds) requires.

    A trial never counts as failed, because a timeout is a valid result.
    """

    def add(self, outcome: Trial) -> None:
        self.trials.append(outcome)

    def merge(self, other: Results) -> None:
        self.trials += other.trials

    def of(self, series: Series) -> list[float]:
        """Return the sorted values of a series."""
        return sorted(trial.value for trial in self.trials if trial.series == series.name)
