"""What to check for each kind of liveness bug, in few enough words for a caption."""

from __future__ import annotations

from raftviz.diagnosis.liveness_bugs.activity import LivenessBugKind as Kind

ADVICE = {
    Kind.SILENCE: "check that the servers' timers run",
    Kind.DEPOSED_LEADERS: "check heartbeats and timer resets (§5.2)",
    Kind.LOST_ELECTIONS: "check granting votes and resetting timers (§5.2)",
    Kind.NO_ELECTION: "check that election timers run (§5.2)",
    Kind.IGNORED_TERM: "check that servers adopt a higher term (§5.1)",
    Kind.IGNORED_MAJORITY: "check how a candidate counts its votes (§5.2)",
    Kind.SPLIT_VOTES: "check that election timeouts are random (§5.2)",
    Kind.OUTDATED_REQUESTS: "check the term in RequestVote (§5.2)",
    Kind.MISSING_ENTRY: "check what AppendEntries carries (§5.3)",
    Kind.UNAPPLIED: "check that committed entries are applied",
    Kind.UNCOMMITTED: "check how commitIndex advances (§5.3)",
    Kind.UNANSWERED: "check that each client gets its answer",
    Kind.REPEATED_SNAPSHOT: "check InstallSnapshot and its reply (§7)",
    Kind.REPEATED_REJECTION: "check nextIndex and prevLogTerm (§5.3)",
}
