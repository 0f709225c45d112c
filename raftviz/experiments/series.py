"""A series: the trials of an experiment that run the same commands."""

from __future__ import annotations

import random
from dataclasses import dataclass

from raftviz.commands.syntax.reader import format_duration
from raftviz.experiments.seeding import reseeded, stated_seed


@dataclass(frozen=True, slots=True)
class Series:
    """A group of an experiment's trials that run the same commands, each with a different seed.

    A series is one curve of the chart or, if the experiment varies ``x``, one point on a curve.
    """

    line: str
    x: float | None
    """The number that replaces ``{x}`` in this series' commands, or None if no value is varied."""
    settings: str
    scene: tuple[str, ...]
    action: str
    until: str
    """The CEL condition that ends a trial. If empty, the trial ends right after ``action``."""
    counts: str
    """A CEL condition that is tested at the end of each trial, to count how often it holds.

    If it is empty, the trials measure elapsed time instead.
    """
    pause: float
    """The longest random wait, in simulated seconds, between a trial's setup and its ``action``."""
    limit: float
    """The simulated seconds that a trial waits for its end condition before it times out."""
    expected: float | None = None
    """The result that the experiment's formula predicts at ``x``, or None without a formula."""
    literal: Series | None = None
    """The series with every text exactly as the experiment has it, if that runs other commands.

    A CSV file can hold such trials. They do not measure what the experiment says.
    """
    varies_seeds: bool = True
    """Whether each trial replaces a seed that a command states by one of its own."""

    @property
    def name(self) -> str:
        """The name of the series' curve in the chart, followed by ``x`` if there is one."""
        return self.line if self.x is None else f"{self.line}, {number_text(self.x)}"

    def script(self, trial: int) -> tuple[str, str, str]:
        """Return a trial's commands: its setup and action, its ``wait`` and its ``expect``.

        The last two are empty if the series has no such condition. ``trial`` selects the seed.
        """
        pause = random.Random(f"{self.name} {trial}").uniform(0, self.pause)  # noqa: S311
        wait = [f"wait {format_duration(round(pause, 9))}"] if self.pause else []
        begin = f"begin seed {trial} {self.settings}"
        scene, action = list(self.scene), self.action
        if self.varies_seeds:
            if stated_seed(f"begin {self.settings}") is not None:
                begin = reseeded(f"begin {self.settings}", trial)
            scene = [reseeded(command, trial) for command in scene]
            action = reseeded(action, trial)
        before = [begin, *scene, *wait, action]
        until = f"wait {self.until} within {format_duration(self.limit)}" if self.until else ""
        return "\n".join(before), until, f"expect {self.counts}" if self.counts else ""


def number_text(number: float) -> str:
    """Format a number without exponent or trailing zeros: 5, or 0.05."""
    return f"{number:.9f}".rstrip("0").rstrip(".")
