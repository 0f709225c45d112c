"""The stages, in the order in which a student writes Raft, and the scenarios of each.

No scenario may fail a correct Raft. It sets up its situation with ``wait CONDITION``; if that times
out, the run is skipped. It states what Raft must do with ``expect``, and demands progress only
while all links and clocks are normal. Durations only provoke bugs. The checkers judge all else.

A condition on logs also holds if ``commit == 0``, so that a program which reports no log is still
judged by its answers.
"""

from __future__ import annotations

import enum
from dataclasses import dataclass


class Need(enum.Enum):
    """What a scenario needs beyond answers to clients. The value says why it is skipped."""

    ROLES = (
        "the program does not report its role and term (level 2; in a kit, set `role` and `term`)"
    )
    LOCKSTEP = "the program does not run in lockstep (level 3)"
    TIMEOUT = 'the program ignores `timeout` (in a kit, name the election timer "election")'
    LOGS = "the program does not report its log and commit index (level 2), or only guesses them"
    """Without these reports a scenario is played, and can fail, but cannot pass."""
    SNAPSHOTS = "the program reports no snapshots"


@dataclass(frozen=True, slots=True)
class StageScenario:
    """A shipped scenario. In lockstep it runs with each seed from 1 to ``seeds``, else once."""

    name: str
    needs: tuple[Need, ...] = ()
    seeds: int = 1


_LEVEL_3 = Need.ROLES, Need.LOCKSTEP
_TIMEOUT = *_LEVEL_3, Need.TIMEOUT
_LOGS = *_LEVEL_3, Need.LOGS

STAGES: dict[str, tuple[StageScenario, ...]] = {
    "election": (
        StageScenario("check/election", (Need.ROLES,)),
        StageScenario("check/split-votes", _TIMEOUT),
    ),
    "replication": (StageScenario("check/replication"), StageScenario("check/majority")),
    "partitions": (
        StageScenario("check/partitions"),
        StageScenario("check/log-repair", _LOGS),
        StageScenario("check/deposed-leader", _LOGS),
        StageScenario("check/second-term", (Need.LOCKSTEP, Need.LOGS)),
    ),
    "persistence": (StageScenario("check/persistence"),),
    "figure-8": (
        StageScenario("check/figure-8", _LOGS),
        StageScenario("check/figure-8-reads", _LOGS),
    ),
    "unreliable-network": (
        StageScenario("check/duplicate-votes", _TIMEOUT),
        StageScenario("check/late-votes", _TIMEOUT),
        StageScenario("check/late-entries", (Need.LOCKSTEP, Need.LOGS)),
        StageScenario("check/unreliable-network", seeds=2),
    ),
    "snapshots": (StageScenario("check/snapshots", (Need.SNAPSHOTS,)),),
}
