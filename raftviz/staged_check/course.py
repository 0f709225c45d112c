"""The stages, in the order in which a student writes Raft, and the scenarios of each.

No scenario may fail a correct Raft. It sets up its situation with ``wait CONDITION``; if that times
out, the run is skipped. It states what Raft must do with ``expect``, and demands progress only
while all links and clocks are normal. Durations only provoke bugs. The checkers judge all else.

A stage may need only what docs/own-raft.md lists up to that stage. Every checker runs in every
stage, so the first stage with a log needs all of Figure 2's rules for logs.

A condition on logs also holds if ``commit == 0``, so that a program which reports no log is still
judged by its answers. A condition compares terms with each other, because a candidate may raise its
term by more than one. A scenario that must count terms has a substitute for such a program.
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

    def why_skipped(self, *, is_go_lab: bool) -> str:
        """Return why a scenario is skipped. The author of a Go lab knows no levels and no kit."""
        return _IN_GO_LAB.get(self, self.value) if is_go_lab else self.value


_IN_GO_LAB = {
    Need.TIMEOUT: "a server started no election when its clock was run ahead (part A)",
    Need.LOGS: "raftviz cannot read the log; `raftviz go-lab` says why, and how to correct that",
    Need.SNAPSHOTS: "no snapshot was saved in the Persister (part D)",
}


@dataclass(frozen=True, slots=True)
class StageScenario:
    """A shipped scenario. In lockstep it runs with each seed from 1 to ``seeds``, else once."""

    name: str
    needs: tuple[Need, ...] = ()
    seeds: int = 1
    substitute: StageScenario | None = None
    """The scenario to play instead if no seed sets up this one's situation."""


_LEVEL_3 = Need.ROLES, Need.LOCKSTEP
_TIMEOUT = *_LEVEL_3, Need.TIMEOUT
_LOGS = *_LEVEL_3, Need.LOGS

STAGES: dict[str, tuple[StageScenario, ...]] = {
    "election": (
        StageScenario("check/election", (Need.ROLES,)),
        StageScenario(
            "check/split-votes", _TIMEOUT, substitute=StageScenario("check/unique-terms", _TIMEOUT)
        ),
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
    "snapshots": (
        StageScenario("check/snapshots", (Need.SNAPSHOTS,)),
        StageScenario("check/conflicting-snapshot", (Need.SNAPSHOTS,)),
    ),
}

LONGEST_STAGE = "unreliable-network"
"""The stage that takes over a third of a whole check's time."""
