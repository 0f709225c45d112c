"""What a search is asked to do, and what it has found."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from raftviz import __version__
from raftviz.commands.settings import SETTINGS
from raftviz.environment.exit_status import FAILED, PASSED

if TYPE_CHECKING:
    from raftviz.seeds.run import SeedWarning

REFUSED = {
    "seed": "give the seed as an argument, as in `raftviz seeds 17`",
    "simulation": "it searches with the simulation of this release",
    "delay_spread": "it times its faults by one delay for all links",
    "rate": "it runs at full speed",
    "real_time": "a seed repeats only in lockstep",
    "exact": "a seed repeats only in lockstep, which Maelstrom's protocol lacks",
    "record": "record the script that it prints, with `raftviz run`",
}
"""The lab options that do not apply to a search, each with the reason."""


@dataclass(frozen=True, slots=True)
class SearchRequest:
    """What the command line asks for."""

    seeds: range
    settings: dict[str, Any]
    """The lab options that were typed."""
    workers: int
    safety_only: bool
    keep_going: bool
    as_json: bool

    def flags(self) -> list[str]:
        """Return the words of a command line that repeats this search for any seeds."""
        words: list[str] = []
        for setting in (setting for setting in SETTINGS if setting.name in self.settings):
            for argument in setting.arguments(self.settings[setting.name]):
                words += filter(None, (f"--{setting.flag}", argument))
        if self.safety_only:
            words.append("--safety-only")
        if self.keep_going:
            words.append("--keep-going")
        return words


@dataclass(slots=True)
class SearchFindings:
    """What a search has found so far. It is filled in early, because a time limit can end it."""

    plan_version: int | None = None
    """The version of the faults that seeds draw for a program; None for the built-in servers."""
    seeds: int = 0
    """The number of seeds that ran."""
    left_out: list[str] = field(default_factory=list)
    """The optional features that the program turned out to lack."""
    unchecked: list[str] = field(default_factory=list)
    """The parts of Raft about which passing seeds say nothing."""
    failures: list[dict[str, object]] = field(default_factory=list)
    """The fields of each distinct failure."""
    too_slow: SeedWarning | None = None
    """The lowest seed in which an agreement took too long for the course."""
    warnings: list[SeedWarning] = field(default_factory=list)
    """Each other kind of warning, with its lowest seed."""

    def as_json(self, status: int) -> str:
        """Return the output of ``--json`` for a search that ends with this exit status."""
        report = {
            "version": __version__,
            "passed": status == PASSED,
            "status": {PASSED: "passed", FAILED: "failed"}.get(status, "incomplete"),
            "plan_version": self.plan_version,
            "seeds": self.seeds,
            "left_out": self.left_out,
            "unchecked": self.unchecked,
            "failure": self.failures[0] if self.failures else None,
            "failures": self.failures,
            "too_slow": self.too_slow.fields() if self.too_slow else None,
            "warnings": [warning.fields() for warning in self.warnings],
        }
        return json.dumps(report, indent=2)
