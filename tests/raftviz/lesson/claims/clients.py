"""The claims of the lessons on clients, snapshots and timing."""

from tests.raftviz.lesson.claims.vocabulary import READ, ExplainedInWhy

UNKNOWN_OUTCOME = {
    "lost-reply": "operations[0].outcome == 'unknown' && last.answer == '1' && commit == 3",
    "same-error": "last.outcome == 'unknown' && !s1.alive && s2.last_index == 1",
    "removed-yet-committed": f"leader == 2 && {READ} && last.answer == '1'",
    "definite-failure": "last.outcome == 'failed' && servers.all(s, !has(s.kv.x))",
    "read-back": "operations.filter(o, o.kind == 'get').map(o, o.found) == [false, true]",
    "retry": (
        "[s2, s3, s4, s5].all(s, s.kv.x == 'ant' && s.last_index == start.s2.last_index + 1)"
    ),
    "sessions": (
        "[s2, s3, s4, s5].all(s, s.log[s.applied - 1].command == 'x=ant' && s.kv.x == 'bear')"
    ),
}
READS = {
    "stale-leader": "last.kind == 'get' && last.server == 1 && last.outcome == 'failed'",
    "read-index": "last.outcome == 'ok' && 'append_ok 2>1' in sent && s1.log == start.s1.log",
    "stale-follower": "last.answer == 'old' && 'heartbeat 1>3' in sent && s3.kv.x == 'new'",
    "follower-read": "'read_index_ok 1>3' in sent && last.server == 3 && s1.log == start.s1.log",
    "committed-not-applied": "s3.last_index == 3 && s3.applied == 2 && last.outcome == 'pending'",
    "new-leader": (
        "last.outcome == 'pending' && s2.commit < 4"
        " && 'heartbeat 2>3' in sent && size(sent.filter(m, m.endsWith('>2'))) >= 3"
    ),
    "lease": ExplainedInWhy(
        "Here the rates are equal", f"servers.all(s, s.clock == 1.0) && {READ} && sent == []"
    ),
    "clock-skew": f"{READ} && last.server == 1 && last.answer == 'old'",
}
SNAPSHOTS = {
    "compaction": (
        "servers.map(s, s.snapshot) == [5, 6, 6, 6, 6] && !sent.exists(m, m.startsWith('snapshot'))"
    ),
    "restart-all": f"{READ} && last.answer == 'precious'",
    "crash-before-truncation": "s3.snapshot == 5 && s3.applied == 6 && 'append 1>3' in sent",
    "install-snapshot": "'snapshot 1>5' in sent && s5.snapshot == 5 && s5.kv.x == '4'",
    "configuration": "s3.role == 'candidate' && size(s3.votes) == 2",
    "too-early": "s1.last_index == 6 && s1.snapshot == 0",
    "delayed-snapshot": "'snapshot_ok 5>1' in sent && s5.kv.x == 'new'",
}
TIMING = {
    "downtime": "leader > 1 && elapsed >= 170 && elapsed <= 230",
    "fixed-timeouts": "leader == 0 && [s2, s3, s4, s5].all(s, s.voted_for == s.id && s.term > 4)",
    "little-randomness": "term == 2 && [s2, s3, s4, s5].all(s, s.votes == [s.id]) && leader == 0",
    "slow-network": "leader == 0 && elapsed > 900",
    "safety": f"{READ} && last.answer == 'precious'",
    "shortest": "s1.alive && leader > 1",
}

CLAIMS = {
    "unknown-outcome": UNKNOWN_OUTCOME,
    "reads": READS,
    "snapshots": SNAPSHOTS,
    "timing": TIMING,
}
UNDECIDED = {
    ("timing", "safety"): "rate == 0.0 && term == 1",
}
