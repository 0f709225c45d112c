"""Finds what the seeds that a program has passed say nothing about."""

from __future__ import annotations

from collections.abc import Iterator

from raft.printable import printable
from raftviz.api.lab import LabError
from raftviz.model.checkers.coverage import Gap, Missing
from raftviz.model.checkers.linearizability import NO_ANSWER, OVER_LIMIT
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.text.lists import series
from raftviz.script.parser import read_script
from raftviz.seeds.run import SeedJob, SeedTotals, play

_FIRST_COMMITS = """load 1 clients put 100% keys 1
wait operations.filter(o, o.outcome == "ok").size() >= 5 within {limit}
load off
wait 500ms"""
"""A run in which every server of a correct program gets a term, entries and a commit index."""
_ABOUT_LOGS = Missing.CERTAIN_LOGS, Missing.LOGS, Missing.COMMITS


def unchecked_properties(job: SeedJob, seed: int, totals: SeedTotals) -> Iterator[str]:
    """Yield each group of properties that was not checked, with the reason.

    A short run without faults shows which fields the program reports. The seeds have passed
    already, so a lab that fails in this run is only one more reason.
    """
    options = job.plan(seed).options
    script = _FIRST_COMMITS.format(limit="60s" if totals.answered else "2s")
    try:
        probe = play(options, read_script(script.encode(), options.servers))
    except LabError as error:
        yield f"whether the program reports its state ({printable(str(error))})"
        return
    for gap in probe.gaps:
        is_left_out = not job.serves and gap.missing in _ABOUT_LOGS  # the report says so already
        if not is_left_out and not _is_refuted(gap, totals):
            yield f"{_names(gap)} ({gap.reason})"
    if not job.serves:
        return
    if not totals.answered:
        yield f"linearizability ({NO_ANSWER})"
    elif reason := probe.histories.why_incomplete:
        yield f"linearizability ({reason})"
    elif totals.undecided:
        yield f"linearizability ({OVER_LIMIT})"


def _is_refuted(gap: Gap, totals: SeedTotals) -> bool:
    """Return whether the seeds have seen what the short run has not."""
    return gap.missing is Missing.ELECTIONS and totals.leaders > 0


def _names(gap: Gap) -> str:
    names = [property_.value for property_ in SafetyProperty if property_ in gap.properties]
    if len(names) == len(SafetyProperty):
        return "safety"
    if gap.missing in (Missing.CERTAIN_LOGS, Missing.LOGS):
        return "the safety of logs"
    return series(names)
