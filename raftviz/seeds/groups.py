"""Groups the failed seeds of a search by what went wrong, and by the line that did it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple

from raftviz.diagnosis.liveness_bugs.activity import LivenessBugKind
from raftviz.script.runner import Failure
from raftviz.seeds.run import SeedResult

COURSE_SIZES = 3, 5, 7
"""The numbers of servers in the Raft tests of MIT 6.5840."""


class FailureKey(NamedTuple):
    """What the failures of one group have in common, on any server and in any term."""

    reason: str
    """``Failure.what``, such as the rule that a server's act has broken."""
    kind: str
    """What distinguishes, for example, a repeated write from a stale read."""
    location: str | None
    exit_status: int | None
    liveness_bug: LivenessBugKind | None
    """What the cluster did instead of recovering, if that was diagnosed."""
    unmet: str | None
    """Otherwise, the ``expect`` at which the recovery failed."""


def failure_key(failure: Failure, unmet: str | None = None) -> FailureKey:
    """Return what distinguishes a failure. ``unmet`` is the ``expect`` of a failed recovery."""
    liveness_bug = failure.liveness_bugs[0].kind if failure.liveness_bugs else None
    return FailureKey(
        reason=failure.what,
        kind=failure.about.kind,
        location=failure.about.location,
        exit_status=failure.exited.status if failure.exited else None,
        liveness_bug=liveness_bug,
        unmet=None if liveness_bug else unmet,
    )


@dataclass(frozen=True, slots=True)
class FailureGroup:
    """The runs that failed in one way."""

    key: FailureKey
    runs: tuple[SeedResult, ...]

    @property
    def best(self) -> SeedResult:
        """The run that is the easiest to debug."""
        return min(self.runs, key=_difficulty)

    @property
    def sizes(self) -> list[int]:
        """The numbers of servers with which the failure was seen."""
        return sorted({run.plan.options.servers for run in self.runs})

    @property
    def is_outside_course(self) -> bool:
        """Whether a Go lab failed in this way only at sizes that the course does not test."""
        return all(map(_is_outside_course, self.runs))


def _is_outside_course(failed: SeedResult) -> bool:
    options = failed.plan.options
    return options.is_go_lab and options.servers not in COURSE_SIZES


def _difficulty(failed: SeedResult) -> tuple[int, ...]:
    """Rank a run: prefer a size of the course, then few servers, and few events."""
    return (
        _is_outside_course(failed),
        failed.plan.options.servers,
        failed.events,
        failed.seed,
    )


def group_failures(failures: Iterable[SeedResult]) -> list[FailureGroup]:
    """Return the groups of failed runs: the largest first, but those outside the course last."""
    by_key: defaultdict[FailureKey, list[SeedResult]] = defaultdict(list)
    for failed in failures:
        assert failed.failure is not None
        by_key[failure_key(failed.failure, failed.unmet)].append(failed)
    groups = (FailureGroup(key, tuple(runs)) for key, runs in by_key.items())
    return sorted(groups, key=lambda group: (group.is_outside_course, -len(group.runs)))
